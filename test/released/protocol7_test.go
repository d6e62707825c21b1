package released

import (
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
)

// handover is the end of the epoch in which patients left their gateways, in both clusters of d0e2723e.
var handover = time.Date(2026, 12, 29, 21, 45, 0, 0, time.UTC)

// TestProtocol7IsFrozen replays the ledgers of d0e2723e. This build must derive the state that the
// release stored, and must restore the same state from the release's file.
func TestProtocol7IsFrozen(t *testing.T) {
	for _, release := range withProtocol7 {
		t.Run(release, func(t *testing.T) {
			must.Equal(t, restoreState(t, unpack(t, release), "v1").ProtocolVersion(), 7)
		})
	}
}

// TestStaysOfProtocol7 checks which gateway answers for which time of the moved and the discharged patients.
func TestStaysOfProtocol7(t *testing.T) {
	level.SkipIfQuick(t)
	before, after := record.Span{To: uint64(handover.Unix())}, record.Span{From: uint64(handover.Unix()), To: record.Always}
	moved := map[string]record.Span{"gateway/gw-1": before, "gateway/gw-2": after}
	for _, tt := range []struct {
		release, patient string
		want             map[string]record.Span
	}{
		{provenWard, "p-0001", moved},
		{homeWard, "p-0003", moved},
		{homeWard, discharged, map[string]record.Span{"gateway/gw-2": before}},
	} {
		got := map[string]record.Span{}
		openVerifier(t, unpack(t, tt.release)).View(func(s *fsm.State) {
			for _, stay := range s.StaysOf(record.PseudonymOf(s.Cluster().Name, tt.patient)) {
				got[stay.Gateway] = stay.Span()
			}
		})
		must.Equal(t, got, tt.want)
	}
}

// TestNotesHoldThePrintedAF checks a gateway's notes of version 3 against the episode of atrial
// fibrillation that the release printed.
func TestNotesHoldThePrintedAF(t *testing.T) {
	dir := unpack(t, provenWard)
	printed := decodeTrendsWithEvents(t, readAnswer(t, filepath.Join(dir, "answer-events.json")).Value)[1]
	episode := printed.Events[0]
	must.Equal(t, printed.Patient, "p-0002")
	must.Equal(t, episode.Kind, event.AtrialFibrillation)

	events, _ := storedEvents(t, openStore(t, dir), printed.trend)
	var duration time.Duration // of the episode's parts, one in each epoch
	for _, e := range events {
		if e.Kind == event.AtrialFibrillation && e.From >= episode.From.UnixMicro() {
			duration += time.Duration(e.To-e.From) * time.Microsecond
		}
	}
	must.Equal(t, duration, episode.To.Sub(episode.From))
}

// TestAnOpenEpochOfIntervalsIsClosed continues and closes an epoch of a patient without ECG, whose findings the code of
// d0e2723e has left in the bucket "foundrr".
func TestAnOpenEpochOfIntervalsIsClosed(t *testing.T) {
	level.SkipIfQuick(t)
	const patient = "p-0006"
	s := openStoreOf(t, unpack(t, provenWard), "gw-2")
	open, err := s.ClosedThrough(patient)
	must.OK(t, err)
	start := open * 300e6
	_, err = s.Append(store.Batch{patient: {Beats: []ecg.Beat{{At: start + 200e6, RR: 800}}}})
	must.OK(t, err)
	must.OK(t, s.CloseEpochs(patient, open+1))
	opening, _, err := s.Notes(patient, open)
	must.OK(t, err)
	found := opening.Notes.Events
	if found == nil {
		t.Fatal("the epoch has no findings")
	}
	must.Equal(t, found.Scope, event.IntervalsOnly)
	must.Equal(t, found.Events, []event.Event{{Kind: event.AtrialFibrillation, From: start + 10e6, To: start + 130e6, Rate: 91}})
}
