package querier

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/internal/disk"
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

	// The CSV and FHIR of a trend are written from these on demand. Older builds also stored them.
	Bundle  *report.BundleHeader `json:"fhir_header,omitempty"`
	Courses report.Courses       `json:"courses,omitzero"` // see [StoredOutcome.Encode]
}

// HasExports reports whether the outcome is a result that can be written as CSV and FHIR.
func (s StoredOutcome) HasExports() bool { return s.FHIR != nil || s.Bundle != nil }

// WriteCSV writes the result as a spreadsheet.
func (s StoredOutcome) WriteCSV(w io.Writer) error {
	if s.Sheet == nil {
		return s.Courses.WriteCSV(w)
	}
	return writing(s.Sheet)(w)
}

// WriteFHIR writes the result as a FHIR bundle.
func (s StoredOutcome) WriteFHIR(w io.Writer) error {
	if s.Bundle != nil {
		return s.Courses.WriteFHIR(w, *s.Bundle, "")
	}
	return writing(s.FHIR)(w)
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
		shown.From, shown.To = ask.From.UTC(), ask.To.UTC()
		err = q.storeStream(id, resultName, shown.Encode)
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
	if s.Courses != nil {
		s.Bundle = new(in.BundleHeader())
		return s, nil
	}
	var sheet, bundle bytes.Buffer
	err = errors.Join(in.WriteCSV(&sheet), in.WriteFHIR(&bundle, ""))
	s.Sheet, s.FHIR = sheet.Bytes(), bundle.Bytes()
	return s, err
}

// ReceiptOf returns the path of a query's stored receipt.
func (q *Querier) ReceiptOf(id record.Hash) string { return filepath.Join(q.queryDir(id), receiptName) }

// OutcomeOf returns the path of a query's stored outcome.
func (q *Querier) OutcomeOf(id record.Hash) string { return filepath.Join(q.queryDir(id), resultName) }

// LoadOutcome returns the stored outcome of a query, with the corrections that files of older builds
// need. The error is [fs.ErrNotExist] if the result has not been fetched yet, and a [disk.DamageError]
// if the file does not hold a whole outcome.
func (q *Querier) LoadOutcome(k StoredQuery) (StoredOutcome, error) { return q.loadOutcome(k, false) }

// LoadBrief is like LoadOutcome, for a list of results: the outcome must not be exported, nor its courses
// unpacked. That spares the compression of the trends that older builds have stored.
func (q *Querier) LoadBrief(k StoredQuery) (StoredOutcome, error) { return q.loadOutcome(k, true) }

func (q *Querier) loadOutcome(k StoredQuery, brief bool) (StoredOutcome, error) {
	f, err := os.Open(q.OutcomeOf(k.ID))
	if err != nil {
		return StoredOutcome{}, fmt.Errorf("read the stored result: %w", err)
	}
	defer f.Close()
	s, err := decodeOutcome(f, k, brief)
	switch {
	case err == nil:
		return s, nil
	case errors.As(err, new(*fs.PathError)):
		return StoredOutcome{}, fmt.Errorf("read the stored result: %w", err)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return StoredOutcome{}, disk.Damaged(f.Name(), "it is truncated")
	}
	return StoredOutcome{}, disk.Damaged(f.Name(), "%v", err)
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
