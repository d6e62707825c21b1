package store_test

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"statnet/ecg"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
)

// card records flushes, and fails on demand.
type card struct {
	mu      sync.Mutex
	batches []store.Batch
	err     error
}

func (d *card) Append(b store.Batch) (store.Report, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.err != nil {
		return store.Report{}, d.err
	}
	d.batches = append(d.batches, b)
	return store.Report{Stored: len(b[patient].Beats)}, nil
}

func (d *card) flushes() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.batches)
}

func beatAt(at int64) store.Batch {
	return store.Batch{patient: {Beats: []ecg.Beat{{At: at, RR: 800}}, Until: at}}
}

func TestOneFlushAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &card{}
		b := store.NewBuffer(d, time.Minute)
		stop := testkit.Go(t, b.Run)
		for i := range int64(120) { // one beat a second for two minutes, half a second off the flush
			time.Sleep(500 * time.Millisecond) // fake clock
			must.OK(t, b.Add(beatAt(start+i*second)))
			time.Sleep(500 * time.Millisecond)
		}
		synctest.Wait()
		if got := d.flushes(); got != 2 {
			t.Errorf("flushes in two minutes = %d, want 2", got)
		}
		if got := len(d.batches[0][patient].Beats); got != 60 {
			t.Errorf("beats of the first flush = %d, want 60", got)
		}
		time.Sleep(3 * time.Minute) // nothing to store: the disk stays untouched
		synctest.Wait()
		if got := d.flushes(); got != 2 {
			t.Errorf("flushes after quiet minutes = %d, want 2", got)
		}
		must.OK(t, b.Add(beatAt(start+200*second)))
		if err := stop(); err != nil {
			t.Errorf("Run after cancelling = %v, want nil", err)
		}
		if got := d.flushes(); got != 3 {
			t.Errorf("flushes after the end = %d, want 3: the rest is flushed on the way out", got)
		}
		if got := b.Total().Stored; got != 121 {
			t.Errorf("stored in all = %d, want 121", got)
		}
	})
}

func TestFailedFlushKeepsItsBatch(t *testing.T) {
	full := errors.New("disk full")
	d := &card{err: full}
	b := store.NewBuffer(d, time.Minute)
	for i := range int64(2) {
		must.OK(t, b.Add(beatAt(start+i)))
		if _, err := b.Flush(); !errors.Is(err, full) {
			t.Errorf("Flush = %v, want the disk's error", err)
		}
	}
	d.err = nil
	_, err := b.Flush()
	must.OK(t, err)
	got := d.batches[0][patient]
	if want := []ecg.Beat{{At: start, RR: 800}, {At: start + 1, RR: 800}}; !slices.Equal(got.Beats, want) || got.Until != start+1 {
		t.Errorf("batch after two failures = %+v, want both beats in order", got)
	}
}

func TestRunReportsAFailedFlush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		full := errors.New("disk full")
		b := store.NewBuffer(&card{err: full}, time.Minute)
		must.OK(t, b.Add(beatAt(start)))
		if err := b.Run(t.Context()); !errors.Is(err, full) {
			t.Errorf("Run = %v, want the disk's error", err)
		}
	})
}

func TestFullBufferFlushesFirst(t *testing.T) {
	d := &card{}
	b := store.NewBuffer(d, time.Hour)
	many := make([]ecg.Beat, 100_000)
	for range 3 {
		must.OK(t, b.Add(store.Batch{patient: {Beats: many}}))
	}
	if got := d.flushes(); got != 2 {
		t.Errorf("flushes of 300,000 rows = %d, want 2 before the third batch", got)
	}
}

func TestBufferIntoAStore(t *testing.T) {
	s := open(t)
	b := store.NewBuffer(s.Store, time.Minute)
	var wg sync.WaitGroup
	for g := range int64(4) {
		wg.Go(func() {
			for i := range int64(50) {
				if err := b.Add(beatAt(start + 2*second + (i*4+g)*second)); err != nil {
					t.Error(err)
				}
				if i%10 == 0 {
					if _, err := b.Flush(); err != nil {
						t.Error(err)
					}
				}
			}
		})
	}
	wg.Wait()
	_, err := b.Flush()
	must.OK(t, err)
	if got := b.Total().Stored; got != 200 {
		t.Errorf("stored = %d, want 200", got)
	}
}
