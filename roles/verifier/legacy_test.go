package verifier

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

// TestIndexAheadOfTheLedger checks that after the upgrade to protocol version 5 the index drops the
// BATCHes that the ledger lost and keeps the rest. If none is left, the index is recreated.
func TestIndexAheadOfTheLedger(t *testing.T) {
	for _, kept := range []bool{true, false} {
		b := batchBench(t)
		file := filepath.Join(t.TempDir(), "commitments.db")
		x, err := samples.Open(file)
		must.OK(t, err)
		last := b.l.LastEpoch()
		err, leaf := x.Begin(nil), uint64(0)
		if kept {
			leaf = b.l.Accept(gw1, b.l.SampleRecord(gw1, last-1))
			err = errors.Join(err, x.Add(leaf, 0, encodeSamples(t, b.signed(t, gw1, last-1, 0, false))))
		}
		err = errors.Join(err, x.Add(leaf+1000, leaf, encodeSamples(t, b.signed(t, gw1, last, last-1, false))), x.Close())
		must.OK(t, err)
		x, err = openIndex(file, b.ledger, slog.New(slog.DiscardHandler))
		must.OK(t, err)
		want := uint64(0)
		if kept {
			want = last - 1
		}
		if at, begun := x.At(); begun != kept || at != leaf || x.Last(gw1) != want {
			t.Errorf("a BATCH is left: %t; it is at leaf %d, begun %t, the newest SAMPLE of epoch %d; want %d, %t, %d", kept, at, begun, x.Last(gw1), leaf, kept, want)
		}
		must.OK(t, x.Close())
	}
}

// TestCommitmentsOfOlderProtocol checks that commitments from logged SAMPLEs survive the upgrade to
// protocol version 5, even on a verifier that has no index yet.
func TestCommitmentsOfOlderProtocol(t *testing.T) {
	f := orFatal(os.Open("../../chain/samples/testdata/rules3.json.gz"))(t)
	defer f.Close()
	var old struct {
		Cluster string
		Leaves  [][]byte
	}
	orFatal(0, json.NewDecoder(orFatal(gzip.NewReader(f))(t)).Decode(&old))(t)
	cluster := orFatal(config.ParseCluster("cluster.yaml", []byte(old.Cluster)))(t)
	b := newBenchOn(t, fsmtest.Continue(t, cluster, old.Leaves))
	b.Index = noIndex(t)
	if err := b.updateIndex(t.Context()); err != nil || !b.caughtUp(b.l.State) {
		t.Fatalf("caught up %t, %v", b.caughtUp(b.l.State), err)
	}
	for _, p := range append(b.l.Own(gw1), b.l.Own(gw2)...) {
		if got, want := b.Index.Newest(p, 1<<24, 1<<60), b.l.State.Head(b.l.State.ChainAt(p, b.l.LastEpoch())); got != want || got.Leaf == 0 {
			t.Errorf("newest commitment of %x: %+v, want %+v", p[:3], got, want)
		}
	}
}

// TestWaitingVerifierSignsNothing covers a verifier whose peers still run a ledger of an older
// version.
func TestWaitingVerifierSignsNothing(t *testing.T) {
	b := batchBench(t)
	b.Waits, b.ledger.says.Updating = true, "too old or not running: v3"
	for _, kind := range []record.Type{record.TypeBatch, record.TypeTally, record.TypeEnd} {
		if _, err := b.approveRecord(t.Context(), "v2", kind, nil); wire.Code(err) != wire.CodeUnavailable {
			t.Errorf("%s: %v, want %s", kind, err, wire.CodeUnavailable)
		}
	}
	if _, _, err := b.findOpenQuery(record.Hash{1}); wire.Code(err) != wire.CodeUnavailable {
		t.Errorf("an answer or a share: %v, want %s", err, wire.CodeUnavailable)
	}
	if _, err := b.submitSample(b.signed(t, gw1, b.l.LastEpoch(), 0, false)); wire.Code(err) != wire.CodeUnavailable {
		t.Errorf("a SAMPLE that it will have forgotten: %v, want %s", err, wire.CodeUnavailable)
	}
}
