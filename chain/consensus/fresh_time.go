package consensus

import (
	"context"
	"errors"
	"fmt"
	"time"

	"statnet/chain"
	"statnet/chain/record"
)

// Ledger time stands still between CUTs: for five minutes on an idle ledger, and for the whole of
// an outage. The leader therefore renews it before a record that is dated by it.

// staleTime is the age at which ledger time is renewed before such a record.
const staleTime = 10 * time.Second

// refreshWait bounds the wait for clock readings before a record that can do without them.
const refreshWait = 500 * time.Millisecond

// claimed says when this node collected the clock readings of a CUT, by its own clock.
type claimed struct {
	previous uint64 // leaf of the CUT before
	at       time.Time
}

// refreshTimeFor renews ledger time if the record in leaf depends on it. A POLICY or ROSTER begins
// and ends stays for good, so it fails with [chain.ErrUnavailable] if the time remains stale. The
// sender of a QUERY or KEYGEN can try again, so these go ahead with the old time.
func (n *Node) refreshTimeFor(ctx context.Context, leaf []byte) error {
	e, err := record.Decode(leaf)
	if err != nil {
		return err
	}
	switch e.Type {
	case record.TypePolicy, record.TypeRoster:
		if err := n.refreshTime(ctx, clocksWait); err != nil {
			// The cause must not be wrapped: a refusal of the CUT is none of this record.
			return fmt.Errorf("%w: %s waits until ledger time is current: %s", chain.ErrUnavailable, e.Type, err.Error())
		}
	case record.TypeQuery, record.TypeKeyGen:
		if err := n.refreshTime(ctx, refreshWait); err != nil {
			n.log.Debug("post CUT for fresh time", "err", err)
		}
	}
	return nil
}

// refreshTime posts CUTs until ledger time is fresh. One may not suffice, because this node must
// first post a CUT that it sealed before an outage; see [Node.loadOrSealCut].
func (n *Node) refreshTime(ctx context.Context, limit time.Duration) error {
	for posted := 0; !n.timeIsWithin(staleTime); posted++ {
		if posted == 2 {
			return errors.New("two CUTs have not renewed it")
		}
		if err := n.postCut(ctx, n.cutView().last, limit); err != nil {
			return err
		}
	}
	return nil
}

// timeIsWithin reports whether ledger time is at most of the given age. Either this machine's clock
// shows that, or this node has just collected the readings of the newest CUT. The latter holds even
// if this machine's clock is wrong.
func (n *Node) timeIsWithin(age time.Duration) bool {
	now := n.cfg.Now()
	if now.Sub(time.UnixMilli(n.LedgerTime())).Abs() <= age {
		return true
	}
	c := n.claimed.Load()
	if c == nil || now.Sub(c.at).Abs() > age {
		return false
	}
	return n.cutView().last > c.previous
}
