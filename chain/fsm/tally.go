package fsm

import (
	"bytes"
	"slices"

	"statnet/chain/record"
)

// Since rules 5 gateways hand signed ANSWERs to the verifiers, and servers their shares. The
// ledger keeps three records of a question, whatever the number of gateways:
//
//	QUERY ─▶ answers, beside the ledger ─▶ TALLY: who is in the sum ─▶ shares, beside it ─▶ END
//	  └──────────────────────── END with a reason ◀───────────────────────────┘
//
// From TALLY on the answer counts as known to the querier, whatever END says.
const TallyRules = 5

// Tally is a TALLY of a question. What it points to is shared, do not change.
type Tally struct {
	Leaf uint64 `cbor:"Leaf"`
	*record.TallyBody
	Shares []record.EndShare `cbor:"Shares,omitempty"` // that the ledger names
}

// Newest is the TALLY that is to be opened, or nil.
func (q *Query) Newest() *Tally {
	if len(q.Tallies) == 0 {
		return nil
	}
	return q.Tallies[len(q.Tallies)-1]
}

// Turns lists the verifiers in the order in which they add the answers up, each if those
// before it are silent. Questions are spread over them.
func (q *Query) Turns() []string {
	first := int(q.Leaf % uint64(len(q.rules.verifiers)))
	return slices.Concat(q.rules.verifiers[first:], q.rules.verifiers[:first])
}

// LastTally is the leaf of the newest TALLY of any question, 0 if there is none.
func (s *State) LastTally() uint64 { return s.d.LastTally }

// tally takes a sum that a quorum of verifiers has accepted: query step Q6.
func (s *State) tally(index uint64, q *Query, t *record.Tally) (apply, error) {
	b := &t.Body
	in, ok := record.Choose(q.Patients, b.Patients)
	cells, _ := q.cells()
	switch {
	case q.Course():
		return nil, refuse(WrongPhase, "TALLY: a course has no sum")
	case !ok || b.Gateways > uint64(len(q.Asked)) || len(b.Cells) != len(cells):
		return nil, refuse(Malformed, "TALLY: has other patients, gateways or cells than the question")
	case uint64(len(in)) < q.Minimum:
		return nil, policy("P3", "%d patients in the sum, policy requires %d", len(in), q.Minimum)
	case q.smallIn(b.Cells):
		return nil, policy("P3", "a cell of the profile has fewer patients than policy requires")
	case len(b.Servers) != s.rules.threshold || int(b.Servers[len(b.Servers)-1]) > len(s.rules.servers):
		return nil, refuse(Malformed, "TALLY: servers %v are not %d of %d", b.Servers, s.rules.threshold, len(s.rules.servers))
	}
	check := s.firstTally
	if b.Attempt == record.AttemptReissue {
		check = s.secondTally
	}
	if err := check(index, q, b); err != nil {
		return nil, err
	}
	if err := s.approved(record.TypeTally, 0, t.Body, t.Approvals); err != nil {
		return nil, err
	}
	return func() bool {
		if b.Attempt == record.AttemptReissue {
			s.d.Keygens[q.KeyGeneration].Reserved++
		}
		q.in, q.Phase = in, Switch
		q.Tallies = append(q.Tallies, &Tally{Leaf: index, TallyBody: b})
		q.Leaves = append(q.Leaves, index)
		s.d.LastTally = index
		return true
	}, nil
}

// firstTally wants the newest one of any question named: the answer was compared with
// everything that is known by then.
func (s *State) firstTally(index uint64, q *Query, b *record.TallyBody) error {
	last := s.d.LastTally
	switch {
	case len(q.Tallies) > 0:
		return refuse(Late, "TALLY: that of leaf %d is there", q.Tallies[0].Leaf)
	case !s.follows(b.Newest, last, index):
		return refuse(Stale, "TALLY follows leaf %d, the last one is leaf %d", b.Newest, last)
	}
	return nil
}

// secondTally has other servers open the same sum, once.
func (s *State) secondTally(_ uint64, q *Query, b *record.TallyBody) error {
	if len(q.Tallies) != 1 {
		return refuse(WrongPhase, "TALLY 2 after %d others", len(q.Tallies))
	}
	first := *q.Tallies[0].TallyBody
	if bytes.Equal(first.Servers, b.Servers) {
		return refuse(Malformed, "TALLY 2: the same servers again")
	}
	if s.d.Keygens[q.KeyGeneration].Reserved >= MaxOpenings {
		return policy("P8", "key generation %d has no openings left of %d", q.KeyGeneration, MaxOpenings)
	}
	first.Servers, first.Attempt = b.Servers, b.Attempt
	if !first.Same(*b) {
		return refuse(Malformed, "TALLY 2: not the sum of leaf %d", q.Tallies[0].Leaf)
	}
	return nil
}

// end closes a question, with the shares of its sum or with a reason: query step Q8.
func (s *State) end(index uint64, q *Query, e *record.End) (apply, error) {
	if err := s.checkEnd(q, &e.Body); err != nil {
		return nil, err
	}
	if err := s.approved(record.TypeEnd, 0, e.Body, e.Approvals); err != nil {
		return nil, err
	}
	return func() bool {
		q.Leaves = append(q.Leaves, index)
		if q.Ending = &e.Body; len(q.Tallies) > 0 {
			q.opened(e.Body.Shares)
		}
		q.Near = e.Body.Near
		s.close(q, index, e.Body.Outcome)
		return true
	}, nil
}

// opened notes shares of the newest sum.
func (q *Query) opened(shares []record.EndShare) {
	t := *q.Newest()
	t.Shares = shares
	q.Tallies[len(q.Tallies)-1] = &t
}

func (s *State) checkEnd(q *Query, b *record.EndBody) error {
	last := q.Newest()
	if last == nil && b.Tally != 0 || last != nil && b.Tally != last.Leaf {
		return refuse(Stale, "END names the TALLY of leaf %d, which is not the question's newest", b.Tally)
	}
	if old := s.d.Queries[b.Near]; b.Near != (record.Hash{}) && !s.replay && (old == nil || !old.Spent()) {
		return refuse(Malformed, "END: too close to a question that has no answer")
	}
	if len(b.Shares) == 0 {
		if b.Outcome.Opened() && !q.Course() {
			return refuse(Malformed, "END: outcome %s without a sum", b.Outcome)
		}
		return nil
	}
	if b.Outcome.Opened() && b.Outcome != q.OpenedWith(last.Gateways) {
		return refuse(Malformed, "END: outcome %s, %d of %d gateways are in the sum", b.Outcome, last.Gateways, len(q.Asked))
	}
	proven := s.d.Keygens[q.KeyGeneration].Proven()
	for _, share := range b.Shares { // ascending, as are the TALLY's servers
		if !slices.Contains(last.Servers, share.Server) || b.Outcome.Opened() && len(b.Shares) != len(last.Servers) {
			return refuse(Malformed, "END: shares are not those of servers %v", last.Servers)
		}
		if (share.Proof != record.Hash{}) != proven {
			return refuse(Malformed, "END: share of server %d with a proof: %t, want %t", share.Server, !proven, proven)
		}
	}
	return nil
}

// close ends a question. An opening that nobody could make is given back.
func (s *State) close(q *Query, leaf uint64, o record.Outcome) {
	if len(q.Tallies) == 0 && !q.Course() {
		s.d.Keygens[q.KeyGeneration].Reserved--
	}
	q.Phase, q.Outcome, q.CloseLeaf = Closed, o, leaf
	delete(s.open, q.ID)
}

// OutcomeNow says how a question must end whose answers were taken: opened, or why not. Whether
// these give somebody away beside earlier ones, chain/disclosure says.
func (q *Query) OutcomeNow() record.Outcome {
	switch {
	case !q.answered():
		return record.OutcomeNoAnswers
	case q.Participants() < q.Minimum:
		return record.OutcomeCohortTooSmall
	case q.smallIn(q.CellPatients()): // the plan of the next attempt closes that cell
		return record.OutcomeTooClose
	}
	return q.OpenedWith(uint64(len(q.AcceptedGateways())))
}

// OpenedWith is the outcome of an answer of so many gateways. It is partial, too, if the question
// leaves out all patients of one: mostly that was silent before.
func (q *Query) OpenedWith(gateways uint64) record.Outcome {
	if gateways < uint64(len(q.Asked)) || len(q.LeftOut()) > 0 {
		return record.OutcomePartial
	}
	return record.OutcomeComplete
}

// LeftOut lists the gateways that are not asked as the question leaves out all of their patients.
func (q *Query) LeftOut() (paths []string) {
	if len(q.Record.Without) == 0 || q.rules == nil {
		return nil
	}
	for _, path := range sortedKeys(q.rules.patients) {
		if _, bad := q.rules.suspended[path]; !bad && !slices.Contains(q.Asked, path) && len(common(q.rules.patients[path], q.Patients)) > 0 {
			paths = append(paths, path)
		}
	}
	return paths
}
