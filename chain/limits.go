package chain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"statnet/chain/blob"
	"statnet/internal/disk"
)

// Defaults of Limits.
const (
	defaultBlobFree   = 2 << 30 // bytes
	defaultRecordFree = 1 << 30 // bytes
	defaultRate       = 20      // records a second of one signer
	defaultBurst      = 100
)

func (l Limits) withDefaults(dir string) Limits {
	l.BlobFree = cmp.Or(l.BlobFree, defaultBlobFree)
	l.RecordFree = cmp.Or(l.RecordFree, defaultRecordFree)
	l.Rate = cmp.Or(l.Rate, defaultRate)
	l.Burst = cmp.Or(l.Burst, defaultBurst)
	if l.Free == nil {
		l.Free = func() (int64, error) { return disk.Free(dir) }
	}
	return l
}

// roomFor refuses what comes from outside while the disk is nearly full. What
// raft has decided is written until the disk refuses it: then the node halts.
func (n *Node) roomFor(what string, need int64) error {
	free, err := n.cfg.Limits.Free()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDiskLow, err)
	}
	if free < need {
		return fmt.Errorf("refuse %s: %w: %d bytes free, at least %d are kept free", what, ErrDiskLow, free, need)
	}
	return nil
}

// DiskNearlyFull begins the health of a verifier that is short of disk space. The status command
// of released builds matches it, so it must not change.
const DiskNearlyFull = "disk nearly full"

// full says what this node refuses for want of disk space, "" if nothing.
func (n *Node) full() string {
	l := n.cfg.Limits
	free, err := l.Free()
	if err != nil { // roomFor refuses everything then
		return "cannot measure its free disk space, and refuses records: " + err.Error()
	}
	for _, kind := range []struct {
		what string
		need int64
	}{{"records", l.RecordFree}, {"ciphertexts", l.BlobFree}} {
		if free < kind.need {
			return fmt.Sprintf("%s: %d MiB free, %s are refused below %d MiB", DiskNearlyFull, free>>20, kind.what, kind.need>>20)
		}
	}
	return ""
}

// yieldPause bounds how often a leader without room hands leadership on, for the
// case that no verifier has room.
const yieldPause = 30 * time.Second

// yieldWarnPause is the time between two warnings that no verifier took leadership over.
const yieldWarnPause = time.Hour

// roomForRecord refuses records while the disk is nearly full. A leader would
// refuse everybody's, so it hands leadership on: the outcome is then unknown to
// its caller, who tries again.
func (n *Node) roomForRecord() error {
	err := n.roomFor("record", n.cfg.Limits.RecordFree)
	r := n.leading()
	if err == nil || r == nil {
		return err
	}
	now := n.cfg.Now()
	n.mu.Lock()
	soon := now.Sub(n.yielded) < yieldPause
	if !soon {
		n.yielded = now
	}
	n.mu.Unlock()
	if soon {
		return err
	}
	if transfer := r.LeadershipTransfer().Error(); transfer != nil {
		n.mu.Lock()
		n.yielded = time.Time{} // the next record may try again
		level := slog.LevelDebug
		if now.Sub(n.yieldWarned).Abs() >= yieldWarnPause {
			level, n.yieldWarned = slog.LevelWarn, now
		}
		n.mu.Unlock()
		n.log.Log(context.Background(), level, "hand leadership on", "reason", err, "err", transfer)
		return err
	}
	n.log.Warn("leadership handed on", "reason", err)
	return fmt.Errorf("%w: leadership was handed on: %w", ErrUnavailable, errors.New(err.Error())) // not ErrDiskLow: that is final
}

// PutBlob stores a blob whose SHA-256 must be digest, for a role that will name
// it in a record. A blob that no record names is deleted after eight days.
func (n *Node) PutBlob(digest blob.Digest, data []byte) error {
	if err := n.roomFor("blob", n.cfg.Limits.BlobFree); err != nil {
		return err
	}
	if err := n.blobs.Put(digest, data); err != nil {
		return err
	}
	return n.blobs.Touch(digest, time.UnixMilli(n.LedgerTime()))
}

// RoomForBlobs refuses what is not a record while the disk is nearly full, or the quota of
// blobs.
func (n *Node) RoomForBlobs(bytes int64) error {
	return errors.Join(n.roomFor("blob", n.cfg.Limits.BlobFree), n.blobs.Room(bytes))
}

// rates is a token bucket for every signer. Only enrolled signers get this far,
// so their number is bounded by the roster.
type rates struct {
	mu      sync.Mutex
	buckets map[string]*bucket // by path
}

type bucket struct {
	tokens float64
	at     time.Time
}

// take spends one record of signer's share; false if there is none left. A clock
// that is set back gives nothing.
func (r *rates) take(signer string, now time.Time, l Limits) bool {
	if l.Rate < 0 {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	b := r.buckets[signer]
	if b == nil {
		if r.buckets == nil {
			r.buckets = map[string]*bucket{}
		}
		b = &bucket{tokens: float64(l.Burst), at: now}
		r.buckets[signer] = b
	}
	if d := now.Sub(b.at); d > 0 {
		b.tokens = min(float64(l.Burst), b.tokens+d.Seconds()*float64(l.Rate))
	}
	b.at = now
	if b.tokens < 1 {
		return false
	}
	b.tokens--
	return true
}
