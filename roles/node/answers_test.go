package node_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/wire"
)

func (s *says) HandIn(_ context.Context, item wire.Item) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.put == nil {
		s.items = append(s.items, item)
	}
	return s.put
}

func (s *says) Handed(context.Context, []byte) ([][]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listed++
	return idsOf(s.items), nil
}

func (s *says) GetHanded(_ context.Context, _ []byte, ids [][]byte, send func(wire.Item) error) error {
	for i, own := range idsOf(s.items) {
		if slices.ContainsFunc(ids, func(id []byte) bool { return bytes.Equal(id, own) }) {
			if err := send(s.items[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

func idsOf(items []wire.Item) (ids [][]byte) {
	for _, item := range items {
		id := sha256.Sum256(item.Leaf)
		ids = append(ids, id[:])
	}
	return ids
}

// itemsOf are n signed records of each kind with their blobs.
func itemsOf(t *testing.T, n int) (out []wire.Item) {
	t.Helper()
	queryID, server := record.Hash{1}, fsmtest.Signer("server/s1")
	for i := range n {
		a, b := []byte{byte(i), 'a'}, []byte{byte(i), 'b'}
		for _, r := range []struct {
			payload record.Payload
			blobs   [][]byte
		}{
			{&record.KeySwitch{QueryID: queryID, Share: sha256.Sum256(a), ShareSize: 2, Proof: sha256.Sum256(b), ProofSize: 2, Attempt: record.AttemptTotal}, [][]byte{a, b}},
			{&record.Answer{QueryID: queryID, HomeServer: "server/s1", ProofSystem: record.ProofNone, Parts: []record.Part{
				{Ciphertext: sha256.Sum256(a), Patients: []record.Pseudonym{{1}}}, {Ciphertext: sha256.Sum256(b), Patients: []record.Pseudonym{{2}}}}}, [][]byte{a, b}},
			{&record.Answer{QueryID: queryID, HomeServer: "server/s1", Outcome: record.DeclinedNoData, LogRows: uint8(i)}, nil},
		} {
			leaf, err := record.Seal("test", server, r.payload)
			must.OK(t, err)
			out = append(out, wire.Item{Leaf: leaf, Blobs: r.blobs})
		}
	}
	return out
}

// TestAnswers checks that answers are fetched from any verifier that has them, once each, with the
// blobs that they name.
func TestAnswers(t *testing.T) {
	t.Parallel()
	all := itemsOf(t, 20)
	altered := slices.Clone(all)
	for i, item := range all {
		if len(item.Blobs) > 0 {
			altered[i].Blobs = [][]byte{item.Blobs[1], item.Blobs[0]}
		}
	}
	var odd, even []wire.Item
	for i, item := range all {
		if i%2 == 0 {
			even = append(even, item)
		} else {
			odd = append(odd, item)
		}
	}
	whole, none, liar := func() *says { return &says{items: all} }, func() *says { return &says{} }, func() *says { return &says{items: altered} }
	for name, tt := range level.Cases(t, map[string]struct {
		doubles []*says
		missing string
	}{
		"all have all":           {[]*says{whole(), whole(), whole(), whole()}, ""},
		"one has them":           {[]*says{none(), none(), whole(), nil}, ""},
		"two have a half each":   {[]*says{{items: odd}, none(), nil, {items: even}}, ""},
		"three give other blobs": {[]*says{liar(), liar(), liar(), whole()}, ""},
		"one item is nowhere":    {[]*says{{items: all[1:]}, none(), {items: all[1:30]}, liar()}, "1 of 60 "},
	}, "three give other blobs") {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := four(t, "s1", tt.doubles...)
			got := map[string]int{} // the race detector sees two calls at once
			err := v.Answers(t.Context(), make([]byte, 32), idsOf(all), func(item wire.Item) error {
				got[string(item.Leaf)+string(bytes.Join(item.Blobs, nil))]++
				return nil
			})
			if (err != nil) != (tt.missing != "") || err != nil && !strings.HasPrefix(err.Error(), tt.missing) {
				t.Errorf("Answers = %v, want missing: %q", err, tt.missing)
			}
			for i, item := range all {
				want := 1
				if i == 0 && tt.missing != "" {
					want = 0
				}
				if n := got[string(item.Leaf)+string(bytes.Join(item.Blobs, nil))]; n != want {
					t.Errorf("item %d came %d times, want %d", i, n, want)
				}
			}
		})
	}
}

// TestAnswersEndWithTheirReceiver checks that fetching stops once the receiver returns an error.
func TestAnswersEndWithTheirReceiver(t *testing.T) {
	t.Parallel()
	all := itemsOf(t, 20)
	v := four(t, "s1", &says{items: all}, &says{items: all}, &says{items: all}, &says{items: all})
	enough, n := errors.New("enough"), 0
	if err := v.Answers(t.Context(), make([]byte, 32), idsOf(all), func(wire.Item) error { n++; return enough }); err != enough || n != 1 {
		t.Errorf("Answers = %v after %d items, want %v after one", err, n, enough)
	}
}

// TestAnnounce reaches all that are there.
func TestAnnounce(t *testing.T) {
	t.Parallel()
	doubles := []*says{{}, nil, {}, {}}
	four(t, "s1", doubles...).Announce(t.Context(), make([]byte, 32))
	for _, i := range []int{0, 2, 3} {
		d := doubles[i]
		d.mu.Lock()
		if d.listed != 1 {
			t.Errorf("v%d was asked %d times, want once", i+1, d.listed)
		}
		d.mu.Unlock()
	}
}

// TestSigned checks that a gateway learns from a quorum which answer it has already submitted.
func TestSigned(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	own := itemsOf(t, 1)[1:2]
	for _, tt := range []struct {
		name    string
		doubles []*says
		found   bool
		unknown bool
	}{
		{"nothing", []*says{{}, {}, nil, {}}, false, false},
		{"a quorum took it, and one of them is down", []*says{nil, {items: own}, {items: own}, {}}, true, false},
		{"two are down", []*says{nil, nil, {items: own}, {}}, false, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			ctx := t.Context()
			if tt.unknown {
				var stop context.CancelFunc
				ctx, stop = context.WithTimeout(ctx, time.Second)
				defer stop()
			}
			leaves, err := four(t, "gw-1", tt.doubles...).OwnAnswers(ctx, make([]byte, 32))
			if (err != nil) != tt.unknown || len(leaves) > 0 != tt.found {
				t.Errorf("%d answers, %v; want some: %t, an error: %t", len(leaves), err, tt.found, tt.unknown)
			}
		})
	}
}
