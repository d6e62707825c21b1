package querier

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/report"
)

// plannedEpochs counts, as a verifier planned it, the patient-epochs that were recorded in a window
// and those that remain after suppression. Near is the most similar earlier query.
type plannedEpochs struct {
	Recorded int    `json:"recorded,omitempty"`
	Left     int    `json:"answered,omitempty"`
	Near     string `json:"near,omitempty"` // hexadecimal
}

// describeSuppression describes what the plan of a query suppresses, or returns nil if it suppresses nothing.
func (q *Querier) describeSuppression(rec *record.Query, a plannedEpochs, individual bool) *report.LeftOut {
	if a.Left >= a.Recorded || len(rec.Without) == 0 && !(StoredQuery{Record: rec}).Spec().Closed {
		return nil
	}
	var earlier *fsm.Query
	if id, err := ParseID(a.Near); err == nil {
		earlier = q.lookUp(id)
	}
	who := map[record.Pseudonym]bool{}
	hull := record.Span{From: rec.To, To: rec.From}
	for _, g := range rec.Without {
		who[g.Patient] = true
		hull = record.Span{From: min(hull.From, g.From), To: max(hull.To, g.To)}
	}
	l := &report.LeftOut{Percent: 100 * a.Left / a.Recorded, Patients: len(who)}
	what := "hours with too few patients" // of a profile
	if len(who) > 0 {
		what = "data of " + report.CountPatients(len(who))
	}
	if !hull.Empty() && hull != rec.Window() {
		what += ", " + report.FormatWindow(unixTime(hull.From), unixTime(hull.To))
	}
	why := "Too few other patients were recorded at that time to protect them."
	if earlier != nil && !individual {
		l.Nearest, l.Own = fmt.Sprintf("%x", earlier.ID), earlier.Querier == q.Signer.Path()
		why = fmt.Sprintf("Compared with %s, this result could otherwise identify a few patients.", q.earlierResult(earlier))
		if fsm.CountsPatients(earlier.Record) {
			l.Own = false // that result cannot serve in place of this one
			why = fmt.Sprintf("The time in %s is used up, because that has the statistic patients.", q.earlierResult(earlier))
		}
	}
	l.Text = "Suppressed: " + what + ". " + why
	if lift := q.liftOf(rec); lift != nil && !individual {
		l.Text, l.Lift = l.Text+" "+report.Capitalise(lift.Advice())+".", lift.Command()
	}
	return l
}

// joinSuppression describes the suppression in all parts of a request, with the text of the part
// that lacks the most. It returns nil if nothing was suppressed.
func joinSuppression(parts []*Result) *report.LeftOut {
	var all plannedEpochs
	var most *report.LeftOut
	for _, a := range parts {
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

// suppressedGateways returns the gateways that were not asked because all their patients are
// suppressed: they were excluded from the first attempt, which may be nil, or an earlier result
// lacks them.
func suppressedGateways(query, first *fsm.Query) (out []report.Excluded) {
	reasons := map[string]string{}
	if first != nil {
		for _, e := range first.Excluded() {
			reasons[e.Path] = e.Code.String()
		}
	}
	for _, path := range query.SuppressedGateways() {
		out = append(out, report.Excluded{ID: trimRole(path), Reason: cmp.Or(reasons[path], "left_out")})
	}
	return out
}

// nearTimeout bounds the wait for the local ledger copy to reach a query that a verifier has named.
const nearTimeout = 5 * time.Second

// findOverlapped returns the earlier query that a verifier names in a refusal. It returns nil if
// the refusal names none, or if the local ledger copy does not reach it in time.
func (q *Querier) findOverlapped(ctx context.Context, refusal string) (earlier *fsm.Query) {
	_, id, _ := strings.Cut(refusal, fsm.OverlapPrefix)
	id, _, named := strings.Cut(id, ")")
	if !named {
		return nil
	}
	err := q.waitUntil(ctx, nearTimeout, func(s *fsm.State) bool {
		for _, told := range s.ReleasedQueries(0) {
			if shortID(told.ID) == id {
				earlier, _ = s.Query(told.ID)
			}
		}
		return earlier != nil
	})
	if err != nil {
		q.Log.Debug("cannot find the overlapped query", "query", id, "err", err)
	}
	return earlier
}
