package gateway

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"path/filepath"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/ecg"
	"statnet/roles/node/backup"
	"statnet/roles/node/numbered"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
	"statnet/wire"
)

// releasedDeposits serves a gateway's part of a backup folder, as the issuer does.
type releasedDeposits struct {
	Depository // a restore stores nothing
	files      backup.Deposits
}

func (d releasedDeposits) Deposits(context.Context) (wire.Deposits, error) {
	held, err := d.files.Held()
	return wire.Deposits{Series: held.Series, Count: held.Count}, err
}

func (d releasedDeposits) GetDeposit(_ context.Context, series, number uint64, read func(io.Reader) error) error {
	f, err := d.files.Open(series, number)
	if err != nil {
		return err
	}
	defer f.Close()
	return read(f)
}

// TestReleasedDepositsRestoreTheGateway restores a gateway of each release from its backup file and its deposits. The new store
// must have the heartbeats of the former one, and the sums that the release printed.
func TestReleasedDepositsRestoreTheGateway(t *testing.T) {
	for commit, patient := range map[string]string{"d9791532": "p-0001", "4ae13a3c": "p-0002", "2e14dd07": "p-0001"} {
		t.Run(commit, func(t *testing.T) { restoreReleasedGateway(t, commit, patient) })
	}
}

func restoreReleasedGateway(t *testing.T, commit, patient string) {
	dir := filepath.Join(released.Unpack(t, "../../testdata/released-"+commit+"-no-proofs.tar.gz"), "backup")
	var printed struct {
		Window       struct{ From, To time.Time }
		Sums         struct{ Count, Sum uint64 }
		All          struct{ Count, Sum uint64 } `json:"all_intervals"` // since 0.11
		Verification struct{ Checkpoint struct{ Origin string } }
	}
	must.OK(t, json.Unmarshal(testkit.Read(t, dir, "answer.json"), &printed))
	from, to := printed.Window.From, printed.Window.To

	r := releasedRestorer(t, dir, printed.Verification.Checkpoint.Origin)
	r.now = func() time.Time { return to.Add(4 * time.Minute) }
	out, err := r.run(t.Context())
	must.OK(t, err)
	must.Equal(t, out.Patients, 1)
	must.Equal(t, out.From.UTC(), to)

	restored, former := openReleasedStore(t, r.file), openReleasedStore(t, filepath.Join(dir, "gateway.db"))
	sums, err := restored.Window(patient, from.Unix()/record.WindowGrain, to.Unix()/record.WindowGrain)
	must.OK(t, err)
	must.Equal(t, sums.N, printed.Sums.Count)
	must.Equal(t, sums.S1, printed.Sums.Sum)
	must.Equal(t, sums.All.N, printed.All.Count)
	must.Equal(t, sums.All.S1, printed.All.Sum)
	beatsOf := func(s *store.Store) (beats []ecg.Beat) {
		must.OK(t, s.Beats(patient, 0, to.UnixMicro(), func(b ecg.Beat) error {
			beats = append(beats, b)
			return nil
		}))
		return beats
	}
	must.Equal(t, beatsOf(restored), beatsOf(former))

	// The former store would continue the same series.
	state, err := readDepositState(former)
	must.OK(t, err)
	held, err := r.from.Deposits(t.Context())
	must.OK(t, err)
	must.Equal(t, state.Key, r.key.ID())
	must.Equal(t, state.isHeld(held), true)
	must.Equal(t, state.Count, uint64(out.Deposits))
}

// TestReleasedAssignmentsFollowTheirRevisions reads the assignments of 4ae13a3c. Its gateway got patch 8 after the backup
// file was written, so the last deposit has the newer list, which is that of the former card.
func TestReleasedAssignmentsFollowTheirRevisions(t *testing.T) {
	level.SkipIfQuick(t)
	dir := released.Unpack(t, "../../testdata/released-4ae13a3c-no-proofs.tar.gz")
	card, err := config.ReadNode(filepath.Join(dir, "cluster/gw-1/node.yaml"))
	must.OK(t, err)
	must.Equal(t, len(card.Patches), 2)
	r := releasedRestorer(t, filepath.Join(dir, "backup"), "home.example/baa1bd6e642fa5556302203e4e3b7fcb")

	deposited, err := r.lastAssignments(t.Context())
	must.OK(t, err)
	must.Equal(t, config.FormatPatches(deposited.Patches), config.FormatPatches(card.Patches))
	onCard, err := readAssignments(card.DataDir)
	must.OK(t, err)
	must.Equal(t, onCard.Patches, deposited.Patches)
	must.Equal(t, onCard.Revision, 1798812832)
	must.Equal(t, onCard.At, time.Date(2027, 1, 1, 14, 13, 52, 0, time.UTC))
	must.Equal(t, deposited.Revision, onCard.Revision)

	inFile, err := readAssignments(filepath.Dir(r.file))
	must.OK(t, err)
	must.Equal(t, inFile.Patches, deposited.Patches[:1])
	must.Equal(t, inFile.Draft, 1)
	must.Equal(t, deposited.isNewerThan(*inFile), true)
}

// TestAReleasedCardResumesItsLoan opens the card of a gateway of 4ae13a3c, whose ward's status said "p-0002 has patch 7,
// patch 8 is free". Its store shows that the policy was current, so the loan would begin without the verifiers.
func TestAReleasedCardResumesItsLoan(t *testing.T) {
	level.SkipIfQuick(t)
	dir := filepath.Join(released.Unpack(t, "../../testdata/released-4ae13a3c-no-proofs.tar.gz"), "cluster/gw-1")
	card, err := config.ReadNode(filepath.Join(dir, "node.yaml"))
	must.OK(t, err)
	cluster, err := config.ReadCluster(card.Cluster)
	must.OK(t, err)
	ledger, err := chain.OpenMerger(filepath.Join(card.DataDir, "ledger.db"), testkit.Read(t, card.Genesis), cluster)
	must.OK(t, err)
	defer ledger.Close()
	caughtUp, err := openReleasedStore(t, filepath.Join(card.DataDir, StoreFile)).CaughtUp()
	must.OK(t, err)

	ledger.View(func(s *fsm.State) {
		must.Equal(t, isPolicyOf(s, caughtUp), true)
		own, stock := splitEntries(s.Cluster(), card.Patches)
		must.Equal(t, len(own), 0)
		must.Equal(t, stock, map[numbered.Patch]config.Patch{7: card.Patches[0], 8: card.Patches[1]})
		loans, withheld := planLoans(s.Cluster(), card.ID, own, stock)
		must.Equal(t, loans, map[string]loan{"p-0002": {patch: 7, entry: stock[7]}})
		must.Equal(t, len(withheld), 0)
	})
}

// releasedRestorer takes the deposit key from the gateway's backup file, and the ledger from the backup folder.
func releasedRestorer(t *testing.T, dir, origin string) restorer {
	t.Helper()
	card := testkit.PrivateDir(t)
	passphrase := backup.ParsePassphrase(string(testkit.Read(t, dir, "gw-1.passphrase")))
	must.OK(t, backup.ReadArchive(bytes.NewReader(testkit.Read(t, dir, "gw-1.age")), passphrase, card))
	depositKey, err := backup.ReadKey(filepath.Join(card, backup.DepositKeyFile))
	must.OK(t, err)
	cluster, err := config.ReadCluster(filepath.Join(card, "cluster.yaml"))
	must.OK(t, err)

	backupKey, err := backup.ReadKey(filepath.Join(dir, "computer", "op-1", backup.KeyFile))
	must.OK(t, err)
	folder := backup.Folder{Dir: backup.FolderIn(dir), Origin: origin, Key: backupKey}
	rebuilt, err := backup.StartRebuild(t.Context(), t.TempDir(), folder, testkit.Read(t, card, "genesis.cbor"), cluster)
	must.OK(t, err)
	t.Cleanup(func() { must.OK(t, rebuilt.Close()) })

	return restorer{
		from: releasedDeposits{files: folder.DepositsOf("gw-1", cluster.Gateways[0].RecordKey)},
		key:  depositKey, file: filepath.Join(card, StoreFile), origin: origin, path: "gateway/gw-1",
		readLedger: func(_ context.Context, use func(*fsm.State)) (uint64, error) {
			rebuilt.Ledger.View(use)
			return 0, nil
		},
	}
}

func openReleasedStore(t *testing.T, file string) *store.Store {
	t.Helper()
	s, err := store.Open(file, store.Options{})
	must.OK(t, err)
	t.Cleanup(func() { must.OK(t, s.Close()) })
	return s
}
