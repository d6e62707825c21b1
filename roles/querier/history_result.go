package querier

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/internal/report"
	"statnet/stat"
)

// Shown is what became of a question, as its asker saw it. It is kept beside the question,
// so that an answer can be read, compared and passed on without a network.
type Shown struct {
	From  time.Time       `json:"from"` // as asked for; the hours of a series are questions of their own
	To    time.Time       `json:"to"`
	Page  *report.Page    `json:"page,omitempty"` // answer, or that a check failed
	Sheet []byte          `json:"csv,omitempty"`
	FHIR  json.RawMessage `json:"fhir,omitempty"`
	Why   *Why            `json:"why,omitempty"` // there is no answer, and will be none

	Courses []stat.PatientCourse `json:"courses,omitempty"` // of the patients of a course, by name
}

// Why is the three lines of an error, as a page says them.
type Why struct {
	What  string `json:"what"`
	Cause string `json:"cause"`
	Next  string `json:"next"`
}

// storeOutcome writes what its asker is about to see. A disk that is full costs a line in the
// log: the answer is there.
func (q *Querier) storeOutcome(ask Ask, a *Answer, cause error) {
	shown, id := Shown{}, q.sent
	var err error
	var known *cli.Error
	switch {
	case a != nil:
		id = a.Query.ID
		shown, err = q.renderResult(a)
	case id == (record.Hash{}) || !errors.As(cause, &known):
		return
	case known.Code == cli.VerificationFailed:
		p := report.FailurePage(q.ID, ask.Cohort, ask.From, ask.To, known)
		shown.Page = &p
	case errors.Is(cause, errNoResult), known.Code == cli.Refused:
		shown.Why = WhyOf(known)
	default: // it may still come
		return
	}
	if err == nil {
		var data []byte
		shown.From, shown.To = ask.From.UTC(), ask.To.UTC()
		if data, err = json.Marshal(shown); err == nil {
			err = q.storeFile(id, resultName, data)
		}
	}
	if err != nil {
		q.Log.Warn("the answer is not kept for later", "query", shortID(id), "err", err)
	}
}

func (q *Querier) renderResult(a *Answer) (s Shown, err error) {
	in := q.ReportInput(a)
	if a.Hours == 0 { // the receipts of a series are beside those of its hours
		in.Output.Verification.Receipt = q.ReceiptOf(a.Query.ID)
	}
	p := in.Page()
	s.Page, s.Courses = &p, report.CoursesOf(a.Result)
	if s.Sheet, err = in.CSV(); err != nil {
		return s, err
	}
	s.FHIR, err = in.FHIR("")
	return s, err
}

// ReceiptOf is the file of an answer's receipt.
func (q *Querier) ReceiptOf(id record.Hash) string { return filepath.Join(q.queryDir(id), receiptName) }

// Shown reads what became of a question; an error if nobody has looked yet.
func (q *Querier) Shown(k Kept) (s Shown, err error) {
	path := filepath.Join(q.queryDir(k.ID), resultName)
	data, err := os.ReadFile(path)
	if err != nil {
		return s, fmt.Errorf("read an answer: %w", err)
	}
	if err := json.Unmarshal(data, &s); err != nil {
		return s, fmt.Errorf("read %s: %w", path, err)
	}
	if s.Page != nil && !s.Page.Stopped() && k.Record.Cohort == "" { // older builds stored no marking
		s.Page.Handling = cli.IndividualLevel
	}
	if s.Page != nil {
		report.RepairText(s.Page)
	}
	if s.FHIR, err = report.RecodeHeartRates(s.FHIR); err != nil {
		return s, fmt.Errorf("read %s: %w", path, err)
	}
	if slices.ContainsFunc(s.Courses, func(c stat.PatientCourse) bool { return c.Events == nil && !report.IsMissing(c) }) {
		if err := s.addEvents(k); err != nil {
			return s, fmt.Errorf("read %s: %w", path, err)
		}
	}
	return s, nil
}

// addEvents gives the courses that an older build stored their events, and corrects the finding in
// page, spreadsheet and FHIR bundle: that build's finding missed dangerous rhythms. The file stays as it is.
func (s *Shown) addEvents(k Kept) (err error) {
	from, to := unixTime(k.Record.From), unixTime(k.Record.To)
	for i := range s.Courses {
		s.Courses[i].FindEvents(nil, from, to)
	}
	if s.Page != nil {
		s.Page.Finding = report.FindingOfAll(s.Courses, to.Sub(from))
	}
	if s.Sheet, err = report.CourseCSV(s.Courses, to.Sub(from)); err != nil || s.FHIR == nil {
		return err
	}
	s.FHIR, err = report.AddEventsToBundle(s.FHIR, k.ID[:], s.Courses)
	return err
}

// Asked is when the question was planned, by the clock of its asker.
func (k Kept) Asked() time.Time { return askedAt(k.Record) }

// Remind says whether the question is to be asked again each Monday.
func (q *Querier) Remind(k Kept, weekly bool) error {
	if weekly {
		return q.storeFile(k.ID, weeklyName, nil)
	}
	err := os.Remove(filepath.Join(q.queryDir(k.ID), weeklyName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Question is what was asked; of one that a newer build wrote, the statistic alone.
func (k Kept) Question() stat.Question {
	q, err := stat.ParseQuestion(k.Record.Statistic, k.Record.Params)
	if err != nil {
		q.Statistic = stat.Statistic(k.Record.Statistic)
	}
	return q
}
