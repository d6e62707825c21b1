package roster

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/wire"
)

// Roster is the output of `statnet roster show`.
type Roster struct {
	Schema    string   `json:"schema"` // "statnet.roster.v1"
	Seq       uint64   `json:"seq"`    // of the newest ROSTER; 0: as in cluster.yaml
	Policy    uint64   `json:"policy_leaf"`
	Quorum    int      `json:"quorum"`
	Faulty    int      `json:"faulty"`
	Members   []Member `json:"members"`
	Suspended []string `json:"suspended"`

	Officers      []Member `json:"officers"`       // in force
	OfficerQuorum int      `json:"officer_quorum"` // officers that must sign a policy

	NotCounted []string `json:"not_counted"` // verifiers that have equivocated

	VerifiersFrom uint64 `json:"verifiers_from,omitempty"` // ledger size at which the newest change replaces the verifiers above

	Waiting []Waiting `json:"waiting,omitempty"` // nodes that have enrolled; queriers do not see them

	FormerKeys []FormerKey `json:"former_keys,omitempty"`
}

// FormerKey is a record key that a gateway had before it was enrolled again. Its former deposits can be restored only under that key.
type FormerKey struct {
	Path  string    `json:"path"`
	Key   string    `json:"record_key"`
	Until time.Time `json:"until"`
}

// Waiting is a node whose join request awaits approval.
type Waiting struct {
	Path     string   `json:"path"`
	Key      string   `json:"record_key"`
	Patients []string `json:"patients,omitempty"`
	Replaces string   `json:"replaces,omitempty"`

	Address     string `json:"address,omitempty"`
	Fingerprint string `json:"fingerprint"`
}

func waitingNodes(list []wire.JoinRequest) (out []Waiting) {
	for _, j := range list {
		out = append(out, Waiting{j.Node, j.RecordKey.String(), j.Patients, j.Replaces, j.Address, j.Fingerprint()})
	}
	return out
}

// Member is one node or officer of the roster.
type Member struct {
	Path    string `json:"path"`
	Address string `json:"address,omitempty"`
	Key     string `json:"record_key"`
	Cosign  string `json:"cosign_key,omitempty"`
}

func rosterOf(s *fsm.State) Roster {
	c := s.Cluster()
	out := Roster{Schema: "statnet.roster.v1", Seq: s.RosterSeq(), Policy: s.Policy().Leaf, Quorum: c.Q(), Faulty: c.F(), Suspended: []string{}, NotCounted: []string{}}
	out.Officers, out.OfficerQuorum = officersOf(c), c.Approvals.Officers
	for _, m := range c.Members() {
		member := Member{Path: m.Path(), Address: m.Address, Key: hex.EncodeToString(m.RecordKey)}
		if v, ok := c.Verifier(m.ID); ok && m.Role == config.RoleVerifier {
			member.Cosign = hex.EncodeToString(v.CosignKey)
		}
		out.Members = append(out.Members, member)
		for _, k := range s.FormerKeysAt(m.Path()) {
			out.FormerKeys = append(out.FormerKeys, FormerKey{m.Path(), hex.EncodeToString(k.Key[:]), k.Ended})
		}
		if leaf, ok := s.Suspended(m.Path()); ok && m.Role == record.RoleGateway {
			out.Suspended = append(out.Suspended, fmt.Sprintf("%s (leaf %d)", m.Path(), leaf))
		}
	}
	newest := newestList(s)
	if newest.From == fsm.Pending {
		out.VerifiersFrom = newest.Effective
	}
	for _, b := range newest.Excluded {
		for _, v := range newest.Verifiers {
			if v.CosignKey == b.Key {
				out.NotCounted = append(out.NotCounted, fmt.Sprintf("%s/%s (leaf %d)", config.RoleVerifier, v.ID, b.Leaf))
			}
		}
	}
	return out
}

func (s Roster) rows() cli.Rows {
	r := cli.Rows{Head: []string{"node", "address", "record key", "cosign key"}}
	for _, m := range slices.Concat(s.Members, s.Officers) {
		r.Add(m.Path, cli.Printable(m.Address), m.Key, m.Cosign)
	}
	r.Notes = []string{"", fmt.Sprintf("roster change %d, policy of leaf %d (0: cluster.yaml), %d verifiers must sign, %d may be faulty", s.Seq, s.Policy, s.Quorum, s.Faulty)}
	r.Notes = append(r.Notes, describePolicyQuorum(s.Officers, s.OfficerQuorum))
	if s.VerifiersFrom > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("the new verifiers take over at the first checkpoint of at least %d records", s.VerifiersFrom))
	}
	for _, p := range s.Suspended {
		r.Notes = append(r.Notes, "suspended: "+p)
	}
	for _, v := range s.NotCounted {
		r.Notes = append(r.Notes, "equivocated, so its signature does not count; remove it: "+v)
	}
	for _, k := range s.FormerKeys {
		r.Notes = append(r.Notes, fmt.Sprintf("%s had the record key %s until %s", k.Path, k.Key, k.Until.Format(time.RFC3339)))
	}
	for _, w := range s.Waiting {
		role, _, _ := strings.Cut(w.Path, "/")
		r.Notes = append(r.Notes, fmt.Sprintf("awaits approval: %s, record key %s; %s: sudo statnet roster approve %s%s",
			w.Path, w.Key, node.ApprovalHint(role), cli.QuotePath(w.Path), fingerprintFlag(w.Path, w.Fingerprint)))
	}
	return r
}
