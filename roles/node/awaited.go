package node

import (
	"fmt"
	"path"

	"statnet/wire"
)

// Awaited lists, by path, the nodes for whose update the upgrade of a ledger waits while queries
// continue.
type Awaited struct {
	TooOld  []string // they run an older build
	Unheard []string // they have not called a verifier since its start
}

// The values of the keys [wire.ProtocolAwaited].
const (
	awaitedTooOld  = "too old"
	awaitedUnheard = "not heard from"
)

// IsEmpty reports whether no node is awaited.
func (a Awaited) IsEmpty() bool { return len(a.TooOld)+len(a.Unheard) == 0 }

// AddTo adds the nodes to the detail of a verifier's status.
func (a Awaited) AddTo(detail map[string]string) {
	for _, p := range a.TooOld {
		detail[wire.ProtocolAwaited+p] = awaitedTooOld
	}
	for _, p := range a.Unheard {
		detail[wire.ProtocolAwaited+p] = awaitedUnheard
	}
}

// AddFrom adds the node with the path p, if the detail of a verifier's status awaits it.
func (a *Awaited) AddFrom(detail map[string]string, p string) {
	switch detail[wire.ProtocolAwaited+p] {
	case awaitedTooOld:
		a.TooOld = append(a.TooOld, p)
	case awaitedUnheard:
		a.Unheard = append(a.Unheard, p)
	}
}

// Describe returns a sentence that says for which nodes a protocol version waits.
func (a Awaited) Describe(protocol uint64) string {
	return fmt.Sprintf("rules %d begin when every node is updated", protocol) + listPaths(awaitedTooOld, a.TooOld) + listPaths(awaitedUnheard, a.Unheard)
}

// listPaths returns a clause with a label and the nodes' ids, or "" if there are no nodes.
func listPaths(label string, paths []string) string {
	if len(paths) == 0 {
		return ""
	}
	ids := make([]string, len(paths))
	for i, p := range paths {
		ids[i] = path.Base(p)
	}
	return "; " + label + ": " + ListIDs(ids)
}
