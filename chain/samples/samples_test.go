package samples_test

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

const gw1 = "gateway/gw-1"

// before returns the commitments that SAMPLEs of these epochs made under an older ledger protocol
// version.
func before(l *fsmtest.Ledger, epochs ...uint64) (out []samples.Commitment) {
	for i, epoch := range epochs {
		for _, g := range l.Gateways {
			for _, p := range l.Own(g) {
				out = append(out, samples.Commitment{Patient: p, Epoch: epoch, Leaf: uint64(10 + 10*i), Decided: uint64(13 + 10*i),
					Commitment: record.Hash(fsmtest.Commitment(p, epoch)), By: g})
			}
		}
	}
	return out
}

// open opens the index in a file and closes it when the test ends.
func open(t testing.TB, path string) *samples.Index {
	t.Helper()
	x, err := samples.Open(path)
	must.OK(t, err)
	t.Cleanup(func() { _ = x.Close() })
	return x
}

// begun returns a new index that has imported legacy commitments, and its file.
func begun(t testing.TB, old []samples.Commitment) (*samples.Index, string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "commitments.db")
	x := open(t, path)
	if _, ok := x.At(); ok {
		t.Error("a new file has begun")
	}
	must.OK(t, x.Begin(old))
	return x, path
}

// listOf is the list of a BATCH of these signed SAMPLEs.
func listOf(t testing.TB, leaves ...[]byte) []byte {
	t.Helper()
	list, err := record.EncodeList(leaves)
	must.OK(t, err)
	return list
}

// epochOf is the list of gw-1's SAMPLE alone, which follows that of the epoch before.
func epochOf(l *fsmtest.Ledger, epoch uint64, anew ...record.Pseudonym) []byte {
	s := l.SampleRecord(gw1, epoch)
	s.Previous, s.Anew = epoch-1, anew
	return listOf(l.T, l.Seal(gw1, s))
}

// TestIndex checks that accepted commitments are found by patient and epoch as of any leaf, across
// a restart and across the upgrade to protocol version 4.
func TestIndex(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	last := l.LastEpoch()
	own, old := l.Own(gw1), before(l, last-9, last-6)
	x, path := begun(t, old)
	first, second := epochOf(l, last-3), epochOf(l, last-1, own[0])
	if err := x.Add(1000, 7, first); !errors.Is(err, samples.ErrOrder) {
		t.Errorf("a BATCH behind a missing one: %v, want ErrOrder", err)
	}
	must.OK(t, errors.Join(x.Add(1000, 0, first), x.Add(1010, 1000, second), x.Close()))
	x = open(t, path)
	if at, ok := x.At(); at != 1010 || !ok {
		t.Errorf("at leaf %d, %t; want 1010", at, ok)
	}
	for _, tt := range []struct {
		patient     int
		epoch, leaf uint64
		want        uint64 // epoch
		first       uint64
	}{
		{0, last, 2000, last - 1, 1010}, {1, last, 2000, last - 1, 0}, {0, last - 1, 2000, last - 3, 0}, {0, last, 1010, last - 3, 0},
		{0, last, 1000, last - 6, 0}, {0, last - 6, 1000, last - 9, 0}, {0, last - 9, 2000, 0, 0},
	} {
		if got := x.Newest(own[tt.patient], tt.epoch, tt.leaf); got.Epoch != tt.want || got.First != tt.first {
			t.Errorf("patient %d before epoch -%d and leaf %d: %+v, want epoch %d, first %d", tt.patient, last-tt.epoch, tt.leaf, got, tt.want, tt.first)
		}
	}
	for _, c := range old {
		if got := x.Newest(c.Patient, c.Epoch+1, 1000); got != c.Link {
			t.Errorf("from before rules 4: %+v, want %+v", got, c.Link)
		}
	}
	if x.Last(gw1) != last-1 || x.Last("gateway/gw-2") != last-6 || x.Last("gateway/gw") != 0 {
		t.Errorf("newest epochs %d, %d, %d", x.Last(gw1), x.Last("gateway/gw-2"), x.Last("gateway/gw"))
	}
	leaf, signed, ok := x.Accepted(gw1, last-1)
	if e, err := record.Decode(signed); !ok || leaf != 1010 || err != nil || e.Signer != gw1 {
		t.Errorf("accepted by leaf %d, %t, %d bytes signed, %v", leaf, ok, len(signed), err)
	}
	if d := sha256.Sum256(second); string(x.List(d)) != string(second) {
		t.Error("the list is not here")
	}
}

// TestBack checks that RollBack removes BATCHes without trace, so that they can be added again at
// another leaf, and keeps the commitments from logged SAMPLEs.
func TestBack(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	last := l.LastEpoch()
	own := l.Own(gw1)
	x, _ := begun(t, before(l, last-9))
	lists := [][]byte{epochOf(l, last-3), epochOf(l, last-2), epochOf(l, last-1)}
	must.OK(t, errors.Join(x.Add(1000, 0, lists[0]), x.Add(1010, 1000, lists[1]), x.Add(1020, 1010, lists[2])))
	for _, tt := range []struct{ to, at, newest uint64 }{{1020, 1020, last - 1}, {1005, 1000, last - 3}, {0, 0, last - 9}} {
		must.OK(t, x.RollBack(tt.to))
		at, ok := x.At()
		got := x.Newest(own[0], last, 2000)
		if _, _, accepted := x.Accepted(gw1, last-1); !ok || at != tt.at || got.Epoch != tt.newest || x.Last(gw1) != tt.newest || accepted != (tt.newest == last-1) {
			t.Errorf("back to leaf %d: at %d, epoch -%d; want %d, -%d", tt.to, at, last-got.Epoch, tt.at, last-tt.newest)
		}
		if d := sha256.Sum256(lists[2]); (x.List(d) != nil) != (tt.newest == last-1) {
			t.Errorf("back to leaf %d: the last list is here: %t", tt.to, x.List(d) != nil)
		}
	}
	if err := errors.Join(x.Add(1001, 0, lists[0]), x.Add(1002, 1001, lists[1])); err != nil || x.Last(gw1) != last-2 {
		t.Errorf("BATCHes come again: %v, the newest is of epoch -%d", err, last-x.Last(gw1))
	}
}

// TestLogged checks that legacy ledgers give the same commitments as the builds of their time
// found. In those ledgers verifiers disagree about dependent SAMPLEs, patients move and have their
// chains reset, and the quorum grows.
func TestLogged(t *testing.T) {
	for _, file := range []string{"testdata/rules1.json.gz", "testdata/rules3.json.gz"} {
		var old struct {
			Cluster     string   // cluster.yaml
			Leaves      [][]byte // some are behind the ROSTER that ended this protocol version
			Commitments []string // sorted
		}
		z, err := gzip.NewReader(bytes.NewReader(testkit.Read(t, file)))
		if err == nil {
			err = json.NewDecoder(z).Decode(&old)
		}
		must.OK(t, err)
		c, err := config.ParseCluster("cluster.yaml", []byte(old.Cluster))
		must.OK(t, err)
		all, err := samples.Logged(t.Context(), c, func(i uint64) ([]byte, error) { return old.Leaves[i], nil })
		must.OK(t, err)
		var got []string
		for _, c := range all {
			got = append(got, fmt.Sprintf("%x epoch %d leaf %d decided %d first %d by %s: %x", c.Patient, c.Epoch, c.Leaf, c.Decided, c.First, c.By, c.Commitment))
		}
		if slices.Sort(got); !slices.Equal(got, old.Commitments) {
			t.Errorf("%s: %d commitments\n%q, want\n%q", file, len(got), got, old.Commitments)
		}
	}
}
