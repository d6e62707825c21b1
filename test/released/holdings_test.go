package released

import (
	"path/filepath"
	"testing"

	"statnet/chain/fsm"
)

// TestHoldingsOfReleasedLedgers: the holdings of each patient end at the gateway in force.
func TestHoldingsOfReleasedLedgers(t *testing.T) {
	root := Unpack(t, "../../testdata/released-c94b860.tar.gz")
	for _, dir := range []string{root, filepath.Join(root, "updated"), Unpack(t, "../../testdata/released-fa279e18.tar.gz")} {
		v := openVerifier(t, dir)
		v.View(func(s *fsm.State) {
			for _, g := range s.Cluster().Gateways {
				for _, id := range g.Patients {
					if h := s.Holdings(id); len(h) == 0 || h[len(h)-1].Gateway != g.ID || h[len(h)-1].To.IsZero() == g.Removed {
						t.Errorf("%s of %s: got %+v", id, g.ID, h)
					}
				}
			}
		})
	}
}
