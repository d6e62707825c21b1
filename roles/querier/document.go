package querier

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"statnet/internal/cli"
)

// Kinds of a document, by the end of its file's name.
var documents = []string{".html", ".csv", ".json"}

func kindOf(path string) string { return strings.ToLower(filepath.Ext(path)) }

// document is an answer as --report FILE wants it; subject is what others call its patient.
func (q *Querier) document(path, subject string, o Output, a *Answer) ([]byte, error) {
	switch kindOf(path) {
	case ".csv":
		return sheet(o, a)
	case ".json":
		return q.fhir(o, a, subject)
	}
	var b bytes.Buffer
	err := WithPatients(q.page(o, a), coursesOf(a.Result), o.Window.From, o.Window.To).Write(&b)
	return b.Bytes(), err
}

// failure is the page about an answer whose check failed. Other kinds of documents are
// for numbers, and there is none.
func (q *Querier) failure(path string, ask Ask, cause error) []byte {
	var e *cli.Error
	if kindOf(path) != ".html" || !errors.As(cause, &e) || e.Code != cli.VerificationFailed {
		return nil
	}
	var b bytes.Buffer
	if err := q.refusedPage(ask, e).Write(&b); err != nil {
		return nil
	}
	return b.Bytes()
}

// sheet is the page's numbers for a spreadsheet.
func sheet(o Output, a *Answer) ([]byte, error) {
	if all := coursesOf(o.Result); all != nil {
		return courseSheet(all, o.Window.length())
	}
	rows := [][]string{{"name", "value", "unit", "remark"},
		{"question", titleOf(a.Ask, a.Query.Record.Cohort, o.Window.length())},
		{"from", o.Window.From.Local().Format("2006-01-02 15:04 MST")}, {"to", o.Window.To.Local().Format("2006-01-02 15:04 MST")}}
	for _, f := range fieldsOf(o) {
		remark := strings.TrimSpace(f.bound + " " + f.remark())
		f.bound = ""
		text, unit := f.text()
		rows = append(rows, []string{f.title(), strings.ReplaceAll(text, "\u202f", ""), unit, remark})
	}
	rows = append(rows, []string{"Patients", o.Patients.String()}, []string{"Beats accepted", o.Beats.String()},
		[]string{"Beats rejected", o.Coverage.RejectedBeats.String()}, []string{"Recorded time", share(o.Coverage), "%"})
	for _, m := range missingFrom(o) {
		rows = append(rows, []string{m.Title, m.Text})
	}
	if f := o.Finding; f != nil {
		rows = slices.Insert(rows, 4, []string{"finding", f.Title + " " + f.Text})
	}
	rows = append(rows, []string{"query", o.QueryID}, []string{"status", o.Verification.Status})
	if o.Partial != nil {
		rows = append(rows, []string{"partial", o.Partial.String()})
	}
	if o.IndividualLevel {
		rows = append(rows, []string{"handling", o.Handling})
	}
	return written(rows)
}

// written is a table as CSV, whose rows are as long as its head.
func written(rows [][]string) ([]byte, error) {
	for i, row := range rows {
		rows[i] = make([]string, len(rows[0]))
		copy(rows[i], row)
	}
	var b bytes.Buffer
	if err := cli.WriteCSV(&b, rows); err != nil {
		return nil, fmt.Errorf("write sheet: %w", err)
	}
	return b.Bytes(), nil
}

// writeDocument puts a document in its place. The answer stands on the terminal already,
// so that a full disk costs a warning.
func writeDocument(path string, data []byte, err error, warn io.Writer) {
	if data == nil && err == nil {
		return
	}
	if err == nil {
		err = writeFile(path, data)
	}
	if err != nil {
		fmt.Fprintln(warn, cli.Printable(fmt.Sprintf("warning: --report %s: %v", path, err)))
	}
}
