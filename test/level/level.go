// Package level lets a test say at which of three levels it runs. Each level includes the one before it.
//
//	go test -short ./...               make test      tests of about a second at most
//	go test -tags e2e ./...            make test-all  every test that CI has time for
//	go test -tags e2e,long -p 1 ./...  make nightly   the long forms, too
//
// A test of the second level skips itself if [testing.Short] is true, or its file has the build tag e2e. A
// test of the third calls [SkipUnlessLong], or chooses its size by [Long].
//
// The race detector and the tests on 32 bit use -short, because most tests of the second level would take too long
// there. A costly test is one that takes a few seconds: too long for make test, but not for those runs, which
// include it by STATNET_COSTLY=true. It calls [SkipIfQuick], or chooses its size by [Quick], [Seeds] or [Cases].
package level

import (
	"os"
	"testing"
)

// Quick reports whether this run leaves out the costly tests and cases.
func Quick() bool { return testing.Short() && os.Getenv("STATNET_COSTLY") != "true" }

// SkipIfQuick skips a costly test in a quick run.
func SkipIfQuick(t testing.TB) {
	t.Helper()
	if Quick() {
		t.Skip("is too slow for -short")
	}
}

// Seeds returns how many seeds a costly test tries: one in a quick run, and otherwise all.
func Seeds(all uint64) uint64 {
	if Quick() {
		return 1
	}
	return all
}

// Cases returns the cases that a costly table test runs: the named ones in a quick run, and otherwise all.
func Cases[Case any](t testing.TB, all map[string]Case, quick ...string) map[string]Case {
	t.Helper()
	named := map[string]Case{}
	for _, name := range quick {
		c, ok := all[name]
		if !ok {
			t.Fatalf("there is no case %q", name)
		}
		named[name] = c
	}
	if Quick() {
		return named
	}
	return all
}

// SkipUnlessLong skips a test or benchmark unless it was built with the tag long. The reason says what
// takes the time.
func SkipUnlessLong(t testing.TB, reason string) {
	t.Helper()
	if !Long {
		t.Skipf("%s: needs -tags long", reason)
	}
}
