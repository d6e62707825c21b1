package samples_test

import (
	"errors"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// reader reads a test ledger.
func reader(l *fsmtest.Ledger) samples.Reader {
	return samples.Reader{
		Leaf: func(i uint64) ([]byte, error) {
			if i >= uint64(len(l.Leaves)) {
				return nil, errors.New("not logged yet")
			}
			return l.Leaves[i], nil
		},
		List: func(d record.Hash) ([]byte, error) { return l.Index.List(d), nil },
	}
}

// TestCatchingUp has gw-1 start 9 h behind and commit to six epochs per minute, while gw-2 is up to
// date.
func TestCatchingUp(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true, Gateways: 2})
	const gw1, gw2 = "gateway/gw-1", "gateway/gw-2"
	first := l.LastEpoch() - 9*12
	l.SampleBy([]string{gw2}, l.LastEpoch())
	next := first
	minute := func(epochs uint64) {
		l.T.Helper()
		if epochs > 0 {
			l.SampleBy([]string{gw1}, next+epochs-1)
			next += epochs
		}
		l.Cut(60_000)
	}
	for _, tt := range []struct {
		name   string
		epochs []uint64 // one minute after the other
		want   string   // of gw-1, "" if it does not catch up
	}{
		{"one BATCH", []uint64{6}, "catching up, 8 h 36 min behind"},
		{"two", []uint64{6}, "catching up, 17 min left"},
		{"a short rest", []uint64{0, 0, 0, 0}, "catching up, 17 min left"},
		{"nothing for longer than an epoch", []uint64{0, 0}, ""},
		{"as fast as time", []uint64{0, 0, 0, 1, 0, 0, 0, 0, 1}, "catching up, 8 h 12 min behind"},
		{"nearly there", []uint64{98}, ""},
	} {
		for _, n := range tt.epochs {
			minute(n)
		}
		all, err := reader(l).CatchingUp(l.State.LastBatch(), time.UnixMilli(l.State.LedgerTime()))
		must.OK(t, err)
		got := ""
		if p, ok := all[gw1]; ok {
			got = p.String()
		}
		if _, other := all[gw2]; got != tt.want || other {
			t.Errorf("%s: gw-1 %q, want %q; gw-2 behind: %t", tt.name, got, tt.want, other)
		}
	}
}

// TestTooShortToMeasure checks that two BATCHes within a minute give a lag but no estimate.
func TestTooShortToMeasure(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true, Gateways: 2})
	for _, back := range []uint64{96, 90} {
		l.SampleBy([]string{"gateway/gw-1"}, l.LastEpoch()-back)
		l.Cut(59_000)
	}
	all, err := reader(l).CatchingUp(l.State.LastBatch(), time.UnixMilli(l.State.LedgerTime()))
	if got := all["gateway/gw-1"].String(); err != nil || got != "catching up, 7 h 32 min behind" {
		t.Errorf("gw-1 is %q, %v", got, err)
	}
}

// TestCommitted checks how much of a window the BATCHes cover. Unrecorded epochs do not count.
func TestCommitted(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true, Gateways: 2})
	last := l.LastEpoch()
	for _, k := range []uint64{last - 20, last - 19, last - 10, last - 9, last - 8} {
		l.Sample(k)
	}
	newest := l.State.LastBatch()
	for leaf, want := range map[uint64]bool{newest + 1: true, newest: false, 1: false} {
		if got, err := reader(l).Before(leaf, newest); err != nil || got >= leaf || (got == newest) != want {
			t.Errorf("the newest BATCH below leaf %d is that of leaf %d, %v", leaf, got, err)
		}
	}
	at := func(k uint64) time.Time { return time.Unix(int64(k)*record.WindowGrain, 0) }
	for _, tt := range []struct {
		from, to uint64
		want     time.Duration
	}{
		{last - 100, last, 25 * time.Minute}, {last - 20, last - 7, 25 * time.Minute}, {last - 19, last - 8, 15 * time.Minute},
		{last - 18, last - 10, 0}, {last - 7, last, 0}, {last - 10, last - 9, 5 * time.Minute},
	} {
		got, err := reader(l).Committed(l.State.LastBatch(), l.Gateways, at(tt.from), at(tt.to))
		if err != nil || got["gateway/gw-1"] != tt.want || got["gateway/gw-2"] != tt.want {
			t.Errorf("epochs %d to %d: %v, %v; want %v each", int64(tt.from-last), int64(tt.to-last), got, err, tt.want)
		}
	}
}

// TestSpan checks the human-readable form of durations.
func TestSpan(t *testing.T) {
	for d, want := range map[time.Duration]string{0: "1 min", 59 * time.Minute: "59 min", 3599 * time.Second: "1 h", 460 * time.Minute: "7 h 40 min",
		48*time.Hour - time.Minute: "47 h 59 min", 48 * time.Hour: "2 days"} {
		if got := samples.Span(d); got != want {
			t.Errorf("%v is %q, want %q", d, got, want)
		}
	}
}
