package roster

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
)

// changes describes what a body changes in the ledger's present state.
func (b body) changes(s *fsm.State) []string {
	switch b.kind() {
	case Policy:
		return policyChanges(s, b.policy)
	case Verifiers:
		return verifierChanges(s, b.roster)
	case Rules:
		return []string{"nothing needs to be proposed or signed for newer rules of the ledger: " + rulesBegin}
	}
	return memberChanges(s, b.roster)
}

func memberChanges(s *fsm.State, b *record.RosterBody) []string {
	var out []string
	for _, path := range b.Removed {
		if slices.ContainsFunc(b.Added, func(m record.Member) bool { return m.Path == path }) {
			continue
		}
		line := "- " + path + " leaves: its connections close, its records are refused"
		role, id, _ := strings.Cut(path, "/")
		if g, ok := s.Cluster().Gateway(id); ok && role == config.RoleGateway && len(g.Patients) > 0 {
			line += fmt.Sprintf("; nobody answers for its %d patients", len(g.Patients))
		}
		out = append(out, line)
	}
	for _, m := range b.Added {
		verb := "joins"
		if slices.Contains(b.Removed, m.Path) {
			verb = "changes its key"
		}
		out = append(out, fmt.Sprintf("+ %s %s: record key %x", m.Path, verb, m.Key))
	}
	for _, m := range b.Moved {
		_, id, _ := strings.Cut(m.Path, "/")
		if server, ok := s.Cluster().Server(id); ok {
			out = append(out, fmt.Sprintf("~ %s: address %s becomes %s", m.Path, server.Address, m.Address))
		}
	}
	return withReason(out, b.Reason)
}

func withReason(out []string, reason string) []string {
	if reason != "" {
		out = append(out, fmt.Sprintf("reason: %q", reason))
	}
	return out
}

func verifierChanges(s *fsm.State, b *record.RosterBody) []string {
	var out []string
	old := newestList(s)
	for _, v := range old.Verifiers {
		if indexOf(b.Verifiers, v.ID) < 0 {
			out = append(out, "- verifier/"+v.ID+" leaves, for good: an id never returns")
		}
	}
	for _, v := range b.Verifiers {
		i := indexOf(old.Verifiers, v.ID)
		if i < 0 {
			out = append(out, fmt.Sprintf("+ verifier/%s joins: %s, raft %s, record key %x, cosign key %x, instance %x",
				v.ID, v.Address, v.Raft, v.RecordKey, v.CosignKey, v.Instance))
			continue
		}
		was := old.Verifiers[i]
		for _, c := range []struct{ what, from, to string }{
			{"address", was.Address, v.Address}, {"raft", was.Raft, v.Raft},
			{"record key", fmt.Sprintf("%x", was.RecordKey), fmt.Sprintf("%x", v.RecordKey)},
			{"cosign key", fmt.Sprintf("%x", was.CosignKey), fmt.Sprintf("%x", v.CosignKey)},
			{"instance", fmt.Sprintf("%x", was.Instance), fmt.Sprintf("%x", v.Instance)},
		} {
			if c.from != c.to {
				out = append(out, fmt.Sprintf("~ verifier/%s: %s %s becomes %s", v.ID, c.what, c.from, c.to))
			}
		}
	}
	if b.F != nil && b.Q != nil {
		out = append(out, fmt.Sprintf("quorum: %d of %d must sign and %d may lie; it was %d of %d, and %d",
			*b.Q, len(b.Verifiers), *b.F, old.Q, len(old.Verifiers), old.F))
	}
	if b.Effective != nil {
		out = append(out, fmt.Sprintf("from the first checkpoint of at least %d records on", *b.Effective))
	}
	if b.Force {
		out = append(out, "open queries are ABORTED")
	}
	return withReason(out, b.Reason)
}
