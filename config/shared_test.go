package config

import (
	"slices"
	"strings"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

func wardOnHost(t *testing.T, more string) *Ward {
	t.Helper()
	w, err := ParseWard("ward.yaml", []byte("version: 1\nname: home.example\nhost: 192.168.1.10\n"+more))
	must.OK(t, err)
	return w
}

func noKeys(string, string) Hex { return nil }

func TestAHostAloneDescribesACluster(t *testing.T) {
	w := wardOnHost(t, "")
	must.Equal(t, w.Verifiers[3], WardVerifier{ID: "v4", Address: "192.168.1.10:7104", Raft: "192.168.1.10:7204"})
	must.Equal(t, w.Servers[2], WardServer{ID: "s3", Address: "192.168.1.10:7003"})
	must.Equal(t, w.Operators, []WardOperator{{ID: "op-1", Address: "192.168.1.10:7301", EnrolAddress: "192.168.1.10:7302"}})
	must.Equal(t, len(w.Officers), 2)
	must.Equal(t, len(w.Cluster(noKeys).SharedComputer), 7)
}

func TestANodeWithItsOwnHostIsNotShared(t *testing.T) {
	w := wardOnHost(t, "servers: [{id: s1}, {id: s2, host: s2.home.lan}, {id: s3, host: 192.168.1.10}]")
	w.MovePorts(9000)
	c := w.Cluster(noKeys)
	must.Equal(t, c.SharedComputer[4:], []string{"server/s1", "server/s3"})
	must.Equal(t, []string{c.Servers[0].Address, c.Servers[1].Address, c.Servers[2].Address}, []string{"192.168.1.10:9001", "s2.home.lan:7000", "192.168.1.10:9003"})
}

func TestWrongKeysOfASharedComputer(t *testing.T) {
	for text, want := range map[string]string{
		"":                          "host: required, unless the file lists verifiers and servers",
		"host: 0.0.0.0":             `host: "0.0.0.0" is not a name or address`,
		"host: a.lan:7000":          `host: "a.lan:7000" is not a name or address`,
		"host: a.lan\nproofs: atuo": `proofs: "atuo" is not one of auto, manual`,
	} {
		_, err := ParseWard("ward.yaml", []byte("version: 1\nname: home.example\n"+text))
		if len(AsProblems(err)) != 1 || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want only %q", text, err, want)
		}
	}
	text := append(testkit.Read(t, "../deploy/cluster.yaml"), "shared_computer: [server/s1, gateway/gw-1]\n"...)
	if _, err := ParseCluster("cluster.yaml", text); len(AsProblems(err)) != 1 || !strings.Contains(err.Error(), "shared_computer[1]") {
		t.Errorf("a gateway in shared_computer: %v, want it refused", err)
	}
}

func TestTheWarningEndsAsNodesAreReplaced(t *testing.T) {
	for _, tt := range []struct {
		servers, verifiers int // replaced
		want               string
	}{
		{0, 0, "All servers run on one computer. Its administrator can decrypt every gateway's sums."},
		{1, 3, "2 of 3 servers run on one computer. Its administrator can decrypt every gateway's sums."},
		{2, 2, "2 of 4 verifiers run on one computer. The ledger does not tolerate its failure or a dishonest administrator."},
		{2, 3, ""},
	} {
		c := wardOnHost(t, "").Cluster(noKeys)
		for i := range tt.servers {
			c.Servers[i].ID += "-new"
		}
		for i := range tt.verifiers {
			c.Verifiers[i].ID += "-new"
		}
		must.Equal(t, c.SharedComputerWarning(), tt.want)
	}
	must.Equal(t, sample(t).SharedComputerWarning(), "")
}

func TestASharedNodeCanBeReplaced(t *testing.T) {
	c := sample(t)
	c.SharedComputer = []string{"server/" + c.Servers[0].ID}
	next, err := c.WithServerReplaced(c.Servers[0].ID, Server{ID: "s9", Address: "s9.example.org:7000", RecordKey: slices.Repeat(Hex{9}, 32)})
	must.OK(t, err)
	must.Equal(t, next.SharedComputerWarning(), "")
}
