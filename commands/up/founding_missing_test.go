package up

import (
	"os"
	"slices"
	"testing"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/health"
	"statnet/test/level"
	"statnet/test/must"
)

func TestAFoundedMachineNamesItsMissingNodes(t *testing.T) {
	level.SkipIfQuick(t)
	o, _ := foundAlone(t, config.CeremonyManual)
	w, _, err := open(t, o)
	must.OK(t, err)
	must.Equal(t, len(w.missingNodes()), 0)

	must.OK(t, os.RemoveAll(w.folder("v1")))
	must.OK(t, os.RemoveAll(w.folder("s1")))
	missing := w.missingNodes()
	must.Equal(t, commandsOf(missing), []string{"verifier v1", "server s1"})
	must.Contains(t, w.explainMissing(missing[0]).Next, "statnet up --restore FILE --dir "+cli.QuotePath(w.dir))

	must.OK(t, os.RemoveAll(w.folder("op-a")))
	must.OK(t, w.checkOperator())
	must.OK(t, os.RemoveAll(w.folder("op-b")))
	must.Contains(t, w.checkOperator().Error(), "operator/op-a belongs on this machine")
}

func TestUpIsNotReadyWhileTooFewNodesRun(t *testing.T) {
	const why = ", because too few nodes run for a query"
	for _, tt := range []struct {
		verifiers int
		down      []string
		want      string
	}{
		{3, nil, ""},
		{3, []string{"v3", "s3"}, "v3" + why},
		{4, []string{"v3", "s3"}, ""},
		{4, []string{"s2", "s3"}, "s2, s3" + why},
	} {
		c := &config.Cluster{Verifiers: make([]config.Verifier, tt.verifiers), Servers: make([]config.Server, 3)}
		c.Ledger.Quorum, c.Decryption.Threshold = 3, 2
		var nodes []health.Node
		for _, id := range []string{"v1", "v2", "v3", "s1", "s2", "s3"} {
			n := health.Node{Path: id, Role: map[byte]string{'v': config.RoleVerifier, 's': config.RoleServer}[id[0]], Health: "ok"}
			if slices.Contains(tt.down, id) {
				n.Health = "unreachable"
			}
			nodes = append(nodes, n)
		}
		must.Equal(t, describeShortfall(c, nodes), tt.want)
	}
}
