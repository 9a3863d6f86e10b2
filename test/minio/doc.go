// Package minio tests the store on a real MinIO server. The test starts the server
// on the loopback address and stops it:
//
//	go test -count=1 -tags minio ./test/minio
//	go test -count=1 -tags minio ./test/minio -args -server versitygw
//
// The second command tests versitygw, which compose.yaml uses and which is under the
// Apache License. Version 1.8.0 sometimes refuses a write at the moment when the last
// other object in the same folder is deleted (HTTP status 409, ExistingObjectIsDirectory).
// The store then repeats the write.
//
// The program test/cluster provides both servers, and keeps them in the user's cache folder.
// MinIO is under the AGPL: it is run, and never linked.
package minio
