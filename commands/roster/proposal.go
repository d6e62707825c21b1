// Package roster changes who takes part and what may be asked: proposals that
// pass from hand to hand until enough people have signed them.
//
//	propose ─▶ FILE ─▶ approve ─▶ FILE ─▶ approve ─▶ … the last one ─▶ ROSTER or POLICY on the ledger
//
// A proposal file is believed for nothing: whoever approves it is shown what
// the signed body would change in the ledger as it is now, read from the
// verifiers. What the file says about itself is for people who look at it.
package roster

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/disk"
	"statnet/wire"
)

// maxProposal bounds a proposal file in bytes.
const maxProposal = 1 << 20

// Schema names the form of a proposal file.
const Schema = "statnet.proposal.v1"

// Kinds of a proposal.
const (
	Members   = "members"   // ROSTER kind 1: gateways, queriers, operators
	Verifiers = "verifiers" // ROSTER kind 0
	Rules     = "rules"     // ROSTER kind 2, which nobody signs any more
	Policy    = "policy"    // POLICY
)

// Proposal is a proposal file.
type Proposal struct {
	Schema    string     `json:"schema"` // "statnet.proposal.v1"
	Kind      string     `json:"kind"`
	Origin    string     `json:"origin"`    // of the ledger it is for
	Seq       uint64     `json:"seq"`       // of the record that it will be
	Changes   []string   `json:"changes"`   // for people; approve works them out again
	Document  string     `json:"document"`  // the policy document, for people; "" for a roster
	Body      config.Hex `json:"body"`      // the bytes that are signed
	Approvals []Approval `json:"approvals"` // sorted by path
}

// Approval is one signature under Body.
type Approval = wire.Approval

// body is the signed part of a proposal: exactly one is set.
type body struct {
	roster *record.RosterBody
	policy *record.PolicyBody
}

func (b body) kind() string {
	switch {
	case b.policy != nil:
		return Policy
	case b.roster.Kind == record.RosterVerifiers:
		return Verifiers
	case b.roster.Kind == record.RosterRules:
		return Rules
	}
	return Members
}

func (b body) seq() uint64 {
	if b.policy != nil {
		return b.policy.Seq
	}
	return b.roster.Seq
}

// value is what approvals sign.
func (b body) value() any {
	if b.policy != nil {
		return *b.policy
	}
	return *b.roster
}

func (b body) recordType() record.Type {
	if b.policy != nil {
		return record.TypePolicy
	}
	return record.TypeRoster
}

func (b body) approvers(s *fsm.State) (keys map[string][32]byte, need int) {
	switch b.kind() {
	case Rules:
		return nil, 0
	case Policy:
		return s.Approvers(record.TypePolicy, 0)
	}
	return s.Approvers(record.TypeRoster, b.roster.Kind)
}

// check is what the ledger would say to the body now.
func (b body) check(s *fsm.State) error {
	next := s.RosterSeq() + 1
	if b.policy != nil {
		next = s.Policy().Seq + 1
	}
	switch {
	case b.kind() == Rules:
		return nil
	case b.seq() != next:
		return fmt.Errorf("it was made as change %d, the next one is %d: something else was changed meanwhile; propose it anew", b.seq(), next)
	case b.policy != nil:
		return s.CheckPolicy(b.policy)
	}
	return s.CheckRoster(b.roster)
}

// payload is the record that the proposal becomes.
func (b body) payload(approvals []record.Approval) record.Payload {
	if b.policy != nil {
		return &record.Policy{Body: *b.policy, Approvals: approvals}
	}
	return &record.Roster{Body: *b.roster, Approvals: approvals}
}

// newProposal makes a proposal file's content, without approvals.
func newProposal(origin string, b body, changes []string) (*Proposal, error) {
	enc, err := record.EncodeStrict(b.value())
	if err != nil {
		return nil, err
	}
	p := &Proposal{Schema: Schema, Kind: b.kind(), Origin: origin, Seq: b.seq(), Changes: changes, Body: enc, Approvals: []Approval{}}
	if b.policy != nil {
		p.Document = string(b.policy.Document)
	}
	return p, nil
}

// open decodes the signed body.
func (p *Proposal) open() (b body, err error) {
	if p.Kind == Policy {
		b.policy = new(record.PolicyBody)
		err = record.DecodeStrict(p.Body, b.policy)
	} else {
		b.roster = new(record.RosterBody)
		err = record.DecodeStrict(p.Body, b.roster)
	}
	switch {
	case err != nil:
		return b, fmt.Errorf("body: %w", err)
	case b.roster != nil && b.roster.Kind > record.RosterRules:
		return b, fmt.Errorf("nodes sign the keys of proofs themselves, and only what they have computed: statnet ceremony run")
	case b.kind() != p.Kind || b.seq() != p.Seq:
		return b, fmt.Errorf("says %s %d, its body is %s %d", p.Kind, p.Seq, b.kind(), b.seq())
	}
	return b, nil
}

// decodeApprovals does not check them.
func decodeApprovals(list []Approval) ([]record.Approval, error) {
	out := []record.Approval{}
	for _, a := range list {
		if len(a.Kid) != 8 || len(a.Sig) != 64 {
			return nil, fmt.Errorf("approval of %.80q is no signature", a.Path)
		}
		out = append(out, record.Approval{Path: a.Path, Kid: [8]byte(a.Kid), Sig: [64]byte(a.Sig)})
	}
	return out, nil
}

func encodeApprovals(list []record.Approval) []Approval {
	out := []Approval{}
	for _, a := range list {
		out = append(out, Approval{Path: a.Path, Kid: a.Kid[:], Sig: a.Sig[:]})
	}
	return out
}

func readProposal(path string) (*Proposal, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxProposal+1))
	if err != nil {
		return nil, err
	}
	if len(data) > maxProposal {
		return nil, fmt.Errorf("%s has more than %d bytes", path, maxProposal)
	}
	p := new(Proposal)
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	if err := d.Decode(p); err != nil {
		return nil, fmt.Errorf("%s is no proposal: %w", path, err)
	}
	if p.Schema != Schema {
		return nil, fmt.Errorf("%s is no proposal: schema %.40q, want %s", path, p.Schema, Schema)
	}
	return p, nil
}

func (p *Proposal) write(path string) error {
	data, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return err
	}
	return disk.WriteFile(path, append(data, '\n'))
}
