//go:build e2e

package update

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/test/harness"
	"statnet/test/must"
)

var verifiersFirst = []string{"v1", "v2", "v3", "v4", "s1", "s2", "s3", "gw-1", "gw-2"}

// TestRollingUpdateFromProtocol5 takes a cluster of the release with protocol version 5 to this
// build, machine by machine, with one step back before the newest protocol begins.
func TestRollingUpdateFromProtocol5(t *testing.T) {
	rollingUpdate(t, harness.Protocol5Release, func(t *testing.T, u *rolling) {
		u.repeatQuery(0)
		u.updateWithRollback(t)
	}, verifiersFirst...)
}

// TestRollingUpdateFromProtocol6 does the same to a cluster of the release with protocol version 6, in
// which one patient was moved and one was discharged.
func TestRollingUpdateFromProtocol6(t *testing.T) {
	rollingUpdate(t, harness.Protocol6Release, updateWithEndedStays, verifiersFirst...)
}

// The patients whose stays [rolling.moveAndDischarge] ends.
const movedPatient, dischargedPatient = "p-0003", "p-0005"

// moveAndDischarge has the older build move one patient to gw-2, and discharge another one from there.
func (u *rolling) moveAndDischarge() {
	u.T.Helper()
	u.older("op-1", u.Signed("patient", "move", movedPatient, "--gateway", "gw-2")...)
	u.older("gw-2", "patch", "assign", movedPatient, "--synthetic")
	u.older("op-1", u.Signed("patient", "discharge", dischargedPatient)...)
}

// updateWithEndedStays ends two stays before the update. The older build then leaves them out of its
// results without a mark. This build must give the same sums, and say what they lack.
func updateWithEndedStays(t *testing.T, u *rolling) {
	u.moveAndDischarge()
	whole, rest := u.results[0], u.keepResult(u.yesterday...)
	rest.Of(t, len(u.gateways), whole.Sum(t, "patients")-2)

	u.repeatQuery(3)
	u.updateWithRollback(t)

	a := u.Query(t, 3, "ended before the cluster was updated", u.yesterday...)
	must.Equal(t, a.Sums, rest.Sums)
	must.Equal(t, lacks(a), []string{movedPatient + " gw-1 before_upgrade", dischargedPatient + " gw-2 before_upgrade"})
	for _, m := range a.Partial.Missing {
		must.Equal(t, [2]time.Time{m.From, m.To}, [2]time.Time{rest.Window.From, rest.Window.To})
	}
	if !u.proven() {
		return
	}
	// The moved patient's chain at gw-2 began under version 6, and must continue under the newest.
	end := u.awaitNextCommitments()
	u.AwaitQueryable(end, u.gateways...)
	a = u.Query(t, 3, "", append(harness.Between(end.Add(-time.Hour), end), "--stat", "mean", "--timeout", "90s", "--reverify")...)
	a.Of(t, len(u.gateways), whole.Sum(t, "patients")-1)
	must.Equal(t, lacks(a), []string{movedPatient + " gw-1 before_upgrade", dischargedPatient + " gw-2 before_upgrade"})
}

// lacks returns the patient, gateway and reason of each missing part.
func lacks(a harness.Answer) (parts []string) {
	if a.Partial != nil {
		for _, m := range a.Partial.Missing {
			parts = append(parts, m.Patient+" "+m.Gateway+" "+m.Reason)
		}
	}
	return parts
}

// updateWithRollback updates a node of each role and puts them back. Then it updates all nodes but s3
// and gw-2, which the newest protocol leaves behind, and at last those two.
func (u *rolling) updateWithRollback(t *testing.T) {
	install := func(build string, nodes ...string) {
		t.Helper()
		for _, n := range nodes {
			u.Replace(build, n)
			u.record(u.gateways...)
		}
	}
	early, late := []string{"v1", "s1", "gw-1", "v2"}, []string{"s3", "gw-2"}
	install(harness.Binary, early...)
	waitFor := strings.Join(u.verifiers[2:], ", ")
	u.says(fmt.Sprintf("rules %d begin when all %d verifiers know them; too old: %s\n", fsm.OldestServed, len(u.verifiers), waitFor), "status")
	u.olderQuerierHears("the network is being updated: " + waitFor)
	u.says("the network is being updated: "+waitFor, "query", u.yesterday...)
	if u.proven() {
		u.awaitNextCommitments()
	}

	install(u.old, early...)
	u.answersOlder()

	install(harness.Binary, slices.DeleteFunc(slices.Clone(u.nodes), func(n string) bool { return slices.Contains(late, n) || harness.Role(n) == "verifier" })...)
	install(harness.Binary, u.verifiers...) // last, because s3 exits then, and a gateway is not ready without its server
	u.says(fmt.Sprintf("rules %d begin when every node is updated; too old: s3, gw-2", fsm.Version), "status")
	u.says(fmt.Sprintf("too old for protocol version %d: s3, gw-2", fsm.Version), "query", u.yesterday...)
	install(harness.Binary, late...)
	u.finish(t, "update statnet")
}

// proven reports whether the cluster has proofs, and therefore commitments.
func (u *rolling) proven() bool { return u.results[0].Verification.Proofs == "full" }

// awaitNextCommitments waits until verifiers have accepted the present epoch of every gateway, and returns
// its end.
func (u *rolling) awaitNextCommitments() time.Time {
	u.T.Helper()
	end := time.Now().Truncate(harness.Epoch).Add(harness.Epoch).UTC()
	u.AwaitCommitments(end, u.gateways...)
	return end
}
