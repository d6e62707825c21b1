package up

import (
	"os"
	"path/filepath"
	"testing"

	"statnet/config"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/must"
)

func TestUpPrintsTheShortQueryOnlyWhereItWorks(t *testing.T) {
	level.SkipIfQuick(t)
	if exists(filepath.Join(nodeconfig.SystemDir, "node.yaml")) {
		t.Skip("this machine's own node is found before any ward")
	}
	const query, asDoctor = "query --stat variance --window 24h", " --config ward/cluster/dr-a/node.yaml"
	t.Chdir(t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("STATNET_CONFIG", "")
	described, _, err := options{synthetic: true, proofs: config.CeremonyManual}.describe()
	must.OK(t, err)
	w := &ward{Ward: described, dir: nodeconfig.LocalWard}
	written, err := provision.Write(w.folder(""), provision.Spec{Ward: described})
	must.OK(t, err)
	must.OK(t, os.Symlink("cluster/op-1", filepath.Join(w.dir, nodeconfig.OperatorLink)))
	must.Equal(t, w.nextCommands(written.Cluster, nil), []string{"status", query, "dashboard" + asDoctor})

	grown := *written.Cluster
	grown.Gateways = append([]config.Gateway{{ID: "gw-3"}}, grown.Gateways...)
	must.Equal(t, w.nextCommands(&grown, nil)[1], query+asDoctor)

	t.Setenv("STATNET_CONFIG", w.operatorFile())
	must.Equal(t, w.nextCommands(written.Cluster, nil)[1], query+asDoctor)

	t.Setenv("STATNET_CONFIG", "")
	must.OK(t, os.Rename(w.dir, "trial"))
	w.dir = "trial"
	must.Equal(t, w.nextCommands(written.Cluster, nil)[1], query+" --config trial/cluster/dr-a/node.yaml")
}
