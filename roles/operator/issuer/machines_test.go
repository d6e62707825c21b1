package issuer

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/health"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

// withGateways writes a cluster whose verifier has another host than its issuer, and whose roster has so many gateways.
// Only the first of them has a folder.
func withGateways(t *testing.T, count int, issuerAt net.Listener) wardtest.Ward {
	w := wardtest.Small(t, provision.Spec{Issuer: true, Adjust: func(c *config.Cluster, all map[string]*config.Node) {
		all["operator/op-1"].Renew.Address = issuerAt.Addr().String()
		c.Verifiers[0].Address = strings.Replace(c.Verifiers[0].Address, "127.0.0.1", "localhost", 1)
	}})
	roster := *w.Cluster
	for n := 2; n <= count; n++ {
		key := ed25519.NewKeyFromSeed(fmt.Appendf(nil, "%032d", n)).Public().(ed25519.PublicKey)
		roster.Gateways = append(roster.Gateways, config.Gateway{ID: fmt.Sprint("gw-", n), Server: "s1", RecordKey: config.Hex(key), Patients: []string{fmt.Sprint("q-", n)}})
	}
	sealed, genesis, err := provision.Seal(&roster, wardtest.Open(t, w.Written, "op-1").Key, time.Unix(1_800_000_000, 0), nil)
	must.OK(t, err)
	for _, id := range []string{"op-1", "v1", "s1"} {
		testkit.Write(t, filepath.Join(w.Dir, id, provision.GenesisFile), genesis)
	}
	w.Cluster = sealed
	return w
}

// serveStatus answers for a verifier or server with a healthy status that has some details of every gateway.
func serveStatus(t *testing.T, n *node.Node, at net.Listener, ofEach func(id string) map[string]string) {
	s := wire.NewServer(n.Credentials, n.Log, n.Known)
	s.RegisterStatus(func(context.Context) (wire.NodeStatus, error) {
		status := wire.NodeStatus{Path: n.Config.Path(), Health: "ok", LedgerSize: 1, Detail: map[string]string{wire.ProtocolKnown: fmt.Sprint(fsm.Version)}}
		for _, g := range n.Cluster.Gateways {
			if n.Config.Role == config.RoleServer {
				status.Attached = append(status.Attached, g.ID)
			}
			maps.Copy(status.Detail, ofEach(g.ID))
		}
		if n.Config.Role == config.RoleVerifier {
			held := backup.Report{Dir: "/var/lib/statnet", IsInDataDir: true, Deposits: map[string]time.Time{}}
			for _, g := range n.Cluster.Gateways {
				held.Deposits[g.ID] = time.Now()
			}
			held.AddTo(status.Detail)
		}
		return status, nil
	})
	wardtest.Serve(t, s, at)
}

// The command status, the Ward page and the notices all show what [health.Examine] returns.
func TestAThousandMachinesAreAllJudged(t *testing.T) {
	level.SkipIfQuick(t)
	nodes := testkit.Listen(t)
	w := withGateways(t, 1000, nodes)
	roster := w.Cluster
	serveStatus(t, wardtest.Open(t, w.Written, "v1"), w.API, func(id string) map[string]string {
		return map[string]string{wire.CommittedPrefix + id: "2027-01-01T00:00:00Z"}
	})
	serveStatus(t, wardtest.Open(t, w.Written, "s1"), w.Server, func(id string) map[string]string {
		return map[string]string{
			wire.ProtocolKnown + " " + id: fmt.Sprint(fsm.Version), wire.CommitsPrefix + id: wire.CommitsDecided.String(), wire.LivePrefix + id: "true",
			wire.ProtectionPrefix + id: wire.Protection{State: wire.ProtectionHeld, Holder: "verifier/v1"}.String(), wire.SyntheticPrefix + id: "1",
		}
	})
	operator := wardtest.Open(t, w.Written, "op-1")
	issuer, err := OpenIssuer(operator, nodes, testkit.Listen(t))
	must.OK(t, err)
	t.Cleanup(func() { _ = issuer.Close() })
	testkit.Run(t, issuer.Run)

	held := filepath.Join(operator.Config.DataDir, backup.MachinesDir)
	must.OK(t, os.MkdirAll(held, 0o700))
	sealed := "age-encryption.org/v1\n-> scrypt " + strings.Repeat("x", 1000)
	for _, m := range roster.Members() {
		testkit.Write(t, filepath.Join(held, m.ID+".age"), sealed)
		testkit.Write(t, filepath.Join(held, m.ID+".keys"), string(keyLinesOf(m, roster)))
	}
	examine := func() (c *health.Cluster) {
		testkit.Eventually(t, "every node answers in time", func() bool {
			c = health.Examine(t.Context(), operator, health.LastKnownRoster(roster, operator.Config.Path()))
			return c.Healthy() && !strings.Contains(c.Machines.Unknown, "does not answer")
		})
		return c
	}
	c := examine()
	must.OK(t, c.Err())
	must.Equal(t, len(c.Nodes), 1002)
	var table bytes.Buffer
	must.OK(t, c.Print(&table, cli.Table))
	must.Contains(t, table.String(), "gw-1000")

	must.OK(t, os.Remove(filepath.Join(held, "gw-1000.age")))
	must.Contains(t, fmt.Sprint(examine().Err()), "no other machine holds the present keys and settings of gw-1000")
}
