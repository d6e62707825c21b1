// Package signer cosigns checkpoints and keeps an honest verifier from
// equivocating. It signs only a checkpoint that is consistent with the last one
// in its journal, and releases a signature only after the journal has it on
// disk.
//
//	checkpoint + consistency proof ──▶ verify ──▶ cosign ──▶ journal, fsync ──▶ note.Line
//
// A verifier that is restarted, given a forged Raft log or restored with an old
// ledger therefore cannot be made to sign two ledgers; at worst it stops
// signing. The journal is a plain append-only file rather than a database,
// because bbolt opens a truncated file without an error.
//
// The signer knows nothing about a ledger's content, only that it must grow.
package signer

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"

	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/internal/disk"
)

// Errors that callers branch on.
var (
	// ErrRefused reports a checkpoint that contradicts an earlier signature, or
	// lacks a valid consistency proof.
	ErrRefused = errors.New("signer refused")
	// ErrBroken reports a signer whose journal could not be written; it signs
	// nothing more.
	ErrBroken = errors.New("signer stopped")
)

// Identity is the ledger, key and data directory that a journal belongs to. The
// journal's header records it.
type Identity struct {
	Origin   string
	Cosigner note.Cosigner
	Instance [16]byte // of the data directory
}

// Entry is one signed checkpoint.
type Entry struct {
	Size uint64
	Root merkle.Hash
	Time uint64 // Unix seconds
	Sig  [64]byte
}

// Signer cosigns a sequence of consistent checkpoints. It is safe for
// concurrent use.
type Signer struct {
	path string
	id   Identity
	key  ed25519.PrivateKey

	last atomic.Pointer[Entry] // zero entry if nothing was signed; written under mu

	mu   sync.Mutex
	file *os.File
	err  error // sticky
}

// Create writes an empty journal, whole or not at all. It is for the first start of a new identity,
// and for a verifier that returns under the rules of package consensus.
func Create(path string, id Identity) error {
	if _, err := os.Lstat(path); err == nil {
		return fmt.Errorf("create signer journal %s: %w", path, os.ErrExist)
	}
	if err := disk.WriteFile(path, encodeHeader(id)); err != nil {
		return fmt.Errorf("create signer journal: %w", err)
	}
	return nil
}

// Open reads the end of the journal and checks its last entry against the ledger.
// rootAt must return the root of the ledger's first size leaves. A torn last
// write is truncated only if the entry before it matches the ledger. Any other
// damage is a [*disk.DamageError], and nothing may be signed from this directory again.
func Open(path string, id Identity, key ed25519.PrivateKey, rootAt func(size uint64) (merkle.Hash, error)) (*Signer, error) {
	if !id.Cosigner.Key.Equal(key.Public()) {
		return nil, fmt.Errorf("open signer journal %s: the key is not the roster's cosign key of %s", path, id.Cosigner.ID)
	}
	data, skipped, err := readEnds(path)
	if err != nil {
		return nil, fmt.Errorf("open signer journal: %w", err)
	}
	j, err := parseJournal(path, id, data, skipped)
	if err != nil {
		return nil, err
	}
	if err := checkAgainstLedger(path, j.last, rootAt); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, fmt.Errorf("open signer journal: %w", err)
	}
	if err := truncateTail(f, skipped+j.validLen, skipped+len(data)); err != nil {
		return nil, errors.Join(fmt.Errorf("truncate torn tail of %s: %w", path, err), f.Close())
	}
	s := &Signer{path: path, id: id, key: key, file: f}
	s.last.Store(&j.last)
	return s, nil
}

// Read returns a journal's last entry without comparing it with a ledger. It
// reports damage as a [*disk.DamageError].
func Read(path string, id Identity) (Entry, error) {
	data, skipped, err := readEnds(path)
	if err != nil {
		return Entry{}, fmt.Errorf("open signer journal: %w", err)
	}
	j, err := parseJournal(path, id, data, skipped)
	return j.last, err
}

// checkAgainstLedger compares the last signed root with the ledger's. A shorter
// ledger has lost leaves, and one with a different root has been replaced.
func checkAgainstLedger(path string, last Entry, rootAt func(uint64) (merkle.Hash, error)) error {
	if last.Size == 0 {
		return nil
	}
	root, err := rootAt(last.Size)
	if err != nil {
		return err
	}
	if root != last.Root {
		return disk.Damaged(path, "ledger has another root at the signed size %d", last.Size)
	}
	return nil
}

// truncateTail drops a torn tail and leaves the file offset at the end.
func truncateTail(f *os.File, good, size int) error {
	if good < size {
		if err := f.Truncate(int64(good)); err != nil {
			return err
		}
		if err := f.Sync(); err != nil {
			return err
		}
	}
	_, err := f.Seek(int64(good), 0)
	return err
}

// Last returns the last signed entry, whose Size is 0 if there is none. It does
// not wait for a signature that is being written.
func (s *Signer) Last() Entry { return *s.last.Load() }

// Sign returns this verifier's cosignature on cp at the given Unix time, after
// it is on disk. proof is the consistency proof from [Signer.Last] to cp, and
// is not needed for the first signature. Signing the last checkpoint again
// returns the stored signature with its original time.
func (s *Signer) Sign(cp note.Checkpoint, proof []merkle.Hash, unix uint64) (note.Line, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return note.Line{}, s.err
	}
	last := s.Last()
	switch {
	case cp.Origin != s.id.Origin:
		return note.Line{}, fmt.Errorf("sign checkpoint of %q: %w: another ledger", cp.Origin, ErrRefused)
	case cp.Size == 0:
		return note.Line{}, fmt.Errorf("sign size 0: %w: the ledger is empty", ErrRefused)
	case cp.Size < last.Size:
		return note.Line{}, fmt.Errorf("sign size %d: %w: size %d was signed", cp.Size, ErrRefused, last.Size)
	case cp.Size == last.Size && cp.Root == last.Root:
		return s.line(last), nil
	case cp.Size == last.Size:
		return note.Line{}, fmt.Errorf("sign size %d: %w: another root was signed", cp.Size, ErrRefused)
	case last.Size > 0:
		if err := merkle.VerifyConsistency(last.Size, cp.Size, last.Root, cp.Root, proof); err != nil {
			return note.Line{}, fmt.Errorf("sign size %d: %w: %w", cp.Size, ErrRefused, err)
		}
	}
	l := note.Cosign(s.id.Cosigner, s.key, cp, unix)
	e := Entry{Size: cp.Size, Root: cp.Root, Time: unix, Sig: l.Sig}
	if err := s.appendEntry(e); err != nil {
		return note.Line{}, err
	}
	s.last.Store(&e)
	return l, nil
}

// appendEntry writes and syncs an entry. A failure is permanent: the file's
// tail is then unknown, and a second fsync may report success for bytes that
// never reached the disk.
func (s *Signer) appendEntry(e Entry) error {
	_, err := s.file.Write(e.marshal())
	if err == nil {
		err = s.file.Sync()
	}
	if err != nil {
		s.err = fmt.Errorf("%w: write %s: %w", ErrBroken, s.path, err)
	}
	return s.err
}

func (s *Signer) line(e Entry) note.Line {
	return note.Line{Name: s.id.Cosigner.Name, KeyID: s.id.Cosigner.KeyID(), Time: e.Time, Sig: e.Sig}
}

// Close releases the file; nothing is signed afterwards.
func (s *Signer) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.err = fmt.Errorf("%w: closed", ErrBroken)
	}
	return s.file.Close()
}
