package status

import (
	"context"
	"maps"
	"slices"
	"strings"

	"statnet/config"
	"statnet/wire"
)

// inForce is who takes part: those of cluster.yaml, and who came, left or was suspended since, as
// the verifier with the longest ledger says; the cluster as it is given if none says anything, as
// builds before rules 2. Who stays keeps the order.
func inForce(c *config.Cluster, answers map[string]answer) (now *config.Cluster, suspended map[string]string) {
	var newest answer
	for _, a := range answers {
		if a.Role == config.RoleVerifier && a.err == nil && a.LedgerSize >= newest.LedgerSize && len(said(a, wire.MemberPrefix)) > 0 {
			newest = a
		}
	}
	members := said(newest, wire.MemberPrefix)
	if len(members) == 0 {
		return c, nil
	}
	var order []string
	for _, m := range c.Members() {
		order = append(order, m.Path())
	}
	out := *c
	out.Verifiers, out.Servers, out.Gateways = nil, nil, nil
	for _, path := range inOrder(members, order) {
		switch role, id, _ := strings.Cut(path, "/"); role {
		case config.RoleVerifier:
			v := config.Verifier{ID: id, Address: members[path]}
			if i := slices.IndexFunc(c.Verifiers, func(was config.Verifier) bool { return was.ID == id && was.Address == v.Address }); i >= 0 {
				v.Raft = c.Verifiers[i].Raft // nobody says where that is
			}
			out.Verifiers = append(out.Verifiers, v)
		case config.RoleServer:
			out.Servers = append(out.Servers, config.Server{ID: id, Address: members[path]})
		case config.RoleGateway:
			out.Gateways = append(out.Gateways, config.Gateway{ID: id, Server: members[path]})
		}
	}
	return &out, said(newest, wire.SuspendedPrefix) // by gateway id: since when
}

// InForce is a cluster with the verifiers, servers and gateways that its ledger names
// now; as it is given if no verifier answers.
func InForce(ctx context.Context, d *wire.Dialer, c *config.Cluster) *config.Cluster {
	answers := map[string]answer{}
	hear(ctx, d, c, answers)
	now, _ := inForce(c, answers)
	if len(now.Verifiers) != len(c.Verifiers) {
		now.Ledger = config.DefaultQuorum(len(now.Verifiers))
	}
	return now
}

// inOrder lists the keys of a map: those of order first, the others sorted.
func inOrder(all map[string]string, order []string) []string {
	known := slices.DeleteFunc(slices.Clone(order), func(key string) bool { _, ok := all[key]; return !ok })
	rest := slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(key string) bool { return slices.Contains(order, key) })
	return append(known, rest...)
}

// said is what a node says under keys with a prefix, by the rest of the key.
func said(a answer, prefix string) map[string]string {
	out := map[string]string{}
	for key, value := range a.Detail {
		if rest, ok := strings.CutPrefix(key, prefix); ok {
			out[rest] = value
		}
	}
	return out
}
