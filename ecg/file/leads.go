package file

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/table"
	"statnet/ecg/wfdb"
)

// A lead lacks much of a recording if it lacks a tenth, or ten minutes of a long one. Less than
// minLacking does not count, because a single movement causes that.
const (
	minLacking  = 10 * time.Second
	longLacking = 10 * time.Minute
)

// PoorLead describes a lead that lacks much of a recording which has other leads.
type PoorLead struct {
	Lead            string
	Lacking, Length time.Duration
	Others          []string // each with its column
}

// Caution returns the text for the user. how says how another lead is chosen, as in "with --column".
func (p *PoorLead) Caution(how string) string {
	return fmt.Sprintf("only %s was read, and it shows no clear heartbeats for %s of %s; the file also has %s; choose another lead %s",
		p.Lead, event.FormatDuration(p.Lacking), event.FormatDuration(p.Length), strings.Join(p.Others, ", "), how)
}

// DetectBeats runs the detector over the chosen lead of an ECG, as [wfdb.Record.Beats] does. The
// result is nil unless that lead is a poor one. No other lead takes its place, because a gateway
// recognises a finished import by the samples of its lead.
func (r *Recording) DetectBeats(startUs int64, t ecg.Tuning, sink ecg.Sink) (*PoorLead, error) {
	var covered time.Duration
	counting := sink
	counting.Second = func(at int64) error {
		if covered += time.Second; sink.Second == nil {
			return nil
		}
		return sink.Second(at)
	}
	counting.Beat = func(p ecg.Peak, b ecg.Beat) error {
		if b.Flags&ecg.Quality != 0 { // a loose electrode's noise counts as signal
			covered -= time.Duration(min(b.RR, ecg.MaxRR)) * time.Millisecond
		}
		if sink.Beat == nil {
			return nil
		}
		return sink.Beat(p, b)
	}
	if err := r.ECG.Beats(r.Signal, startUs, t, counting); err != nil {
		return nil, err
	}
	return r.judgeLead(max(covered, 0)), nil
}

// Examine reads an ECG to its end, as a gateway will, and adds what that shows to r.Warnings. how is
// the argument of [PoorLead.Caution].
func (r *Recording) Examine(how string) error {
	poor, err := r.DetectBeats(0, ecg.DefaultTuning(), ecg.Sink{})
	if r.Warnings = slices.Concat(r.Warnings, r.ECG.Warnings()); poor != nil {
		r.Warnings = append(r.Warnings, poor.Caution(how))
	}
	return err
}

// judgeLead returns nil if the chosen lead covers enough of the time in which any lead was
// recorded, or if there is no other.
func (r *Recording) judgeLead(covered time.Duration) *PoorLead {
	length := (r.ECG.Length(r.Signal) - r.ECG.Unrecorded()).Truncate(time.Second)
	lacking := (length - covered).Round(time.Second)
	if lacking < max(min(length/10, longLacking), minLacking) {
		return nil
	}
	p := &PoorLead{Lacking: lacking, Length: length}
	if len(r.leads) > 0 {
		p.Lead, p.Others = r.leads[0], r.leads[1:]
	} else {
		p.Lead, p.Others = describeColumn(fmt.Sprint(r.Signal+1), r.ECG.Signals[r.Signal].Name), r.otherSignals()
	}
	if len(p.Others) == 0 {
		return nil
	}
	return p
}

// otherSignals describes a record's other signals that are labelled as an ECG, or have QRS complexes.
func (r *Recording) otherSignals() (leads []string) {
	for _, i := range r.PossibleLeads() {
		s := r.ECG.Signals[i]
		if i != r.Signal && (s.IsLead() || r.hasQRS(i)) {
			leads = append(leads, describeColumn(fmt.Sprint(i+1), s.Name))
		}
	}
	return leads
}

// tableLeads describes the columns of a table that can be read as an ECG, the chosen one first.
func tableLeads(s *table.Survey, chosen table.Candidate) (leads []string) {
	for _, c := range slices.Concat([]table.Candidate{chosen}, s.Candidates) {
		if c.Options.Content != table.ECG || c.Basis < chosen.Basis {
			continue
		}
		if lead := describeColumn(c.Options.Column, headingOf(s, c.Options.Column)); !slices.Contains(leads, lead) {
			leads = append(leads, lead)
		}
	}
	return leads
}

// headingOf returns the heading of a column, or "" if it has none.
func headingOf(s *table.Survey, column string) string {
	for _, c := range s.Columns {
		if columnName(c) == column {
			return c.Heading
		}
	}
	return ""
}

// columnName returns the value of Options.Column that selects a column.
func columnName(c table.Summary) string {
	if c.Section > 0 {
		return fmt.Sprint(c.Number, "@", c.Section)
	}
	return fmt.Sprint(c.Number)
}

func describeColumn(column, label string) string {
	if label == "" {
		return "column " + column
	}
	return fmt.Sprintf("column %s (%s)", column, wfdb.Printable(label))
}
