package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// ward is a ledger with proofs, with the lists of its verifiers and the signed records of its gateways.
type ward struct {
	*fsmtest.Ledger
	t       *testing.T
	folder  Folder
	answers map[record.Hash][]byte // lists, by digest
	signed  map[string][]Signed    // by path
}

func newWard(t *testing.T) *ward {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true, Patients: 3})
	return &ward{Ledger: l, t: t, folder: newFolder(t, l.State.Origin()), answers: map[record.Hash][]byte{}, signed: map[string][]Signed{}}
}

// runEpoch has every gateway commit to one more epoch.
func (w *ward) runEpoch() {
	w.Cut(record.WindowGrain * 1000)
	var all []*record.Sample
	for _, g := range w.Gateways {
		all = append(all, w.SampleRecord(g, w.LastEpoch()))
	}
	batch := w.Batch(w.Gateways, all...)
	for i, g := range w.Gateways {
		w.signed[g] = append(w.signed[g], Signed{w.Seal(g, all[i]), batch})
	}
}

// runQuery runs a query to its end. The answer of the last gateway comes too late.
func (w *ward) runQuery() record.Hash {
	id := w.Ask(w.QueryRecord())
	inTime := map[string]*record.Answer{}
	for i, g := range w.Gateways {
		a := w.AnswerRecord(id, g)
		if w.signed[g] = append(w.signed[g], Signed{Leaf: w.Seal(g, a)}); i < len(w.Gateways)-1 {
			inTime[g] = a
		}
	}
	list := w.RepliesOf(id, inTime)
	w.answers[sha256.Sum256(list)] = list
	w.Cut(uint64(w.Query(id).Record.TimeoutMS) * 6 / 10)
	w.Settle(id, list)
	return sha256.Sum256(list)
}

func (w *ward) fetch(_ context.Context, digest record.Hash, _ int64) ([]byte, error) {
	if list := w.Index.List(digest); list != nil {
		return list, nil
	}
	if list, ok := w.answers[digest]; ok {
		return list, nil
	}
	return nil, ErrExpired
}

// prefix is a node's copy of the ledger, of which a checkpoint covers some leaves.
type prefix struct {
	leaves [][]byte
	note   []byte
}

func (p *prefix) Size() uint64                      { return uint64(len(p.leaves)) }
func (p *prefix) Leaf(index uint64) ([]byte, error) { return p.leaves[index], nil }
func (p *prefix) Checkpoint() []byte                { return p.note }

func (w *ward) size() uint64 { return uint64(len(w.Leaves)) }

func (w *ward) prefix(size, cosigned uint64) *prefix {
	return &prefix{slices.Clone(w.Leaves[:size]), w.Note(cosigned)}
}

// save brings the folder up to date, as a newly started issuer does.
func (w *ward) save() *Writer {
	w.t.Helper()
	writer, err := w.folder.OpenWriter(w.prefix(w.size(), w.size()), w.fetch)
	must.OK(w.t, err)
	must.OK(w.t, writer.Update(w.t.Context()))
	return writer
}

func (w *ward) startRebuild() (*Rebuild, error) {
	r, err := StartRebuild(w.t.Context(), w.t.TempDir(), w.folder, w.Leaves[0], w.Cluster)
	if err == nil {
		w.t.Cleanup(func() { r.Close() })
	}
	return r, err
}

// copyOf sends a gateway's copy through its encoding. The gateway knows no decision that its ledger lacks.
func (w *ward) copyOf(path string, l Ledger, from uint64) Records {
	sent := testkit.Written(w.t, func(out io.Writer) error {
		return WriteCopy(out, l, from, [][]byte{[]byte("a key of " + path)}, func(_ uint64, add func(Signed) error) (err error) {
			for _, s := range w.signed[path] {
				if s.Batch >= l.Size() {
					s.Batch = 0
				}
				err = errors.Join(err, add(s))
			}
			return err
		})
	})
	c, err := ReadCopy(bytes.NewReader(sent))
	must.OK(w.t, err)
	return c
}

// requireWhole requires the ward's leaves and every list.
func (w *ward) requireWhole(r *Rebuild) {
	w.t.Helper()
	must.Equal(w.t, r.Ledger.Size(), w.size())
	for i, leaf := range w.Leaves {
		got, err := r.Ledger.Leaf(uint64(i))
		must.OK(w.t, err)
		must.Equal(w.t, got, leaf)
		switch digest, isBatch := listOf(leaf); {
		case isBatch:
			must.Equal(w.t, r.index.List(digest), w.Index.List(digest))
		case w.answers[digest] != nil:
			_, has := r.blobs.Has(digest)
			must.Equal(w.t, has, true)
		}
	}
}

// TestARestoreContradictsNoSurvivor kills the issuer at random steps of its backups, and then the computer. The gateways are at
// different leaves, and the longest copy may end beyond its checkpoint.
func TestARestoreContradictsNoSurvivor(t *testing.T) {
	errKilled := errors.New("killed")
	for seed := range level.Seeds(12) {
		r, w := rand.New(rand.NewPCG(seed, 2)), newWard(t)
		w.runEpoch()
		w.save()
		for range 8 {
			if w.runEpoch(); r.IntN(3) == 0 {
				w.runQuery()
			}
			writer, err := w.folder.OpenWriter(w.prefix(w.size(), w.size()), func(ctx context.Context, digest record.Hash, max int64) ([]byte, error) {
				if r.IntN(2) == 0 {
					return nil, errKilled
				}
				return w.fetch(ctx, digest, max)
			})
			must.OK(t, err)
			if writer.bytes += r.IntN(2) * fullFile; writer.Update(t.Context()) != nil {
				testkit.Write(t, filepath.Join(w.folder.Dir, ledgerDir, ".tmp-1"), "half a file")
			}
		}
		w.runEpoch()
		rebuild, err := w.startRebuild()
		must.OK(t, err)
		longest := r.IntN(len(w.Gateways))
		for i, g := range w.Gateways {
			size := w.size() - r.Uint64N(4)
			if i == longest {
				size = w.size()
			}
			must.OK(t, rebuild.AddCopy(g, w.copyOf(g, w.prefix(size, size-r.Uint64N(2)), rebuild.Saved)))
		}
		must.Equal(t, len(rebuild.AddTails()), 0)
		lost, err := rebuild.RebuildLists()
		must.OK(t, err)
		must.Equal(t, lost, Losses{})
		w.requireWhole(rebuild)
	}
}

func TestALostGatewayLeavesPartialListsThatOutlastTheNextRestore(t *testing.T) {
	w := newWard(t)
	w.runEpoch()
	w.save()
	before := w.LastEpoch()
	w.runEpoch()
	w.runEpoch()
	r, err := w.startRebuild()
	must.OK(t, err)
	survivor, lostOne := w.Gateways[0], w.Gateways[1]
	must.OK(t, r.AddCopy(survivor, w.copyOf(survivor, w.prefix(w.size(), w.size()), r.Saved)))
	lost, err := r.RebuildLists()
	must.OK(t, err)
	must.Equal(t, lost.From.IsZero(), false)
	must.Equal(t, r.Ledger.Size(), w.size())
	must.Equal(t, []uint64{r.index.Last(survivor), r.index.Last(lostOne)}, []uint64{w.LastEpoch(), before})

	dataDir := t.TempDir()
	must.OK(t, r.SavePartial(dataDir))
	writer, err := w.folder.OpenWriter(w.prefix(w.size(), w.size()), func(_ context.Context, digest record.Hash, _ int64) ([]byte, error) {
		list, _, err := ReadPartial(dataDir, digest)
		return list, err
	})
	must.OK(t, errors.Join(err, writer.Update(t.Context())))
	again, err := w.startRebuild()
	must.OK(t, err)
	must.Equal(t, again.Partial, r.Partial)
}

func TestForgedCopiesAreRefused(t *testing.T) {
	w := newWard(t)
	w.runEpoch()
	w.save()
	w.runEpoch()
	r, err := w.startRebuild()
	must.OK(t, err)
	g, size := w.Gateways[0], w.size()

	altered := w.prefix(size, size)
	altered.leaves[size-1] = w.Seal(w.Verifiers[0], w.CutRecord())
	must.Is(t, r.AddCopy(g, w.copyOf(g, altered, r.Saved)), chain.ErrFork)
	withoutQuorum := &prefix{w.Leaves, w.Note(size, w.Verifiers[0])}
	if r.AddCopy(g, w.copyOf(g, withoutQuorum, r.Saved)) == nil {
		t.Error("a checkpoint of one verifier is accepted")
	}
	unsigned := w.prefix(size, r.Saved)
	unsigned.leaves[size-1] = slices.Clone(w.Leaves[size-1])
	unsigned.leaves[size-1][len(w.Leaves[size-1])-1] ^= 1
	must.OK(t, r.AddCopy(g, w.copyOf(g, unsigned, r.Saved)))
	must.Equal(t, len(r.AddTails()), 1)
	must.Equal(t, []any{r.Ledger.Size(), r.HasCopy(g)}, []any{r.Saved, false})

	w.signed[g] = w.signed[w.Gateways[1]] // it passes off another gateway's SAMPLEs as its own
	must.OK(t, r.AddCopy(g, w.copyOf(g, w.prefix(size, size), r.Saved)))
	_, err = r.RebuildLists()
	must.OK(t, err)
	must.Equal(t, r.index.Last(w.Gateways[1]), w.LastEpoch()-1)
}

// TestADamagedBackupIsRefusedAndRepaired damages the second of three files.
func TestADamagedBackupIsRefusedAndRepaired(t *testing.T) {
	w := newWard(t)
	for range 3 {
		w.runEpoch()
		writer, err := w.folder.OpenWriter(w.prefix(w.size(), w.size()), w.fetch)
		must.OK(t, err)
		writer.bytes += int(min(writer.Size(), 1)) * fullFile
		must.OK(t, writer.Update(t.Context()))
	}
	files, err := w.folder.ledgerFiles()
	must.OK(t, err)
	must.Equal(t, len(files), 3)
	file := w.folder.ledgerFile(files[1])
	whole := testkit.Read(t, file)
	foreign := testkit.Written(t, func(out io.Writer) error { return NewKey().Seal(out, func(io.Writer) error { return nil }) })
	for _, c := range []struct {
		content []byte
		want    error
	}{{whole[:len(whole)-1], ErrDamaged}, {foreign, ErrSecret}, {testkit.Read(t, w.folder.ledgerFile(files[2])), ErrDamaged}} {
		testkit.Write(t, file, c.content)
		_, err := w.startRebuild()
		must.Is(t, err, c.want)
	}
	must.OK(t, os.Remove(file))
	_, err = w.startRebuild()
	must.Is(t, err, ErrGap)

	must.Is(t, w.save().Repaired, ErrGap)
	r, err := w.startRebuild()
	must.OK(t, err)
	w.requireWhole(r)
}

func TestAnOldComputerDoesNotShortenTheBackup(t *testing.T) {
	w := newWard(t)
	w.runEpoch()
	old := w.prefix(w.size(), w.size())
	w.runEpoch()
	w.save()
	_, err := w.folder.OpenWriter(old, w.fetch)
	must.Is(t, err, ErrAhead)
	r, err := w.startRebuild()
	must.OK(t, err)
	w.requireWhole(r)
}

func FuzzReadCopy(f *testing.F) {
	f.Add(testkit.Written(f, func(w io.Writer) error {
		return WriteCopy(w, &prefix{[][]byte{{1}, {2}}, []byte("note")}, 1, [][]byte{{3}}, nil)
	}))
	f.Fuzz(func(t *testing.T, sent []byte) {
		if c, err := ReadCopy(bytes.NewReader(sent)); err == nil && len(c.Leaves)+len(c.Signed) > len(sent) {
			t.Errorf("%d bytes give %d leaves and %d records", len(sent), len(c.Leaves), len(c.Signed))
		}
	})
}

func TestARebuildKnowsEachGatewaysLastCommitment(t *testing.T) {
	w := newWard(t)
	w.runEpoch()
	w.runEpoch()
	w.save()
	r, err := w.startRebuild()
	must.OK(t, err)
	must.Equal(t, r.Committed(w.Gateways[0]), time.Unix(int64(w.LastEpoch()+1)*record.WindowGrain, 0))
	must.Equal(t, r.Committed("gateway/gw-9").IsZero(), true)
	size, err := w.folder.LedgerSize()
	must.OK(t, err)
	must.Equal(t, size, w.size())
}

func TestARebuildCanBeInterrupted(t *testing.T) {
	w := newWard(t)
	w.save()
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	_, err := StartRebuild(ctx, t.TempDir(), w.folder, w.Leaves[0], w.Cluster)
	must.Is(t, err, context.Canceled)
}
