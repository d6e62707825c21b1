package gateway

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
	"statnet/roles/node/backup"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// flipBit changes one bit of a patient's single value, or of her first row of a kind, as a worn card does.
func (w *cardWard) flipBit(g *simGateway, patient, kind string) {
	must.OK(w.t, g.Store.Close())
	db, err := bolt.Open(g.file, 0o600, nil)
	must.OK(w.t, err)
	err = db.Update(func(tx *bolt.Tx) error {
		b := tx.Bucket([]byte("patients")).Bucket([]byte(patient))
		key, value := []byte(kind), b.Get([]byte(kind))
		if rows := b.Bucket(key); rows != nil {
			b = rows
			key, value = rows.Cursor().First()
		}
		value = bytes.Clone(value)
		value[0] ^= 1
		return b.Put(bytes.Clone(key), value)
	})
	must.OK(w.t, errors.Join(err, db.Close()))
	w.restart(g)
}

// tryDeposit is deposit for a gateway that may refuse.
func (w *cardWard) tryDeposit(g *simGateway) error {
	_ = g.depositor.depositChanges(w.t.Context(), noSample) // a replacement is the cure
	_, err := g.depositor.replaceIfDue(w.t.Context())
	return err
}

// ageSeries makes the weekly dump due.
func (w *cardWard) ageSeries(g *simGateway) {
	s, err := readDepositState(g.Store)
	s.Began = 0
	must.OK(w.t, errors.Join(err, s.save(g.Store)))
}

// useSpareDisk gives a gateway an empty backup folder.
func (w *cardWard) useSpareDisk(g *simGateway) {
	spare := backup.Folder{Dir: backup.FolderIn(w.t.TempDir()), Origin: w.State.Origin(), Key: backup.NewKey()}
	must.OK(w.t, spare.Create())
	g.folder.own = spare.DepositsOf(g.id, fsmtest.Signer(g.path).Public())
}

func (w *cardWard) heldBy(g *simGateway) backup.Held {
	held, err := g.folder.own.Held()
	must.OK(w.t, err)
	return held
}

func advisesRestore(g *simGateway) bool { return strings.HasPrefix(g.fault(), wire.HealthDamagedStore) }

func (w *cardWard) requireBeats(g *simGateway, patient string, want int) {
	w.t.Helper()
	got := 0
	if err := g.Store.EachBeat(patient, func(ecg.Beat) error { got++; return nil }); err != nil || got < want {
		w.t.Errorf("the restored store has %d of the %d heartbeats that were deposited (error: %v)", got, want, err)
	}
}

// The manual's cure for a damaged store is a restore, so damage must not reach the deposits.
func TestADamagedStoreDoesNotReplaceGoodDeposits(t *testing.T) {
	for name, c := range level.Cases(t, map[string]struct {
		kind      string
		isWeekOld bool
	}{"control": {"beats", false}, "the next deposit": {"closed", false}, "the weekly dump": {"beats", true}}, "the next deposit") {
		t.Run(name, func(t *testing.T) {
			onCardWard(t, func(w *cardWard, g *simGateway) {
				patient := g.assignedIDs()[0]
				want := countBeats(w.t, g.Store, patient)
				w.flipBit(g, patient, c.kind)
				if c.isWeekOld {
					w.ageSeries(g)
				}
				w.deposit(g)
				must.Equal(w.t, advisesRestore(g), name != "control") // no dump has read that row
				w.loseCard(g)
				w.restoreCard(g)
				w.requireBeats(g, patient, want)
				w.checkResults()
				must.Equal(w.t, advisesRestore(g), false)
			})
		})
	}
}

// damageOldRow damages a row that only a whole dump reads, and lets the weekly one find it. It returns the row's patient.
func (w *cardWard) damageOldRow(g *simGateway) string {
	patient := g.assignedIDs()[0]
	w.flipBit(g, patient, "beats")
	w.ageSeries(g)
	w.deposit(g)
	must.Equal(w.t, advisesRestore(g), true)
	return patient
}

func TestChangesContinueInTheOldSeriesOfADamagedStore(t *testing.T) {
	level.SkipIfQuick(t)
	onCardWard(t, func(w *cardWard, g *simGateway) {
		before := w.heldBy(g)
		w.damageOldRow(g)
		w.restart(g)
		w.runEpoch(false)
		must.Equal(w.t, advisesRestore(g), true)
		must.Equal(w.t, w.heldBy(g).Series, before.Series)
		r, err := g.depositor.replacement()
		must.OK(w.t, err)
		must.Equal(w.t, r.IsDone, true) // the refused dump has left nothing for an erasure to wait for
		w.loseCard(g)
		must.Equal(w.t, w.restoreCard(g).Lags, false)
		w.checkResults()
	})
}

// A spare disk takes the damaged store. The series on the NAS has the row intact, and goes on when that returns.
func TestASpareDiskDoesNotCarryDamageToTheNAS(t *testing.T) {
	level.SkipIfQuick(t)
	for name, isFoundBefore := range map[string]bool{"found before": true, "found on the spare disk": false} {
		t.Run(name, func(t *testing.T) {
			onCardWard(t, func(w *cardWard, g *simGateway) {
				patient, nas := g.assignedIDs()[0], g.folder.own
				if isFoundBefore {
					w.damageOldRow(g)
				} else {
					w.flipBit(g, patient, "beats")
				}
				w.useSpareDisk(g)
				w.runEpoch(false)
				w.ageSeries(g)
				w.runEpoch(false)
				g.folder.own = nas
				w.deposit(g)
				w.ageSeries(g)
				w.deposit(g)
				must.Equal(w.t, advisesRestore(g), true)
				w.loseCard(g)
				must.Equal(w.t, w.restoreCard(g).Lags, false)
				w.requireBeats(g, patient, 1)
				w.checkResults()
			})
		})
	}
}

// An erasure on the spare disk has not reached the NAS.
func TestAnErasureReachesTheNASThatReturns(t *testing.T) {
	level.SkipIfQuick(t)
	onCardWard(t, func(w *cardWard, g *simGateway) {
		erased, nas := g.assignedIDs()[1], g.folder.own
		w.discharge(erased)
		w.useSpareDisk(g)
		for range 3 {
			w.runEpoch(false)
		}
		_, err := g.erasePatient(w.t.Context(), erased)
		must.OK(w.t, err)
		w.deposit(g)
		g.folder.own = nas
		w.deposit(g)
		w.requireNoDepositOf(g, erased)
	})
}

func TestRetentionWaitsThirtyDaysForADamagedStore(t *testing.T) {
	level.SkipIfQuick(t)
	onCardWard(t, func(w *cardWard, g *simGateway) {
		kept := w.heldBy(g).Series
		patient := w.damageOldRow(g)
		w.pause(29)
		must.Equal(w.t, w.heldBy(g).Series, kept)
		w.pause(1)
		replaced := w.heldBy(g).Series
		must.Equal(w.t, replaced > kept, true)
		must.Equal(w.t, advisesRestore(g), false) // it would cure nothing now

		// Damage that the deposits have too holds back no later series, also after a restore.
		w.loseCard(g)
		w.restoreCard(g)
		w.deposit(g)
		must.Equal(w.t, w.heldBy(g).Series > replaced, true)
		must.Equal(w.t, advisesRestore(g), false)

		w.flipBit(g, patient, "sums")
		w.ageSeries(g)
		w.deposit(g)
		must.Equal(w.t, advisesRestore(g), true)
	})
}

func TestAnErasureReplacesTheSeriesOfADamagedStore(t *testing.T) {
	level.SkipIfQuick(t)
	onCardWard(t, func(w *cardWard, g *simGateway) {
		erased := g.assignedIDs()[1]
		w.discharge(erased)
		for range 3 {
			w.runEpoch(false)
		}
		w.damageOldRow(g)
		_, err := g.erasePatient(w.t.Context(), erased)
		must.OK(w.t, err)
		w.deposit(g)
		r, err := g.depositor.replacement()
		must.OK(w.t, err)
		must.Equal(w.t, r.IsDone, true)
		w.requireNoDepositOf(g, erased)
	})
}

// A NAS that loses power may leave its newest file empty. The gateway still has everything, and has an hour to notice.
func TestAnEmptyDepositIsReplaced(t *testing.T) {
	level.SkipIfQuick(t)
	onCardWard(t, func(w *cardWard, g *simGateway) {
		held, err := g.folder.own.Held()
		must.OK(w.t, err)
		testkit.Write(w.t, g.folder.file(w.t, held.Count-1), []byte{})
		for range epochsPerHour {
			w.runEpoch(false)
		}
		w.loseCard(g)
		if _, err := w.restorerOf(g).run(w.t.Context()); err != nil {
			w.t.Errorf("after an hour of deposits without an error, the restore fails: %v", err)
		}
	})
}

// The NAS is away, and a card dies. A restore needs a folder, so the operator names a spare disk. Then the NAS returns.
func TestAnEmptyStoreDoesNotReplaceAnotherStoresDeposits(t *testing.T) {
	onCardWard(t, func(w *cardWard, g *simGateway) {
		nas, onlyCopy := g.folder.own, g.folder.file(w.t, 0)
		w.useSpareDisk(g)
		w.loseCard(g)
		must.Equal(w.t, w.restoreCard(g).Deposits, 0)
		w.deposit(g)
		g.folder.own = nas
		must.Is(w.t, w.tryDeposit(g), errNewerHeld)
		if _, err := os.Stat(onlyCopy); err != nil {
			w.t.Error("the empty store has deleted the only copy of the former card's recordings")
		}
	})
}

// The store of the spare disk loses its card too, so that only the deposits remember that it began empty.
func TestARestoredEmptyStoreDoesNotReplaceAnotherStoresDeposits(t *testing.T) {
	level.SkipIfQuick(t)
	onCardWard(t, func(w *cardWard, g *simGateway) {
		nas, before := g.folder.own, w.heldBy(g)
		w.useSpareDisk(g)
		for range 2 {
			w.loseCard(g)
			w.restoreCard(g)
			w.deposit(g)
		}
		g.folder.own = nas
		must.Is(w.t, w.tryDeposit(g), errNewerHeld)
		must.Equal(w.t, w.heldBy(g), before)
	})
}

// An old image of the card begins a series on a spare disk, whose number is higher than any on the NAS.
func TestAnOldImageDoesNotReplaceLaterDeposits(t *testing.T) {
	level.SkipIfQuick(t)
	for name, hasNewSeries := range map[string]bool{"of its own series": false, "of a later series": true} {
		t.Run(name, func(t *testing.T) {
			onCardWard(t, func(w *cardWard, g *simGateway) {
				image, err := readDepositState(g.Store)
				must.OK(w.t, err)
				if hasNewSeries {
					w.ageSeries(g)
				}
				for range 3 {
					w.runEpoch(false)
				}
				nas, before := g.folder.own, w.heldBy(g)
				must.OK(w.t, image.save(g.Store))
				w.useSpareDisk(g)
				w.deposit(g)
				g.folder.own = nas
				must.Is(w.t, w.tryDeposit(g), errNewerHeld)
				must.Equal(w.t, w.heldBy(g), before)
			})
		})
	}
}

// The same card goes on with a NAS that returns, also if d9791532, which lists no series, has filled that.
func TestAStoreReplacesItsOwnEarlierSeries(t *testing.T) {
	level.SkipIfQuick(t)
	for name, isListed := range map[string]bool{"of this build": true, "of d9791532": false} {
		t.Run(name, func(t *testing.T) {
			onCardWard(t, func(w *cardWard, g *simGateway) {
				if s, err := readDepositState(g.Store); !isListed {
					s.Made = nil
					must.OK(w.t, errors.Join(err, s.save(g.Store)))
				}
				nas, before := g.folder.own, w.heldBy(g)
				for range 2 { // it remembers how to go on only with the last disk
					w.useSpareDisk(g)
					w.runEpoch(false)
				}
				g.folder.own = nas
				must.OK(w.t, w.tryDeposit(g))
				must.Equal(w.t, w.heldBy(g).Series > before.Series, true)
			})
		})
	}
}
