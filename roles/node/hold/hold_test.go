package hold

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/roles/node/clock"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

const day = 24 * time.Hour

// replica is a test ledger as a verifier has it.
type replica struct{ l *fsmtest.Ledger }

func (r replica) View(f func(*fsm.State)) { f(r.l.State) }

func (r replica) Policy(size uint64) note.Policy {
	return fsm.PolicyAt(r.l.State.Origin(), r.l.State.Rosters(), size)
}

func (r replica) Root(size uint64) ([]byte, error) {
	if size > r.l.State.Size() {
		return nil, errors.New("beyond the ledger")
	}
	root := r.l.CheckpointAt(size).Root
	return root[:], nil
}

// computer is a verifier whose clock reads jump past the last ledger time.
type computer struct {
	*Hold
	dir  string
	jump time.Duration
}

func start(t *testing.T, l *fsmtest.Ledger, jump time.Duration) *computer {
	c, last, began := &computer{dir: t.TempDir(), jump: jump}, time.UnixMilli(int64(l.NowMS)), time.Now()
	must.OK(t, clock.Confirm(c.dir, last))
	c.Hold = &Hold{Clock: clock.Open(c.dir), Ledger: replica{l}}
	c.Clock.Machine = func() time.Time { return last.Add(c.jump + time.Since(began)) }
	return c
}

func (c *computer) holds(t *testing.T, want string) {
	t.Helper()
	if got := c.Reason(); !strings.HasPrefix(got, want) || (got == "") != (want == "") {
		t.Errorf("reason %q, want %q", got, want)
	}
	must.Equal(t, c.MayClaim() != nil, want != "")
}

func TestAJumpHoldsUntilAGatewayAgrees(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := fsmtest.Keyed(t, fsmtest.Options{})
		c := start(t, l, MaxJump)
		c.holds(t, "")
		c.jump = 100 * day
		c.holds(t, wire.HealthClockJumped)
		c.Saw("gw-1", wire.Witness{Time: c.Clock.Machine().Add(-100 * day)})
		c.Saw("gw-2", wire.Witness{Time: c.Clock.Machine().Add(2 * time.Minute)})
		c.Saw("gw-9", wire.Witness{Time: c.Clock.Machine()}) // not in the roster
		c.holds(t, wire.HealthClockJumped)

		c.Saw("gw-3", wire.Witness{Time: c.Clock.Machine().Add(-30 * time.Second)})
		time.Sleep(time.Hour)
		c.holds(t, "")
		c.jump += day // the agreement was with another time
		c.holds(t, wire.HealthClockJumped)
	})
}

func TestAPersonEndsAHold(t *testing.T) {
	c := start(t, fsmtest.Keyed(t, fsmtest.Options{}), 100*day)
	c.holds(t, wire.HealthClockJumped)
	must.OK(t, clock.Confirm(c.dir, c.Clock.Machine()))
	c.holds(t, "")
}

func TestARosterWithoutGatewaysHoldsAfterADay(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: l.Gateways}))
	start(t, l, 23*time.Hour).holds(t, "")
	start(t, l, 25*time.Hour).holds(t, wire.HealthClockJumped)
}

func TestOnlyACosignedCheckpointShowsAnOldCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		current, old := fsmtest.Keyed(t, fsmtest.Options{}), fsmtest.Keyed(t, fsmtest.Options{})
		size := current.Cut(1000) + 1
		c := start(t, old, 0)
		show := func(checkpoint []byte) {
			c.Saw("gw-1", wire.Witness{Time: c.Clock.Machine(), Checkpoint: checkpoint})
		}
		for _, harmless := range [][]byte{nil, []byte("text"), current.Note(size - 1), current.Note(size, current.Verifiers[:2]...)} {
			show(harmless)
			time.Sleep(lagGrace)
			c.holds(t, "")
		}

		show(current.Note(size))
		if c.Reason() != "" || c.MayClaim() == nil {
			t.Errorf("at first: reason %q, claim %v; want no fault yet, and no claim", c.Reason(), c.MayClaim())
		}
		time.Sleep(lagGrace)
		c.holds(t, wire.HealthOldCopy)
		old.Cut(2000) // another ledger of the same size
		c.holds(t, wire.HealthOldCopy)
	})
}

func TestAVerifierThatLagsCatchesUp(t *testing.T) {
	current, behind := fsmtest.Keyed(t, fsmtest.Options{}), fsmtest.Keyed(t, fsmtest.Options{})
	c := start(t, behind, 0)
	c.Saw("gw-1", wire.Witness{Time: c.Clock.Machine(), Checkpoint: current.Note(current.Cut(1000) + 1)})
	behind.Cut(1000)
	c.holds(t, "")
}
