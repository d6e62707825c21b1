package answers_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"statnet/chain/answers"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

func open(t testing.TB, dir string, room func(int64) error) *answers.Store {
	t.Helper()
	if room == nil {
		room = func(int64) error { return nil }
	}
	s, err := answers.Open(dir, room)
	must.OK(t, err)
	return s
}

var items = []answers.Item{
	{Leaf: []byte("an answer"), Blobs: [][]byte{[]byte("its ciphertext"), []byte("its proof")}},
	{Leaf: []byte("an answer without blobs"), Blobs: [][]byte{}},
	{Leaf: []byte("a share"), Blobs: [][]byte{{}, []byte("after an empty one")}},
}

func add(t *testing.T, s *answers.Store, queryID record.Hash, items ...answers.Item) {
	t.Helper()
	for _, it := range items {
		if err := s.Add(queryID, it); err != nil {
			t.Fatalf("add %q: %v", it.Leaf, err)
		}
	}
}

// holds checks that a query has exactly the items in want.
func holds(t *testing.T, s *answers.Store, queryID record.Hash, want ...answers.Item) {
	t.Helper()
	for _, it := range want {
		if got, err := s.Get(queryID, it.ID()); err != nil {
			t.Errorf("get %q: %v", it.Leaf, err)
		} else if diff := cmp.Diff(it, got); diff != "" {
			t.Errorf("get %q (-want +got):\n%s", it.Leaf, diff)
		}
		if !s.Has(queryID, it.ID()) {
			t.Errorf("Has(%q) = false, want true", it.Leaf)
		}
	}
	if got, err := s.IDs(queryID); err != nil || len(got) != len(want) {
		t.Errorf("%d items, %v; want %d", len(got), err, len(want))
	}
}

func TestWhatIsAddedStays(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "answers")
	s, q := open(t, dir, nil), record.Hash{1}
	holds(t, s, q)
	add(t, s, q, append(items, items...)...)
	holds(t, s, q, items...)
	holds(t, s, record.Hash{2})
	absent := answers.Item{Leaf: []byte("absent")}.ID()
	if _, err := s.Get(q, absent); !errors.Is(err, answers.ErrNotFound) || s.Has(q, absent) {
		t.Errorf("get what is not there: %v, want ErrNotFound", err)
	}
	again := open(t, dir, nil)
	holds(t, again, q, items...)
	if again.Used() != s.Used() {
		t.Errorf("%d bytes used after reopening, want %d", again.Used(), s.Used())
	}
}

func TestQueriesAndDelete(t *testing.T) {
	dir := t.TempDir()
	a, b := record.Hash{0xa}, record.Hash{0xb}
	s := open(t, dir, nil)
	add(t, s, a, items...)
	add(t, s, b, items[0])
	testkit.Write(t, filepath.Join(dir, "notes.txt"), "")
	s = open(t, dir, nil)
	if got, err := s.Queries(); err != nil || !slices.Equal(got, []record.Hash{a, b}) {
		t.Errorf("queries %x, %v; want both", got, err)
	}
	if err := errors.Join(s.Delete(a), s.Delete(a)); err != nil {
		t.Error(err)
	}
	if got, err := s.Queries(); err != nil || !slices.Equal(got, []record.Hash{b}) || s.Used() != open(t, dir, nil).Used() {
		t.Errorf("queries %x, %v, %d bytes used; want the one that is left", got, err, s.Used())
	}
	holds(t, s, a)
}

func TestRoom(t *testing.T) {
	full := errors.New("disk full")
	var left, asked int64
	s := open(t, t.TempDir(), func(n int64) error {
		if asked = n; n > left {
			return full
		}
		return nil
	})
	q := record.Hash{}
	if err := s.Add(q, items[0]); !errors.Is(err, full) || s.Used() != 0 {
		t.Errorf("add: %v, %d bytes used; want %v", err, s.Used(), full)
	}
	left = asked
	if add(t, s, q, items[0]); s.Used() != asked {
		t.Errorf("%d bytes used, want the %d asked for", s.Used(), asked)
	}
	left = 0
	add(t, s, q, items[0]) // it is known
	holds(t, s, q, items[0])
}

// TestDamageOfAnyByte checks that a damaged item is never returned, that a good copy can be added
// again, and that the neighbouring items survive.
func TestDamageOfAnyByte(t *testing.T) {
	dir, q := t.TempDir(), record.Hash{}
	s := open(t, dir, nil)
	add(t, s, q, items[0])
	first := s.Used()
	add(t, s, q, items[1])
	path := filepath.Join(dir, hex.EncodeToString(q[:]))
	data := testkit.Read(t, path)
	id := items[1].ID()
	for at := first; at < int64(len(data)); at++ {
		flipped := bytes.Clone(data)
		flipped[at] ^= 0x80
		zeros := append(bytes.Clone(data[:at]), make([]byte, int64(len(data))-at+9)...)
		for _, bad := range [][]byte{flipped, data[:at], zeros} {
			for _, running := range []bool{true, false} { // false: it happened while the verifier was off
				testkit.Write(t, path, data)
				s := open(t, dir, nil)
				if running {
					holds(t, s, q, items[:2]...)
				}
				testkit.Write(t, path, bad)
				if got, err := s.Get(q, id); err == nil && !reflect.DeepEqual(got, items[1]) || err != nil && !errors.Is(err, answers.ErrNotFound) {
					t.Fatalf("damage at byte %d: %q, %v", at, got.Leaf, err)
				}
				add(t, s, q, items[1])
				holds(t, s, q, items[:2]...)
				if got, err := open(t, dir, nil).Get(q, items[0].ID()); err != nil || !reflect.DeepEqual(got, items[0]) {
					t.Fatalf("damage at byte %d: the item before it: %v", at, err)
				}
			}
		}
	}
}

// TestTogether has every goroutine add all items in its own order. It is also meant for the race
// detector.
func TestTogether(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir, nil)
	var all []answers.Item
	for i := range 20 {
		all = append(all, answers.Item{Leaf: fmt.Appendf(nil, "answer %d", i), Blobs: [][]byte{make([]byte, 100*i)}})
	}
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			for j := range all {
				it, q := all[(i*5+j)%len(all)], record.Hash{byte(i % 2)}
				if err := s.Add(q, it); err != nil {
					t.Error(err)
				}
				if got, err := s.Get(q, it.ID()); err != nil {
					t.Errorf("get %q: %v", it.Leaf, err)
				} else if diff := cmp.Diff(it, got); diff != "" {
					t.Errorf("get %q (-want +got):\n%s", it.Leaf, diff)
				}
			}
		})
	}
	wg.Wait()
	holds(t, s, record.Hash{0}, all...)
	holds(t, s, record.Hash{1}, all...)
	if again := open(t, dir, nil); again.Used() != s.Used() {
		t.Errorf("%d bytes used, want %d", s.Used(), again.Used())
	}
}

// BenchmarkAdd stores answers of 109 kB, the size of a ciphertext, from many gateways at once.
func BenchmarkAdd(b *testing.B) {
	s := open(b, b.TempDir(), nil)
	var n atomic.Int64
	b.SetBytes(109 << 10)
	b.SetParallelism(16)
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			it := answers.Item{Leaf: fmt.Appendf(nil, "answer %d", n.Add(1)), Blobs: [][]byte{make([]byte, 109<<10)}}
			if err := s.Add(record.Hash{}, it); err != nil {
				b.Error(err)
			}
		}
	})
}

// TestCheck checks that an item must come with the blobs that its record names, in that order.
func TestCheck(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	a, b := []byte("a share"), []byte("its proof")
	share := &record.KeySwitch{QueryID: record.Hash{1}, Aggregate: 1, Share: sha256.Sum256(a), ShareSize: uint64(len(a)), Proof: sha256.Sum256(b), ProofSize: uint64(len(b)), Attempt: record.AttemptTotal}
	leaf := l.Seal("server/s1", share)
	for _, tt := range []struct {
		name  string
		item  answers.Item
		right bool
	}{
		{"both", answers.Item{Leaf: leaf, Blobs: [][]byte{a, b}}, true},
		{"none", answers.Item{Leaf: leaf}, false},
		{"one more", answers.Item{Leaf: leaf, Blobs: [][]byte{a, b, b}}, false},
		{"another order", answers.Item{Leaf: leaf, Blobs: [][]byte{b, a}}, false},
		{"no record", answers.Item{Leaf: a}, false},
	} {
		if err := tt.item.Check(); (err == nil) != tt.right {
			t.Errorf("%s: %v, want it right: %t", tt.name, err, tt.right)
		}
	}
}
