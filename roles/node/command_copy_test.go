package node_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sync/errgroup"

	"statnet/chain"
	"statnet/internal/disk"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
)

// readAll reads the ledger as a command does, and returns its size and the number of leaves fetched.
func readAll(t *testing.T, n *node.Node) (size, fetched uint64) {
	t.Helper()
	must.OK(t, n.Read(t.Context(), func(f *chain.Follower) error {
		size, fetched = f.Size(), f.Fetched()
		return nil
	}))
	return size, fetched
}

func TestCommandsKeepTheirCopy(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for real connections")
	}
	t.Parallel()
	w, _ := running(t)
	for id, name := range map[string]string{"op-1": "ledger.db", "dr-a": "commands.db"} {
		n := open(t, w, id)
		file := filepath.Join(n.Config.DataDir, name)
		first, _ := readAll(t, n)
		t.Run(id+"/a second command fetches only what is new", func(t *testing.T) {
			size, fetched := readAll(t, n)
			must.Equal(t, fetched <= size-first, true)
		})
		t.Run(id+"/concurrent commands take turns", func(t *testing.T) {
			var all errgroup.Group
			for range 4 {
				other := open(t, w, id)
				all.Go(func() error { return other.Read(t.Context(), func(*chain.Follower) error { return nil }) })
			}
			must.OK(t, all.Wait())
		})
		t.Run(id+"/a damaged copy is fetched again", func(t *testing.T) {
			testkit.Write(t, file, make([]byte, 1<<15))
			readAll(t, n)
			size, fetched := readAll(t, n)
			must.Equal(t, fetched <= size-first, true)
		})
		t.Run(id+"/a copy that cannot be opened is not needed", func(t *testing.T) {
			must.OK(t, os.Remove(file))
			must.OK(t, os.MkdirAll(filepath.Join(file, "in the way"), 0o700))
			size, _ := readAll(t, n)
			must.Equal(t, size >= first, true)
		})
	}
}

// TestACommandWorksBesideAQuery reads the ledger while the querier's own copy is open.
func TestACommandWorksBesideAQuery(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for real connections")
	}
	t.Parallel()
	w, _ := running(t)
	query, err := open(t, w, "dr-a").Follower()
	must.OK(t, err)
	defer query.Close()
	size, _ := readAll(t, open(t, w, "dr-a"))
	must.Equal(t, size > 1, true)
}

// TestOneCommandAtATimeOpensTheCopy holds the lock of a command that is still checking the file.
func TestOneCommandAtATimeOpensTheCopy(t *testing.T) {
	t.Parallel()
	n := open(t, write(t, provision.Spec{}), "op-1")
	file := filepath.Join(n.Config.DataDir, "ledger.db")
	unlock, err := disk.Lock(file + ".lock")
	must.OK(t, err)
	defer unlock()
	impatient, cancel := context.WithCancel(t.Context())
	cancel()
	must.Is(t, n.Read(impatient, func(*chain.Follower) error { return nil }), context.Canceled)
	_, err = os.Stat(file)
	must.Is(t, err, os.ErrNotExist)
}
