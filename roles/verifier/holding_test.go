package verifier

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/roles/node/clock"
	"statnet/roles/node/hold"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// heldLedger is the ledger as a hold reads it while no gateway shows a checkpoint.
type heldLedger struct{ state *fsm.State }

func (l heldLedger) View(f func(*fsm.State))   { f(l.state) }
func (heldLedger) Policy(uint64) note.Policy   { panic("no checkpoint was shown") }
func (heldLedger) Root(uint64) ([]byte, error) { panic("no checkpoint was shown") }

func TestAHoldIsLoggedOnceInAWhile(t *testing.T) {
	ledger, dir := heldLedger{fsmtest.New(t, fsmtest.Options{}).State}, t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		must.OK(t, clock.Confirm(dir, time.Now().AddDate(0, 0, -2)))
		h := &hold.Hold{Clock: clock.Open(dir), Ledger: ledger}
		must.Equal(t, wire.Code(mayClaimUnder(h)()), wire.CodeUnavailable) // wire logs an error without a code

		var text testkit.Log
		testkit.Go(t, func(ctx context.Context) error { logHolds(ctx, text.Logger(), h.Reason); return nil })
		time.Sleep(time.Hour)
		must.Equal(t, text.Count(wire.HealthClockJumped), 4)

		must.OK(t, clock.Confirm(dir, time.Now()))
		time.Sleep(time.Hour)
		must.OK(t, mayClaimUnder(h)())
		must.Equal(t, text.Count(wire.HealthClockJumped), 4)
		must.Equal(t, text.Count("the hold has ended"), 1)
	})
}
