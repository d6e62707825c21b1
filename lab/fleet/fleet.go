// Package fleet runs nodes on this machine, each as a process of its own: the built
// program, started as its role, with its log in a file.
//
//	Start ─▶ statnet ROLE --config node.yaml ──READY=1, takes part──▶ returns
//	Stop  ─▶ SIGTERM to all, then SIGKILL to those that stay
//
// No node outlives the command that started it: see [CatchSignals] and [RunChild].
package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"statnet/internal/host"
)

// Grace is how long a node may take to leave after SIGTERM.
const Grace = 15 * time.Second

// process is one started process.
type process struct {
	name string
	cmd  *exec.Cmd
	log  *os.File
	done chan struct{} // closed when the process has ended
	err  error         // set before done is closed
}

// Fleet is the set of running nodes. Every process in it was started by it and
// is ended by it. The exported fields do not change while a node starts.
type Fleet struct {
	Binary string
	LogDir string
	Launch func(name string, cmd *exec.Cmd) error // instead of cmd.Start; nil for that
	Grace  time.Duration                          // for all to leave after SIGTERM; 0 is the usual one
	Abort  <-chan struct{}                        // closing it ends the grace at once; may be nil

	mu    sync.Mutex
	nodes []*process // guarded by mu
}

// Start runs the program with these arguments, e.g. a role and its configuration file,
// and returns when it has reported that it takes part in its cluster, in the way systemd's
// Type=notify services do (sd_notify(3)): a datagram READY=1 on $NOTIFY_SOCKET, without
// host.Waiting.
func (f *Fleet) Start(ctx context.Context, name string, args ...string) error {
	ready, err := listenNotify(name)
	if err != nil {
		return err
	}
	defer ready.Close()
	p, err := f.spawn(name, args, "NOTIFY_SOCKET="+ready.path)
	if err != nil {
		return err
	}
	isReady := make(chan error, 1)
	go func() { isReady <- ready.wait() }()
	select {
	case err := <-isReady:
		return err
	case <-p.done:
		return fmt.Errorf("%s ended before it was ready (%v):\n%s", name, p.err, lastLines(p.log.Name(), 6))
	case <-ctx.Done():
		return fmt.Errorf("%s was not ready in time: %w; the end of its log:\n%s", name, context.Cause(ctx), lastLines(p.log.Name(), 6))
	}
}

// Spawn is Start for what does not become ready, or tells it in another way.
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
	cmd.Stdout, cmd.Stderr = log, log
	// Ctrl-C goes to the whole foreground process group: the nodes must not
	// leave before the command that started them has said why.
	ownGroup(cmd)
	launch := f.Launch
	if launch == nil {
		launch = func(_ string, cmd *exec.Cmd) error { return cmd.Start() }
	}
	p := &process{name: name, cmd: cmd, log: log, done: make(chan struct{})}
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

// Stop ends nodes, all if none is named: SIGTERM to all at once, then SIGKILL to those
// that are still there after the grace.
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
	// A context and not a timer: its channel says "over" to every node that hangs.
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

// Signal sends a running node one: os.Kill ends it as a power cut would, SIGSTOP lets it hang.
func (f *Fleet) Signal(name string, s os.Signal) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	i := slices.IndexFunc(f.nodes, func(p *process) bool { return p.name == name })
	if i < 0 {
		return fmt.Errorf("signal %s: it does not run", name)
	}
	return f.nodes[i].cmd.Process.Signal(s)
}

// notifySocket receives one node's readiness.
type notifySocket struct {
	path string
	conn *net.UnixConn
}

// listenNotify makes the socket in a directory of its own directly below the
// system's temporary one, as a socket's path may not exceed 108 bytes.
func listenNotify(name string) (*notifySocket, error) {
	dir, err := os.MkdirTemp("", "statnet-")
	if err != nil {
		return nil, fmt.Errorf("make a socket for %s: %w", name, err)
	}
	path := filepath.Join(dir, "notify")
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("make a socket for %s: %w", name, err), os.RemoveAll(dir))
	}
	return &notifySocket{path: path, conn: conn}, nil
}

// wait returns nil when the node is ready and waits for nobody, an error when the socket
// was closed first.
func (n *notifySocket) wait() error {
	buf := make([]byte, 4096)
	for {
		k, err := n.conn.Read(buf)
		if err != nil {
			return fmt.Errorf("wait for readiness: %w", err)
		}
		if takesPart(string(buf[:k])) {
			return nil
		}
	}
}

// takesPart reads a datagram. Released builds say READY=1 only then.
func takesPart(datagram string) bool {
	lines := strings.Split(datagram, "\n")
	return slices.Contains(lines, "READY=1") && !slices.Contains(lines, host.Waiting)
}

func (n *notifySocket) Close() error {
	return errors.Join(n.conn.Close(), os.RemoveAll(filepath.Dir(n.path)))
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
