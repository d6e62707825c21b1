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

// Planner keeps the release history of a ledger and audits queries against it. It is safe for
// concurrent use, but the state that a method is given must not change during the call.
//
//	TALLYs ────────────────────▶ which sums were released ─┬─▶ Plan:   what a query must suppress
//	BATCHes, lists of answers ─▶ the epochs in each sum ───┘   Stands: whether its sum may be decrypted
//
// Its errors are a [*MissingLists] until [Planner.Load] has been given the lists that it needs.
type Planner struct {
	commitments *samples.Index

	mu sync.Mutex
	// settled has the results up to the TALLY at leaf last. It never passes an open query, which
	// is audited against the history as it stood at its own leaf.
	settled  *History
	last     uint64
	declared map[record.Hash]Sum // of the results that are not settled, by the digest of their list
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

// Load takes a list of answers that a [MissingLists] named.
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

// Update reads the results that were released since the last call. Plan and Stands do that, too;
// calling it early keeps the work out of the next query.
func (x *Planner) Update(s *fsm.State) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	_, err := x.settle(s, s.Size())
	return err
}

// settle advances the settled history as far as open queries allow, and returns the results with a
// TALLY below leaf that are not in it. x.mu is held.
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
	for _, q := range s.Told(x.last) {
		switch tally := q.Tallies[0].Leaf; {
		case tally >= leaf || len(missing) == maxMissing:
		case q.Declares() && x.declared[q.List()] == nil:
			missing = append(missing, q.List())
		case tally > oldestOpen || missing != nil:
			rest = append(rest, q)
		default:
			if err := x.release(s, x.settled, q); err != nil {
				return nil, err
			}
			x.last = tally
			delete(x.declared, q.List())
		}
	}
	if missing != nil {
		return nil, &MissingLists{missing}
	}
	return rest, nil
}

// historyBelow returns the history of the TALLYs below a leaf, as far as it concerns a querier.
// x.mu is held, also while the history is in use.
func (x *Planner) historyBelow(s *fsm.State, leaf uint64, querier string) (*History, error) {
	rest, err := x.settle(s, leaf)
	if err != nil || len(rest) == 0 {
		return x.settled, err
	}
	h := x.settled.clone(querier)
	for _, q := range rest {
		if err := x.release(s, h, q); err != nil {
			return nil, err
		}
	}
	return h, nil
}

// release adds the result of a query to a history.
func (x *Planner) release(s *fsm.State, h *History, q *fsm.Query) error {
	if q.Proven() && !x.hasCommitments(s, q) {
		return ErrBehind
	}
	all, err := x.contentOf(q, x.declared[q.List()])
	if err != nil {
		return err
	}
	if q.Blind() {
		h.tellBlind(q.Querier, blindResult{taken: all, squares: showsSquares(q.Record)}, windowsOf(q.Record))
		return nil
	}
	for _, w := range windowsOf(q.Record) {
		h.Tell(q.Querier, all.within(w), showsSquares(q.Record))
	}
	return nil
}

// contentOf returns the epochs that the answers to a query sum up: those that they declare, or have
// commitments to. For a blind query it returns all of the time that the query takes.
func (x *Planner) contentOf(q *fsm.Query, declared Sum) (Sum, error) {
	if q.Declares() {
		return declared, nil
	}
	all := Sum{}
	for _, p := range q.In() {
		for _, span := range spansOf(q.Record, p) {
			runs := []Span{span}
			if q.Proven() {
				var err error
				if runs, _, err = x.committed(p, span, q.Leaf); err != nil {
					return nil, err
				}
			}
			all.set(p, append(all[p], runs...))
		}
	}
	return all, nil
}

// showsSquares reports whether a result shows the squares about each patient's own mean.
func showsSquares(q *record.Query) bool {
	question, err := stat.ParseQuestion(q.Statistic, q.Params)
	return err == nil && question.Divides() && !question.Undivided
}

// readersOf returns the queriers who may learn a result about some patients. The last one is the
// querier herself, whose rule wants at least so many patients.
func readersOf(s *fsm.State, by string, least uint64, patients []record.Pseudonym) []Reader {
	her := Reader{Name: by, Knows: func(record.Pseudonym) uint64 { return 0 }}
	var out []Reader
	for _, r := range s.Readers(patients) {
		x := Reader{Name: r.Path, K: int(r.Least), Cohorts: r.Cohorts, Knows: func(p record.Pseudonym) uint64 {
			if until := r.Named[p]; until != record.Always {
				return (until + record.WindowGrain - 1) / record.WindowGrain
			}
			return record.Always
		}}
		if r.Path == by {
			her = x
			continue
		}
		out = append(out, x)
	}
	her.K = int(least)
	return append(out, her)
}

// nearest returns the released query whose window is most like that of q, for an END and for the
// querier's message. It returns the zero hash if none overlaps q in time and in one of the patients.
func nearest(s *fsm.State, q *record.Query, patients Sum) (id record.Hash) {
	best := uint64(record.Always)
	apart := func(a, b uint64) uint64 { return max(a, b) - min(a, b) }
	for _, old := range s.Told(0) {
		r := old.Record
		if r.Window().Cut(q.Window()).Empty() || !slices.ContainsFunc(old.In(), func(p record.Pseudonym) bool { return patients[p] != nil }) {
			continue
		}
		if d := apart(r.From, q.From) + apart(r.To, q.To); d <= best { // the newest of them
			id, best = old.ID, d
		}
	}
	return id
}
