//go:build e2e

package e2e

import (
	"os"
	"strings"
	"testing"
)

// TestCheats lets one node of a demonstration cheat at a time. The exit code is
// that of docs/cheats.md; the demonstration itself compares the answer with the
// files of the gateways and ends with 1 if a cheat was not caught.
func TestCheats(t *testing.T) {
	if withProofs() != "--proofs" {
		t.Skip("set STATNET_ZK_CACHE to a folder with keys, or STATNET_FULL=1")
	}
	const invalid = " is proof_invalid, by the signed objection of v"
	for _, tt := range []struct {
		cheat string
		code  int
		often bool // without STATNET_FULL, too: what test/network does not show
		says  []string
		shown string // in the answer itself
	}{
		{"gw-1=value", 3, false, []string{"answer of gateway/gw-1" + invalid, "answer    right"}, ""},
		{"gw-1=history", 3, false, []string{"answer of gateway/gw-1" + invalid, "second SAMPLE", "signed two records of which there can be one", "answer    right"}, ""},
		{"gw-1=range", 0, false, []string{"verifiers refuse the SAMPLE of gateway/gw-1 for epoch", "answer    right"}, ""},
		{"gw-1=rhythm", 0, false, []string{"verifiers refuse the SAMPLE of gateway/gw-1 for epoch", "answer    right"}, ""},
		{"gw-2=malformed", 3, false, []string{"answer of gateway/gw-2" + invalid, "answer    right"}, ""},
		{"gw-3=replay", 3, false, []string{"answer of gateway/gw-3" + invalid, "which counts for the earlier question", "answer    right"}, ""},
		{"gw-1=patient", 3, false, []string{"answer of gateway/gw-1" + invalid, "not its own", "answer    right"}, ""},
		{"gw-1=omit", 0, true, []string{"answer of gateway/gw-1 leaves out 1 of the patients", "answer    right"}, "gw-1 omitted 1 of its patients"},
		{"s1=drop", 5, false, []string{"VERIFICATION FAILED: share of server/s1", "the share of server/s1 does not open the sum"}, ""},
		{"s1=double", 5, false, []string{"VERIFICATION FAILED: share of server/s1", "the share of server/s1 does not open the sum"}, ""},
		{"s1=alter", 5, false, []string{"VERIFICATION FAILED: share of server/s1", "the share of server/s1 does not open the sum"}, ""},
		{"s2=share", 5, true, []string{"VERIFICATION FAILED: share of server/s2", "the share of server/s2 does not open the sum"}, ""},
		{"s1=rogue", 0, false, []string{"a sub-key that cancels all others", "key generation 1 was given up", "answer    right"}, ""},
		{"s1=early", 0, false, []string{"a share of the answer of gateway/", "to hand that share in: ", "answer    right"}, ""},
		{"s3=absent", 0, false, []string{"answer    right"}, ""},
		{"v1=approve-all", 3, false, []string{"answer of gateway/gw-1" + invalid, "to end a question with a sum of all answers, whatever is wrong with them: ", "answer    right"}, ""},
		{"v2=reject-all", 0, false, []string{"verifier/v2 gave a verdict that a check contradicts", "answer    right"}, ""},
		{"v1=fork", 0, false, []string{"verifier/v1 signed two ledgers", "answer    right"}, ""},
	} {
		t.Run(tt.cheat, func(t *testing.T) {
			if !tt.often && os.Getenv("STATNET_FULL") != "1" {
				t.Skip("set STATNET_FULL=1 for every cheat")
			}
			history := "10m"
			if tt.cheat == "gw-1=range" || tt.cheat == "gw-1=rhythm" { // which loses an epoch of at least two
				history = "20m"
			}
			out, errs, code := run(t, "demo", "--cheat", tt.cheat, "--history", history, "--output", "json")
			if code != tt.code {
				t.Fatalf("demo = %d, want %d\n%s", code, tt.code, errs)
			}
			for _, w := range tt.says {
				if !strings.Contains(errs, w) {
					t.Errorf("nobody says %q:\n%s", w, errs)
				}
			}
			if !strings.Contains(out, tt.shown) {
				t.Errorf("the answer does not say %q:\n%s", tt.shown, out)
			}
			if number := strings.TrimSpace(out) != ""; number != (code == 0 || code == 3) {
				t.Errorf("exit code %d, and on standard output %q", code, out)
			}
		})
	}
}
