package node

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/wire"
)

// OlderBuilds asks every verifier and server for its status, and returns the ids of the nodes
// that are too old to take part in its queries, in roster order. The claims are not
// verified: they only explain a failure and decide nothing.
func (n *Node) OlderBuilds(ctx context.Context) []string {
	members := n.Live().Members()
	asked := slices.DeleteFunc(slices.Clone(members), func(m config.Member) bool {
		return m.Role != config.RoleVerifier && m.Role != config.RoleServer
	})
	statuses := make([]wire.NodeStatus, len(asked))
	Probe(ctx, len(asked), 1, func(ctx context.Context, i int) (err error) {
		if asked[i].Role == config.RoleVerifier {
			statuses[i], err = n.Verifier(asked[i].ID).Status(ctx)
		} else {
			statuses[i], err = n.Server(asked[i].ID).Status(ctx)
		}
		return err
	})
	return olderBuilds(members, statuses)
}

// olderBuilds returns the ids of the members that the statuses show to be older. A node's own
// status, or for a gateway that of its server, overrides what a verifier remembers from its last
// call.
func olderBuilds(members []config.Member, statuses []wire.NodeStatus) (ids []string) {
	current := map[string]string{} // by path: the newest protocol version that the node supports
	var active uint64
	for _, st := range statuses {
		if version, _ := strconv.ParseUint(st.Detail[wire.ProtocolActive], 10, 32); fsm.IsOlder(active, version) {
			active = version
		}
		current[st.Path] = st.Detail[wire.ProtocolKnown]
		for _, gateway := range st.Attached {
			current[config.RoleGateway+"/"+gateway] = st.Detail[wire.ProtocolKnown+" "+gateway]
		}
	}
	for _, m := range members {
		text, said := current[m.Path()]
		protocol, _ := strconv.ParseUint(text, 10, 32) // the first release names none
		reported := slices.ContainsFunc(statuses, func(st wire.NodeStatus) bool { return st.Detail[wire.ProtocolKnown+" "+m.Path()] != "" })
		if said && IsTooOld(protocol, active) || !said && reported {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// IsTooOld reports whether a build that supports the version known must be updated before it can
// take part in this build's queries, on a ledger of the version active.
func IsTooOld(known, active uint64) bool { return fsm.IsUnserved(known) || fsm.IsOlder(known, active) }

// maxListed bounds the ids in one sentence: the text of an error on the wire has 1 KiB.
const maxListed = 12

// ListIDs joins node ids for a message, and abbreviates a long list with a count.
func ListIDs(ids []string) string {
	if len(ids) > maxListed {
		return fmt.Sprintf("%s and %d more", strings.Join(ids[:maxListed], ", "), len(ids)-maxListed)
	}
	return strings.Join(ids, ", ")
}

// DescribeTooOld returns a text that names the nodes that need an update.
func DescribeTooOld(ids []string) string {
	return fmt.Sprintf("too old for protocol version %d: %s", fsm.Version, ListIDs(ids))
}
