package patch

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// TestSentIntervals: an interval counts if both of its beats were sent without a frame
// missing in between, in the window of its second beat.
func TestSentIntervals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPatch(t, Config{Kind: Statnet, Seed: 3, Remember: true})
		if _, ok := p.First(); ok {
			t.Error("a first frame before one was sent")
		}
		for k := range int64(2000) { // 128 s
			p.frame(k)
			if k >= 100 && k != 1000 {
				p.recordSent(k)
			}
		}
		p.recordSent(1999) // once more, after a reconnection
		first, _ := p.First()
		if want := p.Start().Add(101 * 64 * time.Millisecond); !first.Equal(want) {
			t.Errorf("first frame at %v, want %v", first, want)
		}
		lost := p.Start().Add(1000 * 64 * time.Millisecond)
		var want []int64
		for _, i := range p.memory.all {
			a, b := p.Start().Add(time.Duration(i.At-i.RR)), p.Start().Add(time.Duration(i.At))
			over := a.Before(lost.Add(64*time.Millisecond)) && !b.Before(lost)
			if !a.Before(p.Start().Add(6400*time.Millisecond)) && !over {
				want = append(want, i.RR)
			}
		}
		got, streams := p.SentIntervals(p.Start(), p.Start().Add(time.Hour))
		if streams != 2 || !slices.Equal(got, want) || len(got) < 100 {
			t.Errorf("%d intervals in %d streams, want %d in 2", len(got), streams, len(want))
		}
		early, _ := p.SentIntervals(p.Start(), lost)
		late, _ := p.SentIntervals(lost, p.Start().Add(time.Hour))
		if !slices.Equal(slices.Concat(early, late), got) || len(early) == 0 || len(late) == 0 {
			t.Errorf("two halves have %d and %d intervals, together %d", len(early), len(late), len(got))
		}
	})
}

// TestNothingIsRememberedUnasked: a patch that runs for months must not grow.
func TestNothingIsRememberedUnasked(t *testing.T) {
	p := newPatch(t, Config{Kind: Statnet})
	p.frame(100)
	p.recordSent(100)
	if rr, streams := p.SentIntervals(time.Time{}, p.Start().Add(time.Hour)); len(rr) != 0 || streams != 0 || p.memory != nil {
		t.Errorf("%d intervals, %d streams", len(rr), streams)
	}
}

// TestPatchRemembersToo: a patch sends its intervals, and they are remembered
// all the same.
func TestPatchRemembersToo(t *testing.T) {
	p := newPatch(t, Config{Kind: HeartRate, Seed: 3, Remember: true})
	for k := range int64(60) {
		p.frame(k)
		p.recordSent(k)
	}
	if rr, _ := p.SentIntervals(p.Start(), p.Start().Add(time.Minute)); len(rr) < 50 {
		t.Errorf("%d intervals in a minute", len(rr))
	}
}
