// Package blob is a content-addressed store for ciphertexts and proofs. Each
// blob is one file, named by its SHA-256. The ledger holds only digests, and a
// blob that does not match its digest is never returned.
//
//	Put: size ▸ SHA-256 ▸ quota ▸ temporary file ▸ fsync ▸ rename to blobs/ab/cdef…
//	Get: size ▸ read ▸ SHA-256 ▸ bytes, or ErrDamaged
//
// The package neither inspects a blob's content nor authorises its writer.
package blob

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"statnet/internal/disk"
)

// Digest is the SHA-256 of a blob.
type Digest = [32]byte

// MaxBlob bounds one blob in bytes.
const MaxBlob = 64 << 20

// Errors that callers branch on.
var (
	// ErrNotFound reports a digest that is not stored here; another verifier
	// may have it.
	ErrNotFound = errors.New("blob not found")
	// ErrDamaged reports a file that no longer matches its digest. The file is
	// renamed, so that the blob can be fetched from a peer and stored again.
	ErrDamaged = errors.New("blob damaged")
	// ErrDigest reports data that does not match its claimed digest.
	ErrDigest = errors.New("blob has another digest")
	// ErrTooLarge reports a blob above the store's or the caller's size limit.
	ErrTooLarge = errors.New("blob too large")
	// ErrFull reports that the quota is used up.
	ErrFull = errors.New("blob store full")
)

// Store is a directory of blobs. Safe for concurrent use.
type Store struct {
	dir   string
	quota int64 // bytes

	writeLocks [64]sync.Mutex // by first byte of the digest; serialise the writers of a blob

	externalBytes func() int64 // see CountExternal; may be nil

	mu   sync.Mutex
	used int64 // bytes of stored blobs and of writes under way; guarded by mu
}

// CountExternal makes the quota include the bytes that used reports, which are stored
// elsewhere. It must be called before the store is shared.
func (s *Store) CountExternal(used func() int64) { s.externalBytes = used }

// Open opens or creates the store in dir and removes files that a power cut
// left incomplete. quota bounds the total size in bytes.
func Open(dir string, quota int64) (*Store, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("open blob store: %w", err)
	}
	dir, err := filepath.EvalSymlinks(dir) // WalkDir would not enter a link to another disk
	if err != nil {
		return nil, fmt.Errorf("open blob store: %w", err)
	}
	s := &Store{dir: dir, quota: quota}
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if strings.HasPrefix(d.Name(), ".tmp-") {
			return os.Remove(path)
		}
		info, err := d.Info()
		if err == nil {
			s.used += info.Size()
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("open blob store %s: %w", dir, err)
	}
	return s, nil
}

// Put stores data, whose SHA-256 must be want. The blob is durable when Put
// returns. Storing it again has no effect.
func (s *Store) Put(want Digest, data []byte) error { return s.put(want, data, s.quota) }

// PutBeyondQuota is like [Store.Put], but never returns [ErrFull].
func (s *Store) PutBeyondQuota(want Digest, data []byte) error {
	return s.put(want, data, math.MaxInt64)
}

func (s *Store) put(want Digest, data []byte, quota int64) error {
	if len(data) > MaxBlob {
		return fmt.Errorf("put blob of %d bytes, at most %d: %w", len(data), MaxBlob, ErrTooLarge)
	}
	if got := sha256.Sum256(data); got != want {
		return fmt.Errorf("put blob %x: %w: %x", want[:8], ErrDigest, got[:8])
	}
	defer s.lock(want)()
	if _, ok := s.Has(want); ok {
		return nil
	}
	if err := s.reserve(int64(len(data)), quota); err != nil {
		return err
	}
	if err := s.write(want, data); err != nil {
		s.release(int64(len(data)))
		return err
	}
	return nil
}

func (s *Store) write(d Digest, data []byte) error {
	path := s.path(d)
	dir := filepath.Dir(path)
	write := func() error { return disk.WriteFile(path, data) }
	switch err := os.Mkdir(dir, 0o700); {
	case err == nil: // until both have ended, the lock keeps other writers out of the new directory
		return disk.Together(write, func() error { return disk.SyncDir(s.dir) })
	case errors.Is(err, fs.ErrExist):
		return write()
	default:
		return fmt.Errorf("put blob: %w", err)
	}
}

// Get reads a blob of at most max bytes and checks its digest.
func (s *Store) Get(d Digest, max int64) ([]byte, error) {
	f, err := os.Open(s.path(d))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("get blob %x: %w", d[:8], ErrNotFound)
	}
	if err != nil {
		return nil, fmt.Errorf("get blob: %w", err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("get blob: %w", err)
	}
	if max = min(max, MaxBlob); info.Size() > max {
		return nil, fmt.Errorf("get blob %x of %d bytes, at most %d: %w", d[:8], info.Size(), max, ErrTooLarge)
	}
	data := make([]byte, info.Size())
	if _, err := io.ReadFull(f, data); err != nil {
		return nil, fmt.Errorf("get blob %x: %w", d[:8], err)
	}
	if sha256.Sum256(data) != d {
		return nil, s.quarantine(d, info.Size())
	}
	return data, nil
}

// WasDamaged reports whether a damaged copy of a blob has been set aside.
func (s *Store) WasDamaged(d Digest) bool {
	_, err := os.Stat(s.path(d) + damagedSuffix)
	return err == nil
}

const damagedSuffix = ".damaged"

// quarantine renames a damaged file, so that it can be examined and a good copy
// can take its name. It always returns [ErrDamaged].
func (s *Store) quarantine(d Digest, size int64) error {
	path := s.path(d)
	if err := os.Rename(path, path+damagedSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w: %w", path, ErrDamaged, err)
	}
	return fmt.Errorf("%s: %d bytes with another digest: %w", path, size, ErrDamaged)
}

// Has reports whether the blob is stored, and its size. It does not verify the
// content.
func (s *Store) Has(d Digest) (size int64, ok bool) {
	info, err := os.Stat(s.path(d))
	if err != nil {
		return 0, false
	}
	return info.Size(), true
}

// Touch sets the time that [Store.StoredAt] reports for a blob.
func (s *Store) Touch(d Digest, at time.Time) error { return os.Chtimes(s.path(d), at, at) }

// StoredAt returns when a blob was stored or last touched, or the zero time if
// it is absent.
func (s *Store) StoredAt(d Digest) (at time.Time) {
	if info, err := os.Stat(s.path(d)); err == nil {
		at = info.ModTime()
	}
	return at
}

// Each calls f with the digest of every stored blob, without verifying its
// content. It skips other files, including quarantined ones.
func (s *Store) Each(f func(Digest) error) error {
	return filepath.WalkDir(s.dir, func(path string, e fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // deleted meanwhile
		}
		if err != nil || e.IsDir() {
			return err
		}
		b, err := hex.DecodeString(filepath.Base(filepath.Dir(path)) + e.Name())
		if err != nil || len(b) != len(Digest{}) {
			return nil
		}
		return f(Digest(b))
	})
}

// Delete removes a blob. It is not an error if the blob is absent.
func (s *Store) Delete(d Digest) error {
	defer s.lock(d)()
	size, ok := s.Has(d)
	if !ok {
		return nil
	}
	if err := os.Remove(s.path(d)); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return fmt.Errorf("delete blob: %w", err)
	}
	s.release(size)
	return disk.SyncDir(filepath.Dir(s.path(d)))
}

// Used returns the total size of the stored blobs in bytes.
func (s *Store) Used() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.used
}

// lock keeps other writers of the blob out until unlock is called.
func (s *Store) lock(d Digest) (unlock func()) {
	name := &s.writeLocks[d[0]%64]
	name.Lock()
	return name.Unlock
}

func (s *Store) reserve(n, quota int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.checkQuotaLocked(n, quota); err != nil {
		return err
	}
	s.used += n
	return nil
}

// CheckQuota returns [ErrFull] if n more bytes would exceed the quota. It reserves
// nothing, and is for data that is stored elsewhere.
func (s *Store) CheckQuota(n int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.checkQuotaLocked(n, s.quota)
}

// countedLocked returns the bytes that count against the quota.
func (s *Store) countedLocked() int64 {
	if s.externalBytes == nil {
		return s.used
	}
	return s.used + s.externalBytes()
}

func (s *Store) checkQuotaLocked(n, quota int64) error {
	if used := s.countedLocked(); used+n > quota {
		return fmt.Errorf("put %d bytes, %d of %d used: %w", n, used, quota, ErrFull)
	}
	return nil
}

func (s *Store) release(n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used -= n
}

// path returns the blob's file name, blobs/ab/cdef….
func (s *Store) path(d Digest) string {
	h := hex.EncodeToString(d[:])
	return filepath.Join(s.dir, h[:2], h[2:])
}
