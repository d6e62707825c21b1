package status

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/provision"
	"statnet/roles/gateway"
	"statnet/test/must"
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
			var got Cluster
			if err := json.Unmarshal([]byte(out), &got); err != nil {
				t.Fatalf("%v in %s", err, out)
			}
			if len(got.Nodes) != 3 || got.Nodes[0].LedgerSize != 7 || got.Nodes[0].Raft != "leader" || got.Nodes[1].Path != "server/s1" || got.Keys != "" {
				t.Errorf("got %+v, want v1 leading with 7 leaves, s1 and gw-1", got)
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
	if c := CurrentMembers(alone, n.Dialer, w.Cluster); !slices.Equal(gateways(c), []string{"gw-1 at s1"}) || len(c.Verifiers) != 1 || c.Q() != w.Cluster.Q() {
		t.Errorf("without an answer: %v, %d verifiers", gateways(c), len(c.Verifiers))
	}
	serve(t, w, "v1", w.API, wire.NodeStatus{Health: "ok", LedgerSize: 7, Detail: map[string]string{
		wire.MemberPrefix + "verifier/v1": w.API.Addr().String(), wire.MemberPrefix + "server/s2": "127.0.0.1:9", wire.MemberPrefix + "gateway/gw-4": "s2"}}, true)
	c := CurrentMembers(t.Context(), n.Dialer, w.Cluster)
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
	c := Of(t.Context(), n)
	c.addPatchWarnings(t.Context(), n)
	if _, err := n.Dialer.Server("s1").Status(t.Context()); err != nil || !c.Healthy() {
		t.Errorf("s1 is dialled where it was: %v; %+v", err, c.Nodes)
	}
}

// TestPatchesTable checks that stale heartbeats are flagged, and that the patches of an
// unresponsive gateway do not appear healthy.
func TestPatchesTable(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	battery := 7
	p := &Patches{UnreachableServers: []string{"s2"}}
	state := func(patient, state string, last time.Time) gateway.PatchState {
		return gateway.PatchState{Patient: patient, Patch: "patch-1", State: state, LastBeat: last}
	}
	worn := state("p-1", "connected", now.Add(-time.Minute))
	yes, no := true, false
	worn.Battery, worn.Encrypted = &battery, &yes
	link := func(s gateway.PatchState, encrypted *bool) gateway.PatchState {
		s.Encrypted = encrypted
		return s
	}
	p.add(&gateway.PatchReport{Gateway: "gw-1", At: now.Add(-time.Hour), Patches: []gateway.PatchState{state("p-1", "old", now)}})
	p.add(&gateway.PatchReport{Gateway: "gw-1", At: now, Patches: []gateway.PatchState{worn, state("p-2", "down: out of range", now.Add(-3*time.Hour)), {Patient: "p-3", State: "no patch"}}})
	p.add(&gateway.PatchReport{Gateway: "gw-1", At: now.Add(-time.Minute), Patches: []gateway.PatchState{state("p-1", "late", now)}})
	p.add(&gateway.PatchReport{Gateway: "gw-2", At: now.Add(-72 * time.Hour), Patches: []gateway.PatchState{link(state("p-4", "connected", now.Add(-72*time.Hour)), &yes)}})
	p.add(&gateway.PatchReport{Gateway: "gw-5", At: now, Patches: []gateway.PatchState{link(state("p-7", "running", now), &yes)}})
	p.add(&gateway.PatchReport{Gateway: "gw-6", At: now, Patches: []gateway.PatchState{link(state("p-8", "connected", now), &no)}})
	p.markOffline(map[string]bool{"gw-1": false, "gw-5": true})
	rows := p.rows(cli.Table, now)
	var lines []string
	for _, c := range rows.Cells {
		lines = append(lines, strings.Join(c, " | "))
	}
	want := []string{
		"p-1 | patch-1 | gw-1 | connected | 7 % | 2026-12-22T11:59:00Z | yes",
		"p-2 | patch-1 | gw-1 | down: out of range | - | 2026-12-22T09:00:00Z, silent for 3 h | -",
		"p-3 | - | gw-1 | no patch | - | never | -",
		"p-4 | patch-1 | gw-2 | unknown: nothing heard of gw-2 for 3 days | - | 2026-12-19T12:00:00Z, silent for 3 days | -",
		"p-7 | patch-1 | gw-5 | unknown: gw-5 does not run, or does not reach its server | - | 2026-12-22T12:00:00Z | -",
		"p-8 | patch-1 | gw-6 | connected | - | 2026-12-22T12:00:00Z | no",
	}
	if got := strings.Join(lines, "\n"); got != strings.Join(want, "\n") {
		t.Errorf("table\n%s\nwant\n%s", got, strings.Join(want, "\n"))
	}
	if len(rows.Notes) != 1 || !strings.Contains(rows.Notes[0], "s2 does not answer") {
		t.Errorf("notes %q", rows.Notes)
	}
	p.add(&gateway.PatchReport{Gateway: "gw-3", At: now, Patches: []gateway.PatchState{state("p-5", gateway.OmittedPrefix+"store is damaged", now), state("p-6", "failed: no such file", now)}})
	lost := strings.Join(p.lostPatients(), "\n")
	must.Equal(t, lost, "gw-3: patient p-5: in no answer: store is damaged\ngw-3: patient p-6: failed: no such file")
	p.add(&gateway.PatchReport{Gateway: "gw-4", At: now, Patches: []gateway.PatchState{{Patient: "p-7", Patch: "patch-7", State: "waiting: the policy"}}})
	if got := strings.Join(p.waitingPatches(), "\n"); got != "gw-4: patch-7: waiting: the policy" || !strings.Contains(p.rows(cli.Table, now).Notes[0], "patch remove") {
		t.Errorf("waiting are %q, with the notes %q", got, p.rows(cli.Table, now).Notes)
	}
	if notes := (&Patches{}).rows(cli.Table, now).Notes; len(notes) != 1 || !strings.Contains(notes[0], "a rule of the policy names") {
		t.Errorf("notes without a patch %q", notes)
	}
}
