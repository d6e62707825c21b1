package querier

import (
	"fmt"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// Stage is a step in the progress of a query.
type Stage int

// The stages, in order.
const (
	Registered Stage = iota + 1
	Answering
	Decrypting
	Closed
	Replanning // in place of Closed: the answers show that something must be suppressed
)

// Progress is the state of a running query, for display. It is comparable.
type Progress struct {
	Stage   Stage
	QueryID record.Hash
	Asked   int // gateways
	Added   int // gateways in the aggregate; 0 until there is a TALLY
	Part    Part
}

// Part says which query of a divided request is running; see [Request.Parts]. It is zero for any other.
type Part struct {
	Name       string // see [PartName]
	Number, Of int
}

// String returns a text such as "day 3 of 7".
func (p Part) String() string { return fmt.Sprintf("%s %d of %d", p.Name, p.Number, p.Of) }

// String returns the stage as the terminal's progress line shows it.
func (p Progress) String() string {
	switch {
	case p.Stage == Registered:
		return "registered"
	case p.Stage == Answering && p.Added > 0:
		return fmt.Sprintf("aggregated %d/%d", p.Added, p.Asked)
	case p.Stage == Answering:
		return fmt.Sprintf("asked %d", p.Asked)
	case p.Stage == Decrypting:
		return "decrypting"
	case p.Stage == Closed:
		return "co-signed"
	case p.Stage == Replanning:
		return "applying disclosure control"
	}
	return ""
}

func progressOf(q *fsm.Query) Progress {
	p := Progress{QueryID: q.ID, Asked: len(q.Asked), Stage: Closed}
	if t := q.LatestTally(); t != nil {
		p.Added = int(t.Gateways)
	}
	switch q.Phase {
	case fsm.Open:
		p.Stage = Answering
	case fsm.Switch:
		p.Stage = Decrypting
	case fsm.Closed:
		if q.Outcome == record.OutcomeTooClose {
			p.Stage = Replanning
		}
	}
	return p
}

func (q *Querier) notifyProgress(p Progress) {
	if q.Progress != nil {
		p.Part = q.part
		q.Progress(p)
	}
}

// stopwatch measures the parts of a query by the querier's clock.
type stopwatch struct {
	now         func() time.Time
	start, last time.Time
	took        map[string]time.Duration // by part
}

func newStopwatch(now func() time.Time) *stopwatch {
	t := now()
	return &stopwatch{now: now, start: t, last: t, took: map[string]time.Duration{}}
}

// lap ends one part and begins the next.
func (s *stopwatch) lap(part string) {
	t := s.now()
	s.took[part], s.last = t.Sub(s.last), t
}

// stop returns how long the parts took, and the total.
func (s *stopwatch) stop() map[string]time.Duration {
	s.took["total"] = s.now().Sub(s.start)
	return s.took
}
