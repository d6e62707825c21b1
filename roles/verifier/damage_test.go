package verifier

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/internal/disk"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// damageOldPages fills an index, and then empties its pages of commitments. Plain bbolt would find none.
func damageOldPages(t *testing.T, index *samples.Index, file string) record.Pseudonym {
	t.Helper()
	patient := record.Pseudonym([]byte("a patient's name"))
	var old []samples.Commitment
	for epoch := range uint64(1000) {
		old = append(old, samples.Commitment{Patient: patient, Epoch: 1 + epoch, By: gw1})
	}
	must.OK(t, index.Begin(old))
	data, size := testkit.Read(t, file), os.Getpagesize()
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	must.OK(t, err)
	const countAt = 10 // in a page's header
	for at := 0; at < len(data); at += size {
		if bytes.Count(data[at:at+size], patient[:]) > 20 {
			_, err := f.WriteAt([]byte{0, 0}, int64(at+countAt))
			must.OK(t, err)
		}
	}
	must.OK(t, f.Close())
	return patient
}

// TestAVerifierWithADamagedIndexStopsAndRebuildsIt checks that the look-up which finds nothing leads to no signature.
func TestAVerifierWithADamagedIndexStopsAndRebuildsIt(t *testing.T) {
	w := wardtest.Small(t, provision.Spec{})
	n := wardtest.Open(t, w.Written, "v1")
	v, err := Open(n, w.API, w.Raft, WithHeartbeat(50*time.Millisecond))
	must.OK(t, err)
	file := filepath.Join(n.Config.DataDir, "commitments.db")
	patient := damageOldPages(t, v.Index, file)
	_, err = v.Signer.Sign([]byte("an objection"))
	must.Is(t, err, chain.ErrUnavailable) // only because it does not run yet

	v.Index.Newest(patient, 5, 100)
	_, err = v.Signer.Sign([]byte("an objection"))
	must.Equal(t, errors.As(err, new(*disk.DamageError)), true)
	must.Is(t, v.Run(testkit.Within(t, time.Minute)), err)

	index, err := openIndex(file, v.Ledger, slog.New(slog.DiscardHandler))
	must.OK(t, err)
	_, begun := index.At()
	must.Equal(t, begun, false)
	must.OK(t, index.Close())
}

func TestARebuildNeedsNoPeerForWhatIsIntact(t *testing.T) {
	b := batchBench(t)
	batch, list := b.validatedList(t)
	b.peer.has[samples.PackName(sha256.Sum256(list))] = b.pool.packOf(batch.leaves)
	b.accept(t, batch)
	b.requirePack(t, list) // in the index of the test's ledger
	file := filepath.Join(t.TempDir(), "commitments.db")
	b.Index = orFatal(samples.Open(file))(t)
	b.requirePack(t, list)
	must.OK(t, b.Index.Close())
	must.OK(t, disk.SuspectLog(file))

	alone := newBenchOn(t, b.l)
	must.OK(t, orFatal(openIndex(file, b.ledger, b.Log))(t).Close()) // a start that ends before the rebuild
	alone.Index = orFatal(openIndex(file, b.ledger, b.Log))(t)
	defer alone.Index.Close()
	alone.requirePack(t, list)
	orFatal(os.Stat(file + ".salvage"))(t)

	next := b.l.SampleRecord(gw2, b.l.LastEpoch())
	b.l.Accept(gw2, next)
	alone.put(t, encodeSamples(t, b.l.Seal(gw2, next)))
	alone.requirePack(t, list)
	_, err := os.Stat(file + ".salvage")
	must.Is(t, err, os.ErrNotExist)
}

// TestACallThatMeetsADamagedIndexGivesNoVerdict checks that its caller hears only that this verifier is behind.
func TestACallThatMeetsADamagedIndexGivesNoVerdict(t *testing.T) {
	b := newVerifierUnderTest(t)
	damaged := func() record.Pseudonym {
		file := filepath.Join(t.TempDir(), "commitments.db")
		b.Index = orFatal(samples.Open(file))(t)
		index := b.Index
		t.Cleanup(func() { _ = index.Close() })
		return damageOldPages(t, index, file)
	}
	patient, called := damaged(), false
	must.Equal(t, b.viewPool(func(*fsm.State) { called = true; b.Index.Newest(patient, 5, 100) }), false)
	must.Equal(t, called, true)
	patient = damaged()
	must.Is(t, b.withHistory(t.Context(), func(*fsm.State) error { b.Index.Newest(patient, 5, 100); return nil }), disclosure.ErrBehind)
}
