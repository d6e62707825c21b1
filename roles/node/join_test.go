package node_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/test/testkit"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/roles/verifier"
	"statnet/test/must"
	"statnet/test/wardtest"
)

// running returns a cluster whose only verifier runs until stop is called. No other node runs.
func running(t *testing.T) (w *provision.Written, stop func()) {
	t.Helper()
	s := wardtest.Small(t, provision.Spec{})
	v, err := verifier.Open(open(t, s.Written, "v1"), s.API, s.Raft, verifier.WithHeartbeat(50*time.Millisecond))
	must.OK(t, err)
	return s.Written, wardtest.Start(t, v.Run, &v.Ready)
}

// TestReadARunningLedger as a gateway's command does.
func TestReadARunningLedger(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for real connections")
	}
	t.Parallel()
	w, stop := running(t)
	n := open(t, w, "gw-1")
	leaf0 := []byte(nil)
	if err := n.Read(t.Context(), func(f *chain.Follower) (err error) { leaf0, err = f.Leaf(0); return err }); err != nil || !bytes.Equal(leaf0, w.Genesis) {
		t.Errorf("Read = %v, first record of %d bytes, want that of the cluster", err, len(leaf0))
	}
	mine := errors.New("mine")
	if err := n.Read(t.Context(), func(*chain.Follower) error { return mine }); !errors.Is(err, mine) {
		t.Errorf("Read = %v, want its caller's error", err)
	}
	if _, err := os.Stat(filepath.Join(n.Config.DataDir, node.CommandsFile)); err != nil {
		t.Errorf("no copy is kept: %v", err)
	}
	notes := n.Verifiers.Checkpoints(t.Context())
	must.Equal(t, len(notes), 1)
	must.Equal(t, n.Verifiers.Reachable(t.Context()), node.Reach{Up: 1})
	if _, err := n.Policy.Verify(notes[0]); err != nil {
		t.Error(err)
	}
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	if err := n.Read(interrupted, func(*chain.Follower) error { return nil }); cli.CodeOf(err) != cli.Interrupted {
		t.Errorf("an interrupted Read = %v, want exit code 130", err)
	}
	stop()
	n = open(t, w, "dr-a") // without a connection that was there before
	if up := n.Verifiers.Reachable(t.Context()).Up; up != 0 {
		t.Errorf("%d verifiers there, want none", up)
	}
	err := n.Read(t.Context(), func(*chain.Follower) error { t.Error("there is nothing to read"); return nil })
	var said strings.Builder
	if code := cli.Report(&said, err); code != cli.Unavailable || !strings.Contains(said.String(), "cause: 0 of 1 verifiers reachable, 1 must sign\nnext:  statnet status") {
		t.Errorf("exit code %d, said %q", code, said.String())
	}
}

// newcomer writes the files of a gateway that cluster.yaml does not list.
func newcomer(t *testing.T, w *provision.Written, id string) (f files, key *pki.RecordKey) {
	t.Helper()
	who := pki.Identity{Cluster: w.Cluster.Name, Role: pki.RoleGateway, ID: id}
	dir := filepath.Join(t.TempDir(), id)
	keys, err := provision.GenerateKeys(dir, who)
	must.OK(t, err)
	ca := node.Authority(t, w, time.Now())
	tls, err := pki.LoadKey(keys.TLSKeyFile)
	must.OK(t, err)
	certificate, err := ca.Issue(who, tls.Public(), time.Hour)
	must.OK(t, err)
	must.OK(t, provision.WriteJoined(dir, provision.Joined{Identity: who, Certificate: certificate, Root: ca.RootPEM(), Cluster: w.Cluster.Raw, Genesis: w.Genesis}))
	cfg, err := config.ReadNode(filepath.Join(dir, "node.yaml"))
	must.OK(t, err)
	return files{cfg, w.Cluster, w.Genesis}, keys.Record
}

// TestANewcomerJoins checks that a new node joins once a ROSTER names it, and later starts without
// contacting a verifier.
func TestANewcomerJoins(t *testing.T) {
	t.Parallel()
	w, stop := running(t)
	f, key := newcomer(t, w, "gw-9")
	if _, err := f.Enrolled(t.Context(), time.Nanosecond); cli.CodeOf(err) != cli.NotAuthorised || !strings.Contains(err.Error(), "no ROSTER names gateway/gw-9") {
		t.Errorf("before the ROSTER: %v, want exit code 4", err)
	}

	op := open(t, w, "op-1")
	body := record.RosterBody{Seq: 1, Kind: record.RosterMembers, Added: []record.Member{{Path: "gateway/gw-9", Key: [32]byte(key.Public())}}}
	approval, err := record.Approve(op.Origin, op.Key, record.TypeRoster, body)
	must.OK(t, err)
	leaf, err := record.Seal(op.Origin, op.Key, &record.Roster{Body: body, Approvals: []record.Approval{approval}})
	must.OK(t, err)
	_, err = op.Verifiers.Submit(t.Context(), leaf)
	must.OK(t, err)
	n, err := f.Enrolled(t.Context(), 0)
	must.OK(t, err)
	if !n.Known("gateway/gw-9") || !n.Known("gateway/gw-1") || n.Known("gateway/gw-8") {
		t.Error("the roster that let the node in is not the one that counts here")
	}
	must.OK(t, n.Read(t.Context(), func(*chain.Follower) error { n.Live(); return nil })) // as a gateway's restore does
	ledger, err := n.Follower()
	must.OK(t, err)
	if !n.Known("gateway/gw-9") {
		t.Error("after a Read, the node's empty copy of the ledger hides the roster that let it in")
	}
	unfollow := testkit.Go(t, ledger.Run)
	must.OK(t, ledger.Until(t.Context(), func(s *fsm.State) bool { return s.IsMember("gateway/gw-9") }))
	must.OK(t, errors.Join(unfollow(), ledger.Close(), n.Close()))
	stop()
	again, err := f.Enrolled(t.Context(), time.Nanosecond)
	if err != nil {
		t.Fatalf("with its own copy of the ledger: %v", err)
	}
	defer again.Close()
	if !again.Known("gateway/gw-9") {
		t.Error("the roster on disk does not count")
	}
}

func TestAReachWordsWhatTheVerifiersSay(t *testing.T) {
	r := node.Reach{Refusals: 1, Unhealthy: []node.VerifierHealth{{ID: "v1", Health: "disk nearly full"}}}
	must.Equal(t, r.Complaints(), []string{"v1: disk nearly full", "does not let this node in"})
	must.Equal(t, r.UpdateNotice(), "")
	r.Unhealthy = append(r.Unhealthy, node.VerifierHealth{ID: "v2", Health: chain.Updating + ": too old or not running: v3"})
	must.Equal(t, r.UpdateNotice(), "the network is being updated: too old or not running: v3")
}
