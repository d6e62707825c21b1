package fsm_test

import (
	"testing"

	"pgregory.net/rapid"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/property"
)

func TestCutRefusals(t *testing.T) {
	l := newLedger(t)
	old := l.CutRecord()
	l.Cut(1000)
	refused(t, l, "verifier/v2", old, fsm.Stale, "")

	few := l.CutRecord()
	few.Claims = few.Claims[:2]
	refused(t, l, "verifier/v1", few, fsm.Malformed, "")

	replayed := l.CutRecord()
	replayed.Claims = old.Claims // bound to the CUT before
	refused(t, l, "verifier/v1", replayed, fsm.BadSignature, "")

	foreign := l.CutRecord()
	foreign.Claims[0] = l.Claim("server/s1", l.NowMS)
	refused(t, l, "verifier/v1", foreign, fsm.UnknownSigner, "")
}

// Ledger time is an honest clock's even if f clocks are a year off, and never
// goes back.
func TestLedgerTime(t *testing.T) {
	const year = 365 * 24 * 3600 * 1000
	l := newLedger(t)
	for _, tt := range []struct {
		name   string
		claims [3]uint64
		want   uint64
	}{
		{"agreeing", [3]uint64{1000, 1000, 1000}, 1000},
		{"one a year ahead", [3]uint64{2000, 2001, year}, 2001},
		{"one a year behind", [3]uint64{0, 3000, 3001}, 3000},
		{"all behind", [3]uint64{10, 20, 30}, 3000},
	} {
		c := &record.Cut{Previous: l.State.LastCut()}
		base := uint64(fsmtest.StartMS + 10_000)
		for i, ms := range tt.claims {
			c.Claims = append(c.Claims, l.Claim(l.Verifiers[i], base+ms))
		}
		l.Must("verifier/v3", c)
		if got := uint64(l.State.LedgerTime()) - base; got != tt.want {
			t.Errorf("%s: ledger time = base+%d, want base+%d", tt.name, got, tt.want)
		}
	}
}

// TestLedgerTimeIsHonest checks that, whatever f clocks claim, a CUT that advances ledger time sets
// it within the range of the honest claims.
func TestLedgerTimeIsHonest(t *testing.T) {
	sizes := []fsmtest.Options{{}, {Verifiers: 3, Quorum: 3}, {Verifiers: 7, Faulty: 2, Quorum: 5}}
	property.Check(t, func(r *rapid.T) {
		l := fsmtest.New(t, rapid.SampledFrom(sizes).Draw(r, "cluster"))
		n, f, q := len(l.Verifiers), l.Cluster.F(), l.Cluster.Q()
		base := uint64(fsmtest.StartMS)
		for range rapid.IntRange(1, 4).Draw(r, "cuts") {
			before := uint64(l.State.LedgerTime())
			base += uint64(rapid.IntRange(0, 100_000).Draw(r, "ms"))
			c := &record.Cut{Previous: l.State.LastCut()}
			low, high := ^uint64(0), uint64(0)
			// Which q answer is the leader's choice; the first f lie.
			for i, v := range l.Verifiers {
				if i < n-q && rapid.Bool().Draw(r, "left out") && len(l.Verifiers)-i > q-len(c.Claims) {
					continue
				}
				if len(c.Claims) == q {
					break
				}
				at := base + uint64(rapid.IntRange(0, 2000).Draw(r, "honest"))
				if i < f {
					at = rapid.SampledFrom([]uint64{1, base - 3_600_000, base + 3_600_000, base - 31_536_000_000, base + 31_536_000_000}).Draw(r, "lie")
				} else {
					low, high = min(low, at), max(high, at)
				}
				c.Claims = append(c.Claims, l.Claim(v, at))
			}
			if _, err := l.Post(l.Verifiers[0], c); err != nil {
				r.Fatal(err)
			}
			if got := uint64(l.State.LedgerTime()); got != before && (got < low || got > high) || got < before {
				r.Fatalf("n=%d f=%d q=%d: ledger time %d after %d, honest clocks %d to %d", n, f, q, got, before, low, high)
			}
		}
	})
}
