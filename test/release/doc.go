// Package release tries the release of a tag without publishing anything. It runs GoReleaser with
// this repository's configuration against a stand-in for GitHub on the loopback interface:
//
//	make test-release
//
// A snapshot cannot replace this test, because it skips the steps that publish, and with them
// everything that concerns tokens.
package release
