package released

import (
	"path/filepath"
	"testing"

	"statnet/chain/fsm"
	"statnet/test/level"
)

// TestHoldingsOfReleasedLedgers: the holdings of each patient end at the gateway in force.
func TestHoldingsOfReleasedLedgers(t *testing.T) {
	level.SkipIfQuick(t)
	root := unpack(t, "released-c94b860")
	for _, dir := range []string{root, filepath.Join(root, "updated"), unpack(t, "released-fa279e18")} {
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
