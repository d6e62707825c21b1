package file

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/rhythm"
)

// A lead lacks much of a recording if it lacks a tenth, or ten minutes of a long one. Less than
// minLacking does not count, because a single movement causes that.
const (
	minLacking  = 10 * time.Second
	longLacking = 10 * time.Minute
)

func isMuch(lacking, length time.Duration) bool {
	return lacking >= max(min(length/10, longLacking), minLacking)
}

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

// DetectBeats runs the detector over the chosen lead of an ECG, as [statnet/ecg/wfdb.Record.Beats]
// does. The result is nil unless that lead is a poor one. No other lead takes its place, because a
// gateway recognises a finished import by the samples of its lead.
func (r *Recording) DetectBeats(startUs int64, t ecg.Tuning, sink ecg.Sink) (*PoorLead, error) {
	var accepted time.Duration
	counting := sink
	counting.Beat = func(p ecg.Peak, b ecg.Beat) error {
		if b.Flags.Accepted() {
			accepted += time.Duration(b.RR) * time.Millisecond
		}
		if sink.Beat == nil {
			return nil
		}
		return sink.Beat(p, b)
	}
	if err := r.ECG.Beats(r.Signal, startUs, t, counting); err != nil {
		return nil, err
	}
	if len(r.PossibleLeads()) < 2 && len(r.otherColumns) == 0 {
		return nil, nil
	}
	return r.judgeLead(accepted, t)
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

// judgeLead returns nil if the chosen lead shows enough of the time in which any lead was recorded,
// or if there is no other. Each step costs a pass over the file, which most recordings are spared
// because accepted intervals fill them. Noise has some such intervals too, hence the factor.
func (r *Recording) judgeLead(accepted time.Duration, t ecg.Tuning) (*PoorLead, error) {
	own := r.ECG.Length(r.Signal) - r.ECG.Unrecorded()
	atMost := max(own, r.lengthOfLines())
	if !isMuch(2*(atMost-accepted), atMost) {
		return nil, nil
	}
	readable, err := r.readableTime(t)
	if err != nil || !isMuch(atMost-readable, atMost) {
		return nil, err
	}
	others, longest := r.otherLeads()
	length := max(own, longest).Truncate(time.Second)
	lacking := (length - readable).Round(time.Second)
	if len(others) == 0 || !isMuch(lacking, length) {
		return nil, nil
	}
	return &PoorLead{Lead: r.chosenLead(), Lacking: lacking, Length: length, Others: others}, nil
}

// readableTime returns the time in which the chosen lead has a signal that is no noise. The rhythm
// analysis recognises the motion of a loose electrode, and the detector's quality flag its hiss. That
// flag is also set in ventricular rhythms, which are no fault of the lead.
func (r *Recording) readableTime(t ecg.Tuning) (time.Duration, error) {
	var observed, poor time.Duration
	var lasted [event.Kinds]time.Duration
	analyzer := rhythm.NewAnalyzer(r.ECG.Rate(r.Signal), nil)
	takeEvents := func(untilUs int64) {
		for _, epoch := range analyzer.Take(untilUs) {
			for _, e := range epoch.Events {
				lasted[e.Kind] += e.Duration()
			}
		}
	}
	err := r.ECG.Beats(r.Signal, 0, t, ecg.Sink{
		Sample: analyzer.Put,
		Gap:    func(_, _ int64) error { analyzer.Break(); return nil },
		Beat: func(_ ecg.Peak, b ecg.Beat) error {
			if analyzer.Beat(b); b.Flags&ecg.Quality != 0 {
				poor += time.Duration(min(b.RR, ecg.MaxRR)) * time.Millisecond
			}
			return nil
		},
		Second: func(atUs int64) error {
			observed += time.Second
			takeEvents(atUs - time.Minute.Microseconds()) // no beat is reported later
			return nil
		},
	})
	takeEvents(math.MaxInt64)
	ventricular := lasted[event.VentricularFibrillation] + lasted[event.VentricularTachycardia]
	noise := max(lasted[event.Artefact], poor-ventricular)
	return max(observed-noise, 0), err
}
