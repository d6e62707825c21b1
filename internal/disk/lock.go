package disk

import (
	"errors"
	"fmt"
	"os"
	"time"
)

// lockPoll is the pause between two tries for a lock; flock(2) has no timeout.
const lockPoll = 20 * time.Millisecond

// Lock takes an exclusive lock on the file at path, which it creates if necessary. It waits a moment
// for another process to release it, and then returns [ErrLocked]. The lock ends with its process.
func Lock(path string) (unlock func(), err error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	return hold(f, lockWait)
}

// TryLockDir is like [Lock] for a directory that exists, and does not wait. It fails on Windows.
func TryLockDir(dir string) (unlock func(), err error) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	return hold(d, 0)
}

// hold locks f exclusively, and closes it when the lock ends.
func hold(f *os.File, wait time.Duration) (unlock func(), err error) {
	if err := awaitLock(f, true, wait); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", f.Name(), err), f.Close())
	}
	return func() { _ = f.Close() }, nil
}

// lockShared waits until no other process has the database f open for writing, and keeps it so.
func lockShared(f *os.File, wait time.Duration) error { return awaitLock(f, false, wait) }

func awaitLock(f *os.File, exclusive bool, wait time.Duration) error {
	for deadline := time.Now().Add(wait); ; time.Sleep(lockPoll) {
		busy, err := tryLock(f, exclusive)
		if !busy {
			return err
		}
		if !time.Now().Before(deadline) {
			return ErrLocked
		}
	}
}
