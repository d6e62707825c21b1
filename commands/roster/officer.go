package roster

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
)

// changesOfficers reports whether the body adds an officer or revokes an officer's key.
func (b body) changesOfficers() bool { return b.roster != nil && fsm.ChangesOfficers(b.roster) }

// officerChanges describes what a ROSTER that leads to the cluster next does to the officers, and who
// can sign a policy afterwards.
func officerChanges(b *record.RosterBody, next *config.Cluster) (out []string) {
	for _, path := range b.Removed {
		if fsm.IsOfficer(path) {
			out = append(out, "- "+path+": the present key is REVOKED for good; what it has signed stays valid, so check statnet policy show")
		}
	}
	for _, m := range b.Added {
		if fsm.IsOfficer(m.Path) {
			out = append(out, fmt.Sprintf("+ %s signs policies with record key %x", m.Path, m.Key),
				"! sign only if "+m.Path+" has confirmed this record key to you")
		}
	}
	return append(out, "afterwards "+describePolicyQuorum(officersOf(next), next.Approvals.Officers))
}

// officersOf lists the officers in force.
func officersOf(c *config.Cluster) []Member {
	out := []Member{}
	for _, o := range c.OfficersInForce() {
		out = append(out, Member{Path: o.Path(), Key: o.RecordKey.String()})
	}
	return out
}

// describePolicyQuorum says who must sign a policy, and warns if the officers are too few.
func describePolicyQuorum(officers []Member, need int) string {
	var paths []string
	for _, o := range officers {
		paths = append(paths, o.Path)
	}
	switch list := strings.Join(paths, ", "); {
	case len(paths) == 0:
		return "no policy can be signed, because cluster.yaml names no officer"
	case len(paths) < need:
		return fmt.Sprintf("NO POLICY CAN BE SIGNED and no patient admitted until an officer is added: a policy needs %d officers, and only %s can sign", need, list)
	case len(paths) == 1:
		return "only " + list + " can sign a policy; add a second officer, or the loss of that key cannot be repaired"
	default:
		return fmt.Sprintf("a policy needs %d of %s", need, list)
	}
}

// checkNotRevoked returns an error if the ledger has revoked the signer's key.
func checkNotRevoked(s *fsm.State, signer record.Signer) error {
	if path, revoked := s.RevokedOfficerKey(signer.KeyID()); revoked {
		return &cli.Error{Code: cli.NotAuthorised, What: "sign: this key of " + path + " is revoked",
			Cause: "a roster change on the ledger has revoked it for good",
			Next:  "sign with the key of an officer that statnet roster show lists"}
	}
	return nil
}

// withoutRevoked returns the approvals whose keys have not been revoked since they were given. The
// ledger would refuse a record with any other, while the rest of a proposal's signatures still count.
func withoutRevoked(s *fsm.State, list []record.Approval) []record.Approval {
	return slices.DeleteFunc(slices.Clone(list), func(a record.Approval) bool {
		_, revoked := s.RevokedOfficerKey(a.Kid)
		return revoked
	})
}

// OfficerKey is the output of `statnet policy keygen`.
type OfficerKey struct {
	Schema string `json:"schema"` // "statnet.officer_key.v1"
	File   string `json:"file"`
	Key    string `json:"record_key"`
}

// generateOfficerKey writes a new private key to file, which must not exist.
func generateOfficerKey(file string) (OfficerKey, error) {
	key, err := pki.GenerateKey(config.RoleOfficer)
	if err != nil {
		return OfficerKey{}, err
	}
	if err := key.WriteFile(file); err != nil {
		return OfficerKey{}, cli.Usagef("name a new file in a directory that only you may write to", "%v", err)
	}
	return OfficerKey{Schema: "statnet.officer_key.v1", File: file, Key: key.PublicHex()}, nil
}

func (k OfficerKey) rows() cli.Rows {
	r := cli.Rows{Head: []string{"file", "record key"}}
	r.Add(k.File, k.Key)
	r.Notes = []string{"", "keep the file to yourself, and give the record key to an operator and to the other officers",
		"next, on an operator's machine: statnet roster propose --add officer/ID=" + k.Key + " --out officer.json",
		"to replace a key, add: --remove officer/ID"}
	return r
}
