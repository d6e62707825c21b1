package raftstore

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"statnet/internal/disk"
	"statnet/test/must"
)

// open is a new store with these entries.
func open(t *testing.T, logs ...*raft.Log) *Store {
	t.Helper()
	s, err := Open(filepath.Join(t.TempDir(), "raft.db"))
	if err == nil {
		t.Cleanup(func() { _ = s.Close() })
		err = s.StoreLogs(logs)
	}
	must.OK(t, err)
	return s
}

func entries(from, to uint64) []*raft.Log {
	var out []*raft.Log
	for i := from; i <= to; i++ {
		out = append(out, &raft.Log{Index: i, Term: 2, Data: fmt.Appendf(nil, "entry %d", i), AppendedAt: time.Unix(1795000000, 0).UTC()})
	}
	return out
}

func TestKnownEntry(t *testing.T) {
	const want = "a73cc14f" + "0000000000000007" + "0000000000000002" + "00" + "18e91efd5bd38000" + "00000000" + "616263"
	l := raft.Log{Index: 7, Term: 2, Data: []byte("abc"), AppendedAt: time.Unix(1795000000, 0)}
	got, err := encodeEntry(&l)
	if err != nil || hex.EncodeToString(got) != want {
		t.Errorf("entry = %x, %v, want %s", got, err, want)
	}
}

func TestLogStore(t *testing.T) {
	s := open(t)
	if first, last := index(t, s.FirstIndex), index(t, s.LastIndex); first != 0 || last != 0 {
		t.Errorf("empty store = %d to %d, want 0, 0", first, last)
	}
	must.OK(t, s.StoreLogs(entries(1, 10)))
	var l raft.Log
	if err := s.GetLog(11, &l); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("absent entry: %v, want ErrLogNotFound", err)
	}
	want := raft.Log{Index: 12, Term: 9, Type: raft.LogConfiguration, Data: []byte("d"), Extensions: []byte("ext")}
	must.OK(t, errors.Join(s.StoreLogs(entries(11, 11)), s.StoreLog(&want), s.GetLog(12, &l)))
	if fmt.Sprint(l) != fmt.Sprint(want) {
		t.Errorf("entry = %v, want %v", l, want)
	}
	must.OK(t, errors.Join(s.DeleteRange(1, 4), s.DeleteRange(9, 12)))
	if first, last := index(t, s.FirstIndex), index(t, s.LastIndex); first != 5 || last != 8 {
		t.Errorf("after deletions = %d to %d, want 5, 8", first, last)
	}
	if !s.IsMonotonic() {
		t.Error("store says it allows gaps")
	}
	if err := s.StoreLog(&raft.Log{Index: 9, Data: make([]byte, MaxEntry+1)}); err == nil {
		t.Error("an entry over the limit was stored")
	}
}

func index(t *testing.T, f func() (uint64, error)) uint64 {
	t.Helper()
	i, err := f()
	must.OK(t, err)
	return i
}

func TestStableStore(t *testing.T) {
	s := open(t)
	// raft compares this text, not an error value.
	if _, err := s.Get([]byte("CurrentTerm")); err == nil || err.Error() != "not found" {
		t.Errorf("absent key: %v, want exactly \"not found\"", err)
	}
	if _, err := s.GetUint64([]byte("CurrentTerm")); err == nil || err.Error() != "not found" {
		t.Errorf("absent number: %v, want exactly \"not found\"", err)
	}
	must.OK(t, errors.Join(s.SetUint64([]byte("CurrentTerm"), 7), s.Set([]byte("LastVoteCand"), []byte("v2"))))
	term, err1 := s.GetUint64([]byte("CurrentTerm"))
	vote, err2 := s.Get([]byte("LastVoteCand"))
	if term != 7 || string(vote) != "v2" || err1 != nil || err2 != nil {
		t.Errorf("stable = %d, %q, %v, %v, want 7, v2", term, vote, err1, err2)
	}
	if _, err := s.GetUint64([]byte("LastVoteCand")); err == nil {
		t.Error("two bytes were read as a number")
	}
}

// TestAppliedCannotBeReplaced reproduces the attack in which a leader with a
// higher term makes an honest follower delete applied entries.
func TestAppliedCannotBeReplaced(t *testing.T) {
	s := open(t, entries(1, 51)...)
	s.Applied(47)
	for _, from := range []uint64{4, 47} {
		if err := s.DeleteRange(from, 51); !errors.Is(err, ErrRewrite) {
			t.Errorf("delete %d to 51, 47 applied: %v, want ErrRewrite", from, err)
		}
	}
	if err := s.StoreLogs(entries(47, 47)); !errors.Is(err, ErrRewrite) {
		t.Errorf("store 47 again: %v, want ErrRewrite", err)
	}
	if last := index(t, s.LastIndex); last != 51 {
		t.Errorf("last entry = %d, want 51", last)
	}
	if err := s.DeleteRange(48, 51); err != nil {
		t.Errorf("delete what is not applied: %v", err)
	}
	if err := s.DeleteRange(1, 20); err != nil {
		t.Errorf("compaction: %v", err)
	}
	s.AllowReset(46)
	if err := s.DeleteRange(21, 47); !errors.Is(err, ErrRewrite) {
		t.Errorf("reset after a snapshot that ends before what is applied: %v, want ErrRewrite", err)
	}
	s.AllowReset(47)
	if err := s.DeleteRange(21, 47); err != nil {
		t.Errorf("reset after a snapshot: %v", err)
	}
	must.OK(t, errors.Join(s.StoreLogs(entries(48, 50))))
	s.Applied(50)
	if err := s.DeleteRange(48, 50); !errors.Is(err, ErrRewrite) {
		t.Errorf("second reset: %v, want ErrRewrite", err)
	}
}

// TestJoinedBySnapshot checks that AllowReset expires by itself, because Raft
// deletes nothing from an empty log after a snapshot.
func TestJoinedBySnapshot(t *testing.T) {
	s := open(t)
	s.Applied(20000)
	s.AllowReset(20000)
	must.OK(t, s.StoreLogs(entries(20001, 20050)))
	s.Applied(20047)
	for _, from := range []uint64{20001, 20004} {
		if err := s.DeleteRange(from, 20050); !errors.Is(err, ErrRewrite) {
			t.Errorf("delete %d to 20050, 20047 applied: %v, want ErrRewrite", from, err)
		}
	}
}

// TestAppliedGrows checks that the applied index never decreases, although Raft replays smaller
// indexes at start.
func TestAppliedGrows(t *testing.T) {
	s := open(t)
	for _, tt := range [][2]uint64{{5, 5}, {3, 5}, {5, 5}, {6, 6}} {
		if s.Applied(tt[0]); s.AppliedIndex() != tt[1] {
			t.Errorf("guard %d after %d was applied, want %d", s.AppliedIndex(), tt[0], tt[1])
		}
	}
}

// TestLargestEntry checks that an entry of 1 MiB is stored and found again at the next start.
func TestLargestEntry(t *testing.T) {
	s := open(t, &raft.Log{Index: 1, Data: make([]byte, MaxEntry-3), Extensions: []byte("ext")})
	err := s.Close()
	if err == nil {
		s, err = Open(s.path)
	}
	must.OK(t, err)
	defer s.Close()
	var l raft.Log
	if err := s.GetLog(1, &l); err != nil || len(l.Data) != MaxEntry-3 || string(l.Extensions) != "ext" || !l.AppendedAt.IsZero() {
		t.Errorf("%d bytes, extensions %q, time %v, %v", len(l.Data), l.Extensions, l.AppendedAt, err)
	}
	if err := s.StoreLog(&raft.Log{Index: 2, Data: make([]byte, MaxEntry-2), Extensions: []byte("ext")}); err == nil {
		t.Error("a byte more was stored")
	}
}

// TestForgedEntry covers entries that have a valid checksum but that encodeEntry never writes.
func TestForgedEntry(t *testing.T) {
	good, err := encodeEntry(&raft.Log{Index: 7, Term: 2, Data: []byte("abc")})
	must.OK(t, err)
	for name, edit := range map[string]func([]byte) []byte{
		"as it was":                func(b []byte) []byte { return b },
		"extensions to the end":    func(b []byte) []byte { b[32] = 3; return b },
		"extensions beyond it":     func(b []byte) []byte { b[32] = 4; return b },
		"a time before 1970":       func(b []byte) []byte { b[21] = 0x80; return b }, // of a leader's clock
		"the last time there is":   func(b []byte) []byte { binary.BigEndian.PutUint64(b[21:], math.MaxInt64); return b },
		"nothing behind its head":  func(b []byte) []byte { return b[:entryHead] },
		"a byte less than a head":  func(b []byte) []byte { return b[:entryHead-1] },
		"more than an entry holds": func(b []byte) []byte { return append(b, make([]byte, MaxEntry)...) },
	} {
		b := edit(bytes.Clone(good))
		binary.BigEndian.PutUint32(b, crc32.Checksum(b[4:], castagnoli))
		var l raft.Log
		want := name == "as it was" || name == "extensions to the end" || name == "nothing behind its head" || strings.Contains(name, "time")
		if err := decodeEntry(7, b, &l); (err == nil) != want {
			t.Errorf("%s: %v, want it read: %v", name, err, want)
		}
	}
}

// TestDamageIsNamed edits values behind the store's back.
func TestDamageIsNamed(t *testing.T) {
	edit := func(bucket string, k []byte, f func([]byte) []byte) func(*bolt.Tx) error {
		return func(tx *bolt.Tx) error {
			b := tx.Bucket([]byte(bucket))
			v := f(bytes.Clone(b.Get(k)))
			if v == nil {
				return b.Delete(k)
			}
			return b.Put(k, v)
		}
	}
	flip := func(v []byte) []byte { v[len(v)-1] ^= 1; return v }
	tests := []struct {
		name string
		edit func(*bolt.Tx) error
	}{
		{"flipped entry", edit("log", key(3), flip)},
		{"cut entry", edit("log", key(3), func(v []byte) []byte { return v[:20] })},
		{"missing entry", edit("log", key(3), func([]byte) []byte { return nil })},
		{"entry under another index", func(tx *bolt.Tx) error {
			b := tx.Bucket([]byte("log"))
			return b.Put(key(3), bytes.Clone(b.Get(key(4))))
		}},
		{"short key", edit("log", []byte("x"), func([]byte) []byte { return []byte("y") })},
		{"flipped vote", edit("stable", []byte("LastVoteTerm"), flip)},
		{"vote without a checksum", edit("stable", []byte("LastVoteTerm"), func(v []byte) []byte { return v[:3] })},
		{"vote under another key", func(tx *bolt.Tx) error {
			b := tx.Bucket([]byte("stable"))
			return b.Put([]byte("CurrentTerm"), bytes.Clone(b.Get([]byte("LastVoteTerm"))))
		}},
	}
	for _, tt := range tests {
		s := open(t, entries(1, 5)...)
		must.OK(t, errors.Join(s.SetUint64([]byte("LastVoteTerm"), 4), s.db.Update(tt.edit), s.Close()))
		var damage *disk.DamageError
		if _, err := Open(s.path); !errors.As(err, &damage) || damage.File != s.path {
			t.Errorf("%s: %v, want a damage error of %s", tt.name, err, s.path)
		}
	}
}

func TestWriteErrorIsReported(t *testing.T) {
	s := open(t)
	var got []error
	s.OnWriteError(func(err error) { got = append(got, err) })
	s.Applied(1)
	if err := s.StoreLogs(entries(1, 1)); !errors.Is(err, ErrRewrite) || len(got) != 0 {
		t.Errorf("refused here: %v, reported %v; the disk is not to blame", err, got)
	}
	must.OK(t, errors.Join(s.StoreLogs(entries(2, 5)), s.db.Close()))
	if err := s.StoreLogs(entries(6, 6)); err == nil || len(got) != 1 {
		t.Errorf("write to a closed file: %v, reported %v", err, got)
	}
	if err := s.Set([]byte("LastVoteCand"), []byte("v2")); err == nil || len(got) != 2 {
		t.Errorf("vote in a closed file: %v, reported %v", err, got)
	}
	s.Applied(9)
	if err := s.StoreLogs(entries(6, 6)); err == nil {
		t.Error("write to a closed file succeeded")
	}
}

func FuzzEntry(f *testing.F) {
	b, err := encodeEntry(&raft.Log{Index: 7, Term: 2, Data: []byte("abc"), Extensions: []byte("e"), AppendedAt: time.Unix(1795000000, 0)})
	must.OK(f, err)
	f.Add(b)
	f.Add(b[:entryHead])
	f.Fuzz(func(t *testing.T, data []byte) {
		var l raft.Log
		if err := decodeEntry(7, data, &l); err != nil {
			return
		}
		if again, err := encodeEntry(&l); err != nil || !bytes.Equal(again, data) {
			t.Errorf("accepted %x, encodes as %x, %v", data, again, err)
		}
	})
}

// TestClosedStore checks that a closed store returns errors and does not look
// like an empty log.
func TestClosedStore(t *testing.T) {
	s := open(t)
	must.OK(t, errors.Join(s.StoreLogs(entries(1, 3)), s.SetUint64([]byte("term"), 2), s.Close()))
	for name, call := range map[string]func() error{
		"FirstIndex":  func() error { _, err := s.FirstIndex(); return err },
		"LastIndex":   func() error { _, err := s.LastIndex(); return err },
		"GetLog":      func() error { return s.GetLog(1, new(raft.Log)) },
		"StoreLog":    func() error { return s.StoreLog(entries(4, 4)[0]) },
		"DeleteRange": func() error { return s.DeleteRange(1, 1) },
		"Set":         func() error { return s.SetUint64([]byte("term"), 3) },
		"GetUint64":   func() error { _, err := s.GetUint64([]byte("term")); return err },
	} {
		if err := call(); err == nil || errors.Is(err, raft.ErrLogNotFound) {
			t.Errorf("%s of a closed store: %v, want an error", name, err)
		}
	}
}
