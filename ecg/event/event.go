// Package event defines the timed events of a Holter report: their kinds, their thresholds, their
// order of urgency, and how the pieces that each five-minute epoch reports are joined.
//
// Thresholds are absolute rates and durations, never shares of a window. Times are Unix microseconds.
//
// # Adding a kind of event
//
// A new kind changes the gateway, the querier and the ledger protocol:
//
//  1. Define a new version of the epoch notes (docs/reference/notes.md) in ecg/strip, because each
//     version has a fixed number of kinds. Gateways may commit to that version only under a new
//     feature in chain/fsm/version.go, because a querier must know the version. Add a [Scope],
//     so that older epochs do not count as free of the event.
//  2. Append a [Kind], and fill in its entry in names, priorities and titles. The compiler does not
//     notice a missing entry.
//  3. Detect the event in ecg/rhythm, and score it against labelled records with
//     test/rhythm/evaluate.
//  4. In roles/querier/report, remove it from neverAssessed, and add it to omissions for the
//     analyses that lack it.
//  5. Describe it in docs/reference/findings.md and docs/reference/output.md.
package event

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Kind says what happened. Its number is stored in notes, and its name is printed in JSON.
type Kind uint8

// The kinds of event. Notes store these numbers, so append a new kind and never renumber one.
const (
	VentricularFibrillation Kind = iota
	Asystole
	VentricularTachycardia
	Pause
	Bradycardia
	Tachycardia
	Irregular
	SignalLost
	Artefact
	AtrialFibrillation
	SupraventricularTachycardia

	Kinds = iota // how many there are
)

var names = [Kinds]string{"ventricular_fibrillation", "asystole", "ventricular_tachycardia", "pause", "bradycardia", "tachycardia",
	"irregular", "signal_lost", "artefact", "atrial_fibrillation", "supraventricular_tachycardia"}

// String returns the name that JSON uses.
func (k Kind) String() string {
	if k >= Kinds {
		return fmt.Sprintf("kind %d", uint8(k))
	}
	return names[k]
}

// Unread reports whether events of the kind are time in which the rhythm could not be read.
func (k Kind) Unread() bool { return k == SignalLost || k == Artefact }

// Still reports whether events of the kind are time without a heartbeat.
func (k Kind) Still() bool { return k == Pause || k == Asystole }

// MarshalText implements encoding.TextMarshaler.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (k *Kind) UnmarshalText(text []byte) error {
	i := slices.Index(names[:], string(text))
	if i < 0 {
		return fmt.Errorf("read event: unknown kind %q", text)
	}
	*k = Kind(i)
	return nil
}

// Thresholds of rate, 1/min.
const (
	BradycardiaBelow = 40
	VentricularFrom  = 100 // a ventricular or supraventricular run is a tachycardia
	TachycardiaFrom  = 120 // for LongTachycardia
	UrgentFrom       = 150 // a tachycardia counts after Sustained
)

// Thresholds of duration.
const (
	PauseOver       = 3 * time.Second // of lost signal and artefact, too
	MinFibrillation = 6 * time.Second
	MinAsystole     = 10 * time.Second
	Sustained       = 30 * time.Second // ventricular tachycardia; the least of bradycardia, urgent tachycardia and AF
	LongTachycardia = 5 * time.Minute
)

// Resolution is that of the times in an epoch's notes. They are rounded outwards, so events that touch overlap by so much.
const Resolution = 10 * time.Millisecond

// Event is a stretch of time with one finding, or the piece of it that lies in one epoch.
type Event struct {
	Kind     Kind
	From, To int64
	Rate     int // mean, 1/min; 0 if it has none or the beats could not be counted

	Continued bool // it was under way when its epoch began
	Continues bool // it was under way when its epoch ended
}

// Duration returns how long the event lasted.
func (e Event) Duration() time.Duration { return time.Duration(e.To-e.From) * time.Microsecond }

// Priority ranks events; the lowest value is the most urgent.
type Priority uint8

// The priorities. Two kinds have two each, by duration or rate. Three belong to the patterns of package stat.
const (
	PriorityFibrillation Priority = iota
	PriorityAsystole
	PrioritySustainedVT
	PriorityPause
	PriorityBradycardia
	PriorityUrgentTachycardia
	PriorityNonSustainedVT
	PriorityVentricularRhythm
	PrioritySlowRate
	PriorityAF
	PriorityTachycardia
	PriorityIrregular
	PriorityVentricularBurden
	PrioritySVT            // a fast, sustained one is an urgent tachycardia, too
	PriorityDisturbedPause // the signal moved so much in it that the heart may have beaten
	PrioritySignalLost
	PriorityArtefact
)

var priorities = [Kinds]Priority{PriorityFibrillation, PriorityAsystole, PrioritySustainedVT, PriorityPause, PriorityBradycardia,
	PriorityTachycardia, PriorityIrregular, PrioritySignalLost, PriorityArtefact, PriorityAF, PrioritySVT}

// Priority returns the rank of the event. A ventricular tachycardia that was not seen to end ranks as sustained.
func (e Event) Priority() Priority {
	switch {
	case e.Kind == VentricularTachycardia && e.Duration() < Sustained && !e.Continues:
		return PriorityNonSustainedVT
	case e.Kind == Tachycardia && e.Rate >= UrgentFrom:
		return PriorityUrgentTachycardia
	}
	return priorities[e.Kind]
}

// ByUrgency orders events by priority, then the longer one first, then the earlier one.
func ByUrgency(a, b Event) int {
	return cmp.Or(cmp.Compare(a.Priority(), b.Priority()), cmp.Compare(b.Duration(), a.Duration()), cmp.Compare(a.From, b.From))
}

// Scope says which events an analysis looked for.
type Scope uint8

// The scopes.
const (
	ECGWithoutAtrial Scope = iota // all but AF and supraventricular ectopy, as in notes of version 2
	WholeECG                      // all
	IntervalsOnly                 // only AF, because the source has no ECG
)

// Epoch is what the analysis of the rhythm found in five minutes.
type Epoch struct {
	Number           int64   // Unix seconds / 300
	Events           []Event // cut at the epoch's bounds, by From; a piece at a bound may be too short to count alone
	VentricularBeats []int64 // ascending

	Scope                 Scope
	SupraventricularBeats []int64 // ascending

	// Dismissed is the artefact that looked like a ventricular rhythm. It only guides the choice of the strip, and is not stored.
	Dismissed []Event
	// StillUntil is the end of the pause or asystole that Continues, as far as the analysis has
	// seen it; 0 if there is none. It too only guides the choice of the strip.
	StillUntil int64
}

// Summary is what the notes of an epoch keep of it.
type Summary struct {
	Events           []Event      // the most urgent ones, by From
	Totals           [Kinds]Total // of all events, listed or not
	VentricularBeats int

	Scope                 Scope
	SupraventricularBeats int
}

// Total adds up the events of one kind.
type Total struct{ Count, Seconds int }
