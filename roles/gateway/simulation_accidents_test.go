package gateway

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/stat"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// accidents are the ordinary mishaps of a gateway and its backup. Those that last, such as an absent NAS, end together.
var accidents = []struct {
	name   string
	happen func(w *accidentWard)
}{
	{"a swapped patch", (*accidentWard).swapPatches},
	{"a damaged heartbeat", func(w *accidentWard) { w.damage("beats") }},
	{"a damaged end", func(w *accidentWard) { w.damage("closed") }},
	{"an empty deposit", func(w *accidentWard) { w.alterDeposit(func([]byte) []byte { return nil }) }},
	{"an altered deposit", func(w *accidentWard) { w.alterDeposit(func(b []byte) []byte { b[len(b)/2] ^= 1; return b }) }},
	{"a foreign folder", func(w *accidentWard) {
		must.OK(w.t, os.MkdirAll(filepath.Join(filepath.Dir(w.g.folder.file(w.t, 0)), "@eaDir", "thumbnails"), 0o700))
	}},
	{"an absent NAS", func(w *accidentWard) { w.g.folder.isAbsent = true }},
	{"a spare disk", func(w *accidentWard) {
		w.useSpareDisk(w.g)
		w.g.folder.isAbsent, w.mayHaveDamage = false, true
	}},
	{"a dead card", (*accidentWard).replaceCard},
	{"an erasure", (*accidentWard).erase},
	{"a power cut", func(w *accidentWard) {
		w.g.machine = func() time.Time { return w.now().Add(-3 * time.Hour) }
		w.restart(w.g)
	}},
}

// runAccidentsInPairs lets every two accidents overlap, with a weekly dump after each.
func runAccidentsInPairs(t *testing.T) {
	for i, first := range accidents {
		for j, second := range accidents {
			if isReversed := i > j; isReversed != ((i+j)%2 == 1) && !level.Long { // one order of each pair
				continue
			}
			t.Run(first.name+", "+second.name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := newAccidentWard(t, scenario{proofs: (i*j)%3 != 1})
					for _, happen := range []func(*accidentWard){first.happen, second.happen} {
						happen(w)
						w.runAndRehearse()
						w.ageSeries(w.g)
						w.runAndRehearse()
					}
					w.endAccidents()
				})
			})
		}
	}
}

// accidentWard follows what the deposits of one gateway must hold.
type accidentWard struct {
	*cardWard
	g       *simGateway
	nas     simFolder
	leaver  string // she is discharged, and may be erased
	patches []config.Patch
	sums    map[patientEpoch]stat.Totals // as they were when their epoch closed
	damages int

	// mayHaveDamage is set once the intact copy of a row may be gone: after an erasure, a bad deposit or a change of disks.
	mayHaveDamage bool
	// mayLag is set once a card has died while the NAS was away.
	mayLag bool
	// hasLeftDeposits is set once a card has been restored from the spare disk. The NAS may then have more than it.
	hasLeftDeposits bool
}

type patientEpoch struct {
	patient string
	epoch   int64
}

func newAccidentWard(t *testing.T, c scenario) *accidentWard {
	w := &accidentWard{cardWard: newCardWard(t, c, map[string]int{}), sums: map[patientEpoch]stat.Totals{}}
	w.pause(0)
	w.g = w.gateways[0]
	w.nas, w.leaver = *w.g.folder, w.g.assignedIDs()[2]
	for i, patient := range w.g.assignedIDs()[:2] {
		w.patches = append(w.patches, config.Patch{ID: fmt.Sprint("patch-", i), Patient: patient, Address: fmt.Sprint("c0:11:22:33:44:0", i), AddressType: "random", Profile: "polar-pmd"})
	}
	w.runAndRehearse()
	w.discharge(w.leaver)
	for range 3 {
		w.runEpoch(false)
	}
	must.Equal(t, w.runAndRehearse(), true)
	w.g.folder.mayRefuse = true
	return w
}

func (w *accidentWard) swapPatches() {
	w.patches = slices.Clone(w.patches)
	w.patches[0].Patient, w.patches[1].Patient = w.patches[1].Patient, w.patches[0].Patient
}

// damage flips a bit in a row of another patient each time.
func (w *accidentWard) damage(kind string) {
	w.flipBit(w.g, w.g.assignedIDs()[w.damages], kind)
	w.damages++
}

func (w *accidentWard) alterDeposit(alter func([]byte) []byte) {
	w.mayHaveDamage = true
	file := w.g.folder.file(w.t, w.heldBy(w.g).Count-1)
	if content := testkit.Read(w.t, file); len(content) > 0 {
		testkit.Write(w.t, file, alter(content))
	}
}

// replaceCard restores the gateway once the NAS is back. Afterwards only the sums that came back must be deposited.
func (w *accidentWard) replaceCard() {
	w.mayLag, w.g.folder.isAbsent = w.g.folder.isAbsent, false
	w.hasLeftDeposits = w.hasLeftDeposits || w.g.folder.own != w.nas.own
	w.loseCard(w.g)
	restored := w.restoreCard(w.g)
	if w.patches = restored.Assignments.Patches; w.mayLag {
		clear(w.sums)
	}
}

func (w *accidentWard) erase() {
	w.mayHaveDamage = true
	_, err := w.g.erasePatient(w.t.Context(), w.leaver)
	must.OK(w.t, err)
	maps.DeleteFunc(w.sums, func(at patientEpoch, _ stat.Totals) bool { return at.patient == w.leaver })
}

// runAndRehearse runs an epoch, which ends with a deposit, and lets the issuer read that back. If neither has a fault, a
// restore must give that deposit's assignments and the sums of its closed epochs. It reports whether that was tried.
func (w *accidentWard) runAndRehearse() bool {
	w.g.assigned.set(w.patches) // as node.yaml has them after a restart
	k := w.epoch()
	w.runEpoch(false)
	for _, patient := range w.g.assignedIDs() {
		if sums, err := w.g.Store.Window(patient, k, k+1); err == nil {
			w.sums[patientEpoch{patient, k}] = sums
		}
	}
	if w.g.folder.readBack(w.t) {
		_ = w.tryDeposit(w.g) // the gateway's next listing shows the gap
	}
	if w.g.depositor.changesFault != nil || w.g.folder.readBack(w.t) {
		return false
	}
	w.rehearse()
	return true
}

// rehearse restores the gateway's deposits to another card.
func (w *accidentWard) rehearse() {
	t, r := w.t, w.restorerOf(w.g)
	r.file = filepath.Join(t.TempDir(), StoreFile)
	restored, err := r.run(t.Context())
	must.OK(t, err)
	must.Equal(t, restored.Lags && !w.mayLag, false)
	must.Equal(t, config.FormatPatches(restored.Assignments.Patches), config.FormatPatches(w.patches))
	st, err := store.Open(r.file, store.Options{})
	must.OK(t, err)
	defer st.Close()
	for at, want := range w.sums {
		got, err := st.Window(at.patient, at.epoch, at.epoch+1)
		if w.mayHaveDamage && errors.Is(err, store.ErrDamaged) {
			continue
		}
		if err != nil || got != want {
			t.Fatalf("epoch %d of %s: the restored sums have %d intervals (%v), want %d", at.epoch, at.patient, got.N, err, want.N)
		}
	}
}

// endAccidents brings back the NAS and the time. The deposits must be current again, unless they may hold more than the card.
func (w *accidentWard) endAccidents() {
	w.g.folder.own, w.g.folder.isAbsent, w.g.machine = w.nas.own, false, nil
	w.restart(w.g)
	w.g.assigned.set(w.patches)
	before := w.heldBy(w.g)
	if err := w.tryDeposit(w.g); w.hasLeftDeposits && errors.Is(err, errNewerHeld) {
		must.Equal(w.t, w.heldBy(w.g), before)
		return
	}
	must.Equal(w.t, w.runAndRehearse(), true)
}
