//go:build e2e

package e2e

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"statnet/test/harness"
	"statnet/test/must"
)

// TestDemoTour checks every line that `make demo` prints. The demo itself compares the result of the
// fourth scene with the gateways' stores.
func TestDemoTour(t *testing.T) {
	tmp, err := os.MkdirTemp("", "tour") // shorter than t.TempDir, for the paths of sockets
	must.OK(t, err)
	defer os.RemoveAll(tmp)
	t.Setenv("TMPDIR", tmp)
	const (
		variance = `   Without irregular beats  variance [1-9].*\d ms²`
		trace    = `   [\x{2800}-\x{28ff}]{75}`
		patient  = `\$ statnet query --stat trend --patient p-0003 --window 24h --ecg`
	)
	want := []string{
		`Starting 3 gateways, 3 servers and 3 verifiers .*`,
		`The 6 patients are synthetic, with 10 minutes of ECG each\.`,
		`The proofs use INSECURE TEST KEYS.*`,
		``, `1\. .*`,
		`   dr-a\$ statnet query --stat variance --window 24h`,
		`   All intervals +variance [1-9].*\d ms², RMSSD \d+ ms`,
		variance,
		`   Mean heart rate +\d+/min`,
		`   Irregular or disturbed +\d+\.\d % of the beats`,
		`   gateways +3 of 3`,
		`   verified +by 3 of 3 verifiers, with proofs`,
		``, `2\. .*`,
		`   dr-a` + patient,
		`   event +Non-sustained VT, 1[67]\d/min for 1\d s from .*`,
		trace, trace, trace,
		``, `3\. .*`,
		`   dr-b` + patient,
		`   cause: no rule lets dr-b see the trend of named patients`,
		`   .* the verifiers refuse it by rule P2\.`,
		``, `4\. .*`,
		`   dr-a\$ statnet query --stat variance --window 24h --receipt r\.tar --with-key`,
		variance,
		`   gateways +2 of 3`,
		`   excluded +gw-1: proof_invalid`,
		``, `5\. .*`,
		`   dr-a\$ statnet ledger verify r\.tar`,
		`   ok  proofs: [1-9]\d* of key, answers and shares verified again`,
		`   ok  epochs: all [1-9]\d* proofs verified again`,
		`   ok  result: variance without irregular beats is [\d.]+ ms2, PARTIAL`,
		``, `Next.*: statnet up --synthetic --dir ward`,
	}
	out, errs := harness.Succeeds(t, "demo")
	lines := strings.Split(strings.TrimSuffix(out, "\n"), "\n")
	if len(lines) != len(want) {
		t.Fatalf("%d lines, want %d:\n%s", len(lines), len(want), out)
	}
	for i, line := range lines {
		if !regexp.MustCompile(`^`+want[i]+`$`).MatchString(line) || len([]rune(line)) > 80 {
			t.Errorf("line %d is %q, want %q in at most 80 columns", i+1, line, want[i])
		}
	}
	for line := range strings.Lines(errs) {
		if !strings.Contains(line, "one-time trusted setup") {
			t.Errorf("standard error has %q", line)
		}
	}
	left, err := os.ReadDir(tmp)
	must.OK(t, err)
	must.Equal(t, len(left), 0)
}
