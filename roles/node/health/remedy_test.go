package health

import (
	"path/filepath"
	"strings"
	"testing"

	"statnet/test/must"
)

func TestTheRemedyOfADeadGatewayOfAWardNamesRestore(t *testing.T) {
	dead := Node{Path: "gateway/gw-1", Role: "gateway", Health: "not attached to s1"}
	faulty := Node{Path: dead.Path, Role: "gateway", Health: "on fire", Detail: map[string]string{attachedTo: "s1"}}
	for name, tt := range map[string]struct {
		cluster Cluster
		gateway Node
		want    bool
	}{
		"on the ward's computer": {Cluster{wardDir: "ward/cluster"}, dead, true},
		"on a doctor's computer": {Cluster{shared: []string{"server/s1"}}, dead, true},
		"a gateway that runs":    {Cluster{wardDir: "ward/cluster"}, faulty, false},
		"a trial's gateway":      {Cluster{wardDir: "ward/cluster", shared: []string{dead.Path}}, dead, false},
		"no ward":                {Cluster{}, dead, false},
	} {
		if got := tt.cluster.remedyFor(tt.gateway); strings.Contains(got, "statnet restore") != tt.want {
			t.Errorf("%s: remedy %q, want restore in it: %t", name, got, tt.want)
		}
	}
}

func TestTheRemedyOfADivergedVerifierIsThatOfDoctor(t *testing.T) {
	diverged := Node{Path: "verifier/v1", Role: "verifier", Health: "diverged: ledger diverged"}
	onComputer := Cluster{wardDir: filepath.Join("ward", "cluster"), shared: []string{diverged.Path}}
	must.Contains(t, onComputer.remedyFor(diverged), "statnet doctor --config ", filepath.Join("ward", "cluster", "v1", "node.yaml"))
	must.Contains(t, new(Cluster).remedyFor(diverged), "on the machine of v1: sudo statnet doctor")
}
