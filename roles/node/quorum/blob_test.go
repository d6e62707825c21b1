package quorum

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/test/testkit"
	"statnet/wire"
)

// TestHandIn checks that a submission succeeds once three of four verifiers have the item, and
// fails if two refuse it.
func TestHandIn(t *testing.T) {
	invalid := wire.NewError(wire.CodeMalformed, "proof does not verify")
	for _, tt := range []struct {
		name  string
		do    []error
		taken bool
		code  fsm.Code // of the refusal
		took  time.Duration
	}{
		{"all honest", []error{nil, nil, nil, nil}, true, "", 0},
		{"one is down", []error{errDown, nil, nil, nil}, true, "", 0},
		{"one hangs", []error{nil, errHangs, nil, nil}, true, "", spareAfter},
		{"one refuses", []error{invalid, nil, nil, nil}, true, "", 0},
		{"two refuse", []error{invalid, nil, nil, invalid}, false, fsm.Malformed, 0},
		{"two refuse, one hangs", []error{errHangs, invalid, invalid, nil}, false, fsm.Malformed, 0},
		{"two refuse, one does not know the query", []error{invalid, invalid, notYet, nil}, false, fsm.Malformed, 0},
		{"two do not know the query", []error{notYet, notYet, nil, nil}, false, "", time.Minute},
		{"one refuses and one is down", []error{invalid, errDown, nil, nil}, false, "", time.Minute},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, w, order := four(tt.do...)
				err := c.HandIn(testkit.Within(t, time.Minute), "", wire.Item{Leaf: leafBytes})
				var code fsm.Code
				if r, ok := Refusal(err); ok {
					code = r.Code
				}
				if took := time.Since(w.start); (w.stored == 3) != tt.taken || (err == nil) != tt.taken || code != tt.code || took != tt.took {
					t.Errorf("HandIn = %v after %v, on %d verifiers; want it taken: %t, refusal %q, after %v", err, took, w.stored, tt.taken, tt.code, tt.took)
				}
				for i, d := range order {
					if errors.Is(d.err, invalid) && d.asked > 1 {
						t.Errorf("verifier %d has refused and was asked %d times", i+1, d.asked)
					}
				}
			})
		})
	}
}

// TestHandInBeginsWithTheFirst checks that a submission starts with the first verifier, even if it
// was slow or others would rank before it.
func TestHandInBeginsWithTheFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, _ := four(nil, nil, nil, nil)
		for place, k := range c.Roster().Keepers {
			d := k.(*double)
			before := d.asked
			c.late = map[int]time.Time{place: time.Now()}
			if err := c.HandIn(t.Context(), d.path, wire.Item{Leaf: leafBytes}); err != nil || d.asked != before+1 {
				t.Errorf("HandIn = %v, %s was asked %d times, want once", err, d.path, d.asked-before)
			}
		}
	})
}
