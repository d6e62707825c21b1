package gateway

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/roles/gateway/intake"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/operator/provision"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

// endFile makes a gateway's collector report a file that has been read to its end.
func (g *Gateway) endFile() {
	g.collector = fakeCollector{collector: g.collector, status: intake.Status{Patches: []intake.PatchStatus{{File: true, State: intake.Ended}}}}
}

func TestTheEndOfAnImportIsDepositedAtOnce(t *testing.T) {
	level.SkipIfQuick(t)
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
	level.SkipIfQuick(t)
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
	level.SkipIfQuick(t)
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

func TestFormerHoldersAndBackupFilesOutlastTheDisk(t *testing.T) {
	level.SkipIfQuick(t)
	onCardWard(t, func(w *cardWard, g *simGateway) {
		g.node = &node.Node{Config: &config.Node{Dir: w.t.TempDir()}}
		must.OK(w.t, NoteBackupFile(g.node.Config, "gw.age", BackupFile{At: w.now(), Patients: []string{"p-1"}}))
		for _, holder := range []string{"verifier/v3", "verifier/v2", "verifier/v3"} {
			g.Holder = func() (string, bool) { return holder, false }
			w.useSpareDisk(g)
			must.OK(w.t, w.tryDeposit(g))
		}
		w.loseCard(g)
		w.restoreCard(g)
		r, err := ReplacementOf(g.Store)
		must.OK(w.t, err)
		must.Equal(w.t, r.Holders, []string{"verifier/v2", "verifier/v3"})
		_, restored, err := HasDeposited(g.Store)
		must.OK(w.t, err)
		files, err := BackupFilesOf(&config.Node{Dir: w.t.TempDir()}, restored, "p-1")
		must.OK(w.t, err)
		must.Equal(w.t, len(files), 1)
	})
}

func TestAnOptOutStopsTheNextDeposit(t *testing.T) {
	dir := wardtest.Write(t, provision.Spec{Gateways: 1, Servers: 1, Verifiers: 1, Patients: 1}).Dir
	n, err := config.ReadNode(filepath.Join(dir, "gw-1", "node.yaml"))
	must.OK(t, err)
	text := string(testkit.Read(t, n.File))
	onCardWard(t, func(w *cardWard, g *simGateway) {
		must.OK(w.t, g.folder.key.Save(DepositKeyFile(n)))
		for value, wantsDeposit := range map[string]bool{"true": true, "false": false, "[": false} {
			g.DepositKey = keyUnlessOptedOut(n)
			testkit.Write(w.t, n.File, text+"deposits: "+value+"\n")
			before := w.heldBy(g).Count
			g.depositor.seriesFault = w.tryDeposit(g)
			must.Equal(w.t, w.heldBy(g).Count > before, wantsDeposit)
			g.depositor.seriesFault = nil // the report must not wait for the next attempt
			report := reportProtection(&node.Node{Config: n}, nil, func() *Gateway { return g.Gateway })()
			must.Equal(w.t, report.State == wire.ProtectionOff, value == "false")
		}
	})
}

// An editor empties or moves the file while it saves.
func TestOnlyAValidFileEndsAnOptOut(t *testing.T) {
	dir := wardtest.Write(t, provision.Spec{Gateways: 1, Servers: 1, Verifiers: 1, Patients: 1}).Dir
	n, err := config.ReadNode(filepath.Join(dir, "gw-1", "node.yaml"))
	must.OK(t, err)
	must.OK(t, backup.NewKey().Save(DepositKeyFile(n)))
	text, key := string(testkit.Read(t, n.File)), keyUnlessOptedOut(n)
	for _, saved := range []string{text + "deposits: false\n", "", text + "["} {
		testkit.Write(t, n.File, saved)
		_, err = key()
		must.Is(t, err, errOptedOut)
	}
	must.OK(t, os.Remove(n.File))
	_, err = key()
	must.Is(t, err, errOptedOut)
	testkit.Write(t, n.File, text)
	_, err = key()
	must.OK(t, err)
}
