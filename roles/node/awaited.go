package node

import (
	"fmt"
	"path"
	"time"

	"statnet/wire"
)

// Awaited lists, by path, the nodes for whose update the upgrade of a ledger waits while queries
// continue.
type Awaited struct {
	TooOld  []string // they run an older build
	Unheard []string // they have not called a verifier since its start

	Interrupted []string  // an older service of theirs has stopped, and may reconnect
	Until       time.Time // when the wait for the last of those ends
}

// The values of the keys [wire.ProtocolAwaited]. That of an interrupted node is a time in RFC 3339.
const (
	awaitedTooOld  = "too old"
	AwaitedUnheard = "not heard from"
)

// IsEmpty reports whether no node is awaited.
func (a Awaited) IsEmpty() bool { return len(a.TooOld)+len(a.Unheard)+len(a.Interrupted) == 0 }

// AddInterrupted adds a node whose older service may reconnect until the given time.
func (a *Awaited) AddInterrupted(p string, until time.Time) {
	a.Interrupted = append(a.Interrupted, p)
	if until.After(a.Until) {
		a.Until = until
	}
}

// AddTo adds the nodes to the detail of a verifier's status.
func (a Awaited) AddTo(detail map[string]string) {
	for _, p := range a.TooOld {
		detail[wire.ProtocolAwaited+p] = awaitedTooOld
	}
	for _, p := range a.Unheard {
		detail[wire.ProtocolAwaited+p] = AwaitedUnheard
	}
	for _, p := range a.Interrupted {
		detail[wire.ProtocolAwaited+p] = a.Until.UTC().Format(time.RFC3339)
	}
}

// AddFrom adds the node with the path p, if the detail of a verifier's status awaits it.
func (a *Awaited) AddFrom(detail map[string]string, p string) {
	switch value := detail[wire.ProtocolAwaited+p]; value {
	case awaitedTooOld:
		a.TooOld = append(a.TooOld, p)
	case AwaitedUnheard:
		a.Unheard = append(a.Unheard, p)
	default:
		if until, err := time.Parse(time.RFC3339, value); err == nil {
			a.AddInterrupted(p, until)
		}
	}
}

// Describe returns a sentence that says for which nodes a protocol version waits.
func (a Awaited) Describe(protocol uint64) string {
	interrupted := "an older service may reconnect until " + a.Until.UTC().Format("15:04:05 UTC")
	return fmt.Sprintf("rules %d begin when every node is updated", protocol) +
		listPaths(awaitedTooOld, a.TooOld) + listPaths(AwaitedUnheard, a.Unheard) + listPaths(interrupted, a.Interrupted)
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
