// Package quorum writes records, blobs and items to the verifiers, any one of which may be
// Byzantine, hung or offline. A record counts as refused once f+1 verifiers refuse it, since one
// of them is honest. A blob or item counts as stored once q verifiers have it.
package quorum

import (
	"context"
	"hash/fnv"
	"slices"
	"sync"
	"time"

	"statnet/roles/node/clock"
	"statnet/wire"
)

// Verifier is the client of one verifier. It is implemented by [wire.VerifierClient].
type Verifier interface {
	Submit(ctx context.Context, leaf []byte) (uint64, error)
	PutBlob(ctx context.Context, digest, data []byte) error
}

// Keeper is a verifier to which items are submitted. It is implemented by [wire.VerifierClient].
type Keeper interface {
	Path() string // "verifier/v1"
	HandIn(ctx context.Context, item wire.Item) error
}

// Roster is the current set of verifiers.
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
	Self   string // the writing node; see From
	Roster func() Roster

	mu   sync.Mutex
	late map[int]time.Time // when each verifier was last slow, by roster index; guarded by mu
}

// candidate is a verifier that waits to be asked.
type candidate struct {
	Verifier
	index int           // in the roster
	pause time.Duration // before it is asked again
}

// ordered returns the verifiers in the order in which this node tries them, with slow ones last.
func (c *Client) ordered(all []Verifier) []candidate {
	out := make([]candidate, len(all))
	for place, v := range all {
		out[place] = candidate{Verifier: v, index: place}
	}
	out = RotateFor(c.Self, out)
	c.mu.Lock()
	defer c.mu.Unlock()
	slices.SortStableFunc(out, func(a, b candidate) int { return c.late[a.index].Compare(c.late[b.index]) })
	return out
}

// RotateFor returns all, rotated by an offset that is derived from self, so that different nodes
// start with different verifiers.
func RotateFor[V any](self string, all []V) []V {
	h := fnv.New32a()
	_, _ = h.Write([]byte(self))
	first := int(h.Sum32() % uint32(len(all)))
	return slices.Concat(all[first:], all[:first])
}

// callVerifier waits for v's backoff, makes one call with the given time limit, and increases
// the backoff. It records whether the verifier was slow.
func (c *Client) callVerifier(ctx context.Context, v *candidate, limit time.Duration, call func(context.Context) error) error {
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
		delete(c.late, v.index)
	} else if time.Since(start) >= slow {
		if c.late == nil {
			c.late = map[int]time.Time{}
		}
		c.late[v.index] = time.Now()
	}
	return err
}
