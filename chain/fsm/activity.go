package fsm

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/config"
)

// This file tells readers of the ledger whether a querier is at work. [State.Step] uses none of it.

// LastQueryTime returns the ledger time of the newest query of the querier at a path, or the zero
// time if the state has none.
func (s *State) LastQueryTime(querier string) time.Time {
	var lastMS uint64
	for _, q := range s.d.Queries {
		switch {
		case q.Querier != querier:
		case q.Started:
			lastMS = max(lastMS, q.T0)
		case q.Phase != Closed: // it awaits its first CUT
			lastMS = s.d.LedgerMS
		}
	}
	for _, p := range s.d.Packed {
		if s.d.Shapes[p.Shape].Querier == querier {
			lastMS = max(lastMS, p.T0)
		}
	}
	return timeOrZero(lastMS / 1000)
}

// HasHadPatientsSince reports whether every policy since a time has let the querier at a path name
// a present patient. It needs [State.SetLeaves], because a [Membership] does not date a first grant.
func (s *State) HasHadPatientsSince(querier string, since time.Time) (bool, error) {
	namesPatients := func(r config.Rule) bool { return record.RoleQuerier+"/"+r.Querier == querier && len(r.Patients) > 0 }
	has, from := slices.ContainsFunc(s.Cluster().Policy, namesPatients), s.d.Policy.From
	for _, p := range slices.Backward(s.d.Policies) {
		if !has || int64(from) <= since.Unix() {
			break
		}
		rules, err := s.readRules(p)
		if err != nil {
			return false, fmt.Errorf("read the policy of leaf %d: %w", p.Leaf, err)
		}
		has, from = slices.ContainsFunc(rules, namesPatients), p.From
	}
	return has, nil
}

// readRules returns the rules of an earlier policy.
func (s *State) readRules(p PolicyEntry) ([]config.Rule, error) {
	if s.archive == nil {
		return nil, errors.New("the state has no access to the leaves")
	}
	if p.Leaf == 0 {
		return s.archive.cluster.Policy, nil
	}
	leaf, err := s.archive.leaf(p.Leaf)
	if err != nil {
		return nil, err
	}
	e, err := record.Decode(leaf)
	if err != nil {
		return nil, err
	}
	policy, ok := e.Payload.(*record.Policy)
	if !ok {
		return nil, fmt.Errorf("got %v, want POLICY", e.Type)
	}
	doc, err := config.ParseDocument("policy.yaml", policy.Body.Document)
	if err != nil {
		return nil, err
	}
	return doc.Policy, nil
}
