//go:build e2e

package network

import (
	"context"
	"errors"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/lab/cheat/double"
	"statnet/roles/verifier"
	"statnet/stat"
	"statnet/wire"
)

// neverEnds orders, validates and signs records, but never posts END.
type neverEnds struct{ verifier.Ledger }

// Submit implements verifier.Ledger.
func (l neverEnds) Submit(ctx context.Context, leaf []byte) (uint64, error) {
	if e, err := record.Decode(leaf); err == nil && e.Type == record.TypeEnd {
		return 0, errors.New("a double keeps it back")
	}
	return l.Ledger.Submit(ctx, leaf)
}

var errNoOpinion = errors.New("a double has no opinion")

// alone is the client of a verifier that requests no approvals from its peers. unasked is the handler
// of a verifier that grants none.
type (
	alone   struct{ verifier.Peers }
	unasked struct{ wire.PeerHandler }
)

// Approve implements verifier.Peers.
func (alone) Approve(context.Context, string, uint16, []byte) ([]byte, error) {
	return nil, errNoOpinion
}

// Approve implements wire.PeerHandler.
func (unasked) Approve(context.Context, uint16, []byte) ([]byte, error) { return nil, errNoOpinion }

// saysNothing returns a verifier that orders records and signs checkpoints, but neither proposes nor
// approves the outcome of a query.
func saysNothing() double.Verifier {
	return double.Verifier{
		Options: []verifier.Option{verifier.WithPeers(func(h wire.PeerHandler) wire.PeerHandler { return unasked{h} })},
		Opened:  func(v *verifier.Verifier) { v.Peers = alone{v.Peers} },
	}
}

// TestEveryStepWithoutSomebody follows a query's lifecycle and, at each step, makes the nodes that
// must act offline or unresponsive. The querier must name them and exit with the code in
// docs/reference/exit-codes.md; only codes 0 and 3 come with a result. The other tests of this package
// cover Byzantine nodes.
func TestEveryStepWithoutSomebody(t *testing.T) {
	t.Parallel()
	for name, steps := range map[string][2]int{"to the answers": {0, 7}, "from the sum on": {7, 10}} {
		t.Run(name, func(t *testing.T) { // two networks, because each spends most of its time waiting for queries
			t.Parallel()
			withoutSomebody(t, steps[0], steps[1])
		})
	}
}

func withoutSomebody(t *testing.T, first, end int) {
	n := Start(t, Options{Timeout: 20 * time.Second})
	verifiers, servers := []string{"v1", "v2", "v3", "v4"}, []string{"s1", "s2", "s3"}
	keepsEnd := double.Verifier{Opened: func(v *verifier.Verifier) { v.Ledger = neverEnds{v.Ledger} }}
	ask(t, n, n.ByName(stat.Mean, stat.RR)) // the doctor knows the ledger
	for _, tt := range []struct {
		name   string
		nodes  []string // that are away, and honest again afterwards
		double any      // in their place; nil: they are killed
		want   cli.Code
		words  []string // of the error
	}{
		{"Q1 one verifier killed", []string{"v1"}, nil, cli.OK, nil},
		{"Q1 all verifiers killed", verifiers, nil, cli.Unavailable, []string{"0 of 4 verifiers reachable"}},
		{"Q2 two verifiers killed", []string{"v2", "v3"}, nil, cli.Unavailable, []string{"2 of 4 verifiers reachable, 3 must sign"}},
		{"Q3 all servers killed", servers, nil, cli.Unavailable, []string{"0 of 3 servers reachable, want 2 for threshold decryption"}},
		{"Q3 coordinator killed", []string{"s1"}, nil, cli.OK, nil},
		{"Q4 one gateway killed", []string{"gw-1"}, nil, cli.Partial, nil},
		{"Q4 all gateways killed", everybody, nil, cli.Unavailable, []string{"no gateway answered", "gw-1"}},
		{"Q6 two verifiers approve no sum", []string{"v2", "v3"}, saysNothing(), cli.Unavailable, []string{"the query was not closed within"}},
		{"Q7 two servers send no share", []string{"s2", "s3"}, keepsShares, cli.Unavailable, []string{"stopped during threshold decryption"}},
		{"Q8 no verifier ends the query", verifiers, keepsEnd, cli.Unavailable, []string{"the query was not closed within"}},
	}[first:end] {
		t.Run(tt.name, func(t *testing.T) {
			if tt.double == nil {
				n.Kill(tt.nodes...)
			} else {
				for _, id := range tt.nodes { // one by one: the ledger goes on meanwhile
					n.Restart(tt.double, id)
				}
			}
			request := n.ByName(stat.Mean, stat.RR)
			if tt.want == cli.OK {
				request.Timeout = 3 * time.Minute // a gateway may have to move to its standby
			}
			a, err := n.Ask(t.Context(), request)
			got := cli.CodeOf(err)
			if err == nil && a.Partial() {
				got = cli.Partial
			}
			switch {
			case got != tt.want || (a != nil) != (tt.want == cli.OK || tt.want == cli.Partial):
				t.Errorf("answer %v, error %v, exit code %d; want code %d", a != nil, err, got, tt.want)
			case a == nil:
				code(t, a, err, tt.want, tt.words...)
			}
			n.Restart(nil, tt.nodes...)
		})
	}
	ask(t, n, n.ByName(stat.Mean, stat.RR))
}
