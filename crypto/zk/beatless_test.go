package zk

import (
	"testing"

	"statnet/test/level"
)

// TestEpochsWithoutBeats: the epoch circuits of all proof systems accept epochs that add nothing
// but a new Rho, and then the epoch in which beats return.
func TestEpochsWithoutBeats(t *testing.T) {
	level.SkipIfQuick(t)
	for i := range systems {
		sh := toyShape.in(1 + i)
		before := wantEpoch(t, sh, State{}, knownEpoch())
		s := before
		for i := range byte(2) {
			old := s
			s = wantEpoch(t, sh, s, EpochInput{Epoch: s.Epoch + 1, Rho: [20]byte{i + 1}})
			if totalsOf(s) != totalsOf(before) || s.LastTS != before.LastTS || s.LastRR != before.LastRR || s.Commit() == old.Commit() {
				t.Errorf("%s: an epoch without beats leads from %+v to %+v, want the same sums under another commitment", sh.system(), old, s)
			}
		}
		s = wantEpoch(t, sh, s, fits(s, s.Epoch+1, 0, repeat(3, Beat{RR: 800})...))
		if n, pairs := s.N-before.N, s.M-before.M; n != 3 || pairs != 2 {
			t.Errorf("%s: the returning beats add %d intervals and %d pairs, want 3 and 2", sh.system(), n, pairs)
		}
	}
}
