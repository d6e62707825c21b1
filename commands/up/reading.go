package up

import (
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"statnet/chain"
	"statnet/roles/node/clock"
	"statnet/roles/node/health"
)

// In an old ward the nodes may read the ledger for longer than any fixed limit, so up limits only the time without progress.

// longRead is a number of records that a ward needs hours to add. Nodes that read as many within minutes are catching up.
const longRead = 1000

// recordsRead counts the records that nodes have read while up has watched them.
type recordsRead struct {
	highest map[string]uint64 // of the counts that each node has reported
	total   uint64
}

// add takes a node's count, which is 0 if it has not answered, and returns the total. A node's first count adds nothing.
func (r *recordsRead) add(node string, count uint64) uint64 {
	if r.highest == nil {
		r.highest = map[string]uint64{}
	}
	before := r.highest[node]
	r.highest[node] = max(before, count)
	if before > 0 {
		r.total += r.highest[node] - before
	}
	return r.total
}

// idleStopwatch returns a function that tells the time since it last saw count grow by longRead.
func idleStopwatch(count func() uint64) (elapsed func() time.Duration) {
	since, last := time.Now(), count()
	return func() time.Duration {
		if now := count(); now >= last+longRead {
			since, last = time.Now(), now
		}
		return time.Since(since)
	}
}

// whileNodesRead returns a context that ends after readyTimeout in which neither up nor a node has been catching up. fetched
// counts the records of up's own copy, and poll returns the state of the nodes.
func whileNodesRead(ctx context.Context, fetched func() uint64, poll func() *health.Cluster) (_ context.Context, stop func()) {
	var read recordsRead
	return clock.WithStopwatch(ctx, readyTimeout, idleStopwatch(func() uint64 {
		for _, n := range poll().Nodes {
			read.add(n.Path, n.LedgerSize)
		}
		return fetched() + read.total
	}))
}

// describeReading names what up waits for while its own copy catches up.
func describeReading(p chain.Progress) string {
	const text = "the newest records of the ledger"
	if !p.IsFarBehind() {
		return text
	}
	return fmt.Sprintf("%s, %d of %d read", text, max(p.Read, p.Ahead), p.Of)
}

// awaitFiles calls write, and meanwhile shows what the text names, and the size of the files below dir.
func (c *console) awaitFiles(ctx context.Context, text, dir string, write func() error) error {
	defer c.showWait(ctx, func(context.Context) string { return fmt.Sprintf("%s, %d MiB so far", text, bytesBelow(dir)>>20) })()
	return write()
}

// bytesBelow omits the files that it cannot examine.
func bytesBelow(dir string) (total int64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			total += info.Size()
		}
		return nil
	})
	return total
}
