package answers_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"statnet/chain/answers"
	"statnet/chain/record"
	"statnet/test/must"
	"statnet/test/testkit"
)

// bytesRead returns how much this process has read so far.
func bytesRead(t *testing.T) (n int) {
	_, err := fmt.Sscanf(string(testkit.Read(t, "/proc/self/io")), "rchar: %d", &n)
	must.OK(t, err)
	return n
}

func descriptors(t *testing.T) int {
	all, err := filepath.Glob("/proc/self/fd/*")
	must.OK(t, err)
	return len(all)
}

// A verifier asks for, adds and later reads each answer of several queries at once, while auditors
// read old ones. That must cost as much after a day of the watch's queries as at its start.
func TestAQueryCostsTheSameAfterADay(t *testing.T) {
	const gateways, size = 50, 16 << 10
	running := []record.Hash{{2, 0}, {2, 1}, {2, 2}}
	for _, earlier := range []int{0, 96} {
		s, opened := open(t, t.TempDir(), nil), descriptors(t)
		for i := range earlier {
			add(t, s, record.Hash{1, byte(i)}, items[0])
		}
		before := bytesRead(t)
		for i := range gateways {
			must.Equal(t, s.Has(record.Hash{1, byte(i)}, items[0].ID()), earlier > 0)
			for _, query := range running {
				item := answers.Item{Leaf: []byte{byte(i)}, Blobs: [][]byte{make([]byte, size)}}
				must.Equal(t, s.Has(query, item.ID()), false)
				add(t, s, query, item)
				_, err := s.Get(query, item.ID())
				must.OK(t, err)
			}
		}
		if times := (bytesRead(t) - before) / (len(running) * gateways * size); times != 1 {
			t.Errorf("after %d queries, the store has read the answers %d times, want once", earlier, times)
		}
		if kept := descriptors(t) - opened; kept > 64 {
			t.Errorf("after %d queries, the store keeps %d files open, want at most 64", earlier, kept)
		}
	}
}
