package ledger

import (
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
)

// Question is one that was about a patient.
type Question struct {
	Line
	Asked  time.Time `json:"asked"`            // UTC
	Cohort string    `json:"cohort,omitempty"` // to which the patient belonged; none: asked about by name
	Within string    `json:"in_the_answer"`    // see within
}

// about lists the questions about a patient from a record on, at most count.
func (l *Ledger) about(id string, from uint64, count int) ([]Question, error) {
	patient, known := record.PseudonymOf(l.node.Cluster.Name, id), false
	l.View(func(s *fsm.State) { known = s.EverListed(patient) })
	if !known {
		return nil, cli.Usagef("statnet policy show lists the patients", "--patient %s: no policy of this cluster has ever named this patient", id)
	}
	return pick(l, from, count, func(x Line, e record.Envelope) (q Question, is bool) {
		if asked, ok := e.Payload.(*record.Query); ok {
			l.View(func(s *fsm.State) { q, is = question(s, e.QueryID(), asked, patient) })
		}
		q.Line = x
		return q, is
	})
}

// question describes a question; is is false if it was not about the patient. The state forgets
// those that nobody got an answer to, after 90 days.
func question(s *fsm.State, id record.Hash, asked *record.Query, patient record.Pseudonym) (out Question, is bool) {
	out = Question{Cohort: asked.Cohort, Asked: time.UnixMilli(int64(asked.NotAfter) - record.MaxAheadMS/2).UTC()}
	q, patients := s.Look(id), []record.Pseudonym(nil)
	if q == nil {
		out.Within, patients = "no answer", s.PatientsOf(asked)
	} else {
		out.Within, patients = within(q, patient), q.Patients
		if q.Started {
			out.Asked = time.UnixMilli(int64(q.T0)).UTC()
		}
	}
	return out, slices.Contains(patients, patient)
}

// within says whether the patient is in an answer that the querier got.
func within(q *fsm.Query, patient record.Pseudonym) string {
	switch {
	case q.Phase != fsm.Closed:
		return "still open"
	case !q.Spent():
		return "no answer: " + q.Outcome.String()
	case !slices.Contains(q.In(), patient):
		return "no"
	case !q.Outcome.Opened():
		return "perhaps: " + q.Outcome.String() // some shares were made
	}
	return "yes"
}

func questionRows(all []Question, format cli.Format) cli.Rows {
	rows := cli.Rows{Head: []string{"index", "query", "asked", "by", "for", "about", "in the answer", "handling"}}
	for _, q := range all {
		about := "by name"
		if q.Cohort != "" {
			about = "cohort " + q.Cohort
		}
		rows.AddMarked(format, q.Marking, q.Index, q.Query, q.Asked.Format("2006-01-02 15:04"), q.Signer, q.Summary, about, q.Within)
	}
	return rows
}
