// Package wardtest provisions a cluster on disk for in-process tests, reserves
// its ports, opens its nodes and runs commands on them. It starts no process;
// roles/operator/fleet does.
package wardtest

import (
	"context"
	"log/slog"
	"net"
	"path/filepath"
	"testing"

	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// Write writes a cluster into a folder of the test, which may lie on a small tmpfs.
func Write(t testing.TB, spec provision.Spec) *provision.Written {
	t.Helper()
	spec.SmallDisk = true
	w, err := provision.Write(filepath.Join(t.TempDir(), "ward"), spec)
	must.OK(t, err)
	return w
}

// Addresses reserves ports for nodes that listen by themselves.
func Addresses(t testing.TB, servers, verifiers int) *provision.Addresses {
	t.Helper()
	a := &provision.Addresses{}
	for range servers {
		a.Servers = append(a.Servers, testkit.Address(t))
	}
	for range verifiers {
		a.Verifiers, a.Raft = append(a.Verifiers, testkit.Address(t)), append(a.Raft, testkit.Address(t))
	}
	return a
}

// Ward is a cluster of one server and one verifier whose ports belong to the
// test. Nothing answers on them until the test serves them.
type Ward struct {
	*provision.Written
	Server, API, Raft net.Listener
}

// Small writes a Ward; unless spec says more, it has one gateway with one patient.
func Small(t testing.TB, spec provision.Spec) Ward {
	t.Helper()
	w := Ward{Server: testkit.Listen(t), API: testkit.Listen(t), Raft: testkit.Listen(t)}
	at := func(l net.Listener) []string { return []string{l.Addr().String()} }
	spec.Servers, spec.Verifiers, spec.Gateways, spec.Patients = 1, 1, max(spec.Gateways, 1), max(spec.Patients, 1)
	spec.Addresses = &provision.Addresses{Servers: at(w.Server), Verifiers: at(w.API), Raft: at(w.Raft)}
	w.Written = Write(t, spec)
	return w
}

// File returns the path of a node's node.yaml.
func File(w *provision.Written, id string) string { return filepath.Join(w.Dir, id, "node.yaml") }

// Open opens a node with its log discarded, and closes it when the test ends.
func Open(t testing.TB, w *provision.Written, id string) *node.Node {
	t.Helper()
	return OpenWith(t, w, id, slog.New(slog.DiscardHandler))
}

// OpenWith is Open with a log.
func OpenWith(t testing.TB, w *provision.Written, id string, log *slog.Logger) *node.Node {
	t.Helper()
	cfg, err := config.ReadNode(File(w, id))
	must.OK(t, err)
	n, err := node.Open(cfg, w.Cluster, testkit.Read(t, cfg.Genesis), log)
	must.OK(t, err)
	t.Cleanup(func() { _ = n.Close() })
	return n
}

// Start runs a role until stop, or the end of the test, and returns when the role has called
// *ready. The role must end without an error.
func Start(t testing.TB, run func(context.Context) error, ready *func()) (stop func()) {
	t.Helper()
	up, ended := make(chan struct{}), make(chan struct{})
	*ready = func() { close(up) }
	stop = testkit.Run(t, func(ctx context.Context) error { defer close(ended); return run(ctx) })
	select {
	case <-up:
	case <-ended:
		t.Fatal("ended before it was ready")
	}
	return stop
}

// Serve is Start for a server of the wire, which is ready at once.
func Serve(t testing.TB, s *wire.Server, l net.Listener) (stop func()) {
	return testkit.Run(t, func(ctx context.Context) error { return s.Serve(ctx, l) })
}
