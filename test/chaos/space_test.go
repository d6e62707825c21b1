//go:build e2e && linux

package chaos

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"statnet/test/must"
	"statnet/test/testkit"
)

// TestFullDisk runs three verifiers on disks of their own, 6 MB each, and
// fills one: a follower's, then the leader's. The full one halts and says so, the
// others go on; with more room it comes back.
func TestFullDisk(t *testing.T) {
	parallel(t)
	if !testkit.Inside(t, 0) {
		return
	}
	for _, who := range []string{"follower", "leader"} {
		t.Run(who, func(t *testing.T) { fillDisk(t, who) })
	}
}

// fillDisk fills one verifier's disk while others write.
func fillDisk(t *testing.T, who string) {
	dir := t.TempDir()
	for _, id := range []string{"v1", "v2", "v3"} {
		path := filepath.Join(dir, id)
		must.OK(t, os.Mkdir(path, 0o700))
		if err := syscall.Mount("tmpfs", path, "tmpfs", 0, "size=6m"); err != nil {
			t.Fatalf("mount tmpfs: %v", err)
		}
		t.Cleanup(func() { _ = syscall.Unmount(path, syscall.MNT_DETACH) })
	}
	c := newClusterIn(t, three, dir)
	c.start()
	w := c.write(2)
	w.more(30)
	c.eventually("acknowledgements", w.allIn)
	victim := c.leader()
	if who == "follower" {
		victim = c.others(victim)[0]
	}
	ballast := filepath.Join(dir, victim, "ballast")
	fill(t, ballast)
	c.eventually("halt of the full verifier", func() bool {
		w.more(1)
		return c.ended(victim)
	})
	c.gone(victim)
	if log := c.log(victim); !strings.Contains(log, "no space left on device") || !strings.Contains(log, filepath.Join(dir, victim)) {
		t.Errorf("%s halted without naming the file and the reason:\n%s", victim, log)
	}
	start := time.Now()
	w.more(30)
	c.eventually("acknowledgements without it", w.allIn)
	served := time.Since(start)
	must.OK(t, os.Remove(ballast))
	c.start(victim)
	acked := w.end()
	c.check(acked)
	r, _ := c.agree()
	c.eventually("checkpoint with all three", func() bool {
		s, err := c.status(victim)
		return err == nil && s.Status.Cosigned+2 >= r.Status.Size
	})
	t.Logf("full disk of the %s: it halted, 30 acknowledgements without it within %v, back with %d of %d records", who, served, len(acked), len(acked))
}

// fill writes zeros until nothing fits any more.
func fill(t *testing.T, path string) {
	t.Helper()
	f, err := os.Create(path)
	must.OK(t, err)
	defer f.Close()
	for _, n := range []int{64 << 10, 512} {
		for block := make([]byte, n); ; {
			if _, err = f.Write(block); err != nil {
				break
			}
		}
	}
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("fill %s: %v, want no space", path, err)
	}
}
