// Package quorum writes to the ledger and to what verifiers keep beside it. One
// verifier may lie, hang or be down: a record is refused when f+1 verifiers refuse
// it, as one of those is honest, and a blob or an item is stored when q verifiers have it.
package quorum

import (
	"context"
	"hash/fnv"
	"slices"
	"sync"
	"time"

	"statnet/internal/node/clock"
	"statnet/wire"
)

// Verifier is what is asked of one verifier; *wire.VerifierClient is one.
type Verifier interface {
	Submit(ctx context.Context, leaf []byte) (uint64, error)
	PutBlob(ctx context.Context, digest, data []byte) error
}

// Keeper is a verifier that items are handed in to; *wire.VerifierClient is one.
type Keeper interface {
	Path() string // "verifier/v1"
	HandIn(ctx context.Context, item wire.Item) error
}

// Roster is the verifiers in force.
type Roster struct {
	Verifiers []Verifier // in roster order
	Keepers   []Keeper   // the same verifiers; only for HandIn
	Faulty    int        // f
	Quorum    int        // q
}

const (
	slow         = 2 * time.Second // a verifier that takes longer is asked last from then on
	firstPause   = 100 * time.Millisecond
	longestPause = 2 * time.Second
)

// Client writes to the verifiers of a roster. The exported fields are set before
// its first use. Safe for concurrent use.
type Client struct {
	Self   string // who writes; see From
	Roster func() Roster

	mu   sync.Mutex
	late map[int]time.Time // when a verifier was slow, by its place in the roster; guarded by mu
}

// candidate is a verifier that waits to be asked.
type candidate struct {
	Verifier
	place int           // in the roster
	pause time.Duration // before it is asked again
}

// ordered lists the verifiers as this node asks them: those that were slow last.
func (c *Client) ordered(all []Verifier) []candidate {
	out := make([]candidate, len(all))
	for place, v := range all {
		out[place] = candidate{Verifier: v, place: place}
	}
	out = From(c.Self, out)
	c.mu.Lock()
	defer c.mu.Unlock()
	slices.SortStableFunc(out, func(a, b candidate) int { return c.late[a.place].Compare(c.late[b.place]) })
	return out
}

// From lists all verifiers, in roster order from one on that depends on who asks:
// so load spreads.
func From[V any](self string, all []V) []V {
	h := fnv.New32a()
	_, _ = h.Write([]byte(self))
	first := int(h.Sum32() % uint32(len(all)))
	return slices.Concat(all[first:], all[:first])
}

// ask gives a verifier limit for one call, after its pause, and makes the next
// pause longer.
func (c *Client) ask(ctx context.Context, v *candidate, limit time.Duration, call func(context.Context) error) error {
	if !clock.Sleep(ctx, v.pause) {
		return context.Cause(ctx)
	}
	v.pause = min(max(2*v.pause, firstPause), longestPause)
	start := time.Now()
	one, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := call(one)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		delete(c.late, v.place)
	} else if time.Since(start) >= slow {
		if c.late == nil {
			c.late = map[int]time.Time{}
		}
		c.late[v.place] = time.Now()
	}
	return err
}
