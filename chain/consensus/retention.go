package consensus

import (
	"cmp"
	"context"
	"slices"
	"time"

	"statnet/chain"
	"statnet/chain/blob"
	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/record"
)

const (
	// DefaultRetention is how long a blob is retained after the newest record
	// that refers to it.
	DefaultRetention = 90 * 24 * time.Hour
	unreferencedAge  = 8 * 24 * time.Hour // grace period of an unreferenced blob, whose record may still come
	sweepEvery       = 24 * time.Hour     // of ledger time
	fileTimeGrain    = 2 * time.Second    // by which a file system may round a blob's time down
)

// retainLoop deletes expired blobs once per day of ledger time.
func (n *Node) retainLoop(ctx context.Context) error {
	var previous, next int64 // ledger time, ms
	for {
		var now int64
		if err := n.replica.Await(ctx, func() bool { now = n.replica.State.LedgerTime(); return now >= next }); err != nil {
			return nil // cancelled or halted; Run reports that
		}
		if err := n.sweepBlobs(cmp.Or(previous, now), now); err != nil {
			n.log.Warn("delete old blobs", "err", err)
		}
		previous, next = now, now+sweepEvery.Milliseconds()
	}
}

// sweepBlobs deletes the blobs that have expired at ledger time now, in
// milliseconds. Using ledger time makes all verifiers delete the same ones.
//
// It spares the blobs that were stored since the previous sweep. The first query
// after a long pause uploads its key before ledger time has caught up, so that
// blob seems as old as the pause.
func (n *Node) sweepBlobs(previous, now int64) error {
	expired := map[blob.Digest]bool{}
	err := n.blobs.Each(func(d blob.Digest) error {
		stored := n.blobs.StoredAt(d).UnixMilli()
		if stored < previous-fileTimeGrain.Milliseconds() && now-stored >= unreferencedAge.Milliseconds() {
			expired[d] = true
		}
		return nil
	})
	if err != nil || len(expired) == 0 {
		return err
	}
	if err := n.forEachRetainedBlob(now, func(d blob.Digest) { delete(expired, d) }); err != nil {
		return err
	}
	for d := range expired {
		if err := n.blobs.Delete(d); err != nil {
			return err
		}
	}
	if len(expired) > 0 {
		n.log.Info("old blobs deleted", "blobs", len(expired))
	}
	return nil
}

// forEachRetainedBlob calls f with every blob that the ledger needs at ledger
// time now. These are the blobs of collective keys and the answer lists in the
// release history, which never expire, and the blobs that a recent record
// refers to. A node therefore cannot get one of the former deleted by referring
// to it in a record of its own.
func (n *Node) forEachRetainedBlob(now int64, f func(blob.Digest)) error {
	var first uint64
	var keys []uint64
	n.View(func(s *fsm.State) {
		first = s.LastCut()
		next, _ := s.NextKeyGeneration()
		for generation := range next {
			if k, ok := s.Key(generation); ok { // the state forgets failed generations
				keys = append(keys, k.Leaves...)
			}
		}
		for _, q := range s.ReleasedQueries(0) {
			if q.Declares() {
				f(q.ListDigest())
			}
		}
	})
	read := func(from uint64, max int) (int, error) {
		leaves, err := n.replica.Entries(from, max)
		for _, leaf := range leaves {
			for _, d := range chain.BlobsOf(leaf) {
				f(d)
			}
		}
		return len(leaves), err
	}
	for _, i := range keys {
		if _, err := read(i, 1); err != nil {
			return err
		}
	}
	for first > 0 { // walk back to the newest CUT that is older than the retention period
		c, err := n.cutAt(first)
		if err != nil {
			return err
		}
		times := make([]uint64, 0, len(c.Claims))
		for _, claim := range c.Claims {
			times = append(times, claim.UnixMS)
		}
		slices.Sort(times)
		if int64(times[len(times)/2]) <= now-n.cfg.KeepBlobs.Milliseconds() {
			break
		}
		first = c.Previous
	}
	for got := -1; got != 0; first += uint64(got) {
		var err error
		if got, err = read(first, ledger.MaxEntries); err != nil {
			return err
		}
	}
	return nil
}

// cutAt returns the CUT at a leaf index. The leaf must be a CUT.
func (n *Node) cutAt(index uint64) (*record.Cut, error) {
	leaf, err := n.replica.Leaf(index)
	if err != nil {
		return nil, err
	}
	e, err := record.Decode(leaf)
	if err != nil {
		return nil, err
	}
	return e.Payload.(*record.Cut), nil
}
