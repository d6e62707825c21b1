//go:build e2e

package network

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/lab/cheat/double"
	"statnet/roles/operator/provision"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// testKeys returns the settings of a cluster with insecure proving keys.
func testKeys(t *testing.T) provision.Proofs {
	t.Helper()
	dir, m := fsmtest.InsecureKeys(t)
	return provision.Proofs{Manifest: m, File: filepath.Join(dir, "manifest.json"), Insecure: true}
}

// TestLiesWithValidProofsAreCaught lets five of seven gateways lie at the same
// time, each with a valid proof of something else, and one verifier approve of
// everything. The answer is that of the two others. Proofs take both processors, so
// no other network runs beside it.
func TestLiesWithValidProofsAreCaught(t *testing.T) {
	n := Start(t, Options{
		Gateways: 7, Patients: 14, Timeout: 3 * time.Minute, Proofs: testKeys(t),
		Doubles: map[string]any{
			"gw-3": double.FalseValue, "gw-4": double.OtherHistory, "gw-5": double.LongNoise,
			"gw-6": double.OtherPatient, "gw-7": double.ReplaysAnswer, "v2": double.ApprovesAll(),
		},
	})
	lying := []string{"gw-3", "gw-4", "gw-5", "gw-6"}
	for _, tt := range []struct {
		statistic stat.Statistic
		in, out   []string
	}{
		{stat.Mean, []string{"gw-1", "gw-2", "gw-7"}, lying}, // gw-7 has nothing to repeat yet
		// gw-4 has contradicted itself by now: once the EVIDENCE is in, it is
		// suspended and not even asked.
		{stat.Variance, []string{"gw-1", "gw-2"}, []string{"gw-3", "gw-5", "gw-6", "gw-7"}},
	} {
		a := ask(t, n, n.Request(tt.statistic, stat.RR))
		check(t, n, a, tt.in...)
		var out []string
		for _, e := range a.Query.Excluded() {
			if e.Path == "gateway/gw-4" && tt.statistic == stat.Variance {
				continue // the EVIDENCE was not yet in
			}
			out = append(out, strings.TrimPrefix(e.Path, "gateway/"))
			if e.Code != record.CodeInvalid {
				t.Errorf("%s is excluded as %s, want %s", e.Path, e.Code, record.CodeInvalid)
			}
		}
		if slices.Sort(out); !slices.Equal(out, tt.out) {
			t.Errorf("excluded = %v, want %v", out, tt.out)
		}
	}
	for gw, words := range map[string][]string{
		"gw-3": {"a proof of a sum that is 1 ms too large", "digest of the false one\" hears=done"},
		"gw-4": {"second SAMPLE", "rewritten past against its own commitments, which the answer names\" hears=done", "opens other commitments"},
		"gw-5": {"noise of 2^75", "digest of the false one\" hears=done"},
		"gw-6": {"not asked for or is not its own", "for the first against its own commitments, which the answer names\" hears=done", "opens other commitments"},
		"gw-7": {"which counts for the earlier query\" hears=done", "plus an encryption of zero"},
	} {
		heard(t, n, gw, words...)
	}
}

// TestAQuorumOfLiarsGetsNoShare: gw-2 hides 2^75 in its ciphertext, with which the doctor could
// compute the collective key out of the opened sum, and all verifiers approve of that. No server
// opens it.
func TestAQuorumOfLiarsGetsNoShare(t *testing.T) {
	liar := double.ApprovesAll
	n := Start(t, Options{
		Gateways: 2, Patients: 5, Timeout: 90 * time.Second, Proofs: testKeys(t), // gw-1 alone has enough
		Doubles: map[string]any{"gw-2": double.LongNoise, "v1": liar(), "v2": liar(), "v3": liar(), "v4": liar()},
	})
	t.Parallel() // the history is proven, and the rest of the test mostly waits
	a, err := n.Ask(t.Context(), n.Request(stat.Mean, stat.RR))
	code(t, a, err, cli.Unavailable, "stopped during threshold decryption; nothing was decrypted")
	refused := 0
	for _, s := range []string{"s1", "s2", "s3"} {
		if strings.Contains(n.Logs(s), "answer of gateway/gw-2, which the verifiers accepted: proof of the answer does not verify") {
			refused++
		}
		if strings.Contains(n.Logs(s), `msg="share made"`) {
			t.Errorf("%s made a share", s)
		}
	}
	if refused < 2 {
		t.Errorf("%d servers were to decrypt the sum and refused, want 2 or more", refused)
	}
}

// TestAProvenAnswerWithAGap gives only one patient of each gateway heartbeats in the last epoch. A
// querier without access to named patients queries the window before that epoch, then the window
// including it. The epoch must be suppressed, the rest proven, and the receipt must record the same.
func TestAProvenAnswerWithAGap(t *testing.T) {
	n := Start(t, Options{Gateways: 2, Patients: 6, Early: []string{"p-0001", "p-0002", "p-0004", "p-0005"}, Timeout: 2 * time.Minute, Proofs: testKeys(t),
		Policy: func(c *config.Cluster) []config.Rule {
			rules := provision.DefaultPolicy(c)
			rules[0].Patients = nil
			return rules
		}})
	first := n.Request(stat.Mean, stat.RR)
	first.To = first.To.Add(-epochSeconds * time.Second)
	a := ask(t, n, first)
	check(t, n, a, "gw-1", "gw-2")
	if len(a.Query.Record.Without) != 0 {
		t.Errorf("the first answer leaves out %v", a.Query.Record.Without)
	}

	then := n.Request(stat.Variance, stat.RR)
	then.WithBlobs = true
	a = ask(t, n, then)
	check(t, n, a, "gw-1", "gw-2")
	gaps := a.Query.Record.Without
	late := record.Span{From: uint64(first.To.Unix()), To: uint64(then.To.Unix())}
	must.Equal(t, len(gaps), 2)
	must.Equal(t, gaps[0].Span(), late)
	must.Equal(t, gaps[1].Span(), late)
	must.Equal(t, a.Result.Patients.Count, 6)
	must.Equal(t, a.Proven, true)

	// The report is partial, because it lacks the suppressed epoch.
	keyed := n.File("keyed.tar")
	fails(t, cli.Partial, "partial", n.On("dr-a", "report", fmt.Sprintf("%x", a.Query.ID), "--receipt", keyed, "--with-key")...)
	must.HasSuffix(t, mustRun(t, n.On("dr-a", "ledger", "verify", keyed)...), "\nOK\n")
	fails(t, cli.Partial, "the receipt lacks the one-time key", n.On("dr-a", "ledger", "verify", a.Receipt)...)
	fails(t, cli.Partial, "the proofs rest on test keys", n.On("dr-a", "ledger", "verify", keyed, "--keys", testkit.KeyCache(t))...)
}
