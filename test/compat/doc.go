// Package compat holds today's code to two promises: a program that was written against a release keeps
// working, and what a release has stored opens whole. `make test-compat` runs it.
//
// Each folder of testdata/releases has what one release offered, as that release has told it, and a store
// that it has written. Additions pass as they are. The file exceptions.txt of a release names what may
// differ, and why: a regular expression on each line, or a comment.
//
// This command records a release from a copy of its sources:
//
//	go test -tags compat ./test/compat -args -record NAME -source FOLDER
package compat
