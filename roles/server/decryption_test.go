package server

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
)

// TestServersOpenWhatATallyAccepts checks that each server that the TALLY names makes one share,
// and that the querier decrypts the sum of all answers.
func TestServersOpenWhatATallyAccepts(t *testing.T) {
	for name, proofs := range level.Cases(t, map[string]bool{"proofs: false": false, "proofs: true": true}, "proofs: true") {
		t.Run(name, func(t *testing.T) {
			n := batchCiphertexts + 3 // gateways, more than are checked together
			q := newRoom(t, fsmtest.Options{Proofs: proofs, Gateways: n, Patients: 1}).ask(t)
			all := q.workers()
			if q.steps(t, all...); len(q.Handed) > 0 {
				t.Fatalf("%d shares before the TALLY", len(q.Handed))
			}
			q.tally(t, nil, 2, 3)
			q.steps(t, all...)
			if got := q.decrypt(t); !slices.Equal(got[:3], []uint32{uint32(n), uint32(n * (n - 1) / 2), 0}) {
				t.Errorf("decrypted %v, want %d answers", got[:3], n)
			}
			made := [2]int{}
			for _, s := range q.servers {
				p := s.Prover.(*proves)
				made[0], made[1] = made[0]+p.keys, made[1]+p.shares
			}
			if want := map[bool][2]int{true: {3, 2}}[proofs]; made != want { // a pair of servers has one sub-key
				t.Errorf("%v proofs of sub-keys and shares, want %v", made, want)
			}
			for i, want := range []int{0, 1, 1} {
				if made, err := q.servers[i].Vault.Decryptions(1); made != want || err != nil {
					t.Errorf("s%d has made %d shares, %v, want %d", i+1, made, err, want)
				}
			}
		})
	}
}

// TestAShareIsMadeOnce checks that a server that stops before submitting its share finds it after a
// restart, and submits it for as long as the query is open.
func TestAShareIsMadeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newRoom(t, fsmtest.Options{Proofs: true}).ask(t)
		q.tally(t, nil, 1, 2)
		old := q.servers[0]
		full := errors.New("no quorum reached")
		q.Fail(full, "HandIn")
		if err := q.step(t, q.workers()[0]); !errors.Is(err, full) {
			t.Fatalf("share that no verifier has: %v", err)
		}
		q.Fail(nil)
		clear(q.Items) // without the answers the share cannot be recomputed
		s := worldOf(t, q.ledger, "s1")
		s.Vault, s.Verifiers, s.Servers = old.Vault, q.Verifiers, old.Servers
		_ = s.runKeygen(t.Context()) // one turn, in which it finds its key share
		o := &shareWorker{s: s.Server, id: q.id}
		for _, at := range []struct {
			after time.Duration // the last look
			sent  int
		}{{0, 1}, {0, 1}, {firstPause, 2}, {firstPause, 2}, {firstPause, 3}, {3 * firstPause, 3}, {firstPause, 4}} {
			time.Sleep(at.after)
			if err := q.step(t, o); err != nil || len(q.Handed) != at.sent {
				t.Fatalf("another %v later: %v, handed in %d times, want %d", at.after, err, len(q.Handed), at.sent)
			}
		}
		for _, again := range q.Handed {
			if !bytes.Equal(again.Leaf, q.Handed[0].Leaf) || len(again.Blobs) != 2 || !bytes.Equal(again.Blobs[0], q.Handed[0].Blobs[0]) {
				t.Error("another share was handed in")
			}
		}
		if made, err := s.Vault.Decryptions(1); made != 1 || err != nil {
			t.Errorf("%d shares made, %v, want 1", made, err)
		}
		s.Server.tickets[q.id] = []byte("ticket")
		if o.End(nil); len(s.answers)+len(s.Server.tickets) != 0 {
			t.Error("ticket or answers of a closed query are kept")
		}
	})
}

// TestAnotherTallyHasOthersOpen replaces an unresponsive server. The server that has sent a share
// makes another, and the replaced one makes none when it returns.
func TestAnotherTallyHasOthersOpen(t *testing.T) {
	level.SkipIfQuick(t)
	q := newRoom(t, fsmtest.Options{}).ask(t)
	q.tally(t, nil, 1, 2)
	all := q.workers()
	q.steps(t, all[0])
	b := *q.ledger.Query(q.id).LatestTally().TallyBody
	b.Attempt, b.Servers = record.AttemptReissue, []byte{1, 3}
	q.accept(t, b)
	q.steps(t, all...)
	if got := q.decrypt(t); len(q.Handed) != 3 || got[0] != 3 {
		t.Errorf("decrypted %d of %d shares, want 3 of 3", got[0], len(q.Handed))
	}
}

// TestBatchesComeInOrder checks that prefetched batches arrive in order over a slow link. The last
// one is missing.
func TestBatchesComeInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const n = 10
		var all []int
		for i := range n {
			all = append(all, i)
		}
		next, stop := prefetch(t.Context(), batchesAhead, all, func(_ context.Context, i int) (int, error) {
			time.Sleep(150 * time.Millisecond) // fake clock
			if i == n-1 {
				return 0, errors.New("not here")
			}
			return i, nil
		})
		defer stop()
		start := time.Now()
		for i := range n {
			if got, err := next(); i < n-1 && (got != i || err != nil) || i == n-1 && err == nil {
				t.Errorf("batch %d = %d, %v", i, got, err)
			}
		}
		if took := time.Since(start); took != n/batchesAhead*150*time.Millisecond {
			t.Errorf("took %v, as if fewer than %d were on their way", took, batchesAhead)
		}
	})
}
