//go:build e2e

package network

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/lab/cheat/double"
	"statnet/roles/server"
	"statnet/stat"
	"statnet/wire"
)

// silent is how a server that makes its shares keeps them.
type silent struct{ server.Verifiers }

// HandIn implements server.Verifiers.
func (silent) HandIn(context.Context, string, wire.Item) error {
	return errors.New("a double keeps it back")
}

func keepsShares(s *server.Server) { s.Verifiers = silent{s.Verifiers} }

// TestCheatingServersOpenNothing forces the Byzantine server s1 into the decryption set with s2, by
// having s3 stay out. No attack by s1 may make the querier show a wrong result.
func TestCheatingServersOpenNothing(t *testing.T) {
	t.Parallel()
	for _, cheat := range []string{"drop", "double", "alter"} {
		t.Run(cheat, func(t *testing.T) {
			n := Start(t, Options{Gateways: 2, Patients: 4, Timeout: time.Minute,
				Doubles: map[string]any{"s1": double.Server(cheat), "s3": double.KeepsAway}})
			a, err := n.Ask(t.Context(), n.Request(stat.Variance, stat.RR))
			code(t, a, err, cli.VerificationFailed, "VERIFICATION FAILED")
		})
	}
}

// TestRogueKeyIsComplainedAbout: a sub-key that cancels all others ends its key
// epoch, although its dealer confirms it.
func TestRogueKeyIsComplainedAbout(t *testing.T) {
	t.Parallel()
	n := Start(t, Options{Gateways: 1, Patients: 3,
		Doubles: map[string]any{"s1": double.RogueKey}})
	a := ask(t, n, n.Request(stat.Variance, stat.RR))
	check(t, n, a, "gw-1")
	if a.Query.KeyGeneration != 2 {
		t.Errorf("key generation = %d, want 2: the first one was spoilt", a.Query.KeyGeneration)
	}
	if !strings.Contains(n.Logs("s1"), "CONFIRM of its own rogue sub-key") || !strings.Contains(n.Logs("s2")+n.Logs("s3"), "complaint about a sub-key") {
		t.Error("s1 did not try, or nobody complained")
	}
}

// TestOneBadVerifierDecidesNothing runs a Byzantine verifier, v2, and a gateway with a malformed
// ciphertext, gw-3. The result must be that of gw-1 and gw-2. The cluster tests of roles/verifier
// cover more attacks, one at a time.
func TestOneBadVerifierDecidesNothing(t *testing.T) {
	t.Parallel()
	n := Start(t, Options{Doubles: map[string]any{"gw-3": malformed}})
	for _, tt := range []struct {
		name string
		do   func()
	}{
		{"finds everything valid", func() { n.Restart(double.ApprovesAll(), "v2") }},
		{"finds everything invalid", func() { n.Restart(double.RejectsAll(), "v2") }},
		{"is killed", func() { n.Kill("v2") }},
		{"is back, while another one is gone", func() { n.Restart(nil, "v2"); n.Kill("v3") }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.do()
			a := ask(t, n, n.ByName(stat.Variance, stat.RR))
			check(t, n, a, "gw-1", "gw-2")
			if e := a.Query.Excluded(); len(e) != 1 || e[0].Path != "gateway/gw-3" || e[0].Code != record.CodeMalformed {
				t.Errorf("excluded = %v, want gw-3 as malformed", e)
			}
		})
	}
}
