// Package tiers checks that every test runs in one of the three tiers .ci/run, .ci/cluster and
// .ci/long, and that the help of the Makefile names the right one.
package tiers
