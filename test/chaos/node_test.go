//go:build e2e && linux

package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/rpc"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/consensus"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// spec tells a child process which node it is.
type spec struct {
	ID, Dir   string
	Cluster   []byte            // cluster.yaml
	Genesis   []byte            // leaf 0
	StartedMS int64             // wall clock at ledger time fsmtest.StartMS
	Heartbeat time.Duration     // of raft
	Raft      string            // where raft listens
	API       string            // where peers reach it
	Socket    string            // where the test reaches it
	Dial      map[string]string // raft address of GENESIS -> where to dial it
	Peers     map[string]string // verifier id -> its API
	Link      string            // network interface to wait for, "" for none
	Address   string            // of Link, with its prefix length
	Marks     string            // file that gets a line before anything leaves the node, "" for none
}

const envSpec = "STATNET_CHAOS_NODE"

func TestMain(m *testing.M) {
	file := os.Getenv(envSpec)
	if file == "" {
		os.Exit(m.Run())
	}
	if err := runNode(file); err != nil {
		fmt.Fprintln(os.Stderr, "node:", err)
		os.Exit(1)
	}
}

// runNode is a node's whole life.
func runNode(file string) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var s spec
	if err := json.Unmarshal(data, &s); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if err := s.joinNetwork(ctx); err != nil {
		return err
	}
	var m marks
	if s.Marks != "" {
		if m.file, err = os.OpenFile(s.Marks, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600); err != nil {
			return err
		}
	}
	n, err := s.open(m)
	if err != nil {
		return err
	}
	srv := rpc.NewServer()
	if err := srv.Register(&API{n, m}); err != nil {
		return err
	}
	eg, ctx := errgroup.WithContext(ctx)
	eg.Go(func() error { return n.Run(ctx) })
	eg.Go(func() error { return serve(ctx, "tcp", s.API, srv) })
	eg.Go(func() error { return serve(ctx, "unix", s.Socket, srv) })
	return eg.Wait()
}

// joinNetwork waits until the test has moved an interface into this process's
// network namespace, and gives it its address.
func (s spec) joinNetwork(ctx context.Context) error {
	if s.Link == "" {
		return nil
	}
	for _, err := net.InterfaceByName(s.Link); err != nil; _, err = net.InterfaceByName(s.Link) {
		if time.Sleep(5 * time.Millisecond); ctx.Err() != nil {
			return ctx.Err()
		}
	}
	for _, args := range [][]string{{"addr", "add", s.Address, "dev", s.Link}, {"link", "set", s.Link, "up"}, {"link", "set", "lo", "up"}} {
		if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
			return fmt.Errorf("ip %v: %w: %s", args, err, out)
		}
	}
	return nil
}

// open opens a ledger node as roles/verifier does, but with test keys and without TLS.
func (s spec) open(m marks) (*consensus.Node, error) {
	cluster, err := config.ParseCluster("cluster.yaml", s.Cluster)
	if err != nil {
		return nil, err
	}
	l, err := listen("tcp", s.Raft)
	if err != nil {
		return nil, err
	}
	p := &peers{to: map[string]*remote{}, marks: m}
	for id, addr := range s.Peers {
		p.to[id] = &remote{network: "tcp", addr: addr}
	}
	return consensus.Open(consensus.Config{
		Dir: s.Dir, ID: s.ID, Genesis: s.Genesis, Cluster: cluster,
		RecordKey: fsmtest.Signer("verifier/" + s.ID), CosignKey: fsmtest.CosignKey("verifier/" + s.ID),
		Listener: l, Peers: p, Heartbeat: s.Heartbeat,
		Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", s.Dial[addr])
		},
		Now:    func() time.Time { return time.UnixMilli(fsmtest.StartMS + time.Now().UnixMilli() - s.StartedMS) },
		Log:    slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelInfo})),
		Limits: consensus.Limits{Rate: -1, RecordFree: 1, BlobFree: 1},
	})
}

// listen tries for a while: a killed predecessor's port may linger.
func listen(network, addr string) (net.Listener, error) {
	if network == "unix" {
		_ = os.Remove(addr) // left by a killed predecessor, or not there
	}
	deadline := time.Now().Add(5 * time.Second)
	for {
		l, err := net.Listen(network, addr)
		if err == nil || time.Now().After(deadline) {
			return l, err
		}
	}
}

func serve(ctx context.Context, network, addr string, srv *rpc.Server) error {
	l, err := listen(network, addr)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	for {
		c, err := l.Accept()
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return fmt.Errorf("accept on %s: %w", addr, err)
		}
		go srv.ServeConn(c) // ends with the connection, at the latest with the process
	}
}

// socketDir is short: a socket's path has at most 107 bytes.
func socketDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "sn")
	must.OK(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return filepath.Clean(dir)
}
