//go:build e2e && linux

package up

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/crypto/zk"
	"statnet/roles/node/backup"
	"statnet/roles/operator/provision"
	"statnet/test/fsmtest"
	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/oldward"
	"statnet/test/testkit"
)

// oldBackup is what remains of a ward that has run for long: its backup, and the computer of dr-a.
type oldBackup struct {
	nas, passphrase string
	records         uint64
	doctor          string // her folder
	files           *provision.Written
}

// saveOldWard simulates a ward of 30 beds at a base port, whose patients and gateways left two hours ago. The copy of
// the ledger that dr-a has stored lacks the days for which she has been away.
func saveOldWard(t testing.TB, base, days, away int) *oldBackup {
	home, keys := t.TempDir(), filepath.Join(t.TempDir(), "proofs")
	manifest, err := zk.OneParty(keys, func(zk.Circuit, int, int) {})
	must.OK(t, err)
	began := time.Now().Add(-time.Duration(days)*oneDay - 2*time.Hour)
	files := createOldWard(t, home, base, began, provision.CopiedProofs(keys, manifest))
	b := &oldBackup{nas: t.TempDir(), doctor: filepath.Join(files.Dir, "dr-a"), files: files}

	l := fsmtest.Continue(t, files.Cluster, [][]byte{files.Genesis})
	l.NowMS = uint64(began.UnixMilli())
	l.Cut(0)
	folder := backup.Folder{Dir: backup.FolderIn(b.nas), Origin: l.State.Origin(), Key: backup.NewKey()}
	past := oldward.New(l, folder)
	defer past.Forget()
	past.HasTrends = true
	past.LiveUntil(days - away)
	b.updateDoctorsCopy(t, l)
	past.LiveUntil(days)
	past.Vacate()
	b.records = l.State.Size()

	must.OK(t, past.Writer.SaveProofKeys(t.Context(), manifest, fetchFrom(t, keys)))
	must.OK(t, folder.Key.Save(filepath.Join(files.Dir, "op-1", backup.KeyFile)))
	passphrase := backup.NewPassphrase()
	must.OK(t, folder.WriteKeys(passphrase, keysOfComputer(t, home, files)))
	b.passphrase = passphrase.Reveal()
	return b
}

// createOldWard writes a ward's folder as up did at an earlier time, but with the keys with which package fsmtest signs.
func createOldWard(t testing.TB, home string, base int, at time.Time, proofs provision.Proofs) *provision.Written {
	text := "version: 1\nname: home.example\nhost: 127.0.0.1\nqueriers: [{id: dr-a}, {id: dr-b}]\nofficers: [{id: dpo-1}]\ngateways:\n"
	const beds, gateways = 30, 5
	for g := range gateways {
		var patients []string
		for i := g; i < beds; i += gateways {
			patients = append(patients, harness.PatientID(i))
		}
		text += fmt.Sprintf("  - {id: gw-%d, patients: [%s]}\n", g+1, strings.Join(patients, ", "))
	}
	described, err := config.ReadWard(testkit.Write(t, filepath.Join(home, "ward.original.yaml"), text))
	must.OK(t, err)
	described.MovePorts(base)
	files, err := provision.Write(filepath.Join(home, "cluster"), provision.Spec{Ward: described, Proofs: proofs, Now: at, Validity: 3650 * oneDay, Adjust: oldward.UseTestKeys})
	must.OK(t, err)

	files.Genesis, err = record.Seal("", fsmtest.Signer("operator/op-1"), fsm.Genesis(files.Cluster, uint64(at.UnixMilli())))
	must.OK(t, err)
	testkit.Write(t, filepath.Join(files.Dir, provision.GenesisFile), files.Genesis)
	replaceKey := func(file string, key ed25519.PrivateKey) {
		must.OK(t, os.Remove(file))
		must.OK(t, pki.WriteKey(file, key))
	}
	replaceKey(filepath.Join(files.Dir, provision.OfficerKey), fsmtest.RecordKey("officer/dpo-1"))
	for _, n := range files.Nodes {
		testkit.Write(t, filepath.Join(n.Dir, provision.GenesisFile), files.Genesis)
		replaceKey(filepath.Join(n.Dir, "record.key"), fsmtest.RecordKey(n.Path()))
	}
	for _, n := range files.Of(config.RoleVerifier) {
		replaceKey(filepath.Join(n.Dir, "cosign.key"), fsmtest.CosignKey(n.Path()))
	}
	return files
}

// keysOfComputer lists the files below home that up puts into the archive of keys.
func keysOfComputer(t testing.TB, home string, files *provision.Written) (all []backup.File) {
	add := func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.Name() == provision.ProofsDir:
			return fs.SkipDir
		case d.IsDir():
			return nil
		}
		name, err := filepath.Rel(home, path)
		all = append(all, backup.File{Name: name, Path: path})
		return err
	}
	must.OK(t, filepath.WalkDir(filepath.Join(home, "ward.original.yaml"), add))
	for _, name := range []string{provision.WardFile, provision.ClusterFile, provision.GenesisFile, "v1", "v2", "v3", "v4", "s1", "s2", "s3", "op-1"} {
		must.OK(t, filepath.WalkDir(filepath.Join(files.Dir, name), add))
	}
	return all
}

// fetchFrom serves the files of a folder by their digests.
func fetchFrom(t testing.TB, dir string) backup.Fetch {
	entries, err := os.ReadDir(dir)
	must.OK(t, err)
	byDigest := map[record.Hash][]byte{}
	for _, e := range entries {
		data := testkit.Read(t, dir, e.Name())
		byDigest[sha256.Sum256(data)] = data
	}
	return func(_ context.Context, digest record.Hash, _ int64) ([]byte, error) { return byDigest[digest], nil }
}

// openDoctorsCopy opens the copy of the ledger that dr-a's commands keep.
func (b *oldBackup) openDoctorsCopy(t testing.TB, source chain.Source) *chain.Follower {
	data := filepath.Join(b.doctor, "data")
	must.OK(t, os.MkdirAll(data, 0o700))
	f, err := chain.NewFollower(chain.FollowerConfig{Genesis: b.files.Genesis, Cluster: b.files.Cluster, Sources: []chain.Source{source},
		File: filepath.Join(data, "ledger.db"), Log: slog.New(slog.DiscardHandler)})
	must.OK(t, err)
	return f
}

func (b *oldBackup) updateDoctorsCopy(t testing.TB, l *fsmtest.Ledger) {
	size, f := l.State.Size(), b.openDoctorsCopy(t, l.Serve())
	stop := testkit.Go(t, f.Run)
	must.OK(t, f.WaitForCheckpoint(t.Context(), size))
	must.OK(t, stop())
	must.OK(t, f.Close())
}
