// Package fleet runs nodes on this machine as child processes, each logging to
// a file.
//
//	Start ─▶ statnet ROLE --config node.yaml ──READY=1, has joined──▶ returns
//	Stop  ─▶ SIGTERM to all, then SIGKILL to those still running
//
// [Fleet.Supervise] also restarts a node that ends.
//
// No node outlives the command that started it: see [CatchSignals] and [RunChild].
package fleet

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Grace is how long a node may take to exit after SIGTERM.
const Grace = 15 * time.Second

// process is one started process.
type process struct {
	name     string
	cmd      *exec.Cmd
	log      *os.File
	logStart int64         // bytes that earlier processes wrote to log
	done     chan struct{} // closed when the process has ended
	err      error         // set before done is closed
}

// Fleet starts and stops a set of nodes. Its exported fields must not change
// while a node starts.
type Fleet struct {
	Binary string
	LogDir string
	Echo   func(name, line string)                // is called with each line of a log, by several goroutines; may be nil
	Launch func(name string, cmd *exec.Cmd) error // replaces cmd.Start; may be nil
	Grace  time.Duration                          // time to exit after SIGTERM; 0 means [Grace]
	Abort  <-chan struct{}                        // closing it ends the grace at once; may be nil

	mu    sync.Mutex
	nodes []*process // guarded by mu
}

// Start runs the program with args, such as a role and its configuration file,
// and returns when the node has joined its cluster. The node reports that as
// systemd's Type=notify services do (sd_notify(3)), with a READY=1 datagram on
// $NOTIFY_SOCKET that does not contain [statnet/internal/host.Waiting].
//
// If ctx ends first, the error quotes the latest warnings of all nodes, because
// the cause is often in the log of another one.
func (f *Fleet) Start(ctx context.Context, name string, args ...string) error {
	_, err := f.start(ctx, name, args)
	return err
}

func (f *Fleet) start(ctx context.Context, name string, args []string) (*process, error) {
	ready, err := listenNotify(name)
	if err != nil {
		return nil, err
	}
	defer ready.Close()
	p, err := f.spawn(name, args, "NOTIFY_SOCKET="+ready.path)
	if err != nil {
		return nil, err
	}
	isReady := make(chan error, 1)
	go func() { isReady <- ready.wait() }()
	select {
	case err := <-isReady:
		return p, err
	case <-p.done:
		return nil, fmt.Errorf("%s ended before it was ready (%v):\n%s", name, p.err, lastLines(p.log.Name(), 6))
	case <-ctx.Done():
		return nil, fmt.Errorf("%s was not ready in time: %w; the end of its log:\n%s%s", name, context.Cause(ctx), lastLines(p.log.Name(), 6), f.QuoteWarnings())
	}
}

// Spawn is like [Fleet.Start] but does not wait for readiness.
func (f *Fleet) Spawn(name string, args ...string) error {
	_, err := f.spawn(name, args)
	return err
}

func (f *Fleet) spawn(name string, args []string, env ...string) (*process, error) {
	log, err := os.OpenFile(filepath.Join(f.LogDir, name+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("create the log of %s: %w", name, err)
	}
	cmd := exec.Command(f.Binary, args...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdout = log
	if f.Echo != nil {
		cmd.Stdout = io.MultiWriter(&lineWriter{emit: func(line string) { f.Echo(name, line) }}, log)
	}
	cmd.Stderr = cmd.Stdout
	// Ctrl-C goes to the whole foreground process group, and the nodes must not
	// exit before the command that started them has reported why.
	ownGroup(cmd)
	launch := f.Launch
	if launch == nil {
		launch = func(_ string, cmd *exec.Cmd) error { return cmd.Start() }
	}
	p := &process{name: name, cmd: cmd, log: log, done: make(chan struct{})}
	if info, err := log.Stat(); err == nil {
		p.logStart = info.Size()
	}
	ended := func(err error) {
		p.err = err
		close(p.done)
	}
	if err := startChild(cmd, func() error { return launch(name, cmd) }, ended); err != nil {
		return nil, errors.Join(fmt.Errorf("start %s: %w", name, err), log.Close())
	}
	f.mu.Lock()
	f.nodes = append(f.nodes, p)
	f.mu.Unlock()
	return p, nil
}

// lineWriter passes on each line that is written to it.
type lineWriter struct {
	emit    func(line string)
	pending []byte
}

func (w *lineWriter) Write(p []byte) (int, error) {
	w.pending = append(w.pending, p...)
	for {
		line, rest, whole := bytes.Cut(w.pending, []byte("\n"))
		if !whole {
			return len(p), nil
		}
		w.emit(string(line))
		w.pending = rest
	}
}

// Stop stops the named nodes, or all if none is named. It sends SIGTERM to all
// at once, and SIGKILL to those still running after the grace period.
func (f *Fleet) Stop(names ...string) {
	var nodes []*process
	f.mu.Lock()
	f.nodes = slices.DeleteFunc(f.nodes, func(p *process) bool {
		stop := len(names) == 0 || slices.Contains(names, p.name)
		if stop {
			nodes = append(nodes, p)
		}
		return stop
	})
	f.mu.Unlock()
	for _, p := range nodes {
		_ = p.cmd.Process.Signal(syscall.SIGTERM)
	}
	// Unlike a timer's channel, a context's stays ready for every node that
	// hangs.
	grace, cancel := context.WithTimeout(context.Background(), cmp.Or(f.Grace, Grace))
	defer cancel()
	for _, p := range nodes {
		select {
		case <-p.done:
		case <-grace.Done():
		case <-f.Abort:
		}
		_ = p.cmd.Process.Kill() // does nothing if the process has ended
		<-p.done
		_ = p.log.Close()
	}
}

// Signal sends s to a running node. Tests use os.Kill to simulate a crash and
// SIGSTOP to simulate a hang.
func (f *Fleet) Signal(name string, s os.Signal) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	i := slices.IndexFunc(f.nodes, func(p *process) bool { return p.name == name })
	if i < 0 {
		return fmt.Errorf("signal %s: it does not run", name)
	}
	return f.nodes[i].cmd.Process.Signal(s)
}

// lastLines returns the end of a log file, for an error message.
func lastLines(path string, n int) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimRight(string(text), "\n"), "\n")
	return "    " + strings.Join(lines[max(len(lines)-n, 0):], "\n    ")
}
