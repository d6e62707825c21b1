package health

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/node/proofkeys"
	"statnet/wire"
)

// Examine returns the whole verdict: on the nodes, their recordings, the patients of a roster and, for the operator of a ward, its
// issuer and backup. It waits up to [lagTime] for a server that is behind the verifiers.
func Examine(ctx context.Context, n *node.Node, r Roster) *Cluster {
	c := Of(ctx, n)
	c.markLaggingServers(ctx, r.cluster.F(), func(ctx context.Context, id string) (wire.NodeStatus, error) {
		return n.Dialer.Server(id).Status(ctx)
	})
	c.Issuer, c.Backup = c.AskIssuer(ctx, n)
	c.examineRecordings(ctx, n)
	c.examinePatients(ctx, n, r)
	return c
}

// TakeCensus returns only the verdict on the patients, and does not wait for a lagging server.
func TakeCensus(ctx context.Context, n *node.Node, r Roster) Census {
	c := Of(ctx, n)
	c.examinePatients(ctx, n, r)
	return c.Patients
}

// examinePatients fetches the gateways' reports, and judges the patients of a roster by them.
func (c *Cluster) examinePatients(ctx context.Context, n *node.Node, r Roster) {
	var relays []Relay
	if r.isReader() {
		relays = fetchRelays(ctx, n, c.reachableServers())
	}
	c.Judge(r, r.Open(relays, n.Key, n.Origin), time.Now())
}

// reachableServers returns the servers that have responded, with their current addresses.
func (c *Cluster) reachableServers() []config.Server {
	return slices.DeleteFunc(slices.Clone(c.servers), func(s config.Server) bool {
		return !slices.ContainsFunc(c.Nodes, func(n Node) bool { return n.Path == config.RoleServer+"/"+s.ID && !n.IsUnreachable() })
	})
}

// insecureKeys marks proof keys from a single-machine setup, whose creator can forge proofs.
const insecureKeys = "INSECURE TEST KEYS"

// usesTestKeys reports whether the proof keys with this manifest are known to be test keys.
func usesTestKeys(ctx context.Context, n *node.Node, manifest record.Hash) bool {
	if n.ZK != nil && (manifest == record.Hash{} || n.ZK.Manifest() == manifest) {
		return n.ZK.Insecure()
	}
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	keys, err := n.Proofs.Get(ctx, manifest)
	return errors.Is(err, proofkeys.ErrTestKeys) || err == nil && keys.Insecure()
}

// Of collects the status of every node of the cluster, and judges nothing else.
func Of(ctx context.Context, n *node.Node) *Cluster {
	c := pollCluster(ctx, n.Dialer, n.Cluster)
	c.localDir = localClusterDir(n)
	if ward := nodeconfig.WardOf(n.Config.Dir); ward != "" {
		c.wardDir = filepath.Join(ward, nodeconfig.ClusterDir)
	}
	if n.Config.Role == config.RoleOperator {
		c.operatorFile = n.Config.File
	}
	c.markUnresolved(ctx, n)
	c.addRemedies()
	if end := node.RootEndOf(n.Config, time.Now()); end != nil {
		c.RootExpires = end.At
	}
	if n.Config.Proofs.Automatic() {
		c.expectCeremony()
	}
	if c.Proofs != "none" && usesTestKeys(ctx, n, c.manifest) {
		c.Keys = insecureKeys
	}
	return c
}
