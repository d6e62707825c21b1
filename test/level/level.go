// Package level lets a test say at which of three levels it runs. Each level includes the one before it.
//
//	go test -short ./...               make test      tests of about a second at most
//	go test -tags e2e ./...            make test-all  every test that CI has time for
//	go test -tags e2e,long -p 1 ./...  make nightly   the long forms, too
//
// A test of the second level skips itself if [testing.Short] is true, or its file has the build tag e2e. A
// test of the third calls [SkipUnlessLong], or chooses its size by [Long].
package level

import "testing"

// SkipUnlessLong skips a test or benchmark unless it was built with the tag long. The reason says what
// takes the time.
func SkipUnlessLong(t testing.TB, reason string) {
	t.Helper()
	if !Long {
		t.Skipf("%s: needs -tags long", reason)
	}
}
