package gateway

import (
	"errors"

	"statnet/chain/course"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/roles/gateway/intake"
	"statnet/store"
)

// An epoch is beatless if it has no beat in a good signal. For an hour after a patient's last
// recorded epoch such epochs are committed, so that their notes are fixed before any query:
//
//	epoch     recorded │ beatless │ beatless │ … │ beatless │ not committed │ recorded
//	SAMPLE        0          1          2            12                          0
//
// A beatless commitment adds nothing to the sums, not even observed seconds or rejected beats.
// Asystole, ventricular fibrillation, a loose electrode and a patch out of range therefore differ
// in the notes alone, and take the same path through the committer and the prover.

// readEpoch returns the contribution of epoch k to a chain that ends at after. The contribution
// of a beatless epoch is empty.
func (c *committer) readEpoch(m member, k int64, after store.Chain) (e store.Epoch, ok bool, err error) {
	if beatless, err := c.store.Beatless(m.id, k); err != nil || beatless {
		return store.Epoch{Number: k, End: after}, err == nil, err
	}
	return c.store.Epoch(m.id, k, after)
}

// beatlessThrough returns the last epoch that may follow a patient's newest commitment without
// beats, or 0 if none may.
func (c *committer) beatlessThrough(m member, newest store.Commitment) (int64, error) {
	if !c.g.ledgerSatisfies(allowsBeatless) || newest.Epoch <= int64(c.foreignHead(m.id).Epoch) {
		return 0, nil
	}
	last, err := c.lastRecorded(m, newest)
	return last + record.MaxBeatless, err
}

func allowsBeatless(s *fsm.State) bool { return s.Has(fsm.BeatlessEpochs) }

// lastRecorded returns the epoch of the newest commitment, up to com, that changed the sums. A
// SAMPLE's beatless flag is derived from it, and thus from the committed states alone. The
// search stops at an unreadable commitment, which [committer.checkContinuity] and
// [committer.predecessor] report.
func (c *committer) lastRecorded(m member, com store.Commitment) (int64, error) {
	for com.Previous != 0 {
		before, ok, err := c.store.Commitment(m.id, com.Previous)
		if err != nil && !store.IsUnreadable(err) {
			return 0, err
		}
		if !ok || !haveEqualSums(before, com) {
			break
		}
		com = before
	}
	return com.Epoch, nil
}

func haveEqualSums(a, b store.Commitment) bool {
	x, errX := zk.ParseState(a.State)
	y, errY := zk.ParseState(b.State)
	return errors.Join(errX, errY) == nil && course.Totals(x) == course.Totals(y)
}

// isIdleAfter reports whether the SAMPLE of epoch k is the last one unless beats return: no later
// epoch is proven or closed, and no running patch is within its hour.
func (c *committer) isIdleAfter(k int64) (bool, error) {
	newest, err := c.store.LastSample()
	if err != nil || newest > k || !c.g.ledgerSatisfies(allowsBeatless) {
		return false, err
	}
	if _, waiting, err := c.nextEpoch(); err != nil || len(waiting) > 0 {
		return false, err
	}
	for _, m := range c.g.patients() {
		if c.g.collector.State(m.id) != intake.Running || c.abandonCause(m.id) != nil {
			continue
		}
		com, _, err := c.store.Newest(m.id, k+1)
		if err != nil {
			return false, err
		}
		if through, err := c.beatlessThrough(m, com); err != nil || through > k {
			return false, err
		}
	}
	return true, nil
}

// notedEpochs returns the closed epochs of a window that a gateway with proofs would commit to: the
// recorded ones, and those of the hour after each.
func (g *Gateway) notedEpochs(p *plan, m member) (map[int64]bool, error) {
	closed, err := g.closedThrough(m.id)
	if err != nil || closed <= p.from {
		return nil, err
	}
	end := min(p.to, closed)
	runs, err := g.Store.Recorded(m.id, max(p.from-record.MaxBeatless, 0), end)
	noted := map[int64]bool{}
	for _, r := range runs {
		for k := max(r.From, p.from); k < min(r.To+record.MaxBeatless, end); k++ {
			noted[k] = true
		}
	}
	return noted, err
}
