package gateway

import (
	"context"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/roles/node/clock"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// patchEntry returns the entry of a Bluetooth patch whose address ends in a hexadecimal digit.
func patchEntry(id, patient, digit string) config.Patch {
	return config.Patch{ID: id, Patient: patient, Address: "c0:11:22:33:44:0" + digit, AddressType: "random", Profile: "polar-pmd"}
}

// The list of a gateway before and after a patch has passed from p-0001 to p-0002.
var (
	beforeSwap = []config.Patch{patchEntry("patch-1", "p-0001", "a")}
	afterSwap  = []config.Patch{patchEntry("patch-1", "p-0001", "b"), patchEntry("patch-2", "p-0002", "a")}
)

func TestARestoreHasTheAssignmentsOfTheLastDeposit(t *testing.T) {
	level.SkipIfQuick(t)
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
	level.SkipIfQuick(t)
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
			return offer(g, nil)
		}
		file := func(patches []config.Patch) Assignments {
			n.Patches = patches
			return AssignmentsForBackup(n)
		}
		all := []Assignments{{At: now}, deposit(beforeSwap), file(afterSwap), deposit(beforeSwap), deposit(nil), file(beforeSwap), deposit(beforeSwap)}
		for i := 1; i < len(all); i++ {
			must.Equal(t, all[i].isNewerThan(all[i-1]), true)
		}
		must.Equal(t, deposit(beforeSwap).Revision, all[len(all)-1].Revision)
	})
}

// offer returns the list of a deposit to which the issuer gives an answer.
func offer(g *Gateway, answer error) (offered Assignments) {
	_ = g.depositAssignments(func(a Assignments) error { offered = a; return answer })
	return offered
}

// startedOn returns a gateway that has just started on a card.
func startedOn(n *config.Node) *Gateway {
	return &Gateway{Config: Config{Dir: n.DataDir, Clock: clock.Open(""), Log: new(testkit.Log).Logger()}, assigned: newAssigned(n.Patches)}
}

// oldImage returns a card from before the swap, and the list of a deposit after it.
func oldImage(t *testing.T, hasRevision bool) (n *config.Node, deposited Assignments) {
	n = &config.Node{Dir: t.TempDir(), DataDir: t.TempDir(), Patches: beforeSwap}
	n.File = testkit.Write(t, filepath.Join(n.Dir, "node.yaml"), "")
	if hasRevision {
		must.OK(t, Assignments{Patches: beforeSwap, Revision: 8}.save(n.DataDir))
	}
	return n, Assignments{Patches: afterSwap, Revision: 9}
}

// restoredOn returns the list that a restore of a file of d9791532 gives a card.
func restoredOn(t *testing.T, n *config.Node, deposited Assignments) []config.Patch {
	_, err := BeginAssignmentsAgain(n, Assignments{})
	must.OK(t, err)
	card, err := readAssignments(n.DataDir)
	must.OK(t, err)
	return chooseAssignments(n, *card, &deposited, n.Patches).Result
}

func TestAnOldImageCannotOvertakeTheDeposits(t *testing.T) {
	unrelated := []config.Patch{patchEntry("patch-3", "p-0003", "c")}
	for name, c := range map[string]struct {
		hasRevision, isBackedUp bool
		added, want             []config.Patch
	}{
		"of d9791532":                {false, false, nil, afterSwap},
		"of d9791532, with a backup": {false, true, nil, afterSwap},
		"with a change":              {true, false, unrelated, slices.Concat(afterSwap, unrelated)},
		"with a change and a backup": {true, true, unrelated, afterSwap},
	} {
		t.Run(name, func(t *testing.T) {
			n, deposited := oldImage(t, c.hasRevision)
			n.Patches = slices.Concat(n.Patches, c.added)
			g := startedOn(n)
			offer(g, errNewerHeld)
			g.assigned.set(nil)
			offer(g, errNewerHeld)
			if c.isBackedUp {
				must.Equal(t, AssignmentsForBackup(n).isNewerThan(deposited), false)
			}
			must.Equal(t, restoredOn(t, n, deposited), c.want)
		})
	}
}

func TestAnOutdatedCardKeepsDepositingTheFetchedList(t *testing.T) {
	unrelated := []config.Patch{patchEntry("patch-3", "p-0003", "c")}
	for name, hasRevision := range map[string]bool{"of d9791532": false, "of this build": true} {
		t.Run(name, func(t *testing.T) {
			n, deposited := oldImage(t, hasRevision)
			isOutdated, err := keepAssignments(n, deposited)
			must.OK(t, err)
			must.Equal(t, isOutdated, true)
			for range 2 {
				g := startedOn(n)
				must.Equal(t, g.hasOutdatedAssignments(), true)
				must.Equal(t, offer(g, nil), deposited)
				must.Equal(t, AssignmentsForBackup(n).isNewerThan(deposited), false)
			}
			n.Patches = slices.Concat(beforeSwap, unrelated)
			must.Equal(t, offer(startedOn(n), nil).Patches, slices.Concat(afterSwap, unrelated))
			must.Equal(t, HasOutdatedAssignments(n), true)

			g := startedOn(n)
			corrected := append(slices.Clone(unrelated), patchEntry("patch-7", "p-0001", "b"), patchEntry("patch-8", "p-0002", "a"))
			g.assigned.set(corrected)
			must.Equal(t, g.hasOutdatedAssignments(), false)
			must.Equal(t, offer(g, nil).Patches, corrected)
			must.Equal(t, HasOutdatedAssignments(n), false)
		})
	}
}

func TestAStartThatFetchesDepositsKeepsChangesThatTheyLack(t *testing.T) {
	n, _ := oldImage(t, true)
	n.Patches = afterSwap
	isOutdated, err := keepAssignments(n, Assignments{Patches: beforeSwap, Revision: 8})
	must.OK(t, err)
	must.Equal(t, isOutdated, false)
	must.Equal(t, offer(startedOn(n), nil).Patches, afterSwap)
}

func TestChangesDuringARestoreOutrankTheDeposits(t *testing.T) {
	for name, c := range map[string]struct{ edited, want []config.Patch }{
		"none":                     {beforeSwap, afterSwap},
		"a patch is taken off":     {nil, afterSwap[1:]},
		"a patient gets another":   {[]config.Patch{patchEntry("patch-1", "p-0001", "c")}, []config.Patch{afterSwap[1], patchEntry("patch-1", "p-0001", "c")}},
		"a patch has a new wearer": {append(beforeSwap[:1:1], patchEntry("patch-2", "p-0003", "B")), []config.Patch{afterSwap[1], patchEntry("patch-3", "p-0003", "B")}},
	} {
		t.Run(name, func(t *testing.T) { must.Equal(t, rebasePatches(beforeSwap, c.edited, afterSwap), c.want) })
	}
}
