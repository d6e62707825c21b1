package ble

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"statnet/lab/radio"
	"statnet/test/must"
)

// connected is a gateway that hears all three patches, and whose processes a test disturbs. The
// fault is not played yet.
func connected(t *testing.T, cfg radio.Config) *gateway {
	t.Helper()
	radio := newRadio(t, cfg)
	g := startGateway(t, radio)
	g.await(t, "all patches connected", 10*time.Second, func() bool { return g.connections() == 3 })
	return g
}

func (g *gateway) connections() (n int64) {
	for _, p := range g.radio.Patches {
		n += p.Counts().Connections
	}
	return n
}

// await polls a condition that depends on other processes. The time limit is enforced only in a full
// run, because other runs share the machine.
func (g *gateway) await(t *testing.T, what string, most time.Duration, is func() bool) time.Duration {
	t.Helper()
	start := time.Now()
	if most = length(most, patience); !until(t.Context(), most, is) {
		t.Fatalf("not within %v: %s", most, what)
	}
	return time.Since(start)
}

// child is the process ID of the gateway's radio child.
func (g *gateway) child(t *testing.T) int {
	t.Helper()
	tasks, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", g.cmd.Process.Pid))
	must.OK(t, err)
	for _, task := range tasks {
		b, _ := os.ReadFile(task)
		for _, f := range strings.Fields(string(b)) {
			if pid, err := strconv.Atoi(f); err == nil {
				return pid
			}
		}
	}
	t.Skip("this kernel does not list the children of a process")
	return 0
}

// TestStoppedChildIsReplaced: a child that hangs is killed within 4 s.
func TestStoppedChildIsReplaced(t *testing.T) {
	t.Parallel()
	g := connected(t, radio.Config{})
	must.OK(t, syscall.Kill(g.child(t), syscall.SIGSTOP))
	took := g.await(t, "another child", 6*time.Second, func() bool { return g.radio.Air.Counts().Sessions == 2 })
	if isFull() && took > 4*time.Second {
		t.Errorf("replaced after %v, want at most 4 s", took)
	}
	g.await(t, "all connected again", 8*time.Second, func() bool { return g.connections() >= 6 })
	g.stop(t)
}

// TestGarbageIsNotStored checks that bytes that are not a frame end the child, and that the frames
// before and after them are stored.
func TestGarbageIsNotStored(t *testing.T) {
	t.Parallel()
	g := connected(t, radio.Config{})
	f, err := os.OpenFile(fmt.Sprintf("/proc/%d/fd/3", g.child(t)), os.O_WRONLY, 0)
	if err != nil {
		t.Skip(err)
	}
	_, err = f.WriteString(strings.Repeat("\xff garbage ", 40))
	must.OK(t, err)
	_ = f.Close()
	g.await(t, "another child", 5*time.Second, func() bool { return g.radio.Air.Counts().Sessions == 2 })
	g.await(t, "all connected again", 8*time.Second, func() bool { return g.connections() >= 6 })
	g.stop(t)
	for i, p := range g.patients {
		if err := p.rising(); err != nil {
			t.Errorf("patient %d: %v", i, err)
		}
	}
}

// TestOrphanEnds: the child does not outlive its gateway.
func TestOrphanEnds(t *testing.T) {
	t.Parallel()
	g := connected(t, radio.Config{})
	must.OK(t, g.fleet.Signal(g.node.ID, os.Kill))
	took := g.await(t, "the child's end", 3*time.Second, func() bool {
		select {
		case <-g.ended:
			return true
		default:
			return false
		}
	})
	if isFull() && took > 1200*time.Millisecond {
		t.Errorf("the child lived on for %v, want at most 1 s", took)
	}
	t.Logf("child gone after %v", took)
}
