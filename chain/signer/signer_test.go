package signer

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/internal/disk"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

const origin = "ward.example/000102030405060708090a0b0c0d0e0f"

func identity() (Identity, ed25519.PrivateKey) {
	k := fsmtest.CosignKey("verifier/v1")
	return Identity{Origin: origin, Cosigner: note.NewCosigner(origin, "v1", k.Public().(ed25519.PublicKey)),
		Instance: [16]byte(bytes.Repeat([]byte{0xbb}, 16))}, k
}

// tree has the leaves of the known answers, or others of the same kind.
func tree(n int, prefix string) *fsmtest.Tree {
	var m fsmtest.Tree
	for i := range n {
		m.Append(merkle.LeafHash(fmt.Appendf(nil, "%s%d", prefix, i)))
	}
	return &m
}

func roots(m *fsmtest.Tree) func(uint64) (merkle.Hash, error) {
	return func(size uint64) (merkle.Hash, error) { return merkle.Root(size, m) }
}

func checkpoint(m *fsmtest.Tree, size uint64) note.Checkpoint {
	root, err := merkle.Root(size, m)
	if err != nil {
		panic(err) // a mistake of the test
	}
	return note.Checkpoint{Origin: origin, Size: size, Root: root}
}

func create(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "signer.journal")
	id, _ := identity()
	must.OK(t, Create(path, id))
	return path
}

func open(t *testing.T, path string, m *fsmtest.Tree) *Signer {
	t.Helper()
	id, k := identity()
	s, err := Open(path, id, k, roots(m))
	must.OK(t, err)
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// signed is a new signer that has signed the first leaves of a tree, the first size at 1795000000
// and each further one a second later, and its journal.
func signed(t *testing.T, m *fsmtest.Tree, sizes ...uint64) (s *Signer, path string) {
	t.Helper()
	path = create(t)
	s = open(t, path, m)
	for i, size := range sizes {
		var p []merkle.Hash
		if i > 0 {
			p = proof(t, m, sizes[i-1], size)
		}
		_, err := s.Sign(checkpoint(m, size), p, 1795000000+uint64(i))
		must.OK(t, err)
	}
	return s, path
}

func proof(t *testing.T, m *fsmtest.Tree, from, to uint64) []merkle.Hash {
	t.Helper()
	p, err := merkle.ProveConsistency(from, to, m)
	must.OK(t, err)
	return p
}

// openBytes opens a journal with this content beside a ledger of 20 leaves.
func openBytes(t *testing.T, path string, data []byte) (*Signer, error) {
	t.Helper()
	id, k := identity()
	return Open(testkit.Write(t, path, data), id, k, roots(tree(20, "leaf-")))
}

// damaged reports whether err reports path as damaged.
func damaged(err error, path string) bool {
	d, ok := errors.AsType[*disk.DamageError](err)
	return ok && d.File == path
}

func TestKnownJournal(t *testing.T) {
	s, path := signed(t, tree(7, "leaf-"), 7)
	data, err := os.ReadFile(path)
	if err != nil || len(data) != headerSize+entrySize {
		t.Fatalf("journal has %d bytes, %v, want 216", len(data), err)
	}
	if got := hex.EncodeToString(data[96:100]); got != "ac0744ab" {
		t.Errorf("header crc = %s, want ac0744ab", got)
	}
	if got := hex.EncodeToString(data[100:104]); got != "ca223b8e" {
		t.Errorf("entry crc = %s, want ca223b8e", got)
	}
	must.OK(t, s.Close())
}

func TestRules(t *testing.T) {
	path, m, fork := create(t), tree(20, "leaf-"), tree(20, "fork-")
	s := open(t, path, m)
	first, err := s.Sign(checkpoint(m, 7), nil, 1795000000)
	must.OK(t, err)
	foreign := checkpoint(m, 8)
	foreign.Origin = "ward.example/ffff"
	refused := []struct {
		name  string
		cp    note.Checkpoint
		proof []merkle.Hash
	}{
		{"smaller size", checkpoint(m, 6), nil},
		{"size zero", note.Checkpoint{Origin: origin, Root: merkle.Empty()}, nil},
		{"same size, other root", checkpoint(fork, 7), nil},
		{"larger, without a proof", checkpoint(m, 9), nil},
		{"larger, of a fork with the fork's proof", checkpoint(fork, 9), proof(t, fork, 7, 9)},
		{"larger, proof of another size", checkpoint(m, 9), proof(t, m, 7, 10)},
		{"another ledger", foreign, proof(t, m, 7, 8)},
	}
	for _, tt := range refused {
		if _, err := s.Sign(tt.cp, tt.proof, 1795000001); !errors.Is(err, ErrRefused) {
			t.Errorf("%s: %v, want ErrRefused", tt.name, err)
		}
	}
	again, err := s.Sign(checkpoint(m, 7), nil, 1795000099)
	if err != nil || again != first {
		t.Errorf("resend = %v, %v, want the stored line with its old time", again, err)
	}
	if _, err := s.Sign(checkpoint(m, 9), proof(t, m, 7, 9), 1795000002); err != nil {
		t.Errorf("extension: %v", err)
	}
	must.OK(t, s.Close())
	s = open(t, path, m)
	if _, err := s.Sign(checkpoint(m, 8), nil, 1795000003); !errors.Is(err, ErrRefused) {
		t.Errorf("smaller size after a restart: %v, want ErrRefused", err)
	}
	if got := s.Last(); got.Size != 9 || got.Time != 1795000002 {
		t.Errorf("last = %+v, want size 9 at 1795000002", got)
	}
}

// journal is a journal of two entries, sizes 7 and 9.
func journal(t *testing.T) []byte {
	t.Helper()
	_, path := signed(t, tree(20, "leaf-"), 7, 9)
	return testkit.Read(t, path)
}

// TestLastDoesNotWait checks that Last does not wait for the journal's fsync, because the ledger
// calls it under its own lock.
func TestLastDoesNotWait(t *testing.T) {
	s, _ := signed(t, tree(5, "leaf-"), 3)
	s.mu.Lock() // as Sign does while it writes
	defer s.mu.Unlock()
	last := make(chan Entry, 1)
	go func() { last <- s.Last() }()
	select {
	case e := <-last:
		if e.Size != 3 {
			t.Errorf("last size %d while another is signed, want 3", e.Size)
		}
	case <-time.After(10 * time.Second):
		t.Error("Last waits for a signature that is being written")
	}
}

func TestTornTail(t *testing.T) {
	data := journal(t)
	path := filepath.Join(t.TempDir(), "signer.journal")
	for n := headerSize; n <= len(data); n += 4 {
		if n < len(data) && data[n] == 0 {
			continue // padding with zeros would restore the original bytes
		}
		for _, zeros := range []int{0, 7, 300} {
			torn := (n - headerSize) % entrySize
			s, err := openBytes(t, path, append(bytes.Clone(data[:n]), make([]byte, zeros)...))
			if torn != 0 && zeros == 300 { // half an entry, then zeros: not a torn write
				if !damaged(err, path) {
					t.Errorf("%d bytes and zeros: %v, want damage", n, err)
				}
				continue
			}
			if torn != 0 && torn+zeros >= entrySize { // the same, shorter
				continue
			}
			if err != nil {
				t.Fatalf("%d bytes and %d zeros: %v", n, zeros, err)
			}
			want := []uint64{0, 7, 9}[(n-headerSize)/entrySize]
			if got := s.Last().Size; got != want {
				t.Errorf("%d bytes: last size = %d, want %d", n, got, want)
			}
			info, err := os.Stat(path)
			if err := errors.Join(err, s.Close()); err != nil || info.Size() != int64(n-torn) {
				t.Errorf("%d bytes: file has %d after opening, want %d", n, info.Size(), n-torn)
			}
		}
	}
}

// TestEveryByte flips each byte: the journal is refused, or, in a torn-looking
// tail, never.
func TestEveryByte(t *testing.T) {
	data := journal(t)
	path := filepath.Join(t.TempDir(), "signer.journal")
	for i := range data {
		bad := bytes.Clone(data)
		bad[i] ^= 0x40
		if _, err := openBytes(t, path, bad); !damaged(err, path) {
			t.Fatalf("byte %d: %v, want a damage error of %s", i, err, path)
		}
	}
}

func TestForeignJournal(t *testing.T) {
	m := tree(20, "leaf-")
	_, path := signed(t, m, 7, 9)
	id, k := identity()
	other := id
	other.Instance[0] ^= 1
	otherKey := fsmtest.CosignKey("verifier/v2")
	foreign := id
	foreign.Cosigner = note.NewCosigner(origin, "v2", otherKey.Public().(ed25519.PublicKey))
	renamed := id
	renamed.Origin = "ward.example/ffff"
	tests := []struct {
		name string
		id   Identity
		key  ed25519.PrivateKey
		root func(uint64) (merkle.Hash, error)
	}{
		{"another instance", other, k, roots(m)},
		{"another key", foreign, otherKey, roots(m)},
		{"another origin", renamed, k, roots(m)},
		{"key and roster differ", id, otherKey, roots(m)},
		{"ledger shorter than signed", id, k, roots(tree(8, "leaf-"))},
		{"ledger of other leaves", id, k, roots(tree(20, "fork-"))},
	}
	for _, tt := range tests {
		if s, err := Open(path, tt.id, tt.key, tt.root); err == nil {
			t.Errorf("%s: opened, last size %d", tt.name, s.Last().Size)
		}
	}
	if err := Create(path, id); err == nil {
		t.Error("an existing journal was created again")
	}
}

// TestForgedEntry checks that an entry with a valid checksum but an invalid
// signature is refused, as is a journal whose sizes do not increase.
func TestForgedEntry(t *testing.T) {
	id, k := identity()
	m := tree(20, "leaf-")
	path := filepath.Join(t.TempDir(), "signer.journal")
	for _, tt := range []struct {
		name   string
		size   uint64 // behind 9
		signed bool
	}{{"an entry that nobody signed", 12, false}, {"a smaller size", 8, true}, {"a size again", 9, true}} {
		e := Entry{Size: tt.size, Root: checkpoint(m, tt.size).Root, Time: 1795000002}
		if tt.signed {
			e.Sig = note.Cosign(id.Cosigner, k, checkpoint(m, tt.size), e.Time).Sig
		}
		if _, err := openBytes(t, path, append(journal(t), e.marshal()...)); !damaged(err, path) {
			t.Errorf("%s: %v, want a damage error", tt.name, err)
		}
	}
}

// TestRead gives the last entry without a ledger beside the journal.
func TestRead(t *testing.T) {
	id, _ := identity()
	_, path := signed(t, tree(20, "leaf-"), 7, 9)
	if e, err := Read(path, id); err != nil || e.Size != 9 || e.Time != 1795000001 {
		t.Errorf("last entry %+v, %v; want size 9 at 1795000001", e, err)
	}
	testkit.Write(t, path, encodeHeader(id)[:headerSize-1])
	if _, err := Read(path, id); !damaged(err, path) {
		t.Errorf("half a header: %v, want a damage error", err)
	}
}

// TestBrokenDisk checks that nothing more is signed after a failed write.
func TestBrokenDisk(t *testing.T) {
	path, m := create(t), tree(20, "leaf-")
	s := open(t, path, m)
	must.OK(t, s.file.Close())
	if l, err := s.Sign(checkpoint(m, 7), nil, 1); !errors.Is(err, ErrBroken) || l.Sig != [64]byte{} {
		t.Errorf("sign on a closed file: %v, want ErrBroken and no line", err)
	}
	if _, err := s.Sign(checkpoint(m, 7), nil, 1); !errors.Is(err, ErrBroken) {
		t.Errorf("second try: %v, want ErrBroken", err)
	}
}

// TestTailThatStays checks that nothing is written after a torn tail that could
// not be truncated.
func TestTailThatStays(t *testing.T) {
	f, err := os.Open(create(t)) // for reading only
	must.OK(t, err)
	defer f.Close()
	id, _ := identity()
	size := len(encodeHeader(id))
	if err := truncateTail(f, size-1, size); err == nil {
		t.Error("a tail was cut off a file that is open for reading")
	}
	if err := truncateTail(f, size, size); err != nil {
		t.Errorf("without a tail: %v", err)
	}
}

// TestClosed checks that a closed signer returns no cosignature, not even a
// stored one.
func TestClosed(t *testing.T) {
	m := tree(7, "leaf-")
	s, _ := signed(t, m, 7)
	must.OK(t, s.Close())
	if l, err := s.Sign(checkpoint(m, 7), nil, 1); !errors.Is(err, ErrBroken) || l.Sig != [64]byte{} {
		t.Errorf("sign after Close: %v, want ErrBroken and no line", err)
	}
}

// TestMissingJournal checks that a missing journal is treated as neither empty nor damaged.
func TestMissingJournal(t *testing.T) {
	id, k := identity()
	path := filepath.Join(t.TempDir(), "signer.journal")
	if s, err := Open(path, id, k, roots(tree(7, "leaf-"))); !errors.Is(err, fs.ErrNotExist) || s != nil {
		t.Errorf("Open: %v, want %v", err, fs.ErrNotExist)
	}
	if _, err := Read(path, id); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Read: %v, want %v", err, fs.ErrNotExist)
	}
}

func FuzzJournal(f *testing.F) {
	id, k := identity()
	m := tree(20, "leaf-")
	data := encodeHeader(id)
	f.Add(bytes.Clone(data))
	l := note.Cosign(id.Cosigner, k, checkpoint(m, 7), 1795000000)
	e := Entry{Size: 7, Root: checkpoint(m, 7).Root, Time: 1795000000, Sig: l.Sig}
	data = append(data, e.marshal()...)
	f.Add(data)
	f.Add(data[:150])
	f.Fuzz(func(t *testing.T, data []byte) {
		p, err := parseJournal("journal", id, data, 0)
		if err != nil {
			return
		}
		if p.validLen > len(data) || (p.validLen-headerSize)%entrySize != 0 {
			t.Errorf("good = %d of %d bytes", p.validLen, len(data))
		}
		if p.last.Size != 0 && p.last != e {
			t.Errorf("an entry nobody signed was accepted: %+v", p.last)
		}
	})
}
