package querier

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// LeftOut is what an answer does without, so that no combination of answers is about a few
// patients, in words for the doctor who asked.
type LeftOut struct {
	Percent  int    `json:"answered_percent"`           // of the recorded time, rounded down
	Patients int    `json:"patients"`                   // of whom some time is left out
	Text     string `json:"text"`                       // who, when and why
	Nearest  string `json:"nearest_query_id,omitempty"` // the earlier question whose answer is most like this one
	Own      bool   `json:"-"`                          // who asks this can open that answer
	Lift     string `json:"lift_command,omitempty"`     // lifts the restriction by results from before ledger rules 6
}

// Title is the first thing to know.
func (l *LeftOut) Title() string {
	return fmt.Sprintf("Answered for %d %% of the recorded time.", l.Percent)
}

// Open is the earlier question whose answer she may rather want, as much is missing here; else "".
func (l *LeftOut) Open() string {
	if l.Own && l.Percent < 95 {
		return l.Nearest
	}
	return ""
}

// covered is how much of the time that was recorded an answer has, in epochs of five minutes of
// one patient, as a verifier planned it. Near is the earlier question most like it.
type covered struct {
	Recorded int    `json:"recorded,omitempty"`
	Left     int    `json:"answered,omitempty"`
	Near     string `json:"near,omitempty"` // hexadecimal
}

// leftOut describes what the plan of a query suppresses, or returns nil if it suppresses nothing.
func (q *Querier) leftOut(rec *record.Query, a covered, individual bool) *LeftOut {
	if a.Left >= a.Recorded || len(rec.Without) == 0 && !(Kept{Record: rec}).Question().Closed {
		return nil
	}
	var earlier *fsm.Query
	if id, err := parseID(a.Near); err == nil {
		earlier = q.query(id)
	}
	who := map[record.Pseudonym]bool{}
	hull := record.Span{From: rec.To, To: rec.From}
	for _, g := range rec.Without {
		who[g.Patient] = true
		hull = record.Span{From: min(hull.From, g.From), To: max(hull.To, g.To)}
	}
	l := &LeftOut{Percent: 100 * a.Left / a.Recorded, Patients: len(who)}
	what := "hours that would be about a few patients" // of a profile
	if len(who) > 0 {
		what = Count(len(who), "patient")
	}
	if !hull.Empty() && hull != rec.Window() {
		what += ", " + span(second(hull.From), second(hull.To))
	}
	why := "Too few others were recorded then to hide them."
	if earlier != nil && !individual {
		l.Nearest, l.Own = fmt.Sprintf("%x", earlier.ID), earlier.Querier == q.Signer.Path()
		why = fmt.Sprintf("Compared with %s, this result could otherwise identify a few patients.", q.answerOf(earlier))
	}
	l.Text = "Left out: " + what + ". " + why
	if advice, command := q.liftAdvice(rec); advice != "" && !individual {
		l.Text, l.Lift = l.Text+" "+Capital(advice)+".", command
	}
	return l
}

// overHours is what the hours of a series leave out together, in the words of the one that lacks
// most.
func overHours(hours []*Answer) *LeftOut {
	var all covered
	var most *LeftOut
	for _, a := range hours {
		all.Recorded, all.Left = all.Recorded+a.covered.Recorded, all.Left+a.covered.Left
		if a.LeftOut != nil && (most == nil || a.LeftOut.Percent < most.Percent) {
			most = a.LeftOut
		}
	}
	if most == nil {
		return nil
	}
	out := *most
	out.Percent = 100 * all.Left / all.Recorded
	return &out
}

// answerOf names the answer to an earlier question as its reader knows it.
func (q *Querier) answerOf(earlier *fsm.Query) string {
	whose := "your answer"
	if earlier.Querier != q.Signer.Path() {
		whose = "the answer that " + trimRole(earlier.Querier) + " got"
	}
	return whose + " of " + onDay(time.UnixMilli(int64(earlier.T0)))
}

func onDay(t time.Time) string { return t.Local().Format("Mon 2 Jan, 15:04") }

// notAsked are the gateways of which the question leaves out everybody: those that were silent or
// importing when it came before, and those without whom an earlier answer was.
func (q *Querier) notAsked(ctx context.Context, query *fsm.Query) (out []Excluded) {
	first := q.query(query.Record.After)
	for _, path := range query.LeftOut() {
		reason := "left_out"
		if first != nil && slices.Contains(first.Asked, path) {
			reason = q.reasonInFirstAttempt(ctx, first, path).String()
		}
		out = append(out, Excluded{trimRole(path), reason})
	}
	return out
}

// nearTimeout is how long the own copy of the ledger may take to reach what a verifier speaks of.
const nearTimeout = 5 * time.Second

// near finds the earlier question that a verifier names in its refusal; nil if it names none.
func (q *Querier) near(ctx context.Context, refusal string) (earlier *fsm.Query) {
	_, id, _ := strings.Cut(refusal, fsm.OverlapPrefix)
	id, _, named := strings.Cut(id, ")")
	if !named {
		return nil
	}
	err := q.until(ctx, nearTimeout, func(s *fsm.State) bool {
		for _, told := range s.Told(0) {
			if short(told.ID) == id {
				earlier, _ = s.Query(told.ID)
			}
		}
		return earlier != nil
	})
	if err != nil {
		q.Log.Debug("not known which answer is in the way", "query", id, "err", err)
	}
	return earlier
}
