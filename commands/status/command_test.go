package status

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/health"
	"statnet/roles/operator/provision"
	"statnet/test/wardtest"
	"statnet/wire"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// TestCommand polls a verifier and a server over the network. The status is always printed, and the
// exit code is 7 if a node is not ok.
func TestCommand(t *testing.T) {
	for _, tt := range []struct {
		name     string
		attached []string
		code     cli.Code
		cause    string
	}{
		{"all well", []string{"gw-1"}, cli.OK, ""},
		{"a gateway away", nil, cli.Unavailable, "gateway/gw-1 not attached to s1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := wardtest.Small(t, provision.Spec{})
			serve(t, w, "v1", w.API, wire.NodeStatus{Health: "ok", LedgerSize: 7, RaftState: "leader"}, true)
			serve(t, w, "s1", w.Server, wire.NodeStatus{Health: "ok", Attached: tt.attached}, true)
			out, err := run(t, w.Written, "op-1", "--output", "json")
			var e *cli.Error
			if cli.CodeOf(err) != tt.code || errors.As(err, &e) && (e.Cause != tt.cause || !strings.Contains(e.Next, "gw-1/node.yaml")) {
				t.Errorf("error = %v, want exit code %d with %q", err, tt.code, tt.cause)
			}
			var got health.Cluster
			if err := json.Unmarshal([]byte(out), &got); err != nil {
				t.Fatalf("%v in %s", err, out)
			}
			if len(got.Nodes) != 3 || got.Nodes[0].LedgerSize != 7 || got.Nodes[0].Raft != "leader" || got.Nodes[1].Path != "server/s1" || got.Keys != "" {
				t.Errorf("got %+v, want v1 leading with 7 leaves, s1 and gw-1", got)
			}
			if p := got.Patients; p.IsCurrent || len(p.Judged) > 0 { // cluster.yaml may be years old
				t.Errorf("without a ledger and reports, got the patients %+v", p)
			}
		})
	}
}

// TestRemovedNode checks that a removed node learns of its removal, instead of seeing the others as
// unreachable.
func TestRemovedNode(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for unreachable nodes")
	}
	w := wardtest.Small(t, provision.Spec{})
	serve(t, w, "v1", w.API, wire.NodeStatus{Health: "ok"}, false)
	out, err := run(t, w.Written, "op-1")
	if cli.CodeOf(err) != cli.NotAuthorised || !strings.Contains(err.Error(), "your access was removed") || len(out) > 0 {
		t.Errorf("status = %q, %v; want exit code 4", out, err)
	}
}

func TestCommandRefusesAnAbsentFile(t *testing.T) {
	if out, err := run(t, &provision.Written{Dir: t.TempDir()}, "op-1"); cli.CodeOf(err) != cli.Usage || len(out) > 0 {
		t.Errorf("status = %q, %v, want exit code 2", out, err)
	}
}

// run runs `statnet status ARGS` on a node of a cluster.
func run(t *testing.T, w *provision.Written, id string, args ...string) (string, error) {
	out, _, err := wardtest.Type(t.Context(), Command(), append(args, "--config", wardtest.File(w, id))...)
	return out, err
}

// serve makes a node report the status s until the test ends. If knows is false, it refuses every
// caller.
func serve(t *testing.T, w wardtest.Ward, id string, l net.Listener, s wire.NodeStatus, knows bool) {
	t.Helper()
	n := wardtest.Open(t, w.Written, id)
	server := wire.NewServer(n.Credentials, n.Log, func(path string) bool { return knows && n.Known(path) })
	s.Path, s.Role = n.Config.Path(), n.Config.Role
	server.RegisterStatus(func(context.Context) (wire.NodeStatus, error) { return s, nil })
	wardtest.Serve(t, server, l)
}

// TestInForce checks that the members come from a verifier, or from cluster.yaml if none responds.
func TestInForce(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for unreachable nodes")
	}
	w := wardtest.Small(t, provision.Spec{})
	n := wardtest.Open(t, w.Written, "op-1")
	gateways := func(c *config.Cluster) (ids []string) {
		for _, g := range c.Gateways {
			ids = append(ids, g.ID+" at "+g.Server)
		}
		return ids
	}
	alone, cancel := context.WithCancel(t.Context())
	cancel()
	if c := health.CurrentMembers(alone, n.Dialer, w.Cluster); !slices.Equal(gateways(c), []string{"gw-1 at s1"}) || len(c.Verifiers) != 1 || c.Q() != w.Cluster.Q() {
		t.Errorf("without an answer: %v, %d verifiers", gateways(c), len(c.Verifiers))
	}
	serve(t, w, "v1", w.API, wire.NodeStatus{Health: "ok", LedgerSize: 7, Detail: map[string]string{
		wire.MemberPrefix + "verifier/v1": w.API.Addr().String(), wire.MemberPrefix + "server/s2": "127.0.0.1:9", wire.MemberPrefix + "gateway/gw-4": "s2"}}, true)
	c := health.CurrentMembers(t.Context(), n.Dialer, w.Cluster)
	if !slices.Equal(gateways(c), []string{"gw-4 at s2"}) || len(c.Verifiers) != 1 || len(c.Servers) != 1 || c.Servers[0].Address != "127.0.0.1:9" {
		t.Errorf("by the ledger: %v, servers %v", gateways(c), c.Servers)
	}
}

// TestAMovedServerIsAskedWhereItIs checks that the current address is also used for patch reports.
func TestAMovedServerIsAskedWhereItIs(t *testing.T) {
	w := wardtest.Small(t, provision.Spec{})
	_ = w.Server.Close() // its address in cluster.yaml
	serve(t, w, "s1", w.Raft, wire.NodeStatus{Health: "ok"}, true)
	serve(t, w, "v1", w.API, wire.NodeStatus{Health: "ok", LedgerSize: 7, Detail: map[string]string{
		wire.MemberPrefix + "verifier/v1": w.API.Addr().String(), wire.MemberPrefix + "server/s1": w.Raft.Addr().String()}}, true)
	n := wardtest.Open(t, w.Written, "op-1")
	c := health.Examine(t.Context(), n, health.LastKnownRoster(w.Cluster, n.Config.Path()))
	if _, err := n.Dialer.Server("s1").Status(t.Context()); err != nil || !c.Healthy() {
		t.Errorf("s1 is dialled where it was: %v; %+v", err, c.Nodes)
	}
}
