package gateway

import (
	"bytes"
	"context"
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
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/released"
	"statnet/test/testkit"
)

// foundedBackupFile is where the [foundedGateway] wrote its backup file.
const foundedBackupFile = "/srv/statnet-0.12/founded/gw-1/gw-1.age"

// foundedGateway is the machine of a gateway of d3eeadf2, which has imported ten minutes of p-0001.
type foundedGateway struct {
	root     string // of the archive
	card     *config.Node
	cluster  *config.Cluster
	restorer restorer // for a new card; it has neither deposits nor a snapshot
}

func openFoundedGateway(t *testing.T) foundedGateway {
	level.SkipIfQuick(t)
	root := released.Unpack(t, "../../testdata/released-d3eeadf2-founded-no-proofs.tar.gz")
	card, err := config.ReadNode(filepath.Join(root, "gw-1/gw-1/node.yaml"))
	must.OK(t, err)
	cluster, err := config.ReadCluster(card.Cluster)
	must.OK(t, err)
	ledger, err := chain.OpenMerger(filepath.Join(card.DataDir, "ledger.db"), testkit.Read(t, card.Genesis), cluster)
	must.OK(t, err)
	t.Cleanup(func() { must.OK(t, ledger.Close()) })

	return foundedGateway{root, card, cluster, restorer{
		file: filepath.Join(testkit.PrivateDir(t), StoreFile), patches: card.Patches,
		origin: "ward.example/beb116e5938d2f0d051ec6ff9ce79f8a", path: "gateway/gw-1",
		now: func() time.Time { return time.Date(2027, 1, 9, 15, 57, 0, 0, time.UTC) },
		readLedger: func(_ context.Context, use func(*fsm.State)) (uint64, error) {
			ledger.View(use)
			return 0, nil
		},
	}}
}

// restore requires that the new store has the former one's heartbeats, and the sums that the release's
// `ecg hrv` printed for the file.
func (g foundedGateway) restore(t *testing.T) Restored {
	out, err := g.restorer.run(t.Context())
	must.OK(t, err)
	must.Equal(t, out.Patients, 1)

	restored := openReleasedStore(t, g.restorer.file)
	first := time.Date(2027, 1, 9, 15, 30, 0, 0, time.UTC).Unix() / record.WindowGrain
	sums, err := restored.Window("p-0001", first, first+2)
	must.OK(t, err)
	must.Equal(t, []uint64{sums.N, sums.S1, sums.S2}, []uint64{697, 530956, 404634952})

	beatsOf := func(s *store.Store) (beats []ecg.Beat) {
		must.OK(t, s.Beats("p-0001", 0, 1<<62, func(b ecg.Beat) error {
			beats = append(beats, b)
			return nil
		}))
		return beats
	}
	must.Equal(t, beatsOf(restored), beatsOf(openReleasedStore(t, filepath.Join(g.card.DataDir, StoreFile))))
	return out
}

func TestReleasedDepositsOnACoordinatorRestoreTheGateway(t *testing.T) {
	g := openFoundedGateway(t)
	key, err := backup.ReadKey(DepositKeyFile(g.card))
	must.OK(t, err)
	folder := backup.Folder{Dir: backup.FolderIn(filepath.Join(g.root, "a/cluster/operator/data")), IsInDataDir: true}
	g.restorer.key = key
	g.restorer.from = releasedDeposits{files: folder.DepositsOf("gw-1", g.cluster.Gateways[0].RecordKey)}

	out := g.restore(t)
	must.Equal(t, out.Deposits, 4)
	must.Equal(t, config.FormatPatches(out.Assignments.Patches), config.FormatPatches(g.card.Patches))

	// An erasure would name the holder and the backup file.
	copies := copiesIn(out.Assignments)
	must.Equal(t, copies.Holders, []string{"operator/op-a"})
	must.Equal(t, len(copies.Files), 1)
	must.Equal(t, copies.Files[0].Path, foundedBackupFile)
}

func TestAReleasedSnapshotRestoresTheGateway(t *testing.T) {
	g := openFoundedGateway(t)
	passphrase := backup.ParsePassphrase(string(testkit.Read(t, g.root, "gw-1/passphrase")))
	staged, err := StageSnapshot(&config.Node{DataDir: filepath.Dir(g.restorer.file)}, func(w io.Writer) error {
		file := bytes.NewReader(testkit.Read(t, g.root, "gw-1/gw-1.age"))
		return backup.CopyStream(w, file, passphrase, backup.RecordsPrefix+snapshotFile)
	})
	must.OK(t, err)
	must.Equal(t, staged.Patients, []string{"p-0001"})

	out := g.restore(t)
	must.Equal(t, out.Deposits, 0)
	must.Equal(t, out.Snapshot.UTC().Format(time.RFC3339), "2027-01-09T15:54:56Z")

	// An erasure would name the file.
	list, err := readBackupList(g.card)
	must.OK(t, err)
	must.Equal(t, list.Files, []BackupFile{{Path: foundedBackupFile, At: out.Snapshot, Patients: staged.Patients}})
}
