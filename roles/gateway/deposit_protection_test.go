package gateway

import (
	"context"
	"io/fs"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"statnet/roles/gateway/intake"
	"statnet/roles/node/backup"
	"statnet/store"
	"statnet/test/must"
	"statnet/wire"
)

// endFile makes a gateway's collector report a file that has been read to its end.
func (g *Gateway) endFile() {
	g.collector = fakeCollector{collector: g.collector, status: intake.Status{Patches: []intake.PatchStatus{{File: true, State: intake.Ended}}}}
}

func TestTheEndOfAnImportIsDepositedAtOnce(t *testing.T) {
	onCardWard(t, func(w *cardWard, g *simGateway) {
		w.deposit(g)
		must.Equal(w.t, g.depositor.areChangesDue(), false)
		must.Equal(w.t, g.depositor.protection(false), wire.ProtectionHeld)
		g.endFile()
		must.Equal(w.t, g.depositor.areChangesDue(), true)
		must.Equal(w.t, g.depositor.protection(false), wire.ProtectionPending)
		w.deposit(g)
		must.Equal(w.t, g.depositor.areChangesDue(), false)
		must.Equal(w.t, g.depositor.protection(false), wire.ProtectionHeld)
	})
}

func TestTheFirstSampleWaitsForTheFirstDump(t *testing.T) {
	onCardWard(t, func(w *cardWard, g *simGateway) {
		must.OK(w.t, depositState{Made: map[uint64]uint64{}}.save(g.Store))
		w.useSpareDisk(g)
		g.depositor.isStarting.Store(true)
		isOffered := make(chan uint64, 1)
		go func() {
			g.depositor.depositSample(w.t.Context(), w.epoch()-1)
			held, _ := g.folder.own.Held()
			isOffered <- held.Count
		}()
		synctest.Wait()
		w.deposit(g)
		must.Equal(w.t, <-isOffered > 0, true)
	})
}

func TestAGatewayReportsWhyItsRecordingsHaveNoCopy(t *testing.T) {
	onCardWard(t, func(w *cardWard, g *simGateway) {
		check := func() wire.ProtectionState {
			ctx, cancel := context.WithTimeout(w.t.Context(), time.Second)
			defer cancel()
			_ = g.depositor.followSeries(ctx)
			return g.depositor.protection(false)
		}
		must.Equal(w.t, check(), wire.ProtectionHeld)
		must.Equal(w.t, g.depositor.protection(true), wire.ProtectionOwnDisk)
		g.folder.isAbsent = true
		must.Equal(w.t, check(), wire.ProtectionFailing)
		g.DepositKey = func() (backup.Secret, error) { return backup.Secret{}, fs.ErrNotExist }
		must.Equal(w.t, check(), wire.ProtectionNoKey)
		g.Depository = nil
		must.Equal(w.t, g.depositor.protection(false), wire.ProtectionNoIssuer)
	})
}

func TestOnlyRealRecordingsNeedACopy(t *testing.T) {
	st, err := store.Open(filepath.Join(t.TempDir(), StoreFile), store.Options{})
	must.OK(t, err)
	defer st.Close()
	var recordings realRecordings
	add := func(patient, state string) {
		batch := beatsOf(firstEpoch, 1, patient)
		one := batch[patient]
		one.State = []byte(state)
		_, err := st.Append(store.Batch{patient: one})
		must.OK(t, err)
	}
	must.Equal(t, recordings.has(st), false)
	add("p-1", `{"kind":"synth"}`)
	must.Equal(t, recordings.has(st), false)
	add("p-2", `{"kind":"wfdb"}`)
	must.Equal(t, recordings.has(st), true)
}
