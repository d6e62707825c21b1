package released

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
)

// trendWithEvents is the measured part of a trend that was printed from notes of version 2.
type trendWithEvents struct {
	trend
	Gateway string
	Events  []struct {
		Kind     event.Kind
		From, To time.Time
		Rate     int `json:"heart_rate"`
	}
	Totals []struct {
		Kind  event.Kind
		Count int
	} `json:"event_totals"`
	VentricularBeats int `json:"ventricular_beats"`
}

// hasEvents reports whether the result is a trend from a release that knew events.
func (a answer) hasEvents() bool { return bytes.Contains(a.Value, []byte(`"event_totals"`)) }

func decodeTrendsWithEvents(t *testing.T, value []byte) (all []trendWithEvents) {
	t.Helper()
	must.OK(t, json.Unmarshal(value, &all))
	if len(all) == 0 || len(all[0].Epochs) == 0 {
		t.Fatalf("no trend with epochs in %.200s", value)
	}
	return all
}

// sameTrendsWithEvents accepts the pseudonym in place of the discharged patient's id, which the policy
// in force no longer holds. The trends are sorted by that name, so their order is not compared.
func sameTrendsWithEvents(t *testing.T, got, want []byte) {
	t.Helper()
	pseudonym := record.PseudonymOf("ward.example", discharged)
	got = bytes.ReplaceAll(got, hex.AppendEncode(nil, pseudonym[:]), []byte(discharged))
	byPatient := func(value []byte) map[string]trendWithEvents {
		trends := map[string]trendWithEvents{}
		for _, c := range decodeTrendsWithEvents(t, value) {
			trends[c.Patient] = c
		}
		return trends
	}
	if !reflect.DeepEqual(byPatient(got), byPatient(want)) {
		t.Errorf("trend %.2000s, want %.2000s", got, want)
	}
}

// TestNotesHoldThePrintedEvents checks a gateway's notes of version 2 against the trends that the
// release printed: a ventricular tachycardia, pauses with their strips, and a lost signal.
func TestNotesHoldThePrintedEvents(t *testing.T) {
	dir := unpack(t, "released-c37d8ccb")
	s := openStore(t, dir)
	var kinds []event.Kind
	for _, file := range []string{"answer-events.json", "answer-course.json"} {
		for _, want := range decodeTrendsWithEvents(t, readAnswer(t, filepath.Join(dir, file)).Value) {
			events, ventricular := storedEvents(t, s, want.trend)
			must.Equal(t, ventricular, want.VentricularBeats)
			for _, e := range want.Events {
				starts := func(stored event.Event) bool {
					return stored.Kind == e.Kind && stored.From == e.From.UnixMicro() && stored.Rate == e.Rate
				}
				if !slices.ContainsFunc(events, starts) {
					t.Errorf("%s: the notes lack %+v", want.Patient, e)
				}
				kinds = append(kinds, e.Kind)
			}
		}
	}
	must.Equal(t, slices.Compact(kinds), []event.Kind{event.VentricularTachycardia, event.SignalLost, event.Pause})
}

// storedEvents returns the events and the number of ventricular beats in the notes of a printed
// trend's epochs. It compares their pauses and strips with the trend, and checks that they open
// their commitments.
func storedEvents(t *testing.T, s *store.Store, want trend) (events []event.Event, ventricular int) {
	t.Helper()
	for i, epoch := range want.Epochs {
		k := epoch.From.Unix() / record.WindowGrain
		opening, ok, err := s.Notes(want.Patient, k)
		must.OK(t, err)
		if !ok || opening.Notes.Events == nil {
			t.Fatalf("%s has no notes of version 2 in epoch %d", want.Patient, k)
		}
		commitment, _, err := s.Commitment(want.Patient, k)
		must.OK(t, err)
		state, err := zk.ParseState(commitment.State)
		must.OK(t, err)
		must.Equal(t, opening.Rho(), state.Rho)
		notes := opening.Notes
		events, ventricular = append(events, notes.Events.Events...), ventricular+notes.Events.VentricularBeats
		must.Equal(t, len(notes.Pauses), epoch.Pauses)
		if len(want.ECG) == 0 {
			continue
		}
		packed, err := s.Strip(want.Patient, k)
		must.OK(t, err)
		must.Equal(t, sha256.Sum256(packed), notes.Strip)
		got, err := strip.Decode(packed)
		must.OK(t, err)
		must.Equal(t, got.Microvolts, want.ECG[i].Microvolts)
	}
	return events, ventricular
}

// TestAnOpenEpochIsResumed continues the epoch in which the release was stopped. Its findings stay, and
// the epoch has notes of version 2, because the release did not look for AF.
func TestAnOpenEpochIsResumed(t *testing.T) {
	level.SkipIfQuick(t)
	const patient = "p-0001"
	closeAfter := func(traces func(k int64) []strip.Trace) *event.Summary {
		s := openStore(t, unpack(t, "released-c37d8ccb-no-proofs"))
		k, err := s.ClosedThrough(patient)
		must.OK(t, err)
		_, err = s.Append(store.Batch{patient: {Traces: traces(k)}})
		must.OK(t, err)
		must.OK(t, s.CloseEpochs(patient, k+1))
		o, _, err := s.Notes(patient, k)
		if err != nil || o.Notes.Events == nil || len(o.Notes.Events.Events) == 0 {
			t.Fatalf("the open epoch has no events: %v", err)
		}
		return o.Notes.Events
	}
	want := closeAfter(func(int64) []strip.Trace { return nil })
	got := closeAfter(func(k int64) []strip.Trace {
		lost := event.Event{Kind: event.SignalLost, From: k * 300e6, To: (k + 1) * 300e6, Continued: true, Continues: true}
		return []strip.Trace{{Epoch: k, Since: lost.To - 1, Found: &event.Epoch{Number: k, Scope: event.WholeECG, Events: []event.Event{lost}}}}
	})
	must.Equal(t, got, want)
	must.Equal(t, got.Scope, event.ECGWithoutAtrial)
}
