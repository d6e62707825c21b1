package disclosure

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/stat"
)

// Planner maintains the release history of a ledger and audits queries against it. It is safe for
// concurrent use, but the state passed to a method must not change during the call.
//
//	TALLYs ────────────────────▶ which sums were released ─┬─▶ the gaps of a new query
//	BATCHes, lists of answers ─▶ the epochs in each sum ───┘   whether its sum may be decrypted
//
// Without proofs, the epochs of a released sum are in the list of answers that its TALLY names. A
// method that lacks such a list returns a [*MissingLists]; the caller passes the lists to
// [Planner.Load] and calls the method again.
type Planner struct {
	commitments *samples.Index

	mu sync.Mutex
	// settled holds the results up to the TALLY at leaf last. It never advances past an open query,
	// because that is audited against the history as it stood at its own leaf.
	settled  *History
	last     uint64
	declared map[record.Hash]Sum // content of unsettled results, by the digest of their list
}

// MissingLists reports lists of answers, by digest, that the release history needs.
type MissingLists struct{ Digests []record.Hash }

// Error implements error.
func (e *MissingLists) Error() string {
	return fmt.Sprintf("the release history lacks %d lists of answers, first %x", len(e.Digests), e.Digests[0][:8])
}

// maxMissing bounds the lists that are in memory at once while a verifier reads a long history.
const maxMissing = 64

// errSettled reports a query that ended before the newest settled result.
var errSettled = errors.New("the query has ended, and the release history has moved past it")

// NewPlanner returns a planner that reads a verifier's index of commitments.
func NewPlanner(commitments *samples.Index) *Planner {
	return &Planner{commitments: commitments, settled: NewHistory(), declared: map[record.Hash]Sum{}}
}

// Load supplies a list of answers that a [MissingLists] named.
func (x *Planner) Load(list []byte) error {
	declared, err := fsm.DeclaredIn(list)
	if err != nil {
		return err
	}
	sum := sumOf(declared)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.declared[sha256.Sum256(list)] = sum
	return nil
}

// Update reads the results that were released since the last call. The methods that audit a query
// do so too; calling Update early keeps the work out of the next query.
func (x *Planner) Update(s *fsm.State) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	_, err := x.settle(s, s.Size())
	return err
}

// settle advances the settled history as far as open queries allow, and returns the remaining
// results with a TALLY below leaf. The caller holds x.mu.
func (x *Planner) settle(s *fsm.State, leaf uint64) (rest []*fsm.Query, err error) {
	if x.last >= max(leaf, 1) {
		return nil, errSettled
	}
	oldestOpen := leaf
	for _, q := range s.OpenQueries() {
		if q.Audited() {
			oldestOpen = min(oldestOpen, q.Leaf)
		}
	}
	var missing []record.Hash
	for _, q := range s.ReleasedQueries(x.last) {
		switch tally := q.Tallies[0].Leaf; {
		case tally >= leaf || len(missing) == maxMissing:
		case q.Declares() && x.declared[q.ListDigest()] == nil:
			missing = append(missing, q.ListDigest())
		case tally > oldestOpen || missing != nil:
			rest = append(rest, q)
		default:
			if err := x.addToHistory(s, x.settled, q); err != nil {
				return nil, err
			}
			x.last = tally
			delete(x.declared, q.ListDigest())
		}
	}
	if missing != nil {
		return nil, &MissingLists{missing}
	}
	return rest, nil
}

// historyBelow returns the history of the TALLYs below a leaf index, as far as it concerns a
// querier. The caller holds x.mu for as long as it uses the history.
func (x *Planner) historyBelow(s *fsm.State, leaf uint64, querier string) (*History, error) {
	rest, err := x.settle(s, leaf)
	if err != nil || len(rest) == 0 {
		return x.settled, err
	}
	h := x.settled.clone(querier)
	for _, q := range rest {
		if err := x.addToHistory(s, h, q); err != nil {
			return nil, err
		}
	}
	return h, nil
}

// addToHistory adds the result of a query to a history.
func (x *Planner) addToHistory(s *fsm.State, h *History, q *fsm.Query) error {
	if q.Proven() && !x.hasCommitments(s, q) {
		return ErrBehind
	}
	all, err := x.contentOf(s, q, x.declared[q.ListDigest()])
	if err != nil {
		return err
	}
	if q.Blind() {
		h.addBlindResult(q.Querier, blindResult{covered: all, squares: releasesSquares(q.Record)}, windowsOf(q.Record))
		return nil
	}
	if fsm.CountsPatients(q.Record) {
		h.addExclusive(q.Querier, exclusiveResultOf(q, all))
		return nil
	}
	for _, w := range windowsOf(q.Record) {
		h.AddResult(q.Querier, all.within(w), releasesSquares(q.Record))
	}
	return nil
}

// contentOf returns the epochs in the sum of a query: those that its answers declare, or those with
// commitments. For a blind query it returns all the time that the query covers.
func (x *Planner) contentOf(s *fsm.State, q *fsm.Query, declared Sum) (Sum, error) {
	if q.Declares() {
		return declared, nil
	}
	all := Sum{}
	for p, spans := range q.SummedSpans() {
		for _, span := range spans {
			runs := []Span{epochsOf(span)}
			if q.Proven() {
				var err error
				if runs, _, err = x.committedSpans(s, q, p, span); err != nil {
					return nil, err
				}
			}
			all.set(p, union(all[p], runs))
		}
	}
	return all, nil
}

// releasesSquares reports whether the result of q includes the within-patient sums of squares,
// which are taken about each patient's own mean.
func releasesSquares(q *record.Query) bool {
	spec, err := stat.ParseSpec(q.Statistic, q.Params)
	return err == nil && spec.Divides() && !spec.Undivided
}

// readersOf returns the queriers that may learn a result about some patients. The last one is the
// querier by, whose policy rule requires a cohort of minCohort patients.
func readersOf(s *fsm.State, by string, minCohort uint64, patients []record.Pseudonym) []Reader {
	querier := Reader{Name: by, KnownBefore: KnownBefore(s.NamedUntil(by))} // she may have lost her cohorts
	var out []Reader
	for _, r := range s.Readers(patients) {
		x := Reader{Name: r.Path, K: int(r.Least), Cohorts: r.Cohorts, KnownBefore: KnownBefore(r.Named)}
		if r.Path == by {
			querier = x
			continue
		}
		out = append(out, x)
	}
	querier.K = int(minCohort)
	return append(out, querier)
}

// KnownBefore converts the result of [fsm.State.NamedUntil] to a [Reader.KnownBefore].
func KnownBefore(namedUntil map[record.Pseudonym]uint64) func(record.Pseudonym) uint64 {
	return func(p record.Pseudonym) uint64 {
		if until := namedUntil[p]; until != record.Always {
			return (until + record.WindowGrain - 1) / record.WindowGrain
		}
		return record.Always
	}
}

// nearestReleased returns the released query whose window is closest to that of q, for an END and
// for the querier's message. It returns the zero hash if none overlaps q in time and shares a
// patient with it.
func nearestReleased(s *fsm.State, q *record.Query, patients Sum) (id record.Hash) {
	best := uint64(record.Always)
	distance := func(a, b uint64) uint64 { return max(a, b) - min(a, b) }
	for _, old := range s.ReleasedQueries(0) {
		r := old.Record
		if r.Window().Intersect(q.Window()).Empty() || !slices.ContainsFunc(old.IncludedPatients(), func(p record.Pseudonym) bool { return patients[p] != nil }) {
			continue
		}
		if d := distance(r.From, q.From) + distance(r.To, q.To); d <= best { // the newest wins a tie
			id, best = old.ID, d
		}
	}
	return id
}
