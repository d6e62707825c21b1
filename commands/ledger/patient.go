package ledger

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/stat"
)

// Query is a query that concerned a patient.
type Query struct {
	Line
	Asked  time.Time `json:"asked"`            // UTC
	Cohort string    `json:"cohort,omitempty"` // the cohort that included the patient; empty for a query by name
	Within string    `json:"in_the_answer"`    // see describeInclusion

	// LeftOut says why the query covers none of the patient's stays; see describeAccess. Within is then "no".
	LeftOut string `json:"left_out,omitempty"`

	plainTrend bool // a trend without ECG, as statnet notify queries it
}

// queriesAbout returns at most count queries about the patient id, starting at record from.
func (l *Ledger) queriesAbout(ctx context.Context, id string, from uint64, count int) ([]Query, error) {
	patient := record.PseudonymOf(l.node.Cluster.Name, id)
	if err := l.checkKnown(id, patient); err != nil {
		return nil, err
	}
	trends, rows := map[record.Hash]trend{}, 0
	all, err := selectRecords(l, from, count, func(x Line, e record.Envelope) (q Query, is bool) {
		asked, ok := e.Payload.(*record.Query)
		if ok {
			l.View(func(s *fsm.State) { q, is = describeQuery(s, e.QueryID(), asked, patient) })
		}
		if !is {
			return q, false
		}
		if asked.Statistic == string(stat.Trend) && q.LeftOut == "" {
			trends[e.QueryID()] = trend{rows, asked}
		}
		spec, err := stat.ParseSpec(asked.Statistic, asked.Params)
		q.plainTrend = err == nil && spec.Statistic == stat.Trend && !spec.ECG
		q.Line, rows = x, rows+1
		return q, true
	})
	if err != nil {
		return nil, err
	}
	return all, l.resolveTrends(ctx, all, trends, patient)
}

// checkKnown returns a usage error if no policy has ever assigned the patient to a gateway.
func (l *Ledger) checkKnown(id string, patient record.Pseudonym) error {
	var known bool
	l.View(func(s *fsm.State) { _, known = s.PatientID(patient) })
	if known {
		return nil
	}
	return cli.Usagef("statnet policy show lists the patients", "--patient %s: no policy of this cluster has ever named this patient", id)
}

// describeQuery describes a query and reports whether it concerned the patient. After 90 days the
// state drops the queries without a TALLY: those without a result, and all patient trends, which
// [Ledger.resolveTrends] then looks up.
func describeQuery(s *fsm.State, id record.Hash, asked *record.Query, patient record.Pseudonym) (out Query, is bool) {
	out = Query{Cohort: asked.Cohort, Asked: time.UnixMilli(int64(asked.NotAfter) - record.MaxAheadMS/2).UTC()}
	q, patients := s.PeekQuery(id), []record.Pseudonym(nil)
	if q == nil {
		out.Within, patients = "no answer", s.PatientsOf(asked)
		if asked.Statistic == string(stat.Trend) {
			out.Within = "perhaps: the ledger has no END" // a roster change or a protocol upgrade closed it
		}
	} else {
		out.Within, patients = describeInclusion(q, patient), q.Patients
		if q.Started {
			out.Asked = time.UnixMilli(int64(q.T0)).UTC()
		}
	}
	if stays := asked.StaysOf(patient); !slices.ContainsFunc(stays, record.Stay.Covered) {
		// No gateway may answer for her, whatever becomes of the query.
		out.Within, out.LeftOut = "no", describeAccess(stays[len(stays)-1].Access)
	}
	return out, slices.Contains(patients, patient)
}

// describeInclusion says whether the patient is in a result that the querier received.
func describeInclusion(q *fsm.Query, patient record.Pseudonym) string {
	switch {
	case q.Phase != fsm.Closed:
		return "still open"
	case q.Trend():
		text, _ := inclusionByOutcome(q.Record, q.Outcome)
		return text
	case !q.Released():
		return "no answer: " + q.Outcome.String()
	case !slices.Contains(q.IncludedPatients(), patient):
		return "no"
	case !q.Outcome.Opened():
		return "perhaps: " + q.Outcome.String() // some key-switch shares were produced
	}
	return "yes"
}

// frequentTrends is the number of a querier's trends in one day from which a table folds them.
const frequentTrends = 10

// foldTrends replaces each querier's frequent trends of a day by the first of them, with their number. Trends with
// ECG keep their own lines.
func foldTrends(all []Query) (out []Query) {
	type day struct{ querier, date string }
	dayOf := func(q Query) day { return day{q.Signer, q.Asked.Format(time.DateOnly)} }
	trends := map[day][]Query{}
	for _, q := range all {
		if q.plainTrend {
			trends[dayOf(q)] = append(trends[dayOf(q)], q)
		}
	}
	for _, q := range all {
		switch same := trends[dayOf(q)]; {
		case !q.plainTrend || len(same) < frequentTrends:
			out = append(out, q)
		case q.Index == same[0].Index:
			q.Summary = fmt.Sprintf("%d trends, the last at %s", len(same), same[len(same)-1].Asked.Format("15:04"))
			q.Within, q.LeftOut = countInclusions(same), ""
			out = append(out, q)
		}
	}
	return out
}

// countInclusions returns a text such as "yes: 94; no: 2".
func countInclusions(queries []Query) string {
	count := map[string]int{}
	for _, q := range queries {
		verdict, _, _ := strings.Cut(q.Within, ":")
		count[verdict]++
	}
	var parts []string
	for _, verdict := range slices.Backward(slices.Sorted(maps.Keys(count))) {
		parts = append(parts, fmt.Sprintf("%s: %d", verdict, count[verdict]))
	}
	return strings.Join(parts, "; ")
}

func queryRows(all []Query, format cli.Format) cli.Rows {
	rows := cli.Rows{Head: []string{"index", "query", "asked", "by", "for", "about", "in the answer", "handling"}}
	if format == cli.Table {
		shown := foldTrends(all)
		if len(shown) < len(all) {
			rows.Notes = append(rows.Notes, "a querier's frequent trends have one line a day; --output csv lists each")
		}
		all = shown
	}
	for _, q := range all {
		about := "by name"
		if q.Cohort != "" {
			about = "cohort " + q.Cohort
		}
		if q.LeftOut != "" && format == cli.Table {
			q.Within += " (" + strings.ReplaceAll(q.LeftOut, "_", " ") + ")"
		}
		rows.AddMarked(format, q.Marking, q.Index, q.Query, q.Asked.Format("2006-01-02 15:04"), q.Signer, q.Summary, about, q.Within)
	}
	return rows
}
