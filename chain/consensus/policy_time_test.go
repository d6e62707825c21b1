package consensus

import (
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAMoveAfterAnOutageKeepsTheNight lets eight hours pass without a CUT, in which the gateways record. p-0001 is
// then moved. Her stay at gw-1 must include those hours, or the POLICY must wait.
func TestAMoveAfterAnOutageKeepsTheNight(t *testing.T) {
	level.SkipIfQuick(t)
	const night = 8 * 3600_000
	restart := func(h *harness) {
		h.stopAll()
		h.ahead.Store(night)
		h.start()
	}
	for name, tt := range map[string]struct {
		options fsmtest.Options
		state   ledger.StateFactory // looseState accepts the record that brings the control's CUT
		outage  func(*harness)
	}{
		"control: a CUT follows the restart": {fsmtest.Options{}, looseState, func(h *harness) { restart(h); h.cosigned(h.write("v1", 1) + 2) }},
		"all verifiers were off":             {fsmtest.Options{}, ledger.RealState, restart},
		"one of three verifiers is off":      {fsmtest.Options{Verifiers: 3}, ledger.RealState, func(h *harness) { h.stop("v3"); h.ahead.Store(night) }},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "one of three verifiers is off" {
				level.SkipIfQuick(t)
			}
			h := newHarness(t, tt.options, tt.state)
			h.start()
			h.cosigned(2)
			tt.outage(h)
			leader, moved := h.node(h.leader()), h.now()

			w := &fsmtest.Ward{Ledger: h.keys, At: map[string]string{"p-0001": "gw-2", "p-0002": "gw-1", "p-0003": "gw-2"}}
			body := record.PolicyBody{Seq: 1, From: fsmtest.StartMS / 1000, Document: []byte(w.Document())}
			index, err := leader.Submit(testkit.Within(t, 20*time.Second), h.keys.Seal("operator/op-1", h.keys.PolicyOf(body)))
			if len(h.running()) < len(h.ids) {
				if err != nil {
					return // it waits for the verifier
				}
				h.start("v3")
			}
			must.OK(t, err)
			h.cosigned(index + 2)

			var stay fsm.Stay
			leader.View(func(s *fsm.State) { stay = s.StaysOf(w.Pseudonym("p-0001"))[0] })
			if early := moved.Sub(time.Unix(int64(stay.To), 0)); early > 0 {
				t.Errorf("her stay at gw-1 ends %v before the move; gw-2 is asked about that time, and has nothing", early.Round(time.Minute))
			}
		})
	}
}

// TestANewLeaderRenewsTheTime restarts an idle cluster after a night. Gateways cannot commit to that night
// before ledger time has reached it.
func TestANewLeaderRenewsTheTime(t *testing.T) {
	level.SkipIfQuick(t)
	h := newHarness(t, fsmtest.Options{}, ledger.RealState)
	h.start()
	h.cosigned(2)
	h.stopAll()
	h.ahead.Store(8 * 3600_000)
	morning := h.now().UnixMilli()
	h.start()
	h.eventually("a CUT", func() bool { return h.node("v1").LedgerTime() >= morning })
}

// TestACutFromBeforeTheOutageDoesNotDateAPolicy cuts the power when the only verifier has sealed a CUT but not
// logged it. The verifier must log that CUT first, although its time is eight hours old.
func TestACutFromBeforeTheOutageDoesNotDateAPolicy(t *testing.T) {
	h := newHarness(t, fsmtest.Options{Verifiers: 1, Quorum: 1, CrashOnly: true}, ledger.RealState)
	h.start()
	h.cosigned(2)
	n := h.node(h.leader())
	_, err := n.loadOrSealCut(t.Context(), n.cutView().last, clocksWait)
	must.OK(t, err)
	h.ahead.Store(8 * 3600_000)
	morning := h.now().UnixMilli()
	must.OK(t, n.refreshTime(t.Context(), clocksWait))
	must.Equal(t, n.LedgerTime() >= morning, true)
}
