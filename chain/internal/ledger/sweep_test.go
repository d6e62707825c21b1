package ledger_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/record"
	"statnet/internal/disk"
	"statnet/test/level"
	"statnet/test/must"
)

// TestSweepOfALedger damages a ledger that counts as large and as closed in order. It then starts, reads, appends and
// starts again. No result may be wrong, and a start after damage must either refuse the file or meet no damage again.
// An outcome with capitals fails the test.
func TestSweepOfALedger(t *testing.T) {
	level.SkipUnlessLong(t, "opens a ledger after 2,000 kinds of damage")
	const large, later = 64<<20 + 1, 5
	src := ledgertest.Tallied(t, 1)
	for len(src.Leaves) < 600 {
		src.Cut(300_000)
	}
	old, path, size := len(src.Leaves)-later, filepath.Join(t.TempDir(), "ledger.db"), os.Getpagesize()
	open := func() (*ledger.Ledger, error) {
		return ledger.Open(path, disk.OpenLogAfterCut, src.Leaves[0], src.Cluster, ledger.RealState)
	}
	l, err := open()
	must.OK(t, err)
	for i := 1; i < old; i++ {
		if i == old-3 {
			l.SaveStateAt = 0
		}
		ledgertest.Extend(t, l, src.Leaves[i])
	}
	var used int64
	must.OK(t, l.DB.View(func(tx *bolt.Tx) error { used = tx.Size(); return nil }))
	must.OK(t, errors.Join(os.Truncate(path, large), l.Close()))
	files := map[string][]byte{}
	statePath := strings.TrimSuffix(path, ".db") + ".state"
	for _, name := range []string{path, path + ".check", statePath} {
		files[name], err = os.ReadFile(name)
		must.OK(t, err)
	}
	files[path] = bytes.Clone(files[path][:used])
	var cmds [][]byte
	for _, leaf := range src.Leaves {
		cmd, _ := record.Command(leaf)
		cmds = append(cmds, cmd)
	}

	use := func(l *ledger.Ledger) string {
		if err := l.DB.Update(func(tx *bolt.Tx) error {
			return errors.Join(l.ReplayLeaves(tx, src.Leaves[l.Tree.Size():]...), l.PutHead(tx))
		}); err != nil {
			return "found in use"
		}
		if l.Tree.Root() != src.Tree.Root() || l.State.Digest() != src.State.Digest() {
			return "WRONG state"
		}
		got, err := l.Entries(0, len(src.Leaves))
		if err != nil {
			return "found in use"
		}
		outcome := "no effect"
		for i, leaf := range src.Leaves {
			if i >= len(got) || !bytes.Equal(got[i], leaf) {
				return "WRONG leaf"
			}
			if at, ok := l.FindLeaf(cmds[i]); ok && at != uint64(i) {
				return "WRONG index"
			} else if !ok {
				outcome = "a repeated record is not recognised"
			}
			if i%16 != 0 {
				continue
			}
			if root, err := l.Root(uint64(i + 1)); err == nil && root != ledgertest.RootAt(t, &src.Tree, uint64(i+1)) {
				return "WRONG root"
			}
		}
		if l.DB.Damage() != nil {
			return "found in use"
		}
		return outcome
	}
	try := func(file string, harm func([]byte)) (outcome string) {
		defer func() {
			if r := recover(); r != nil {
				outcome = fmt.Sprint("PANIC ", r)
			}
		}()
		for name, data := range files {
			if data = bytes.Clone(data); name == file {
				harm(data)
			}
			must.OK(t, os.WriteFile(name, data, 0o600))
		}
		must.OK(t, os.Truncate(path, large))
		for range 2 {
			l, err := open()
			if err != nil && ledgertest.DamagedFile(err) == "" {
				return outcome + "REFUSED without the remedy: " + err.Error()
			} else if err != nil {
				return outcome + "no start"
			}
			now := use(l)
			must.OK(t, l.Close())
			if now != "found in use" {
				return outcome + now
			}
			outcome += now + ", then "
		}
		return "ENDLESS"
	}
	sweep := func(name string, n int, trial func(i int) string) {
		counts := map[string]int{}
		for i := range n {
			counts[trial(i)]++
		}
		for outcome, n := range counts {
			if t.Logf("%s: %4d %s", name, n, outcome); outcome != strings.ToLower(outcome) {
				t.Fail()
			}
		}
	}
	r := rand.New(rand.NewPCG(1, 2))
	flip := func(b []byte) { b[r.IntN(len(b))] ^= 1 << r.IntN(8) }
	pages := int(used) / size
	sweep("a flipped bit", 1000, func(int) string { return try(path, flip) })
	sweep("a flipped bit in a page's first 96 bytes", 1000, func(int) string {
		return try(path, func(b []byte) { flip(b[r.IntN(pages)*size:][:96]) })
	})
	sweep("a zeroed page", pages, func(i int) string { return try(path, func(b []byte) { clear(b[i*size:][:size]) }) })
	sweep("ledger.state", 30, func(int) string { return try(statePath, flip) })
	sweep("the mark", 30, func(int) string { return try(path+".check", flip) })
}
