package node

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/config"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

const (
	syntheticPatch = "{id: patch-1, patient: p-0001, source: {kind: synth, history: 1h}}"
	realPatch      = `{id: patch-9, patient: p-0001, address: "c0:11:22:33:44:55", address_type: random, profile: polar-pmd}`
)

// writeWard writes a ward as statnet up does, and makes its folder the working directory.
func writeWard(t *testing.T, host, patch, queriers string) Ward {
	t.Helper()
	described, err := config.ParseWard("ward.yaml", []byte("version: 1\nname: ward.example\nhost: "+host+
		"\ngateways: [{id: gw-1, patches: ["+patch+"]}]\nqueriers: ["+queriers+"]\n"))
	must.OK(t, err)
	t.Chdir(t.TempDir())
	written, err := provision.Write(nodeconfig.ClusterDir, provision.Spec{Ward: described})
	must.OK(t, err)
	must.OK(t, os.Symlink(filepath.Join(nodeconfig.ClusterDir, "op-1"), nodeconfig.OperatorLink))
	return Ward{Dir: ".", Roster: written.Cluster}
}

func TestOnlyATrialHasAQuerierOfItsOwn(t *testing.T) {
	const asA, asB = "Q --config cluster/dr-a/node.yaml", "Q --config cluster/dr-b/node.yaml"
	otherKey := config.Hex(slices.Repeat([]byte{1}, 32))
	appendTo := func(id, line string) func(*testing.T, *config.Cluster) {
		return func(t *testing.T, _ *config.Cluster) {
			file := filepath.Join(nodeconfig.ClusterDir, id, provision.NodeFile)
			testkit.Write(t, file, string(testkit.Read(t, file))+line+"\n")
		}
	}
	for name, tt := range level.Cases(t, map[string]struct {
		host, patch, queriers string // by default those of a trial
		later                 func(*testing.T, *config.Cluster)
		runsAs                string
		remedies              []string
	}{
		"a trial":                  {runsAs: "dr-a", remedies: []string{asA}},
		"a trial on localhost":     {host: "localhost", runsAs: "dr-a", remedies: []string{asA}},
		"a host on the network":    {host: "192.0.2.10", remedies: []string{asA}},
		"moved to the network":     {later: appendTo("op-1", "ward_host: 192.0.2.10"), remedies: []string{asA}},
		"a real patch added later": {later: appendTo("gw-1", "  - "+strings.Replace(realPatch, "p-0001", "p-0002", 1)), remedies: []string{asA}},
		"a real patch replaced by a synthetic one": {patch: realPatch, remedies: []string{asA}, later: func(t *testing.T, _ *config.Cluster) {
			_, err := nodeconfig.EditPatches("cluster/gw-1/node.yaml", "", func([]config.Patch) ([]config.Patch, error) {
				return []config.Patch{{ID: "patch-1", Patient: "p-0001", Source: config.Source{Kind: config.SourceSynth, Live: true}}}, nil
			})
			must.OK(t, err)
		}},
		"a gateway that joined elsewhere": {remedies: []string{asA}, later: func(_ *testing.T, c *config.Cluster) {
			c.Gateways = append(c.Gateways, config.Gateway{ID: "gw-2", RecordKey: otherKey})
		}},
		"a gateway that has left again": {runsAs: "dr-a", remedies: []string{asA}, later: func(_ *testing.T, c *config.Cluster) {
			c.Gateways = append(c.Gateways, config.Gateway{ID: "gw-2", RecordKey: otherKey, Removed: true})
		}},
		"a gateway that enrolled again elsewhere": {remedies: []string{asA}, later: func(_ *testing.T, c *config.Cluster) { c.Gateways[0].RecordKey = otherKey }},
		"a gateway that was installed": {remedies: []string{asA}, later: func(t *testing.T, _ *config.Cluster) {
			testkit.Write(t, filepath.Join("cluster/gw-1", nodeconfig.InstalledFile), nodeconfig.SystemDir)
		}},
		"two queriers": {queriers: "{id: dr-a}, {id: dr-b}", remedies: []string{asA, asB}},
		"one of two queriers has enrolled": {queriers: "{id: dr-a}, {id: dr-b}", runsAs: "dr-b", remedies: []string{asB, "run it on dr-a's computer"},
			later: func(_ *testing.T, c *config.Cluster) { c.Queriers[0].RecordKey = otherKey }},
		"the querier has enrolled": {remedies: []string{"run it on dr-a's computer"}, later: func(_ *testing.T, c *config.Cluster) { c.Queriers[0].RecordKey = otherKey }},
		"the querier was removed": {remedies: []string{"the ward has no querier; add one with statnet token create --role querier --id dr-a"},
			later: func(_ *testing.T, c *config.Cluster) { c.Queriers[0].Removed = true }},
	}, "a trial", "a real patch added later") {
		t.Run(name, func(t *testing.T) {
			w := writeWard(t, cmp.Or(tt.host, "127.0.0.1"), cmp.Or(tt.patch, syntheticPatch), cmp.Or(tt.queriers, "{id: dr-a}"))
			if tt.later != nil {
				tt.later(t, w.Roster)
			}
			for _, id := range []string{"op-1", "gw-1"} { // an invalid file would also end the trial
				_, err := config.ReadNode(filepath.Join(nodeconfig.ClusterDir, id, provision.NodeFile))
				must.OK(t, err)
			}
			var runsAs string
			if n, ok := w.TrialQuerier(); ok {
				runsAs = n.ID
			}
			must.Equal(t, runsAs, tt.runsAs)
			must.Equal(t, w.AsQuerier("Q"), tt.remedies)
		})
	}
}
