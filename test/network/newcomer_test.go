package network

import (
	"context"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
)

// Newcomer is a node that no cluster.yaml names: a ROSTER has to.
type Newcomer struct {
	Path      string
	RecordKey string // hexadecimal
	Address   string // of a server or verifier

	// Of a verifier.
	Raft, CosignKey, Instance string
}

// Proposal is the newcomer as `statnet roster propose` wants it: for --add, or
// for --add-verifier.
func (c Newcomer) Proposal() string {
	if c.CosignKey == "" {
		return c.Path + "=" + c.RecordKey
	}
	_, id, _ := strings.Cut(c.Path, "/")
	return fmt.Sprintf("id=%s,address=%s,raft=%s,record_key=%s,cosign_key=%s,instance=%s", id, c.Address, c.Raft, c.RecordKey, c.CosignKey, c.Instance)
}

// AddGateway makes the files of another gateway, with lists of heartbeats for
// its patients. It does not run before Launch, and waits then until the ledger
// has it.
func (n *Net) AddGateway(id string, patients ...string) Newcomer {
	n.t.Helper()
	var patches strings.Builder
	for i, p := range patients {
		fmt.Fprintf(&patches, "  - {id: patch-%d, patient: %s, source: {kind: rr, file: %q}}\n", i+1, p, n.heart(p))
	}
	n.joined[id] = patients
	c, file := n.add(id, config.RoleGateway)
	edit(n.t, file, "patches: []", "patches:\n"+patches.String()+"#")
	return c
}

// AddVerifier makes the files of another verifier, as AddGateway does.
func (n *Net) AddVerifier(id string) Newcomer {
	n.t.Helper()
	c, _ := n.add(id, config.RoleVerifier, testkit.Address(n.t), testkit.Address(n.t))
	return c
}

// add writes the files of a newcomer as `statnet enroll` does.
func (n *Net) add(id, role string, listen ...string) (c Newcomer, file string) {
	n.t.Helper()
	who := pki.Identity{Cluster: n.Cluster.Name, Role: role, ID: id}
	dir := filepath.Join(n.written.Dir, id)
	keys, err := provision.GenerateKeys(dir, who)
	must.OK(n.t, err)
	tlsKey, err := pki.LoadKey(keys.TLSKeyFile)
	must.OK(n.t, err)
	ca, err := pki.LoadCA(who.Cluster, filepath.Join(n.written.Dir, "ca", "root.pem"), filepath.Join(n.written.Dir, "ca", "root.key"), time.Now())
	must.OK(n.t, err)
	certificate, err := ca.Issue(who, tlsKey.Public(), time.Hour)
	must.OK(n.t, err)
	c = Newcomer{Path: who.Path(), RecordKey: hex.EncodeToString(keys.Record.Public())}
	if len(listen) > 0 {
		c.Address = listen[0]
	}
	if keys.Cosign != nil {
		c.Raft = listen[1]
		c.CosignKey, c.Instance = hex.EncodeToString(keys.Cosign.Public()), hex.EncodeToString(keys.Instance[:])
	}
	must.OK(n.t, provision.WriteJoined(dir, provision.Joined{Identity: who, Certificate: certificate, Root: ca.RootPEM(),
		Cluster: n.Cluster.Raw, Genesis: n.written.Genesis, Listen: c.Address, RaftListen: c.Raft, TestKeys: n.opt.Proofs.Insecure}))
	file = filepath.Join(dir, provision.NodeFile)
	n.members[id] = &member{Role: role, ID: id, Dir: dir, File: file, log: &testkit.Log{}}
	return c, file
}

// Launch starts a newcomer. The channel gives an error, or nil once it is ready.
func (n *Net) Launch(ctx context.Context, id string) <-chan error {
	m := n.member(id)
	started := make(chan error, 1)
	go func() { started <- n.start(ctx, m) }()
	return started
}
