package issuer

import (
	"context"
	"sync/atomic"
	"time"

	"statnet/chain"
	"statnet/roles/node/backup"
	"statnet/roles/node/clock"
)

// After a restore the issuer reads the whole ledger, which takes minutes in an old ward. It serves meanwhile.

// catchUpTime is how long a round waits for the verifiers. Reading the ledger does not count.
const catchUpTime = 10 * time.Second

// countedLedger counts the leaves that are read to write the backup, or to compare it.
type countedLedger struct {
	*chain.Follower
	leavesRead atomic.Uint64
}

// Leaf implements [backup.Ledger].
func (l *countedLedger) Leaf(index uint64) ([]byte, error) {
	l.leavesRead.Add(1)
	return l.Follower.Leaf(index)
}

// progress returns a count that grows for as long as a round works on the ledger.
func (k *keeper) progress() uint64 { return k.ledger.Fetched() + k.ledger.leavesRead.Load() }

// catchUp waits for the whole ledger and for a checkpoint, without which nothing can be saved.
func (k *keeper) catchUp(ctx context.Context) error {
	ctx, stop := clock.WithStopwatch(ctx, catchUpTime, k.ledger.Stopwatch())
	defer stop()
	if k.node.CatchUp(ctx, k.ledger.Follower) != nil {
		return backup.ErrUnconfirmed
	}
	return nil
}

// isReading reports whether the issuer's copy is catching up, so that its roster may be a former one.
func (i *Issuer) isReading() bool {
	p := i.ledger.Progress()
	return p.IsFarBehind() && !p.Stalled
}

// backupReport returns the keeper's report. While the verifiers deliver the ledger for the first round, it omits the fault of
// an attempt that ended before they had started.
func (i *Issuer) backupReport() backup.Report {
	r := i.keeper.currentReport()
	isUnstarted := r.Saved.IsZero() && r.Cause() == backup.Unconfirmed
	if isUnstarted && i.isReading() {
		r.Fault, r.Tried = "", time.Time{}
	}
	return r
}
