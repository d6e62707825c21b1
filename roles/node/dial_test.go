//go:build unix

package node

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"

	"statnet/config"
	"statnet/roles/node/nodeconfig"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestANodeReachesItsOwnMachineWithoutItsName gives both hospitals names that are refused without a name
// server. Something listens on every port of this machine.
func TestANodeReachesItsOwnMachineWithoutItsName(t *testing.T) {
	at := func(host string) string {
		_, port, err := net.SplitHostPort(testkit.Listen(t).Addr().String())
		must.OK(t, err)
		return net.JoinHostPort(host, port)
	}
	verifier, raft, server, issuer := at("a..example"), at("a..example"), at("b..example"), at("a..example")
	plan := fmt.Sprintf(`version: 1
name: study.example
verifiers: [{id: v1, address: %q, raft: %q}]
servers: [{id: s1, address: %q}]
operators: [{id: op-a, host: a..example, address: %q}, {id: op-b, host: b..example}]
queriers: [{id: res}]
gateways: [{id: gw-b, host: b..example, patients: [b1]}]
`, verifier, raft, server, issuer)
	for _, tt := range []struct {
		name, role, id, operator string
		shared                   []string
		want                     []string
	}{
		{"the coordinator", config.RoleOperator, "op-a", "op-a", nil, []string{verifier, raft, issuer}},
		{"another hospital's gateway", config.RoleGateway, "gw-b", "op-b", nil, []string{server}},
		{"a single server", config.RoleServer, "s1", "", nil, []string{server}},
		{"a single querier", config.RoleQuerier, "res", "", nil, nil},
		{"a ward's computer", config.RoleServer, "s1", "op-b", []string{"server/s1"}, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			ward := t.TempDir()
			n := on(t, fsmtest.New(t, fsmtest.Options{}), tt.role, tt.id)
			n.Cluster = &config.Cluster{Servers: []config.Server{{ID: "s1", Address: server}}, SharedComputer: tt.shared}
			n.Config.Dir = filepath.Join(ward, nodeconfig.ClusterDir, tt.id)
			must.OK(t, os.MkdirAll(n.Config.Dir, 0o700))
			if tt.operator != "" {
				testkit.Write(t, filepath.Join(ward, nodeconfig.ClusterDir, "ward.yaml"), plan)
				must.OK(t, os.Symlink(filepath.Join(nodeconfig.ClusterDir, tt.operator), filepath.Join(ward, nodeconfig.OperatorLink)))
			}
			var got []string
			for _, address := range []string{verifier, raft, server, issuer} {
				n.Dialer.SetAddress("peer", address)
				conn, err := n.Dial(t.Context(), address)
				must.Equal(t, n.Unresolved(t.Context(), []string{"peer"})["peer"] == nil, err == nil)
				if err == nil {
					must.OK(t, conn.Close())
					got = append(got, address)
				}
			}
			must.Equal(t, got, tt.want)
		})
	}
}
