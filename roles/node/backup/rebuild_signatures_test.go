package backup

import (
	"crypto/ed25519"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// smuggle appends a leaf that the ward's state has not accepted.
func (w *ward) smuggle(leaf []byte) {
	w.Leaves = append(w.Leaves, leaf)
	w.Tree.Append(merkle.LeafHash(leaf))
}

// smuggleCut appends a CUT with a wrong signature.
func (w *ward) smuggleCut() {
	w.NowMS += 20
	leaf := w.Seal(w.Verifiers[0], w.CutRecord())
	leaf[len(leaf)-1] ^= 1
	w.smuggle(leaf)
}

// saveWith writes all leaves to a file without a note, and then an empty file with one.
func (w *ward) saveWith(checkpoint []byte) {
	writer, err := w.folder.OpenWriter(w.prefix(w.size(), w.size()), w.fetch)
	must.OK(w.t, err)
	must.OK(w.t, writer.Update(w.t.Context()))
	writer.last.Note = nil
	must.OK(w.t, writer.write(writer.last))
	must.OK(w.t, writer.write(Records{From: w.size(), Note: checkpoint}))
}

// newcomers returns the body of a ROSTER that replaces all verifiers but the first, and their paths.
func (w *ward) newcomers() (record.RosterBody, []string) {
	list, paths := w.VerifierList(), []string{"verifier/v5", "verifier/v6", "verifier/v7"}
	for i, path := range paths {
		v := &list[i+1]
		v.ID, v.Instance[0] = path[len("verifier/"):], byte(i+5)
		v.RecordKey, v.CosignKey = [32]byte(fsmtest.Signer(path).Public()), [32]byte(fsmtest.CosignKey(path).Public().(ed25519.PublicKey))
	}
	return record.RosterBody{Kind: record.RosterVerifiers, Verifiers: list, F: new(uint64(1)), Q: new(uint64(3)), Force: true}, paths
}

// replaceVerifiers puts the [ward.newcomers] in force, and returns the former verifiers.
func (w *ward) replaceVerifiers() (former []string) {
	body, paths := w.newcomers()
	w.Must("operator/op-1", w.Roster(body))
	w.Cut(1000)
	former, w.Verifiers = w.Verifiers, append(w.Verifiers[:1:1], paths...)
	return former
}

// A forged CUT shows whether signatures are verified. No honest verifier would cosign it.
func TestARebuildSkipsSignaturesOnlyUnderAValidCheckpoint(t *testing.T) {
	for name, tt := range level.Cases(t, map[string]struct {
		forge func(w *ward) (checkpoint []byte)
		want  error
	}{
		"under the checkpoint": {func(w *ward) []byte { w.smuggleCut(); return w.Note(w.size()) }, nil},
		"after the checkpoint": {func(w *ward) []byte { w.smuggleCut(); return w.Note(w.size() - 1) }, chain.ErrProtocol},
		"without a checkpoint": {func(w *ward) []byte { w.smuggleCut(); return nil }, chain.ErrProtocol},
		"without a quorum":     {func(w *ward) []byte { w.smuggleCut(); return w.Note(w.size(), w.Verifiers[:2]...) }, note.ErrQuorum},
		"in place of a cosigned leaf": {func(w *ward) []byte {
			other := newWard(w.t)
			other.Cut(20)
			w.smuggleCut()
			return other.Note(w.size())
		}, chain.ErrFork},
		"under a checkpoint of later verifiers": {func(w *ward) []byte {
			w.replaceVerifiers()
			w.smuggleCut()
			return w.Note(w.size())
		}, nil},
		"under a checkpoint of replaced verifiers": {func(w *ward) []byte {
			former := w.replaceVerifiers()
			w.smuggleCut()
			return w.Note(w.size(), former...)
		}, note.ErrQuorum},
		"under a checkpoint of verifiers that no quorum has approved": {func(w *ward) []byte {
			body, paths := w.newcomers()
			w.smuggle(w.Seal(w.Verifiers[0], w.Roster(body, w.Verifiers[0])))
			w.smuggleCut()
			return w.Note(w.size(), slices.Concat(w.Verifiers, paths)...)
		}, chain.ErrProtocol},
	}, "under the checkpoint", "without a quorum") {
		t.Run(name, func(t *testing.T) {
			w := newWard(t)
			w.saveWith(tt.forge(w))
			_, err := w.startRebuild()
			must.Is(t, err, tt.want)
		})
	}
}

// The file with the checkpoint may vanish while the others are read.
func TestAMergerRefusesLeavesThatDoNotReachTheirCheckpoint(t *testing.T) {
	w := newWard(t)
	w.smuggleCut()
	w.smuggleCut()
	m, err := chain.OpenMerger(filepath.Join(t.TempDir(), rebuiltLedger), w.Leaves[0], w.Cluster)
	must.OK(t, err)
	defer m.Close()
	err = m.AddUnder(w.Note(w.size()), func() error { return m.Add(0, w.Leaves[:w.size()-1], nil) })
	must.Equal(t, err != nil, true)
}

func TestAReaderAcceptsACopyOfACosignedRebuild(t *testing.T) {
	w, dir := newWard(t), t.TempDir()
	w.runEpoch()
	w.runQuery()
	w.save()
	r, err := StartRebuild(t.Context(), dir, w.folder, w.Leaves[0], w.Cluster)
	must.OK(t, err)
	must.Equal(t, r.Ledger.IsCosigned(), true)
	must.OK(t, r.Close())

	file := filepath.Join(t.TempDir(), "data", "up.db")
	must.OK(t, CopyLedger(file, dir))
	f, err := chain.NewFollower(chain.FollowerConfig{Genesis: w.Leaves[0], Cluster: w.Cluster, File: file, Strict: true, Log: slog.New(slog.DiscardHandler)})
	must.OK(t, err)
	defer f.Close()
	must.Equal(t, f.Checkpoint(), w.Note(w.size()))
	f.View(func(s *fsm.State) { must.Equal(t, s.Digest(), w.State.Digest()) })
}

func TestARebuildWithATailIsNotCosigned(t *testing.T) {
	w := newWard(t)
	w.Cut(20)
	w.saveWith(w.Note(w.size() - 1))
	r, err := w.startRebuild()
	must.OK(t, err)
	must.Equal(t, r.Ledger.IsCosigned(), false)
}
