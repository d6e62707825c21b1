//go:build e2e

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
)

// TestRollingUpdateFromProtocol5 takes a cluster of the release with protocol version 5 to this
// build, machine by machine, with one step back before the newest protocol begins.
func TestRollingUpdateFromProtocol5(t *testing.T) {
	rollingUpdate(t, protocol5Release, "v1", "v2", "v3", "v4", "s1", "s2", "s3", "gw-1", "gw-2")
}

// updateFromProtocol5 updates a node of each role and puts them back. Then it updates all nodes but s3
// and gw-2, which the newest protocol leaves behind, and at last those two.
func updateFromProtocol5(t *testing.T, old string, c *cluster, timeout string, nodes ...string) {
	u := beginUpdate(t, old, c, timeout, nodes...)
	install := func(build string, nodes ...string) {
		t.Helper()
		for _, n := range nodes {
			c.replace(build, n)
			c.record(u.gateways...)
		}
	}
	early, late := []string{"v1", "s1", "gw-1", "v2"}, []string{"s3", "gw-2"}
	install(binary, early...)
	waitFor := strings.Join(u.verifiers[2:], ", ")
	c.says(fmt.Sprintf("rules %d begin when all %d verifiers know them; too old: %s\n", fsm.Version, len(u.verifiers), waitFor), "status")
	u.olderQuerierHears("the network is being updated: " + waitFor)
	c.says("the network is being updated: "+waitFor, "query", u.yesterday...)
	if len(u.verifiers) == 3 { // the cluster with proofs
		u.awaitCommitments()
	}

	install(old, early...)
	u.answersOlder()

	install(binary, slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return slices.Contains(late, n) || role(n) == "verifier" })...)
	install(binary, u.verifiers...) // last, because s3 exits then, and a gateway is not ready without its server
	c.says(fmt.Sprintf("ledger protocol version %d; too old for protocol version %[1]d: server/s3, gateway/gw-2", fsm.Version), "status")
	c.says(fmt.Sprintf("too old for protocol version %d: s3, gw-2", fsm.Version), "query", u.yesterday...)
	install(binary, late...)
	u.finish(t, "update statnet", nodes...)
}

// awaitCommitments waits until verifiers have accepted a later epoch of every gateway.
func (u *rolling) awaitCommitments() {
	u.t.Helper()
	committed := func() map[string]string {
		out, _, _ := run(u.t, "status", "--config", u.file("op-1"), "--output", "json")
		through := map[string]string{}
		for _, n := range decode[struct {
			Nodes []struct{ Node, Committed string }
		}](u.t, out).Nodes {
			through[n.Node] = n.Committed
		}
		return through
	}
	before := committed()
	for deadline := time.Now().Add(3 * patient); ; time.Sleep(10 * time.Second) { // an epoch has five minutes
		now := committed()
		if !slices.ContainsFunc(u.gateways, func(gw string) bool { return now["gateway/"+gw] <= before["gateway/"+gw] }) {
			return
		}
		if time.Now().After(deadline) {
			u.t.Fatalf("gateways have committed through %v during the update, want later than %v", now, before)
		}
	}
}
