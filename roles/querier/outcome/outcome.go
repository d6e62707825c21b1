// Package outcome runs a querier for the command line and the dashboard, and stores the outcome of each query:
// the result as it was presented, or the reason why there is none. That is the file answer.json beside the
// stored query.
package outcome

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"statnet/internal/disk"
	"statnet/roles/querier"
	"statnet/roles/querier/explain"
	"statnet/roles/querier/report"
)

// Stored is the outcome of a query as it was presented. It is stored with the query, so that a
// result can be read, compared and exported without a network. Its JSON keys must not change.
type Stored struct {
	From  time.Time       `json:"from"` // as requested; a joined result stores the window of all its parts
	To    time.Time       `json:"to"`
	Page  *report.Page    `json:"page,omitempty"` // the result, or the page about a failed verification
	Sheet []byte          `json:"csv,omitempty"`
	FHIR  json.RawMessage `json:"fhir,omitempty"`
	Why   *explain.Text   `json:"why,omitempty"` // set if there will never be a result

	// The CSV and FHIR of a trend are written from these on demand. Releases up to 0.4 also stored them.
	Bundle *report.BundleHeader `json:"fhir_header,omitempty"`
	Trends report.Trends        `json:"courses,omitzero"` // see [Stored.Encode]
}

// HasExports reports whether the outcome is a result that can be written as CSV and FHIR.
func (s Stored) HasExports() bool { return s.FHIR != nil || s.Bundle != nil }

// HasCSV reports whether the outcome can be written as CSV. The statistic patients has no FHIR bundle.
func (s Stored) HasCSV() bool { return s.Sheet != nil || s.HasExports() }

// WriteCSV writes the result as a spreadsheet.
func (s Stored) WriteCSV(w io.Writer) error {
	if s.Sheet == nil {
		return s.Trends.WriteCSV(w)
	}
	_, err := w.Write(s.Sheet)
	return err
}

// WriteFHIR writes the result as a FHIR bundle.
func (s Stored) WriteFHIR(w io.Writer) error {
	if s.Bundle != nil {
		return s.Trends.WriteFHIR(w, *s.Bundle, "")
	}
	if s.Trends != nil {
		s.FHIR = report.MarkAutomatic(s.FHIR)
	}
	_, err := w.Write(s.FHIR)
	return err
}

// Load returns the stored outcome of a query, with the corrections that files of earlier releases
// need. The error is [fs.ErrNotExist] if the result has not been fetched yet, and a [disk.DamageError]
// if the file does not hold a whole outcome.
func Load(q *querier.Querier, k querier.StoredQuery) (Stored, error) { return load(q, k, false) }

// LoadBrief is like Load, for a list of results: the outcome must not be exported, nor its trends
// unpacked. That spares the compression of the trends that releases up to 0.5 have stored.
func LoadBrief(q *querier.Querier, k querier.StoredQuery) (Stored, error) { return load(q, k, true) }

func load(q *querier.Querier, k querier.StoredQuery, brief bool) (Stored, error) {
	f, err := os.Open(q.OutcomeOf(k.ID))
	if err != nil {
		return Stored{}, fmt.Errorf("read the stored result: %w", err)
	}
	defer f.Close()
	s, err := decodeOutcome(f, k, brief)
	switch {
	case err == nil:
		return s, nil
	case errors.As(err, new(*fs.PathError)):
		return Stored{}, fmt.Errorf("read the stored result: %w", err)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return Stored{}, disk.Damaged(f.Name(), "it is truncated")
	}
	return Stored{}, disk.Damaged(f.Name(), "%v", err)
}
