package released

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"statnet/commands"
	"statnet/roles/node/backup"
	"statnet/roles/querier"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// researchEpochs is the number of epoch proofs behind each result of [researchCluster], and behind
// the trends of later research clusters: two patients were recorded for ten minutes.
const researchEpochs = 4

// TestReceiptsKeepTheirEpochProofs audits the receipts of a variance and a trend of 27463914
// offline. It counts the proofs, because the variance lacks its key, and so exits with 3 in any case.
func TestReceiptsKeepTheirEpochProofs(t *testing.T) {
	level.SkipIfQuick(t)
	dir := unpack(t, researchCluster)
	receipts := match(t, dir, "dr-a/data/queries/*/receipt.tar")
	must.Equal(t, len(receipts), 2)
	for _, file := range receipts {
		args := []string{"ledger", "verify", file, "--output", "json",
			"--policy", filepath.Join(dir, "record-3.proof.policy"), "--keys", filepath.Join(dir, "proofs")}
		var out bytes.Buffer
		_ = commands.Run(t.Context(), args, &out, io.Discard) // a failure prints no JSON
		var got struct {
			Epochs struct{ Verified, Missing int }
		}
		must.OK(t, json.Unmarshal(out.Bytes(), &got))
		must.Equal(t, got.Epochs.Verified, researchEpochs)
		must.Equal(t, got.Epochs.Missing, 0)
	}
}

func TestAVerifierKeepsItsPacks(t *testing.T) {
	level.SkipIfQuick(t)
	for _, release := range []string{researchCluster, keyedCluster, provenStudy} {
		auditEpochs(t, unpack(t, release))
	}
}

// TestABackupKeepsItsPacks gives the verifier the index that a restore makes of the backup.
func TestABackupKeepsItsPacks(t *testing.T) {
	level.SkipIfQuick(t)
	for _, archive := range []string{researchArchive, studyArchive} {
		t.Run(archive, func(t *testing.T) { restorePacks(t, unpack(t, archive)) })
	}
}

func restorePacks(t *testing.T, root string) {
	dir := filepath.Join(root, "study/cluster")
	key, err := backup.ReadKey(filepath.Join(dir, "op-1/backup.key"))
	must.OK(t, err)
	origin := readAnswer(t, filepath.Join(dir, "answer.json")).Verification.Checkpoint.Origin
	folder := backup.Folder{Dir: backup.FolderIn(filepath.Join(root, "backup")), Origin: origin, Key: key}

	cfg, rebuilt := verifierConfig(t, dir), testkit.PrivateDir(t)
	r, err := backup.StartRebuild(t.Context(), rebuilt, folder, cfg.Genesis, cfg.Cluster)
	must.OK(t, err)
	lost, err := r.RebuildLists()
	must.OK(t, err)
	must.OK(t, r.Close())
	must.Equal(t, lost, backup.Losses{})

	must.OK(t, os.Rename(filepath.Join(rebuilt, "commitments.db"), filepath.Join(cfg.Dir, "commitments.db")))
	auditEpochs(t, dir)
}

// auditEpochs has the querier collect the epoch proofs of the trend from the verifier's packs, and
// verify them.
func auditEpochs(t *testing.T, dir string) {
	t.Helper()
	printed := readAnswer(t, filepath.Join(dir, "answer-course.json"))
	q := openQuerier(t, dir, openVerifier(t, dir))
	q.Now = func() time.Time { return afterReleases }
	kept, err := q.Find(printed.ID)
	must.OK(t, err)
	got, err := q.Fetch(t.Context(), kept, querier.Request{Reverify: true})
	must.OK(t, err)
	must.Equal(t, got.Report.Epochs.Total, researchEpochs)
	must.Equal(t, got.Report.Epochs.Verified, researchEpochs)
}
