package backup

import (
	"context"
	"crypto/sha256"
	"errors"
	"testing"

	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/test/level"
	"statnet/test/must"
)

// packedWard is a ward whose verifiers keep packs.
type packedWard struct {
	*ward
	packs  map[record.Hash][]byte // by name; they are served unchecked
	isAway bool                   // the verifiers that have them
	asked  int
}

func newPackedWard(t *testing.T) *packedWard {
	return &packedWard{ward: newWard(t), packs: map[record.Hash][]byte{}}
}

// runPackedEpoch has one gateway commit to one more epoch, and returns the name of the pack.
func (w *packedWard) runPackedEpoch() record.Hash {
	w.Cut(record.WindowGrain * 1000)
	s := w.SampleRecord(w.Gateways[0], w.LastEpoch())
	var pack []byte
	for i, c := range s.Patients {
		proof := make([]byte, record.EpochProofSize)
		copy(proof, c.Proof[:])
		s.Patients[i].Proof = sha256.Sum256(proof)
		pack = append(pack, proof...)
	}
	leaf := w.Accept(w.Gateways[0], s)
	digest, _ := listOf(w.Leaves[leaf])
	w.packs[samples.PackName(digest)] = pack
	return samples.PackName(digest)
}

func (w *packedWard) fetchPack(_ context.Context, name record.Hash, _ int64, _ func([]byte) error) ([]byte, error) {
	w.asked++
	switch {
	case w.isAway:
		return nil, errors.New("connection refused")
	case w.packs[name] == nil:
		return nil, ErrNoPack
	}
	return w.packs[name], nil
}

func (w *packedWard) openWriter() *Writer {
	writer, err := w.folder.OpenWriter(w.prefix(w.size(), w.size()), w.fetch)
	must.OK(w.t, err)
	must.OK(w.t, writer.Repaired)
	writer.FetchPack = w.fetchPack
	return writer
}

// restoredIndex requires a whole restore, and returns its index.
func (w *packedWard) restoredIndex() *samples.Index {
	r, err := w.startRebuild()
	must.OK(w.t, err)
	w.requireWhole(r)
	must.Equal(w.t, len(r.Partial), 0)
	return r.index
}

func TestARestoreHasTheGoodPacksAndNeedsNone(t *testing.T) {
	w := newPackedWard(t)
	absent, wrong, good := w.runPackedEpoch(), w.runPackedEpoch(), w.runPackedEpoch()
	delete(w.packs, absent)
	w.packs[wrong][0] ^= 1
	for range 2 {
		must.OK(t, w.openWriter().Update(t.Context()))
	}
	must.Equal(t, w.asked, 3)
	index := w.restoredIndex()
	must.Equal(t, index.Pack(absent), nil)
	must.Equal(t, index.Pack(wrong), nil)
	must.Equal(t, index.Pack(good), w.packs[good])
}

// TestTheBackupGetsPacksWhenTheirVerifierReturns has one pending in a full file, from before a
// restart of the issuer, and one in the file that grows.
func TestTheBackupGetsPacksWhenTheirVerifierReturns(t *testing.T) {
	w := newPackedWard(t)
	w.isAway = true
	first := w.runPackedEpoch()
	must.OK(t, w.openWriter().Update(t.Context()))
	w.runPackedEpoch()
	writer := w.openWriter()
	writer.bytes += fullFile
	must.OK(t, writer.Update(t.Context()))
	must.Equal(t, w.restoredIndex().Pack(first), nil)

	w.isAway = false
	for range 2 {
		must.OK(t, writer.Update(t.Context()))
	}
	must.Equal(t, len(writer.pending), 0)
	w.runPackedEpoch()
	writer.ledger = w.prefix(w.size(), w.size())
	must.OK(t, writer.Update(t.Context()))
	index := w.restoredIndex()
	for name, pack := range w.packs {
		must.Equal(t, index.Pack(name), pack)
	}
}

func TestAPackKeepsItsFileWithinTheLimit(t *testing.T) {
	level.SkipIfQuick(t)
	must.Equal(t, maxFile, 9_764_864) // statnet 0.12 reads no larger file
	w := newPackedWard(t)
	tooLarge, large := w.runPackedEpoch(), w.runPackedEpoch()
	maxPack := samples.PackLimit(make([]byte, record.MaxList))
	w.packs[tooLarge] = make([]byte, maxPack+record.MaxList)
	w.packs[large] = make([]byte, maxPack)
	must.OK(t, w.openWriter().Update(t.Context()))
	file, err := w.folder.readRecords(0)
	must.OK(t, err)
	must.Equal(t, file.list(tooLarge) == nil, true)
	must.Equal(t, len(file.list(large).Data), maxPack)
}
