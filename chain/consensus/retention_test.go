package consensus

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"statnet/chain/blob"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestOldBlobsGo checks that a query's blobs expire 90 days after their record,
// unreferenced blobs after eight days, and a key's blobs never. A newer
// reference keeps a blob alive.
func TestOldBlobsGo(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	const day = 24 * 3600_000
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	l.Keygen()
	n := stillWithFiles(t, l)
	n.cfg.Limits.Free = func() (int64, error) { return 1 << 40, nil }
	put := func(parts ...any) blob.Digest { // a synthetic digest is the hash of its parts
		d := fsmtest.Digest(parts...)
		must.OK(t, n.PutBlob(d, fmt.Append(nil, parts...)))
		return d
	}
	first, second := l.QueryRecord(), l.QueryRecord()
	second.QuerierKey = first.QuerierKey
	id, _ := l.Run(first)
	names := map[blob.Digest]string{
		put("key", 1, l.State.SubKeySets()[0]): "part of the collective key", put("key proof", 1, l.State.SubKeySets()[0]): "its proof",
		put("c0", id): "sum", put("share", id, byte(1), l.Query(id).LatestTally().Leaf): "share", put("querier key", 1): "querier's key", put("junk"): "unnamed",
	}
	keys := []string{"its proof", "part of the collective key"}
	of := func(more ...string) []string { return slices.Sorted(slices.Values(append(more, keys...))) }
	begin := l.NowMS
	for _, tt := range []struct {
		name string
		at   uint64 // since then
		want []string
	}{
		{"before eight days", 8*day - 1000, of("sum", "share", "querier's key", "unnamed")},
		{"after eight days", 8 * day, of("sum", "share", "querier's key")},
		{"before 90 days", 90*day - 1000, of("sum", "share", "querier's key")},
		{"after 90 days", 90 * day, of("querier's key")},
		{"90 days behind the second query", 172 * day, of()},
	} {
		if tt.at > 80*day && second != nil {
			l.Cut(begin + 80*day - l.NowMS)
			second.From, second.To = l.NowMS/1000/300*300-3600, l.NowMS/1000/300*300
			second.NotAfter = l.NowMS + 300_000
			l.Run(second)
			second = nil
		}
		l.Cut(begin + tt.at - l.NowMS)
		n.replica.Ledger = ledgertest.Stored(t, l)
		must.OK(t, n.sweepBlobs(n.LedgerTime(), n.LedgerTime()))
		var got []string
		must.OK(t, n.blobs.Each(func(d blob.Digest) error { got = append(got, names[d]); return nil }))
		if slices.Sort(got); !slices.Equal(got, tt.want) {
			t.Errorf("%s: left are %q, want %q", tt.name, got, tt.want)
		}
	}
}

// TestTheFirstQueryAfterAPauseKeepsItsKey sweeps between the CUT that ends a pause and the QUERY.
func TestTheFirstQueryAfterAPauseKeepsItsKey(t *testing.T) {
	t.Parallel()
	l := fsmtest.Keyed(t, fsmtest.Options{})
	n := stillWithFiles(t, l)
	n.cfg.Limits.Free = func() (int64, error) { return 1 << 40, nil }
	key := sha256.Sum256([]byte("key"))
	must.OK(t, n.PutBlob(key, []byte("key")))
	isKeptAfter := func(days uint64) bool {
		previous := n.LedgerTime()
		l.Cut(days * 24 * 3600_000)
		n.replica.Ledger = ledgertest.Stored(t, l)
		must.OK(t, n.sweepBlobs(previous, n.LedgerTime()))
		_, isKept := n.blobs.Has(key)
		return isKept
	}
	must.Equal(t, isKeptAfter(9), true)
	must.Equal(t, isKeptAfter(1), false) // no QUERY has come
}

// TestListsOfTheReleaseHistoryStay checks that a list of answers is kept for good just if disclosure
// control needs its declarations.
func TestListsOfTheReleaseHistoryStay(t *testing.T) {
	t.Parallel()
	l := fsmtest.Keyed(t, fsmtest.Options{})
	cohort, _ := l.Run(l.QueryRecord())
	byName, _ := l.Run(l.ByName(l.QueryRecord(), "p-0001"))
	l.Cut(1000)
	l.Cut(400 * 24 * 3600_000)
	n := stillWithFiles(t, l)
	n.replica.Ledger = ledgertest.Stored(t, l)
	kept := map[blob.Digest]bool{}
	must.OK(t, n.forEachRetainedBlob(n.LedgerTime(), func(d blob.Digest) { kept[d] = true }))
	if audited, other := kept[l.Query(cohort).ListDigest()], kept[l.Query(byName).ListDigest()]; !audited || other {
		t.Errorf("the list of a cohort query is kept: %t, of a query by name: %t; want true, false", audited, other)
	}
}

// TestBlobsOfAFailedKeyGenerationGo also checks that the blobs of the keys
// before and after it stay.
func TestBlobsOfAFailedKeyGenerationGo(t *testing.T) {
	t.Parallel()
	l := fsmtest.Keyed(t, fsmtest.Options{})
	l.KeygenUntil(2, record.RoundConfirm)
	l.Must("server/s2", &record.KeyGen{Epoch: 2, Round: record.RoundComplaint, Set: 3})
	l.Keygen()
	l.Cut(1000)
	l.Cut(91 * 24 * 3600_000)
	n := stillWithFiles(t, l)
	n.replica.Ledger = ledgertest.Stored(t, l)
	kept := map[blob.Digest]bool{}
	must.OK(t, n.forEachRetainedBlob(n.LedgerTime(), func(d blob.Digest) { kept[d] = true }))
	for generation, want := range map[int]bool{1: true, 2: false, 3: true} {
		if got := kept[fsmtest.Digest("key", generation, l.State.SubKeySets()[0])]; got != want {
			t.Errorf("sub-key of generation %d is kept: %t, want %t", generation, got, want)
		}
	}
}

// blobless is a set of peers that answer, but have no blob.
type blobless struct{ told }

func (blobless) Blob(context.Context, string, []byte, int64) ([]byte, error) {
	return nil, blob.ErrNotFound
}

func TestADamagedBlobIsLostOnlyIfEveryPeerLacksIt(t *testing.T) {
	t.Parallel()
	broken := fmt.Sprintf("%x", sha256.Sum256([]byte("broken")))
	for peers, want := range map[Peers]RepairReport{
		new(blobless): {Checked: 2, Lost: []string{broken}},
		new(told):     {Checked: 2, Awaited: []string{broken}},
	} {
		n := stillWithFiles(t, fsmtest.New(t, fsmtest.Options{}))
		n.cfg.Peers = peers
		for _, text := range []string{"whole", "broken"} {
			must.OK(t, n.blobs.Put(sha256.Sum256([]byte(text)), []byte(text)))
		}
		testkit.Write(t, filepath.Join(n.file("blobs"), broken[:2], broken[2:]), "other!")
		r := &repairer{done: new(RepairReport)}
		must.OK(t, r.repairBlobs(t.Context(), n))
		must.Equal(t, *r.done, want)
	}
}

// TestARepeatedRepairStillMissesTheBlob follows the advice of a repair that has reached no peer.
func TestARepeatedRepairStillMissesTheBlob(t *testing.T) {
	t.Parallel()
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	n := stillWithFiles(t, l)
	var needed string
	must.OK(t, n.forEachRetainedBlob(n.LedgerTime(), func(d blob.Digest) { needed = fmt.Sprintf("%x", d) }))
	must.OK(t, os.Mkdir(filepath.Join(n.file("blobs"), needed[:2]), 0o700))
	testkit.Write(t, filepath.Join(n.file("blobs"), needed[:2], needed[2:]), "damage")
	repair := func(peers Peers) *RepairReport {
		n.cfg.Peers = peers
		r := &repairer{done: new(RepairReport)}
		must.OK(t, r.repairBlobs(t.Context(), n))
		return r.done
	}
	for range 2 {
		must.Equal(t, slices.Contains(repair(new(told)).Awaited, needed), true)
	}
	for range 2 {
		must.Equal(t, *repair(new(blobless)), RepairReport{Lost: []string{needed}})
	}
}
