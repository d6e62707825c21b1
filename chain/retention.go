package chain

import (
	"context"
	"slices"
	"time"

	"statnet/chain/blob"
	"statnet/chain/fsm"
	"statnet/chain/record"
)

const (
	// DefaultRetention is how long blobs are kept behind the record that names them.
	DefaultRetention = 90 * 24 * time.Hour
	unnamedAge       = 8 * 24 * time.Hour // of a blob that no record names: its record may still come
	sweepEvery       = 24 * time.Hour     // of ledger time
)

// retainLoop deletes blobs whose time is over, a day of ledger time at a time.
func (n *Node) retainLoop(ctx context.Context) error {
	var next int64 // ledger time, ms
	for {
		var now int64
		if err := n.await(ctx, func() bool { now = n.ledger.state.LedgerTime(); return now >= next }); err != nil {
			return nil // cancelled or halted, which others report
		}
		if err := n.sweep(now); err != nil {
			n.log.Warn("delete old blobs", "err", err)
		}
		next = now + sweepEvery.Milliseconds()
	}
}

// sweep deletes the blobs that nobody needs at ledger time now, in ms: all verifiers the same.
func (n *Node) sweep(now int64) error {
	going := map[blob.Digest]bool{}
	err := n.blobs.Each(func(d blob.Digest) error {
		if now-n.blobs.Came(d).UnixMilli() >= unnamedAge.Milliseconds() {
			going[d] = true
		}
		return nil
	})
	if err != nil || len(going) == 0 {
		return err
	}
	if err := n.named(now, func(d blob.Digest) { delete(going, d) }); err != nil {
		return err
	}
	for d := range going {
		if err := n.blobs.Delete(d); err != nil {
			return err
		}
	}
	if len(going) > 0 {
		n.log.Info("old blobs deleted", "blobs", len(going))
	}
	return nil
}

// named calls f with the blobs that the ledger needs at ledger time now: those of keys and the lists
// of answers in the release history, which outlive any query, and those that a recent record names.
// So no node can have one of the former deleted by naming it in a record of its own.
func (n *Node) named(now int64, f func(blob.Digest)) error {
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
		for _, q := range s.Told(0) {
			if q.Declares() {
				f(q.List())
			}
		}
	})
	read := func(from uint64, max int) (int, error) {
		leaves, err := n.ledger.entries(from, max)
		for _, leaf := range leaves {
			for _, d := range BlobsOf(leaf) {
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
	for first > 0 { // from CUT to CUT, to the newest one that is old enough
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
		if got, err = read(first, maxEntries); err != nil {
			return err
		}
	}
	return nil
}

// cutAt reads a leaf that is a CUT.
func (n *Node) cutAt(index uint64) (*record.Cut, error) {
	leaf, err := n.ledger.leaf(index)
	if err != nil {
		return nil, err
	}
	e, err := record.Decode(leaf)
	if err != nil {
		return nil, err
	}
	return e.Payload.(*record.Cut), nil
}

// BlobsOf lists the blobs that a leaf names; none for a leaf that does not
// decode. Digests of what is not stored as a blob are not among them.
func BlobsOf(leaf []byte) (out []blob.Digest) {
	e, err := record.Decode(leaf)
	if err != nil {
		return nil
	}
	add := func(ds ...record.Hash) {
		for _, d := range ds {
			if d != (record.Hash{}) {
				out = append(out, d)
			}
		}
	}
	switch p := e.Payload.(type) {
	case *record.Query:
		add(p.QuerierKey)
	case *record.Answer:
		for _, part := range p.Parts {
			add(part.Ciphertext, part.Proof)
		}
	case *record.Aggregate:
		add(p.C0, p.C1)
	case *record.KeySwitch:
		add(p.Share, p.Proof)
	case *record.Tally:
		add(p.Body.List, p.Body.C0)
	case *record.End:
		add(p.Body.List)
		for _, s := range p.Body.Shares {
			add(s.Share, s.Proof)
		}
	case *record.Sample:
		for _, c := range p.Patients {
			add(c.Proof)
		}
	case *record.KeyGen:
		if p.Round == record.RoundKey {
			add(p.Digest, p.Proof)
		}
	}
	return out
}
