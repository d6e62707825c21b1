package intake

import (
	"context"
	"os"
	"runtime/debug"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"statnet/ecg/file"
)

// concurrentImports bounds the files that a gateway imports at a time, because each import holds up
// to a day's heartbeats and strips.
const concurrentImports = 4

// turns admits imports in the order of their arrival, so that their caches together stay within
// [file.MaxCache]. A long table is therefore imported alone. Live sources need no turn, and nor does a
// file that was imported before. nil admits all at once.
type turns struct{ bytes *semaphore.Weighted }

func newTurns() *turns { return &turns{semaphore.NewWeighted(file.MaxCache)} }

// await blocks until a file may be imported. The caller must then end its turn.
func (t *turns) await(ctx context.Context, path string) (end func(), err error) {
	if t == nil {
		return func() {}, ctx.Err()
	}
	share := max(file.CacheSize(path), file.MaxCache/concurrentImports)
	if err := t.bytes.Acquire(ctx, share); err != nil {
		return nil, err
	}
	if isAlone := share == file.MaxCache; !isAlone || os.Getenv("GOGC") != "" {
		return func() { t.bytes.Release(share) }, nil
	}
	before := debug.SetGCPercent(cacheGCPercent)
	return func() {
		if since := debug.SetGCPercent(before); since != cacheGCPercent { // proving keys were loaded meanwhile
			debug.SetGCPercent(since)
		}
		t.bytes.Release(share)
	}, nil
}

// cacheGCPercent is the GOGC while a long table is imported. Its cache is most of the heap and has no
// pointers, so it costs a collection little, but by default the heap would grow to twice its size.
const cacheGCPercent = 20

// progress is the percentage of its history that a source has delivered.
type progress struct{ percent atomic.Int64 }

// setPosition records that the source has reached time at within [from, to).
func (p *progress) setPosition(from, at, to int64) {
	if from < at && from < to {
		p.percent.Store(min(100*(at-from)/(to-from), 100))
	}
}

func (p *progress) percentDone() int { return int(p.percent.Load()) }

// historySource is a source that starts with past data: a file or a synthetic history. A
// Bluetooth patch is not one, so it never counts as importing, however long it is unresponsive.
type historySource interface{ percentDone() int }

// Importing reports whether the patient's file or synthetic history is not completely read yet.
// A source that has failed is not importing.
func (c *Collector) Importing(patient string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.patches {
		if _, ok := p.source.(historySource); ok && p.Patient == patient {
			return c.behind[patient]
		}
	}
	return false
}

// ImportProgress reports whether any patient is [Collector.Importing] and, if so, the mean progress
// of all files and histories, from 0 to 99. A list of intervals counts as 0 until it is complete,
// because its length is not known before.
func (c *Collector) ImportProgress() (percent int, running bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	sum, sources := 0, 0
	for _, p := range c.patches {
		s, ok := p.source.(historySource)
		if !ok {
			continue
		}
		done := 100
		if c.behind[p.Patient] {
			done, running = s.percentDone(), true
		}
		sum, sources = sum+done, sources+1
	}
	if !running {
		return 0, false
	}
	return min(sum/sources, 99), true
}
