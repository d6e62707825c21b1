package disclosure

import (
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// Planned is a query completed with the gaps that disclosure control requires.
type Planned struct {
	Query *record.Query
	// Wanted counts the recorded epochs of all patients, and Left those that remain in the result.
	// Without proofs all epochs count as recorded until a first attempt has declared them.
	Wanted, Left int
	Near         record.Hash // if anything is suppressed: the released query closest to this one

	refusal *fsm.Refusal // against a result of the statistic patients, which needs none of the counts below

	isolated          int // patients that the querier may not query by name, if they are 1 to k-1
	retainedPatients  int // patients in the result
	availablePatients int // patients with heartbeats whose gateways respond
	availableEpochs   int // recorded epochs of those patients
}

// Marshal returns the encoding in which a verifier sends the plan to the querier.
func (p *Planned) Marshal() ([]byte, error) {
	query, err := record.Encode(p.Query)
	if err != nil {
		return nil, err
	}
	return record.EncodeStrict(plannedWire{Query: query, Wanted: uint64(p.Wanted), Left: uint64(p.Left), Near: p.Near})
}

type plannedWire struct {
	_            struct{} `cbor:",toarray"`
	Query        []byte
	Wanted, Left uint64
	Near         record.Hash
}

// ParsePlanned is the inverse of [Planned.Marshal]. The content comes from a single verifier, so
// the caller must validate it.
func ParsePlanned(data []byte) (*Planned, error) {
	var p plannedWire
	if err := record.DecodeStrict(data, &p); err != nil {
		return nil, err
	}
	q, err := record.DecodePayload(record.TypeQuery, p.Query)
	if err != nil {
		return nil, err
	}
	return &Planned{Query: q.(*record.Query), Wanted: int(p.Wanted), Left: int(p.Left), Near: p.Near}, nil
}

// Plan completes a query that the querier by is about to register. It fills in the subject,
// the gaps, closed cells and squares that [Plan] requires, and the BATCH and TALLY on which they
// depend. first is the attempt that the query repeats, with its answers loaded, or nil. Without
// proofs nothing is known about recorded epochs before a first attempt, so only a second one is
// trimmed.
//
// Plan returns an [fsm.Refusal] if the policy forbids the query, if fewer than the minimum number
// of patients would remain, or if more than half of the available epochs would be suppressed. The
// plan may be non-nil even then, to explain the refusal.
func (x *Planner) Plan(s *fsm.State, by string, want *record.Query, first *fsm.Query) (*Planned, error) {
	q := *want
	q.Without, q.Batch, q.Tally = nil, 0, 0
	s.SetSubject(by, &q)
	allowed, err := s.Authorise(by, &q)
	if err != nil || q.Cohort == "" {
		return &Planned{Query: &q}, err
	}
	key, ok := s.CurrentKey()
	if !ok {
		return nil, &fsm.Refusal{Code: fsm.Stale, Text: "QUERY: no collective key is active yet"}
	}
	q.Batch, q.Tally = s.LastBatch(), s.LastTally()
	draft := s.Draft(by, &q, allowed, key)
	if err := checkNoneSuspended(draft); err != nil {
		return nil, err
	}
	p, err := x.plan(s, draft, first)
	if err != nil {
		return nil, err
	}
	if err := p.checkRemainingData(int(allowed.Minimum)); err != nil {
		return p, err
	}
	if len(p.Query.Without) > 0 || string(p.Query.Params) != string(q.Params) {
		if allowed, err = s.Authorise(by, p.Query); err != nil { // gaps leave fewer patients and more spans
			return p, err
		}
	}
	return p, s.CheckAnswersFit(s.Draft(by, p.Query, allowed, key))
}

// plan plans q on the ledger as it stood at q's leaf.
func (x *Planner) plan(s *fsm.State, q, first *fsm.Query) (*Planned, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	a, err := x.newAudit(s, q, q.Leaf, first)
	if err != nil {
		return nil, err
	}
	return a.plan(unresponsiveSegments(first)), nil
}

// unresponsiveSegments returns the segments whose gateways were asked in an attempt, and have neither
// answered nor stated that they have no data. Research suppresses none of them, because it waits for every gateway.
func unresponsiveSegments(attempt *fsm.Query) Sum {
	out := Sum{}
	if attempt == nil || IsResearch(attempt) {
		return out
	}
	for _, x := range attempt.Segments() {
		_, asked := slices.BinarySearch(attempt.Asked, x.Gateway)
		if a := attempt.Answers[x.Gateway]; asked && (a == nil || !a.Stands()) {
			out.Add(x.Patient, epochsOf(x.Span))
		}
	}
	return out
}

// checkRemainingData refuses a query that would retain too few patients or too few epochs.
func (p *Planned) checkRemainingData(minimum int) error {
	tooLittle := p.retainedPatients < minimum || 2*p.Left < p.availableEpochs
	switch {
	case p.refusal != nil:
		return p.refusal
	case p.isolated > 0:
		return &fsm.Refusal{Code: fsm.PolicyRule, Rule: "P3", Text: fmt.Sprintf("the result would isolate the %d patients that the querier may not query by name: query the others by name", p.isolated)}
	case p.availablePatients == 0: // let the gateways report that there is no data
		return nil
	case p.availablePatients < minimum || tooLittle && p.Near == record.Hash{}:
		return &fsm.Refusal{Code: fsm.PolicyRule, Rule: "P3", Text: fmt.Sprintf("fewer than %d patients recorded enough in this window", minimum)}
	case tooLittle:
		return &fsm.Refusal{Code: fsm.PolicyRule, Rule: "P5", Text: fmt.Sprintf("beside an earlier result %s%x), disclosure control would suppress most of the data", fsm.OverlapPrefix, p.Near[:8])}
	}
	return nil
}

// MatchesPlan reports whether a registered query suppresses exactly what its plan requires, so that
// neither the querier nor the planning verifier has chosen the gaps. For first see [Planner.Plan].
// It reports false for a plan that it cannot compute, so for an audited query [Planner.Update] must
// have succeeded on the same state.
//
// After a change of the policy the plan of an audited query cannot be recomputed, and only
// [Planner.MayDecrypt] checks it. Gaps in a research query are then refused, because they could cut files or
// leave out a gateway. The plan of an individual-level query depends on no later policy.
func (x *Planner) MatchesPlan(s *fsm.State, q, first *fsm.Query) bool {
	if q.Record.Cohort == "" || q.Audited() && q.Record.PolicyLeaf != s.Policy().Leaf {
		return !IsResearch(q) || len(q.Record.Without) == 0
	}
	p, err := x.plan(s, q, first)
	return err == nil && slices.Equal(p.Query.Without, q.Record.Without) && string(p.Query.Params) == string(q.Record.Params)
}

// MayDecrypt reports whether the sum of q's loaded answers may be decrypted, given all results released
// by now: [Plan] must suppress nothing of it. This can fail for a correctly planned query if a
// gateway did not answer or another result was released in the meantime. near is then the released
// query that is closest to q. For first see [Planner.Plan].
func (x *Planner) MayDecrypt(s *fsm.State, q, first *fsm.Query) (near record.Hash, ok bool, err error) {
	if q.Record.Cohort == "" || q.Individual && !q.Profile() { // the cells of a profile still need their minimum
		return near, true, nil
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	a, err := x.newAudit(s, q, s.Size(), first, q)
	if err != nil {
		return near, false, err
	}
	all, err := x.contentOf(s, q, sumOf(q.Declared()))
	if err != nil {
		return near, false, err
	}
	if fsm.CountsPatients(q.Record) {
		against := a.obstacleTo(all, len(all))
		return against.near, against.refusal == nil, nil
	}
	var sums []Sum
	for _, w := range windowsOf(q.Record) {
		sums = append(sums, all.within(w))
	}
	ok = !slices.Contains(a.releasableWhole(sums), false) && (!releasesSquares(q.Record) || a.mayReleaseSquares(q.Record, all))
	if !ok && q.Audited() {
		near = a.nearest(all)
	}
	return near, ok, nil
}
