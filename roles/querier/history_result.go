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

// StoredOutcome is the outcome of a query as it was presented. It is stored with the query, so that a
// result can be read, compared and exported without a network. Its JSON keys must not change.
type StoredOutcome struct {
	From  time.Time       `json:"from"` // as requested; a series stores the window of all its hours
	To    time.Time       `json:"to"`
	Page  *report.Page    `json:"page,omitempty"` // the result, or the page about a failed verification
	Sheet []byte          `json:"csv,omitempty"`
	FHIR  json.RawMessage `json:"fhir,omitempty"`
	Why   *Explanation    `json:"why,omitempty"` // set if there will never be a result

	Courses []stat.PatientCourse `json:"courses,omitempty"` // of a course, sorted by patient
}

// Explanation is the three lines of an error, worded for the dashboard.
type Explanation struct {
	What  string `json:"what"`
	Cause string `json:"cause"`
	Next  string `json:"next"`
}

// storeOutcome stores a result, or an error that is final. It only logs a failure to write, because
// the caller still has the result.
func (q *Querier) storeOutcome(ask Request, a *Result, cause error) {
	shown, id := StoredOutcome{}, q.sent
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
		shown.Why = Explain(known)
	default: // the result may still arrive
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
		q.Log.Warn("cannot store the result", "query", shortID(id), "err", err)
	}
}

func (q *Querier) renderResult(a *Result) (s StoredOutcome, err error) {
	in := q.ReportInput(a)
	if a.Hours == 0 { // a series has one receipt for each hour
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

// ReceiptOf returns the path of a query's stored receipt.
func (q *Querier) ReceiptOf(id record.Hash) string { return filepath.Join(q.queryDir(id), receiptName) }

// LoadOutcome returns the stored outcome of a query, with the corrections that files of older builds
// need. It fails if the result has not been fetched yet.
func (q *Querier) LoadOutcome(k StoredQuery) (s StoredOutcome, err error) {
	path := filepath.Join(q.queryDir(k.ID), resultName)
	data, err := os.ReadFile(path)
	if err != nil {
		return s, fmt.Errorf("read the stored result: %w", err)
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
func (s *StoredOutcome) addEvents(k StoredQuery) (err error) {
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

// Asked returns when the query was planned, by the querier's clock.
func (k StoredQuery) Asked() time.Time { return askedAt(k.Record) }

// Remind sets or clears the reminder to repeat a query each Monday.
func (q *Querier) Remind(k StoredQuery, weekly bool) error {
	if weekly {
		return q.storeFile(k.ID, weeklyName, nil)
	}
	err := os.Remove(filepath.Join(q.queryDir(k.ID), weeklyName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Spec returns the statistic and its parameters. If a newer build wrote parameters that this
// one cannot parse, only Statistic is reliable.
func (k StoredQuery) Spec() stat.Spec {
	spec, err := stat.ParseSpec(k.Record.Statistic, k.Record.Params)
	if err != nil {
		spec.Statistic = stat.Statistic(k.Record.Statistic)
	}
	return spec
}
