package ledger

import (
	"context"
	"errors"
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
		rows.AddMarked(format, q.Marking, q.Index, q.Query, q.Asked.Format("2006-01-02 15:04"), q.Signer, q.summaryIn(format), about, q.Within)
	}
	return rows
}

// A patient trend (--stat trend) has no TALLY, so no record lists its patients. Its END has the
// outcome and the digest of a list of the answers, which verifiers store for keep_blobs. The state
// drops the query after 90 days; the END stays in the ledger.

// listTimeout bounds the fetching of one list.
const listTimeout = 10 * time.Second

// trend is a trend query about the patient, with its row in the output.
type trend struct {
	row   int
	asked *record.Query
}

// resolveTrends decides for each trend, from its END and its list, whether the patient is in the
// result. A trend without an END keeps what the state says.
func (l *Ledger) resolveTrends(ctx context.Context, all []Query, trends map[record.Hash]trend, patient record.Pseudonym) error {
	if len(trends) == 0 {
		return nil
	}
	lists := listFetcher{get: l.node.Verifiers.GetBlob}
	for i := all[0].Index; i < l.Signed.Size && len(trends) > 0; i++ {
		leaf, err := l.Leaf(i)
		if err != nil {
			return err
		}
		_, e, err := describeLeaf(i, leaf)
		if err != nil {
			return err
		}
		end, isEnd := e.Payload.(*record.End)
		c, wanted := trends[e.QueryID()]
		if !isEnd || !wanted {
			continue
		}
		delete(trends, e.QueryID())
		text, certain := inclusionByOutcome(c.asked, end.Body.Outcome)
		if !certain {
			if replies, ok := lists.fetch(ctx, end.Body.List); ok {
				text = inclusionByReplies(replies, end.Body.Outcome, patient)
			}
		}
		all[c.row].Within = text
	}
	return ctx.Err()
}

// inclusionByOutcome says what the outcome of a trend query shows about one of its patients. It
// says that there was no answer only if no gateway gave one, because a verifier can pass on an
// encrypted answer whatever the outcome.
func inclusionByOutcome(asked *record.Query, outcome record.Outcome) (text string, certain bool) {
	switch {
	case outcome == record.OutcomeNoAnswers:
		return "no answer: " + outcome.String(), true
	case outcome.Opened() && len(asked.Pseudonyms) == 1:
		return "yes", true
	case outcome == record.OutcomeComplete: // a gateway omits patients for whom it has no data
		return "yes, if recorded", false
	}
	return "perhaps: " + outcome.String(), false
}

// inclusionByReplies says whether a gateway has encrypted the patient's data to the querier.
func inclusionByReplies(replies []record.Reply, outcome record.Outcome, patient record.Pseudonym) string {
	text := "no"
	for _, r := range replies {
		for _, leaf := range r.Answers {
			e, err := record.Decode(leaf)
			a, ok := e.Payload.(*record.Answer)
			switch readable := err == nil && ok; {
			case readable && !slices.Contains(a.AllPatients(), patient):
			case readable && r.Code == record.CodeValid && outcome.Opened():
				return "yes"
			default:
				text = "perhaps: " + outcome.String()
			}
		}
	}
	return text
}

// listFetcher fetches lists of answers until the verifiers fail to respond in time.
type listFetcher struct {
	get          func(ctx context.Context, digest []byte, limit int64) ([]byte, error) // checks the digest
	unresponsive bool
}

func (f *listFetcher) fetch(ctx context.Context, digest record.Hash) (replies []record.Reply, ok bool) {
	if f.unresponsive || digest == (record.Hash{}) {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	list, err := f.get(ctx, digest[:], record.MaxReplies)
	if f.unresponsive = errors.Is(ctx.Err(), context.DeadlineExceeded); err != nil {
		return nil, false
	}
	replies, err = record.DecodeReplies(list)
	return replies, err == nil
}
