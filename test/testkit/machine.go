package testkit

import (
	"os"
	"os/exec"
	"runtime"
	"testing"
)

// NeedLinux skips the test on other systems. The feature is what only Linux has.
func NeedLinux(t testing.TB, feature string) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skipf("%s needs Linux, and this is %s", feature, runtime.GOOS)
	}
}

// NeedProgram returns the path of a program. If it is not installed, the test ends as in [Unavailable].
func NeedProgram(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		Unavailable(t, "%s is not installed", name)
	}
	return path
}

// Unavailable ends a test that lacks something of its machine. It skips the test, except with CI=true,
// where a skipped test would pass unnoticed.
func Unavailable(t testing.TB, format string, args ...any) {
	t.Helper()
	if os.Getenv("CI") == "true" {
		t.Fatalf(format, args...)
	}
	t.Skipf(format, args...)
}
