//go:build e2e

package network

import (
	"context"
	"maps"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/internal/cli"
	"statnet/lab/cheat/double"
	"statnet/roles/gateway"
	"statnet/stat"
)

// encrypts lets a gateway encrypt in another way; everything else it does right, down to the
// signature over the ciphertext's digest.
func encrypts(how func(honest gateway.Cipher, values []uint16) ([]byte, error)) func(*gateway.Gateway) {
	return func(g *gateway.Gateway) { g.Keys = falseKeys{g.Keys, how} }
}

type falseKeys struct {
	gateway.Keys
	how func(gateway.Cipher, []uint16) ([]byte, error)
}

// Cipher implements gateway.Keys.
func (k falseKeys) Cipher(ctx context.Context, e *fsm.Key) (gateway.Cipher, error) {
	c, err := k.Keys.Cipher(ctx, e)
	return falseCipher{c, k.how}, err
}

type falseCipher struct {
	gateway.Cipher
	how func(gateway.Cipher, []uint16) ([]byte, error)
}

// EncryptTruncated implements gateway.Cipher.
func (c falseCipher) EncryptTruncated(values []uint16) ([]byte, error) {
	return c.how(c.Cipher, values)
}

// malformed gives a ciphertext without its last byte.
var malformed = encrypts(func(honest gateway.Cipher, values []uint16) ([]byte, error) {
	data, err := honest.EncryptTruncated(values)
	if err == nil {
		data = data[:len(data)-1]
	}
	return data, err
})

// TestCheatingGatewaysAreNamedAndExcluded also checks that answering for other gateways' patients, or
// replaying an earlier answer, does not affect the result. TestLiesWithValidProofsAreCaught covers
// attacks with proofs.
func TestCheatingGatewaysAreNamedAndExcluded(t *testing.T) {
	t.Parallel()
	n := Start(t, Options{Gateways: 6, Patients: 12, Timeout: time.Minute, Absent: []string{"gw-6"},
		Doubles: map[string]any{"gw-3": malformed, "gw-4": double.ReplaysAnswer, "gw-5": double.OtherPatient}})
	excluded := map[string]string{"gateway/gw-3": "malformed", "gateway/gw-6": "no_answer"}
	for _, statistic := range []stat.Statistic{stat.Mean, stat.Variance} {
		a := ask(t, n, n.Request(statistic, stat.RR))
		check(t, n, a, "gw-1", "gw-2", "gw-4", "gw-5")
		out := map[string]string{}
		for _, e := range a.Query.Excluded() {
			out[e.Path] = e.Code.String()
		}
		if !a.Partial() || !maps.Equal(out, excluded) {
			t.Errorf("%s: partial = %v, excluded %v, want it partial, without %v", statistic, a.Partial(), out, excluded)
		}
	}
	heard(t, n, "gw-4", "which counts for the earlier query")
	heard(t, n, "gw-5", "not asked for or is not its own")
}

// TestImpossibleCountsAreNotShown: without proofs a gateway can lie about its
// values; not about how many gateways and patients there are.
func TestImpossibleCountsAreNotShown(t *testing.T) {
	t.Parallel()
	n := Start(t, Options{Gateways: 2, Patients: 4})
	for name, tt := range map[string]struct {
		coefficient int
		word        string
	}{
		"two gateways in one":         {0, "providers"},
		"more patients than it named": {1, "patients"},
	} {
		t.Run(name, func(t *testing.T) {
			n.Restart(encrypts(func(honest gateway.Cipher, values []uint16) ([]byte, error) {
				values[tt.coefficient] += 9
				return honest.EncryptTruncated(values)
			}), "gw-2")
			a, err := n.Ask(t.Context(), n.Request(stat.Mean, stat.RR))
			code(t, a, err, cli.VerificationFailed, "VERIFICATION FAILED", tt.word)
		})
	}
}
