package quorum

import (
	"context"
	"fmt"

	"statnet/internal/fanout"
	"statnet/roles/node/clock"
)

// Offer sends a SAMPLE to all verifiers, which decide on it together. index is the leaf that
// accepted it, or 0 if none has yet. An error wraps the refusal of f+1 verifiers.
//
// With index 0, taken reports whether a quorum holds the record as pending. In that case no leaf
// cosigned before the call has accepted it, because an honest verifier that signed that leaf is
// in the quorum.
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
		if r, ok := finalRefusal(a.Err); ok {
			if refused++; refused > roster.Faulty {
				return 0, false, fmt.Errorf("refused by %d verifiers: %w", refused, r)
			}
		}
	}
	return 0, accepted[0] >= roster.Quorum, nil
}

// OfferUntil repeats [Client.Offer] until a quorum holds the record or a leaf has accepted it.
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
