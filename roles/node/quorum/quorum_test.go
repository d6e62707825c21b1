package quorum

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/test/testkit"
	"statnet/wire"
)

var (
	errDown   = errors.New("connection refused")
	late      = &fsm.Refusal{Code: fsm.Late, Text: "too late"}
	lateAfar  = wire.NewError(wire.CodeLate, "too late")
	notYet    = &fsm.Refusal{Code: fsm.WrongPhase, Text: "ledger time is behind"}
	errHangs  = errors.New("hangs until its caller gives up")
	errLies   = errors.New("says that it accepted, and does nothing")
	errWaits  = errors.New("has it, and knows no leaf that accepted it")
	leafBytes = []byte("leaf")
)

// double is one of four verifiers (f = 1, q = 3) with one ledger.
type double struct {
	w    *verifierGroup
	path string
	err  error // returned until `until`; nil for an honest verifier

	until time.Duration // since the start; 0 for ever

	asked int // guarded by w.mu
}

type verifierGroup struct {
	start time.Time

	mu     sync.Mutex
	stored int // blobs and items; guarded by mu
}

func (d *double) does(ctx context.Context) error {
	d.w.mu.Lock()
	defer d.w.mu.Unlock()
	d.asked++
	if d.until > 0 && time.Since(d.w.start) >= d.until {
		return nil
	}
	if errors.Is(d.err, errHangs) {
		d.w.mu.Unlock()
		<-ctx.Done()
		d.w.mu.Lock()
		return ctx.Err()
	}
	return d.err
}

func (d *double) Submit(ctx context.Context, leaf []byte) (uint64, error) {
	if !bytes.Equal(leaf, leafBytes) {
		return 0, errors.New("other bytes")
	}
	err := d.does(ctx)
	if errors.Is(err, errLies) {
		return 77, nil
	}
	if errors.Is(err, errWaits) {
		return 0, nil
	}
	return 7, err
}

func (d *double) PutBlob(ctx context.Context, _, _ []byte) error {
	err := d.does(ctx)
	d.w.mu.Lock()
	defer d.w.mu.Unlock()
	if err == nil {
		d.w.stored++
	}
	return err
}

func (d *double) HandIn(ctx context.Context, item wire.Item) error {
	if !bytes.Equal(item.Leaf, leafBytes) {
		return errors.New("other bytes")
	}
	return d.PutBlob(ctx, nil, nil)
}

func (d *double) Path() string { return d.path }

// four returns a client and its verifiers in the order in which it asks them.
func four(do ...error) (*Client, *verifierGroup, []*double) {
	w := &verifierGroup{start: time.Now()}
	r := Roster{Faulty: 1, Quorum: 3}
	for i := range do {
		d := &double{w: w, path: fmt.Sprintf("verifier/v%d", i+1)}
		r.Verifiers, r.Keepers = append(r.Verifiers, d), append(r.Keepers, d)
	}
	c := &Client{Self: "gateway/gw-1", Roster: func() Roster { return r }}
	var order []*double
	for i, v := range c.ordered(r.Verifiers) {
		d := v.Verifier.(*double)
		d.err = do[i]
		order = append(order, d)
	}
	return c, w, order
}

// TestSubmit covers the responses that four verifiers may give to one record, when one of them may
// be Byzantine.
func TestSubmit(t *testing.T) {
	const accepted, refused, unavailable = "accepted", "refused", "unavailable"
	for _, tt := range []struct {
		name string
		do   []error
		want string
		took time.Duration
		last error // the last error from a verifier; nil if the record was accepted
	}{
		{"all honest", []error{nil, nil, nil, nil}, accepted, 0, nil},
		{"the first is down", []error{errDown, nil, nil, nil}, accepted, 0, nil},
		{"the first hangs", []error{errHangs, nil, nil, nil}, accepted, submitTimeout, nil},
		{"the first refuses", []error{late, nil, nil, nil}, accepted, 0, nil},
		{"two refuse", []error{late, errDown, lateAfar, nil}, refused, 0, nil},
		{"one refuses, the others are down", []error{late, errDown, errDown, errDown}, unavailable, time.Minute, errDown},
		{"the first is out of disk", []error{wire.NewError(wire.CodeDiskLow, "1 GiB left"), nil, nil, nil}, accepted, 0, nil},
		{"the first lies and is believed", []error{errLies, nil, nil, nil}, accepted, 0, nil},
		{"all are down", []error{errDown, errDown, errDown, errDown}, unavailable, time.Minute, errDown},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, w, _ := four(tt.do...)
				leaf, err := c.Submit(testkit.Within(t, time.Minute), leafBytes)
				got := accepted
				if refusal, ok := Refusal(err); ok && refusal.Code == fsm.Late {
					got = refused
				} else if errors.Is(err, context.DeadlineExceeded) {
					got = unavailable
				}
				if took := time.Since(w.start); got != tt.want || took != tt.took {
					t.Errorf("Submit = %d, %v after %v; want %s after %v", leaf, err, took, tt.want, tt.took)
				}
				if tt.last != nil && !errors.Is(err, tt.last) {
					t.Errorf("Submit = %v, want %v in it", err, tt.last)
				}
			})
		})
	}
}

// TestPutBlob checks that a blob is sent to three of four verifiers, and to no more.
func TestPutBlob(t *testing.T) {
	full := wire.NewError(wire.CodeDiskLow, "full")
	for _, tt := range []struct {
		name         string
		do           []error
		stored       int
		first, again time.Duration // how long the first blob takes, and the second
	}{
		{"all honest", []error{nil, nil, nil, nil}, 3, 0, 0},
		{"one is down", []error{nil, errDown, nil, nil}, 3, 0, 0},
		{"the first hangs", []error{errHangs, nil, nil, nil}, 3, spareAfter, 0},
		{"the third hangs", []error{nil, nil, errHangs, nil}, 3, spareAfter, 0},
		{"the fourth hangs", []error{nil, nil, nil, errHangs}, 3, 0, 0},
		{"two are full", []error{nil, full, nil, full}, 2, time.Minute, time.Minute},
		{"two hang", []error{nil, errHangs, errHangs, nil}, 2, time.Minute, time.Minute},
		{"one hangs and one is down", []error{errHangs, nil, nil, errDown}, 2, time.Minute, time.Minute},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, w, _ := four(tt.do...)
				for _, want := range []time.Duration{tt.first, tt.again} {
					start := time.Now()
					w.stored = 0
					err := c.PutBlob(testkit.Within(t, time.Minute), make([]byte, 32), []byte("ciphertext"))
					if took := time.Since(start); took != want || w.stored != tt.stored || (err == nil) != (tt.stored == 3) {
						t.Errorf("PutBlob = %v after %v, on %d verifiers; want %d after %v", err, took, w.stored, tt.stored, want)
					}
					if says := "blob 0000000000000000 is on 2 of 4 verifiers, 3 are needed: "; err != nil && !strings.HasPrefix(err.Error(), says) {
						t.Errorf("PutBlob = %v, want %q", err, says)
					}
				}
			})
		})
	}
}

// TestAnOutageIsOutlasted checks that a client retries with growing pauses.
func TestAnOutageIsOutlasted(t *testing.T) {
	for name, write := range map[string]func(context.Context, *Client) error{
		"Submit":  func(ctx context.Context, c *Client) error { _, err := c.Submit(ctx, leafBytes); return err },
		"PutBlob": func(ctx context.Context, c *Client) error { return c.PutBlob(ctx, make([]byte, 32), nil) },
	} {
		synctest.Test(t, func(t *testing.T) {
			c, w, order := four(errDown, errDown, errDown, errDown)
			for _, d := range order {
				d.until = 30 * time.Second
			}
			err := write(t.Context(), c)
			if took := time.Since(w.start); err != nil || took < 30*time.Second || took > 30*time.Second+longestPause {
				t.Errorf("%s = %v after %v, want 30 s and at most one pause", name, err, took)
			}
			for i, d := range order {
				if d.asked > 25 { // 100 ms, 200 ms, … 1.6 s, then 2 s between any two
					t.Errorf("%s: verifier %d was asked %d times in 30 s", name, i+1, d.asked)
				}
			}
		})
	}
}

// TestEachNodeBeginsWithAnotherVerifier checks that nodes start with different verifiers, which
// spreads the load.
func TestEachNodeBeginsWithAnotherVerifier(t *testing.T) {
	all := []Verifier{&double{}, &double{}, &double{}, &double{}}
	first := map[int]bool{}
	for _, self := range []string{"gateway/gw-1", "gateway/gw-2", "gateway/gw-3", "gateway/gw-4", "gateway/gw-5", "gateway/gw-6"} {
		first[(&Client{Self: self}).ordered(all)[0].index] = true
	}
	if len(first) < 3 {
		t.Errorf("six gateways begin with %d verifiers", len(first))
	}
}

// TestOffer covers the responses of four verifiers to a record that they decide on together.
func TestOffer(t *testing.T) {
	for _, tt := range []struct {
		name  string
		do    []error
		index uint64
		taken bool
		err   bool
		took  time.Duration
	}{
		{"all have accepted it", []error{nil, nil, nil, nil}, 7, true, false, 0},
		{"one is down", []error{nil, errDown, nil, nil}, 7, true, false, 0},
		{"one hangs", []error{errHangs, nil, nil, nil}, 7, true, false, 0},
		{"one refuses", []error{late, nil, nil, nil}, 7, true, false, 0},
		{"two refuse", []error{late, late, nil, errDown}, 0, false, true, 0},
		{"one lies about the leaf", []error{errLies, errDown, errDown, errDown}, 0, false, false, 0},
		{"one has accepted it, the others are behind", []error{nil, errWaits, errWaits, notYet}, 0, false, false, 0},
		{"one has accepted it, as it says", []error{nil, errWaits, errWaits, errWaits}, 0, true, false, 0},
		{"two are down, two do not know it yet", []error{errDown, errDown, notYet, notYet}, 0, false, false, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, w, _ := four(tt.do...)
				index, taken, err := c.Offer(t.Context(), leafBytes)
				if took := time.Since(w.start); index != tt.index || taken != tt.taken || (err != nil) != tt.err || took != tt.took {
					t.Errorf("Offer = %d, %t, %v after %v; want %d, %t, an error: %t, after %v", index, taken, err, took, tt.index, tt.taken, tt.err, tt.took)
				}
			})
		})
	}
}
