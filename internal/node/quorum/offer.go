package quorum

import (
	"context"
	"fmt"

	"statnet/internal/fanout"
	"statnet/internal/node/clock"
)

// Offer shows a record to all verifiers, which decide about it together: a SAMPLE.
// It returns the leaf that has accepted it, 0 for none yet, and whether a quorum
// has the record and says so: then none did below any leaf that was co-signed before the
// call, as one of those who signed that leaf is honest and among them. A refusal is that of
// f+1 verifiers.
func (c *Client) Offer(ctx context.Context, leaf []byte) (index uint64, taken bool, err error) {
	roster := c.Roster()
	ctx, cancel := context.WithTimeout(ctx, submitTimeout)
	defer cancel()
	accepted, refused := map[uint64]int{}, 0
	for a := range fanout.Ask(ctx, len(roster.Verifiers), func(ctx context.Context, i int) (uint64, error) {
		return roster.Verifiers[i].Submit(ctx, leaf)
	}) {
		if index := a.Value; a.Err == nil {
			if accepted[index]++; index != 0 && accepted[index] > roster.Faulty {
				return index, true, nil
			}
			continue
		}
		if r, ok := final(a.Err); ok {
			if refused++; refused > roster.Faulty {
				return 0, false, fmt.Errorf("refused by %d verifiers: %w", refused, r)
			}
		}
	}
	return 0, accepted[0] >= roster.Quorum, nil
}

// OfferUntil repeats Offer until a quorum has the record, or a leaf has accepted it.
func (c *Client) OfferUntil(ctx context.Context, leaf []byte) (index uint64, err error) {
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		index, taken, err := c.Offer(ctx, leaf)
		if err != nil || taken {
			return index, err
		}
		if !clock.Sleep(ctx, pause) {
			return 0, context.Cause(ctx)
		}
	}
}
