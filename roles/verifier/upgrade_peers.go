package verifier

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/node"
	"statnet/wire"
)

// A released build cannot learn of an update by itself, but it prints a verifier's health and the
// text of a refusal. So a verifier names the callers that run an older build there.

// updateThisMachine is what a querier of an older build is told once the ledger has a newer protocol.
const updateThisMachine = chain.Updating + ": this machine runs an older build; install the newest statnet on it"

// outdatedCallers returns, by path, the protocol versions claimed by the servers and gateways of
// the roster whose last call came from a build that can take no part in queries.
func (v *Verifier) outdatedCallers() map[string]uint64 {
	out, calls := map[string]uint64{}, v.callers.lastCalls()
	v.Ledger.View(func(s *fsm.State) {
		for _, m := range s.Cluster().Members() {
			last, hasCalled := calls[m.Path()]
			isService := m.Role == record.RoleServer || m.Role == record.RoleGateway
			if isService && hasCalled && node.IsTooOld(last.Protocol, s.ProtocolVersion()) {
				out[m.Path()] = last.Protocol
			}
		}
	})
	return out
}

// pauseReason says why the caller cannot have a query answered now, or returns "". A query of an
// older querier would cost the patients' budget and enter the release history, although that
// querier cannot read the ledger up to its result.
func (v *Verifier) pauseReason(ctx context.Context) string {
	var active uint64
	v.Ledger.View(func(s *fsm.State) { active = s.ProtocolVersion() })
	switch {
	case v.upgradeDue():
		return v.upgradeNotice()
	case wire.PeerFrom(ctx).Role == record.RoleQuerier && fsm.IsOlder(wire.PeerProtocol(ctx), active):
		return updateThisMachine
	}
	return v.hold.Reason()
}

// upgradeNotice names the nodes that an upgrade waits for. Released builds match its beginning.
func (v *Verifier) upgradeNotice() string {
	var h holdouts
	if last := v.holdouts.Load(); last != nil {
		h = *last
	}
	var callers []string
	for path := range v.outdatedCallers() {
		_, id, _ := strings.Cut(path, "/")
		callers = append(callers, id)
	}
	slices.Sort(callers)
	causes := appendCause(nil, slices.Concat(h.tooOld, callers), "runs an older build", "run an older build")
	causes = appendCause(causes, h.unresponsive, "does not answer", "do not answer")
	if len(causes) == 0 {
		return chain.Updating
	}
	return chain.Updating + ": " + strings.Join(causes, "; ")
}

// appendCause appends a sentence about the nodes with these ids, if there are any.
func appendCause(causes, ids []string, singular, plural string) []string {
	switch len(ids) {
	case 0:
		return causes
	case 1:
		return append(causes, ids[0]+" "+singular)
	}
	return append(causes, node.ListIDs(ids)+" "+plural)
}

// reportUpgrade adds to a status what an upgrade waits for and which callers are too old.
func (v *Verifier) reportUpgrade(ctx context.Context, st *wire.NodeStatus) {
	for path, protocol := range v.outdatedCallers() {
		st.Detail[wire.ProtocolKnown+" "+path] = fmt.Sprint(protocol)
	}
	if st.Detail[wire.ProtocolWait] != "" { // package consensus says what version 5 waits for
		return
	}
	st.Detail[wire.ProtocolWait] = v.upgradeProgress()
	v.awaitedNodes().AddTo(st.Detail)
	if reason := v.pauseReason(ctx); reason != "" && st.Health == "ok" {
		st.Health, st.Serving = reason, true
	}
}
