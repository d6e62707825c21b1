package fleet

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/internal/host"
	"statnet/test/must"
	"statnet/test/program"
	"statnet/test/testkit"
)

func TestMain(m *testing.M) {
	if as := os.Getenv(program.ActsAs); as != "" {
		os.Exit(program.Node(as))
	}
	os.Exit(m.Run())
}

func ownFleet(t *testing.T, as string) *Fleet {
	t.Helper()
	t.Setenv(program.ActsAs, as)
	return &Fleet{Binary: os.Args[0], LogDir: t.TempDir(), Grace: 50 * time.Millisecond}
}

// TestNodesThatHangAreKilled checks that Stop kills every hung node, not only
// the first.
func TestNodesThatHangAreKilled(t *testing.T) {
	f := ownFleet(t, "hangs")
	ctx := testkit.Within(t, testkit.Patience)
	for _, name := range []string{"v1", "v2", "v3"} {
		must.OK(t, f.Start(ctx, name, "verifier"))
	}
	nodes := slices.Clone(f.nodes)
	stopped := make(chan struct{})
	go func() {
		f.Stop()
		close(stopped)
	}()
	select {
	case <-stopped:
	case <-ctx.Done():
		for _, p := range nodes {
			_ = p.cmd.Process.Kill()
		}
		t.Fatal("stop waits for ever")
	}
	for _, p := range nodes {
		if p.err == nil {
			t.Errorf("%s left by itself: nothing was tested", p.name)
		}
	}
}

// TestNodeThatIsNotReady: the error says which and shows the end of its log.
func TestNodeThatIsNotReady(t *testing.T) {
	over, cancel := context.WithCancel(t.Context())
	cancel()
	for as, tt := range map[string]struct {
		ctx  context.Context
		want string
	}{
		"fails":  {t.Context(), "v1 ended before it was ready (exit status 1):\n    line 3\n    line 4\n    line 5\n    line 6\n    line 7\n    line 8"},
		"silent": {over, "v1 was not ready in time: context canceled"},
	} {
		f := ownFleet(t, as)
		f.Grace = time.Minute
		if err := f.Start(tt.ctx, "v1", "verifier"); err == nil || !strings.HasPrefix(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %q", as, err, tt.want)
		}
		f.Stop()
	}
}

// TestReadyIsNotEnough: a process that serves may wait for the others of its cluster.
func TestReadyIsNotEnough(t *testing.T) {
	for datagram, want := range map[string]bool{"READY=1": true, "READY=1\nSTATUS=takes part": true, "READY=1\n" + host.Waiting: false, "STATUS=starting": false} {
		if got := hasJoined(datagram); got != want {
			t.Errorf("%q: takes part = %t, want %t", datagram, got, want)
		}
	}
}

func TestNodeThatCannotStart(t *testing.T) {
	f := &Fleet{Binary: filepath.Join(t.TempDir(), "absent"), LogDir: t.TempDir()}
	if err := f.Start(t.Context(), "v1", "verifier"); !errors.Is(err, os.ErrNotExist) || !strings.Contains(err.Error(), "start v1") {
		t.Errorf("start = %v, want that there is no program for v1", err)
	}
	f.LogDir = filepath.Join(f.LogDir, "absent")
	if err := f.Start(t.Context(), "v1", "verifier"); !errors.Is(err, os.ErrNotExist) || !strings.Contains(err.Error(), "create the log of v1") {
		t.Errorf("start = %v, want that v1 has no log", err)
	}
}

func TestLastLines(t *testing.T) {
	file := filepath.Join(t.TempDir(), "log")
	if got := lastLines(file, 2); !strings.Contains(got, file) {
		t.Errorf("lines of no file = %q, want why", got)
	}
	for text, want := range map[string]string{"a\nb\n": "    a\n    b", "a\nb\nc\n\n": "    b\n    c", "a": "    a"} {
		if got := lastLines(testkit.Write(t, file, text), 2); got != want {
			t.Errorf("last two lines of %q = %q, want %q", text, got, want)
		}
	}
}

func TestFreeAddresses(t *testing.T) {
	a, err := FreeAddresses(2, 3)
	must.OK(t, err)
	if len(a.Servers) != 2 || len(a.Verifiers) != 3 || len(a.Raft) != 3 {
		t.Errorf("addresses = %+v, want 2 servers, 3 verifiers", a)
	}
	all := slices.Concat(a.Servers, a.Verifiers, a.Raft)
	slices.Sort(all)
	if len(slices.Compact(all)) != 8 {
		t.Errorf("two nodes have one address: %v", all)
	}
	for _, address := range all {
		if host, _, err := net.SplitHostPort(address); err != nil || host != "127.0.0.1" {
			t.Errorf("address %s is not on loopback", address)
		}
	}
}

// TestNowhereForASocket checks that a node is not started if its readiness
// socket cannot be created.
func TestNowhereForASocket(t *testing.T) {
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "absent"))
	if err := new(Fleet).Start(t.Context(), "v1"); !errors.Is(err, os.ErrNotExist) || !strings.Contains(err.Error(), "socket for v1") {
		t.Errorf("Start = %v, want that v1 has no socket", err)
	}
}

// TestProcessorTime checks that a process's CPU time grows as it works.
func TestProcessorTime(t *testing.T) {
	before, err := ProcessorTime(os.Getpid())
	if errors.Is(err, ErrNoProcessorTime) {
		t.Skip(err)
	}
	must.OK(t, err)
	for sum := 0; ; sum++ { // until the clock has moved
		now, err := ProcessorTime(os.Getpid())
		if err != nil || now < before {
			t.Fatalf("after %v: %v, %v", before, now, err)
		}
		if now > before {
			return
		}
	}
}

// TestProcesses checks that processes are distinguished by name, and have no CPU time once they have
// ended.
func TestProcesses(t *testing.T) {
	f := ownFleet(t, "ready")
	for _, name := range []string{"v1", "v2"} {
		must.OK(t, f.Start(t.Context(), name, "verifier"))
	}
	used, err := f.ProcessorTimes()
	if errors.Is(err, ErrNoProcessorTime) {
		t.Skip(err)
	}
	if err != nil || len(used) != 2 || used["v1"] <= 0 || used["v2"] <= 0 {
		t.Errorf("processor times = %v, %v, want some for v1 and v2", used, err)
	}
	must.OK(t, f.Signal("v1", os.Kill))
	<-f.nodes[0].done
	if _, err := f.ProcessorTimes(); err == nil || !strings.Contains(err.Error(), "v1 ") {
		t.Errorf("after v1 has ended: %v, want that it has", err)
	}
	f.Stop()
	if err := f.Signal("v2", os.Kill); err == nil {
		t.Error("a node that was stopped takes signals")
	}
}
