package released

import (
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/test/must"
)

// TestHoldingsOfReleasedLedgers: their changes replay, with and without a snapshot, and end at the
// gateways in force.
func TestHoldingsOfReleasedLedgers(t *testing.T) {
	root := Unpack(t, "../../testdata/released-c94b860.tar.gz")
	for _, dir := range []string{root, filepath.Join(root, "updated"), Unpack(t, "../../testdata/released-fa279e18.tar.gz")} {
		v := openVerifier(t, dir)
		v.View(func(s *fsm.State) {
			all, err := s.History().Holdings(v.Leaf, time.Time{})
			must.OK(t, err)
			for _, g := range s.Cluster().Gateways {
				for _, id := range g.Patients {
					if h := all[id]; len(h) == 0 || h[len(h)-1].Gateway != g.ID || h[len(h)-1].To.IsZero() == g.Removed {
						t.Errorf("%s of %s: got %+v", id, g.ID, h)
					}
				}
			}
		})
	}
}
