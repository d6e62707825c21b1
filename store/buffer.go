package store

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
)

// maxPending bounds the rows that a Buffer holds; a live gateway of 100 patches
// has about 10,000 a minute.
const maxPending = 1 << 17

// Appender receives the batches of a [Buffer]. It is implemented by [Store].
type Appender interface {
	Append(Batch) (Report, error)
}

// Buffer collects batches in memory and flushes them periodically, because one transaction a
// minute spares a Raspberry Pi's SD card. Add and Flush are safe for concurrent use and block
// during a flush. Only one goroutine may call Run.
type Buffer struct {
	to    Appender
	every time.Duration

	mu      sync.Mutex
	pending Batch  // guarded by mu
	rows    int    // guarded by mu
	total   Report // guarded by mu
}

// NewBuffer returns a buffer that flushes into s every interval.
func NewBuffer(s Appender, every time.Duration) *Buffer {
	return &Buffer{to: s, every: every, pending: Batch{}}
}

// Add buffers a batch, which the caller must not modify afterwards. It flushes first if the
// buffer is full or the batch deletes rows, and returns any error from that flush.
func (b *Buffer) Add(batch Batch) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.rows > 0 && (b.rows+batch.rowCount() > maxPending || batch.discards()) {
		if _, err := b.flush(); err != nil {
			return err
		}
	}
	b.pending.merge(batch)
	b.rows += batch.rowCount()
	return nil
}

// Flush writes all buffered batches to disk. On error they stay buffered for the next flush.
func (b *Buffer) Flush() (Report, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.flush()
}

func (b *Buffer) flush() (Report, error) {
	if len(b.pending) == 0 {
		return Report{}, nil
	}
	rep, err := b.to.Append(b.pending)
	if err != nil {
		return Report{}, fmt.Errorf("flush %d rows: %w", b.rows, err)
	}
	b.pending, b.rows = Batch{}, 0
	b.total.Stored += rep.Stored
	b.total.Duplicate += rep.Duplicate
	b.total.Late += rep.Late
	for _, id := range rep.Unreadable {
		if !slices.Contains(b.total.Unreadable, id) {
			b.total.Unreadable = append(slices.Clone(b.total.Unreadable), id)
		}
	}
	return rep, nil
}

// Total returns the combined report of all flushes so far.
func (b *Buffer) Total() Report {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.total
}

// Run flushes periodically until ctx is done, and then once more. It returns an error only if a
// flush fails, because a gateway that cannot write must stop rather than lose beats silently.
func (b *Buffer) Run(ctx context.Context) error {
	tick := time.NewTicker(b.every)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			_, err := b.Flush()
			return err
		case <-tick.C:
			if _, err := b.Flush(); err != nil {
				return err
			}
		}
	}
}

// rowCount returns the number of rows in the batch.
func (b Batch) rowCount() (n int) {
	for _, d := range b {
		n += 1 + len(d.Beats) + len(d.Segments) + len(d.Gaps) + len(d.Traces)
	}
	return n
}

// discards reports whether a batch deletes rows. Earlier batches must be stored before it.
func (b Batch) discards() bool {
	for _, d := range b {
		if d.DiscardFrom != 0 {
			return true
		}
	}
	return false
}

// merge adds a later batch.
func (b Batch) merge(later Batch) {
	for id, d := range later {
		m := b[id]
		m.DiscardFrom = cmp.Or(d.DiscardFrom, m.DiscardFrom)
		m.Beats = append(m.Beats, d.Beats...)
		m.Segments = append(m.Segments, d.Segments...)
		m.Gaps = append(m.Gaps, d.Gaps...)
		m.Traces = append(m.Traces, d.Traces...)
		if d.State != nil {
			m.State = d.State
		}
		m.Until = max(m.Until, d.Until)
		b[id] = m
	}
}
