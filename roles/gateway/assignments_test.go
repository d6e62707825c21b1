package gateway

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/internal/node/clock"
	"statnet/test/must"
	"statnet/test/testkit"
)

// strap returns the entry of a Bluetooth patch whose address ends in a hexadecimal digit.
func strap(id, patient, digit string) config.Patch {
	return config.Patch{ID: id, Patient: patient, Address: "c0:11:22:33:44:0" + digit, AddressType: "random", Profile: "polar-pmd"}
}

// The list of a gateway before and after a strap has passed from p-0001 to p-0002.
var (
	beforeSwap = []config.Patch{strap("patch-1", "p-0001", "a")}
	afterSwap  = []config.Patch{strap("patch-1", "p-0001", "b"), strap("patch-2", "p-0002", "a")}
)

func TestARestoreHasTheAssignmentsOfTheLastDeposit(t *testing.T) {
	onCardWard(t, func(w *cardWard, g *simGateway) {
		for _, want := range [][]config.Patch{beforeSwap, afterSwap, {}} {
			g.assigned.set(want)
			w.deposit(g)
			w.loseCard(g)
			got := w.restoreCard(g).Assignments
			must.Equal(w.t, got != nil, true)
			must.Equal(w.t, config.FormatPatches(got.Patches), config.FormatPatches(want))
		}
	})
}

func TestAChangedAssignmentIsDepositedAtOnce(t *testing.T) {
	onCardWard(t, func(w *cardWard, g *simGateway) {
		ctx, cancel := context.WithCancel(w.t.Context())
		defer cancel()
		go func() { _ = g.depositor.run(ctx) }()
		synctest.Wait()
		g.assigned.set(afterSwap)
		synctest.Wait()
		got, err := w.restorerOf(g).lastAssignments(ctx)
		must.OK(w.t, err)
		must.Equal(w.t, got.Patches, afterSwap)
	})
}

// TestALaterListIsNewerWhateverTheClockReads alternates between a backup file and a deposit, on a clock that runs backwards.
func TestALaterListIsNewerWhateverTheClockReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &config.Node{Dir: t.TempDir(), DataDir: t.TempDir()}
		now := time.Date(2038, 1, 1, 0, 0, 0, 0, time.UTC)
		deposit := func(patches []config.Patch) Assignments {
			now = now.AddDate(-20, 0, 0)
			c := clock.Open("")
			c.Machine = func() time.Time { return now }
			g := &Gateway{Config: Config{Dir: n.DataDir, Clock: c, Log: new(testkit.Log).Logger()}, assigned: newAssigned(patches)}
			return g.assignmentsForDeposit()
		}
		file := func(patches []config.Patch) Assignments {
			n.Patches = patches
			return AssignmentsForBackup(n)
		}
		all := []Assignments{{At: now}, deposit(beforeSwap), file(afterSwap), deposit(beforeSwap), deposit(nil), file(beforeSwap)}
		for i := 1; i < len(all); i++ {
			must.Equal(t, all[i].isNewerThan(all[i-1]), true)
		}
		must.Equal(t, deposit(beforeSwap).Revision, all[len(all)-1].Revision)
	})
}

func TestChangesDuringARestoreOutrankTheDeposits(t *testing.T) {
	for name, c := range map[string]struct{ edited, want []config.Patch }{
		"none":                     {beforeSwap, afterSwap},
		"a strap is taken off":     {nil, afterSwap[1:]},
		"a patient gets another":   {[]config.Patch{strap("patch-1", "p-0001", "c")}, []config.Patch{afterSwap[1], strap("patch-1", "p-0001", "c")}},
		"a strap has a new wearer": {append(beforeSwap[:1:1], strap("patch-2", "p-0003", "B")), []config.Patch{afterSwap[1], strap("patch-3", "p-0003", "B")}},
	} {
		t.Run(name, func(t *testing.T) { must.Equal(t, rebasePatches(beforeSwap, c.edited, afterSwap), c.want) })
	}
}
