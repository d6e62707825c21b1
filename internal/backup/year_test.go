package backup

import (
	"context"
	"crypto/sha256"
	"errors"
	"io/fs"
	"path/filepath"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// BenchmarkRebuildAYear rebuilds the ledger and the index of commitments from the backup of a simulated year with proofs:
// 30 beds at five gateways, and two queries a day.
func BenchmarkRebuildAYear(b *testing.B) {
	level.SkipUnlessLong(b, "three million commitments")
	const days = 365
	folder, genesis, cluster := saveDays(b, days)
	var dir string
	var peak int64
	for b.Loop() {
		dir = b.TempDir()
		peak = testkit.PeakMemory(func() {
			r, err := StartRebuild(b.Context(), dir, folder, genesis, cluster)
			must.OK(b, err)
			_, err = r.RebuildLists()
			must.OK(b, errors.Join(err, r.Close()))
		})
	}
	b.ReportMetric(float64(peak)/1e6, "peak-MB")
	b.ReportMetric(float64(sizeOf(b, folder.Dir))/1e6, "folder-MB")
	b.ReportMetric(float64(sizeOf(b, dir))/1e6, "verifier-MB")
}

// everyEpoch is an index in which every patient has committed to every epoch.
type everyEpoch struct{}

func (everyEpoch) Newest(_ record.Pseudonym, epoch, _ uint64) fsm.Link {
	return fsm.Link{Epoch: epoch - 1, Leaf: 1, Commitment: record.Hash{1}}
}

func saveDays(b *testing.B, days int) (folder Folder, genesis []byte, cluster *config.Cluster) {
	l := fsmtest.Keyed(b, fsmtest.Options{Proofs: true, Gateways: 5, Patients: 6})
	l.State.SetCommitments(everyEpoch{})
	folder = Folder{Dir: FolderIn(b.TempDir()), Origin: l.State.Origin(), Key: NewKey()}
	must.OK(b, folder.Create())
	saved, lists := &prefix{}, map[record.Hash][]byte{}
	writer, err := folder.OpenWriter(saved, func(_ context.Context, digest record.Hash, _ int64) ([]byte, error) { return lists[digest], nil })
	must.OK(b, err)
	indexed := l.State.LastBatch()
	for epoch := range days * 288 {
		l.Cut(300_000 - l.NowMS%300_000)
		var signed [][]byte
		for _, g := range l.Gateways {
			s := l.SampleRecord(g, l.LastEpoch())
			s.Previous = (s.Epoch - 1) * uint64(min(epoch, 1))
			signed = append(signed, l.Seal(g, s))
		}
		list, err := record.EncodeList(signed)
		must.OK(b, err)
		lists[sha256.Sum256(list)] = list
		l.Must(l.Verifiers[0], l.BatchRecord(record.BatchBody{Previous: l.State.LastBatch(), List: sha256.Sum256(list), Count: uint64(len(signed))}))
		if epoch%144 != 143 {
			continue
		}
		id := l.Ask(l.QueryRecord())
		list = l.Replies(id)
		lists[sha256.Sum256(list)] = list
		l.Settle(id, list)
		l.Cut(20)
		l.Finish(id)
		if key, _ := l.State.CurrentKey(); key.Reserved > fsm.MaxDecryptions-8 {
			must.OK(b, l.Index.Add(l.State.LastBatch(), indexed, nil)) // the BATCH of the key shares goes through the index
			l.Keygen()
			indexed = l.State.LastBatch()
		}
		*saved = prefix{l.Leaves, l.Note(uint64(len(l.Leaves)))}
		must.OK(b, writer.Update(b.Context()))
		clear(lists)
	}
	genesis, cluster = l.Leaves[0], l.Cluster
	l.Leaves, l.Tree = nil, fsmtest.Tree{} // so that fsmtest neither replays nor holds them
	return folder, genesis, cluster
}

func sizeOf(b *testing.B, dir string) (size int64) {
	must.OK(b, filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err == nil {
			size += info.Size()
		}
		return err
	}))
	return size
}
