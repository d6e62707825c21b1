package status

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"statnet/chain/samples"
	"statnet/config"
	"statnet/wire"
)

// sightings are what servers and verifiers say about gateways, which nobody can ask:
// they listen nowhere.
type sightings struct {
	attached map[string]string // server, by gateway id
	away     map[string]bool   // servers that did not answer
	about    map[string]string // the rest, under the keys of those who say it: "committed gw-1"
	read     uint64            // records that the verifier has read that says how gateways catch up
}

// committed begins what verifiers say of the heartbeats of a gateway.
const committed = wire.CommittedPrefix

// aboutOthers begin what nodes say about others: it stands in those nodes' lines.
var aboutOthers = []string{wire.MemberPrefix, wire.SuspendedPrefix, wire.RivalPrefix, wire.SyntheticPrefix, wire.ImportingPrefix, wire.UnhealthyPrefix, samples.PacePrefix, wire.RulesKnown + " ", committed}

// take moves what a node says about others out of its detail. Of what a gateway has committed to
// the latest word counts: a verifier may be behind, and this is for operators, who have `statnet
// ledger verify` for certainty. How gateways catch up says the verifier that has read most.
func (s *sightings) take(m config.Member, a answer) {
	if a.err != nil {
		s.away[m.ID] = m.Role == config.RoleServer
	}
	for _, gw := range a.Attached {
		s.attached[gw] = m.ID
	}
	newest := a.err == nil && a.Role == config.RoleVerifier && a.LedgerSize >= s.read
	if newest {
		s.read = a.LedgerSize
		maps.DeleteFunc(s.about, func(key, _ string) bool { return strings.HasPrefix(key, samples.PacePrefix) })
	}
	for key, value := range a.Detail {
		if !slices.ContainsFunc(aboutOthers, func(prefix string) bool { return strings.HasPrefix(key, prefix) }) {
			continue
		}
		delete(a.Detail, key)
		have := s.about[key]
		later := have == "" || have == wire.NeverCommitted || value != wire.NeverCommitted && value > have
		if strings.HasPrefix(key, committed) && !later || strings.HasPrefix(key, samples.PacePrefix) && !newest {
			continue
		}
		s.about[key] = value
	}
}

// These begin a gateway's health in the JSON output, and [Cluster.remedyFor] matches them. They must
// not change.
const (
	rivalHealth     = "a second machine"
	suspendedHealth = "suspended"
	unknownHealth   = "unknown: "
)

// attachedTo is the key of a gateway's detail that names its server.
const attachedTo = "attached_to"

// notCommitted is said of a gateway whose patients would be missing in an answer.
const notCommitted = "no heartbeats committed yet"

// importing begins the health of a gateway that is still reading files or generating a synthetic
// history. Its detail then has the key importedPercent.
const (
	importing       = "importing its history"
	importedPercent = "imported_percent"
)

// Importing reports whether the node is a gateway that is still importing its history.
func (n Node) Importing() bool { return strings.HasPrefix(n.Health, importing) }

func (s *sightings) gateway(g config.Gateway, suspended string) Node {
	n := Node{Path: config.RoleGateway + "/" + g.ID, Role: config.RoleGateway, Health: "not attached to " + g.Server, Committed: s.about[committed+g.ID]}
	if server, ok := s.attached[g.ID]; ok {
		n.Health, n.Detail, n.Rules = "ok", map[string]string{attachedTo: server}, max(1, number(s.about[wire.RulesKnown+" "+g.ID]))
		if made := s.about[wire.SyntheticPrefix+g.ID]; made != "" {
			n.Detail["synthetic_patients"] = made
		}
		if n.Committed == wire.NeverCommitted {
			n.Health = notCommitted
		}
		if percent := s.about[wire.ImportingPrefix+g.ID]; percent != "" {
			n.Health, n.Detail[importedPercent] = importing+", "+percent+" % done", percent
		}
		// An import ends by itself; a fault may need the operator.
		n.Health = cmp.Or(s.about[wire.UnhealthyPrefix+g.ID], n.Health)
		if pace := new(samples.Pace); json.Unmarshal([]byte(s.about[samples.PacePrefix+g.ID]), pace) == nil {
			n.CatchingUp = pace
		}
	} else if s.away[g.Server] {
		n.Health = unknownHealth + g.Server + " is unreachable" // it dials only its server; only that one would know
	}
	if rival := s.about[wire.RivalPrefix+g.ID]; rival != "" {
		n.Health = rivalHealth + ", at " + rival + ", has its identity and was turned away"
	}
	if suspended != "" {
		n.Health = suspendedHealth + " since " + suspended + ": its patients are in no answer"
	}
	return n
}
