//go:build e2e

package harness

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"statnet/test/program"
)

// Binary is the program under test. A suite's TestMain sets it with [program.Main].
var Binary string

// Run executes statnet and returns its output and exit code.
func Run(t testing.TB, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	return RunAs(t, Binary, args...)
}

// RunAs is [Run] with another build.
func RunAs(t testing.TB, binary string, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	stdout, stderr, code = program.Run(4*time.Minute, binary, args...)
	if code == program.NotRun {
		t.Fatalf("statnet %s: %s", strings.Join(args, " "), stderr)
	}
	return stdout, stderr, code
}

// Ends runs statnet and requires the exit code want and the text says on standard error.
func Ends(t testing.TB, want int, says string, args ...string) (stdout, stderr string) {
	t.Helper()
	stdout, stderr, code := Run(t, args...)
	if code != want || !strings.Contains(stderr, says) {
		t.Fatalf("statnet %s = %d, want %d and %q\n%s%s", strings.Join(args, " "), code, want, says, stdout, stderr)
	}
	return stdout, stderr
}

// Succeeds runs statnet and requires exit code 0.
func Succeeds(t testing.TB, args ...string) (stdout, stderr string) {
	t.Helper()
	return Ends(t, 0, "", args...)
}

// Unconfirmed runs `statnet ledger verify` on an intact receipt, and requires exit code 3 and a last
// line that has the text why.
func Unconfirmed(t testing.TB, why string, args ...string) (stdout string) {
	t.Helper()
	stdout, _ = Ends(t, 3, "", append([]string{"ledger", "verify"}, args...)...)
	if _, last, _ := strings.Cut(stdout, "\nNOT CONFIRMED: "); !strings.Contains(last, why) {
		t.Fatalf("statnet ledger verify %s: want %q in the last line of\n%s", strings.Join(args, " "), why, stdout)
	}
	return stdout
}

// Decode parses a command's JSON output.
func Decode[T any](t testing.TB, text string) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatalf("output is not JSON: %v\n%s", err, text)
	}
	return value
}
