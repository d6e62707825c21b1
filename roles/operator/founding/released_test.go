package founding

import (
	"path/filepath"
	"slices"
	"testing"

	"statnet/config"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/released"
)

// TestAReleasedFoundingKeepsItsInvitations reads what a coordinator of 2e14dd07 knows about the other
// machines. One that fetches its certificates late must find its token, its keys and the file's digest.
func TestAReleasedFoundingKeepsItsInvitations(t *testing.T) {
	root := released.Unpack(t, "../../../testdata/released-2e14dd07-founded-no-proofs.tar.gz")
	cluster, err := config.ReadCluster(filepath.Join(root, "a/study/cluster/cluster.yaml"))
	must.OK(t, err)
	plan, err := ReadPlan(filepath.Join(root, "b/study.yaml"))
	must.OK(t, err)
	r := &Registrar{Dir: filepath.Join(root, "a/study/cluster/op-a/data", InvitationsDir)}
	all, err := invitations(r.Dir).list()
	must.OK(t, err)

	got := map[string][]string{}
	for _, i := range all {
		got[i.machine] = slices.Concat(i.Nodes, i.Officers)
		must.Equal(t, r.Knows(i.token.Lookup()), true)
		must.Equal(t, i.Digest, plan.digest())
		for name, key := range provision.PublicKeysOf(cluster).Of(i.Nodes) {
			must.Equal(t, i.Keys[name], key)
		}
	}
	must.Equal(t, got, map[string][]string{
		"10.77.0.2": {"verifier/v2", "server/s2", "gateway/gw-b", "operator/op-b", "dpo-b"},
		"10.77.0.3": {"verifier/v3", "server/s3", "gateway/gw-c", "operator/op-c", "dpo-c"},
		"res":       {"querier/res"},
	})
	must.Equal(t, len(NodesIn(filepath.Join(root, "b/study"))), 4)
}
