package roster

import (
	"cmp"
	"fmt"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
)

const (
	serverPrefix       = config.RoleServer + "/"
	replacementExample = "old=s3,new=s4,address=s4.example.org:7000,record_key=<64 hex>"
)

// ServerChange replaces a lost server.
type ServerChange struct {
	Old, New string // ids
	Key      [32]byte
	Address  string // "": the predecessor's
	Reason   string
}

// parseReplacement reads the value of --replace-server.
func parseReplacement(text string) (c ServerChange, err error) {
	seen, err := parseFields(text, map[string]*string{"old": &c.Old, "new": &c.New, "address": &c.Address}, map[string][]byte{"record_key": c.Key[:]})
	if err == nil && (!config.ValidID(c.Old) || !config.ValidID(c.New) || !seen["record_key"]) {
		err = fmt.Errorf("old and new must be ids, and record_key is required")
	}
	if err != nil {
		return c, fmt.Errorf("--replace-server %s: %w, e.g. %s", text, err, replacementExample)
	}
	return c, nil
}

func (c ServerChange) body(s *fsm.State) (body, error) {
	r := &record.Replacement{Old: serverPrefix + c.Old, New: serverPrefix + c.New, Key: c.Key, Address: c.Address}
	if old, ok := s.Cluster().Server(c.Old); ok {
		r.Address = cmp.Or(r.Address, old.Address)
	}
	return body{roster: &record.RosterBody{Seq: s.RosterSeq() + 1, Kind: record.RosterServer, Replace: r, Reason: c.Reason}}, nil
}

// serverChanges describes a replacement, and the trust that its approvers place in the new server.
func serverChanges(s *fsm.State, b *record.RosterBody) []string {
	r, now := b.Replace, s.Cluster()
	id := strings.TrimPrefix(r.New, serverPrefix)
	next, err := now.WithServerReplaced(strings.TrimPrefix(r.Old, serverPrefix), config.Server{ID: id, Address: r.Address, RecordKey: r.Key[:]})
	if err != nil {
		return []string{"the change does not fit the roster: " + err.Error()}
	}
	out := []string{
		"- " + r.Old + " leaves permanently: its id cannot be reused",
		fmt.Sprintf("+ %s takes its position: %s, record key %x", r.New, r.Address, r.Key),
	}
	for _, g := range next.Gateways {
		if g.Server == id && !g.Removed {
			out = append(out, fmt.Sprintf("~ gateway/%s: moves from %s to %s", g.ID, r.Old, r.New))
		}
	}
	return withReason(append(out,
		"! "+r.New+" WILL HOLD KEY SHARES: with other servers it can decrypt patients' data",
		"! sign only if "+r.Old+" is lost and the administrator of "+r.New+" has confirmed this record key to you",
		"! the collective key is RETIRED at once: open queries end, and queries pause until all servers have generated a new key",
	), b.Reason)
}

// Missing is a group of approvers that has too few signatures.
type Missing struct {
	Role  string   `json:"role"`
	Count int      `json:"count"` // signatures that are still needed
	Of    []string `json:"of"`    // members that have not signed
}

// missingApprovals lists the quorums that a list of approvals does not meet.
func missingApprovals(quorums []fsm.Quorum, list []record.Approval) (out []Missing) {
	for _, q := range quorums {
		m := Missing{Role: q.Role, Count: q.Missing(list)}
		for _, path := range sortedPaths(q.Keys) {
			if !hasSigned(list, path) {
				m.Of = append(m.Of, path)
			}
		}
		if m.Count > 0 {
			out = append(out, m)
		}
	}
	return out
}

// missingLines lists the approvals that a joint change still needs, and where to give them.
func (o Outcome) missingLines() []string {
	what := "change"
	if o.Kind == Server {
		what = "replacement"
	}
	out := []string{"the " + what + " waits for these approvals, in any order:"}
	for _, m := range o.Missing {
		where, flag := "on that "+m.Role+"'s machine", ""
		if m.Role == config.RoleOfficer {
			where, flag = "on an operator's machine", " --officer-key KEY"
		}
		out = append(out, fmt.Sprintf("  %d of %s, %s: sudo statnet roster approve %s --yes%s",
			m.Count, strings.Join(m.Of, ", "), where, o.subject(), flag))
	}
	return out
}
