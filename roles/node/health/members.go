package health

import (
	"context"
	"maps"
	"slices"
	"strings"

	"statnet/config"
	"statnet/wire"
)

// currentMembers returns c with the members that the verifier with the longest ledger reports, and
// the suspended gateways. Members from cluster.yaml keep their order. It returns c unchanged if no
// verifier reports members.
func currentMembers(c *config.Cluster, responses map[string]response) (now *config.Cluster, suspended map[string]string) {
	var newest response
	for _, a := range responses {
		if a.Role == config.RoleVerifier && a.err == nil && a.LedgerSize >= newest.LedgerSize && len(detailsWithPrefix(a, wire.MemberPrefix)) > 0 {
			newest = a
		}
	}
	members := detailsWithPrefix(newest, wire.MemberPrefix)
	if len(members) == 0 {
		return c, nil
	}
	var order []string
	for _, m := range c.Members() {
		order = append(order, m.Path())
	}
	out := *c
	out.Verifiers, out.Servers, out.Gateways = nil, nil, nil
	for _, path := range orderedKeys(members, order) {
		switch role, id, _ := strings.Cut(path, "/"); role {
		case config.RoleVerifier:
			v := config.Verifier{ID: id, Address: members[path]}
			if i := slices.IndexFunc(c.Verifiers, func(was config.Verifier) bool { return was.ID == id && was.Address == v.Address }); i >= 0 {
				v.Raft = c.Verifiers[i].Raft // the status does not include Raft addresses
			}
			out.Verifiers = append(out.Verifiers, v)
		case config.RoleServer:
			out.Servers = append(out.Servers, config.Server{ID: id, Address: members[path]})
		case config.RoleGateway:
			out.Gateways = append(out.Gateways, config.Gateway{ID: id, Server: members[path]})
		}
	}
	return &out, detailsWithPrefix(newest, wire.SuspendedPrefix) // start of the suspension, by gateway id
}

// CurrentMembers returns c with the verifiers, servers and gateways that the ledger names now. It returns
// c unchanged if no verifier responds.
func CurrentMembers(ctx context.Context, d *wire.Dialer, c *config.Cluster) *config.Cluster {
	responses := map[string]response{}
	pollPending(ctx, d, c, responses)
	now, _ := currentMembers(c, responses)
	if len(now.Verifiers) != len(c.Verifiers) {
		now.Ledger = config.DefaultQuorum(len(now.Verifiers))
	}
	return now
}

// orderedKeys returns the keys of all: first those in order, then the others sorted.
func orderedKeys(all map[string]string, order []string) []string {
	known := slices.DeleteFunc(slices.Clone(order), func(key string) bool { _, ok := all[key]; return !ok })
	rest := slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(key string) bool { return slices.Contains(order, key) })
	return append(known, rest...)
}

// detailsWithPrefix returns the details of a whose keys start with prefix, with the prefix removed.
func detailsWithPrefix(a response, prefix string) map[string]string {
	out := map[string]string{}
	for key, value := range a.Detail {
		if rest, ok := strings.CutPrefix(key, prefix); ok {
			out[rest] = value
		}
	}
	return out
}
