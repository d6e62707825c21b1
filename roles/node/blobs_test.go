package node

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/test/testkit"
)

// TestFirstOf checks that one verifier of four can neither prevent a response nor delay it by more
// than tryNext.
func TestFirstOf(t *testing.T) {
	const (
		gives = iota
		slow  // gives after 5 s
		hangs
		fails
	)
	for _, tt := range []struct {
		name string
		four []int
		from int // -1 for none
		took time.Duration
	}{
		{"all give", []int{gives, gives, gives, gives}, 0, 0},
		{"the first fails", []int{fails, gives, gives, gives}, 1, 0},
		{"the first hangs", []int{hangs, gives, gives, gives}, 1, tryNext},
		{"the first hangs, the second fails", []int{hangs, fails, gives, gives}, 2, tryNext},
		{"the first is slow and the others have nothing", []int{slow, fails, fails, fails}, 0, 5 * time.Second},
		{"all are slow", []int{slow, slow, slow, slow}, 0, 5 * time.Second},
		{"nobody has it", []int{fails, fails, fails, fails}, -1, 0},
		{"one hangs and nobody has it", []int{hangs, fails, fails, fails}, -1, time.Minute},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx := testkit.Within(t, time.Minute)
				var working atomic.Int32
				start := time.Now()
				data, from, errs := firstOf(ctx, len(tt.four), func(ctx context.Context, i int) ([]byte, error) {
					working.Add(1)
					defer working.Add(-1)
					switch tt.four[i] {
					case fails:
						return nil, errors.New("not here")
					case slow, hangs:
						wait := 5 * time.Second
						if tt.four[i] == hangs {
							wait = time.Hour
						}
						select {
						case <-time.After(wait):
						case <-ctx.Done():
							return nil, ctx.Err()
						}
					}
					return []byte{byte(i)}, nil
				})
				if took := time.Since(start); took != tt.took {
					t.Errorf("took %v, want %v", took, tt.took)
				}
				if tt.from < 0 {
					if data != nil || len(errs) == 0 {
						t.Errorf("got %v, %v from nobody", data, errs)
					}
				} else if errs != nil || from != tt.from || !slices.Equal(data, []byte{byte(from)}) {
					t.Errorf("got %v of %d, %v; want that of %d", data, from, errs, tt.from)
				}
				synctest.Wait()
				if n := working.Load(); n != 0 {
					t.Errorf("%d still work", n)
				}
			})
		})
	}
}

// TestHonest checks the choice of a ledger size when f verifiers may claim any size.
func TestHonest(t *testing.T) {
	for _, tt := range []struct {
		sizes []uint64
		f     int
		want  uint64
	}{
		{[]uint64{10, 12, 1 << 60, 11}, 1, 12},
		{[]uint64{1 << 60, 0, 0, 0}, 1, 0},
		{[]uint64{10, 12, 11}, 0, 12},
		{[]uint64{5}, 3, 5},
	} {
		if got := HonestSize(tt.sizes, tt.f); got != tt.want {
			t.Errorf("of %v, %d of them faulty: %d, want %d", tt.sizes, tt.f, got, tt.want)
		}
	}
}
