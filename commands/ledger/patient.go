package ledger

import (
	"context"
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
}

// queriesAbout returns at most count queries about the patient id, starting at record from.
func (l *Ledger) queriesAbout(ctx context.Context, id string, from uint64, count int) ([]Query, error) {
	patient := record.PseudonymOf(l.node.Cluster.Name, id)
	if err := l.checkKnown(id, patient); err != nil {
		return nil, err
	}
	courses, rows := map[record.Hash]course{}, 0
	all, err := selectRecords(l, from, count, func(x Line, e record.Envelope) (q Query, is bool) {
		asked, ok := e.Payload.(*record.Query)
		if ok {
			l.View(func(s *fsm.State) { q, is = describeQuery(s, e.QueryID(), asked, patient) })
		}
		if !is {
			return q, false
		}
		if asked.Statistic == string(stat.Course) && q.LeftOut == "" {
			courses[e.QueryID()] = course{rows, asked}
		}
		q.Line, rows = x, rows+1
		return q, true
	})
	if err != nil {
		return nil, err
	}
	return all, l.resolveCourses(ctx, all, courses, patient)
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
// [Ledger.resolveCourses] then looks up.
func describeQuery(s *fsm.State, id record.Hash, asked *record.Query, patient record.Pseudonym) (out Query, is bool) {
	out = Query{Cohort: asked.Cohort, Asked: time.UnixMilli(int64(asked.NotAfter) - record.MaxAheadMS/2).UTC()}
	q, patients := s.PeekQuery(id), []record.Pseudonym(nil)
	if q == nil {
		out.Within, patients = "no answer", s.PatientsOf(asked)
		if asked.Statistic == string(stat.Course) {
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
	case q.Course():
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

func queryRows(all []Query, format cli.Format) cli.Rows {
	rows := cli.Rows{Head: []string{"index", "query", "asked", "by", "for", "about", "in the answer", "handling"}}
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
