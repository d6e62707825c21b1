package strip_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/test/property"
)

const (
	epochUs    = int64(300_000_000)
	firstEpoch = start / epochUs
)

// piece returns an event between two times, in seconds of the first epoch. It is flagged where it touches a bound.
func piece(kind event.Kind, from, to float64) event.Event {
	return event.Event{Kind: kind, From: start + int64(from*1e6), To: start + int64(to*1e6), Continued: from == 0, Continues: to == 300}
}

func openingWithEvents() strip.Opening {
	o, run := opening(), piece(event.VentricularTachycardia, 12.345, 15.671)
	run.Rate = 170
	o.Notes.Events = strip.Summarise(event.Epoch{Number: firstEpoch, VentricularBeats: make([]int64, 9),
		Events: []event.Event{run, piece(event.Asystole, 280, 300)}})
	return o
}

// TestRhoOfVersion2 compares with Python's hashlib over bytes that are laid out as docs/protocol.md says.
func TestRhoOfVersion2(t *testing.T) {
	const want = "381c2b6b9f57fc1a785f9443aa2142a52be12f07"
	o := openingWithEvents()
	for name, v := range map[string]strip.Opening{"with its pauses": o, "without": o.WithoutPauses()} {
		if rho := v.Rho(); hex.EncodeToString(rho[:]) != want {
			t.Errorf("%s: %x, want %s", name, rho, want)
		}
		got, err := strip.DecodeOpening(v.Encode(), firstEpoch)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if diff := cmp.Diff(v, got, cmp.AllowUnexported(strip.Opening{})); diff != "" {
			t.Errorf("%s: decoded opening (-want +got):\n%s", name, diff)
		}
		if got.PausesOmitted() != (name == "without") {
			t.Errorf("%s: PausesOmitted = %t", name, got.PausesOmitted())
		}
	}
	if got, want := o.Version1().Encode(), opening().Encode(); !bytes.Equal(got, want) {
		t.Errorf("as version 1: %x, want %x", got, want)
	}
}

func TestVersion2ThatIsRefused(t *testing.T) {
	const count, slot, totals = 17, 18, 18 + 6*strip.Slots
	set := func(at int, v byte) func([]byte) []byte { return func(b []byte) []byte { b[at] = v; return b } }
	for name, change := range map[string]func([]byte) []byte{
		"version 3":                          set(16, 3),
		"17 slots":                           set(count, 17),
		"an empty slot that is counted":      set(count, 3),
		"a used slot that is not counted":    set(count, 1),
		"an unknown kind":                    set(slot, 0x90),
		"continued, but not from the bound":  set(slot, 0x28),
		"continues, but not to the bound":    set(slot, 0x24),
		"an end before the start":            set(slot+3, 0),
		"an end after the epoch":             func(b []byte) []byte { b[slot+6+3]++; return b },
		"a listed event that is not counted": set(totals+3*int(event.Asystole), 0),
		"slots in another order":             func(b []byte) []byte { return slices.Concat(b[:slot], b[slot+6:slot+12], b[slot:slot+6], b[slot+12:]) },
		"another pause than the digest's":    func(b []byte) []byte { b[len(b)-1]--; return b },
		"a pause less":                       func(b []byte) []byte { return b[:len(b)-7] },
		"a part of a pause":                  func(b []byte) []byte { return b[:len(b)-1] },
		"cut short":                          func(b []byte) []byte { return b[:194] },
	} {
		if _, err := strip.DecodeOpening(change(openingWithEvents().Encode()), firstEpoch); !errors.Is(err, strip.ErrFormat) {
			t.Errorf("%s: %v, want %v", name, err, strip.ErrFormat)
		}
	}
}

// TestSlotsOfACrowdedEpoch: 40 pauses outrank everything else here, and displace neither the worst
// event of another kind nor a piece that a neighbouring epoch needs.
func TestSlotsOfACrowdedEpoch(t *testing.T) {
	want := []event.Event{piece(event.Artefact, 0, 1), piece(event.VentricularTachycardia, 5, 8), piece(event.SignalLost, 10, 14),
		piece(event.Artefact, 20, 30), piece(event.Pause, 270, 277), piece(event.Bradycardia, 280, 292), piece(event.Pause, 299, 300)}
	all := append(slices.Clone(want), piece(event.VentricularTachycardia, 2, 4), piece(event.Artefact, 31, 35))
	for i := range 40 {
		all = append(all, piece(event.Pause, 40+5*float64(i), 44+5*float64(i)))
	}
	s := strip.Summarise(event.Epoch{Number: firstEpoch, Events: all})
	for _, e := range want {
		if !slices.Contains(s.Events, e) {
			t.Errorf("no slot for %+v", e)
		}
	}
	if len(s.Events) != strip.Slots || slices.Contains(s.Events, piece(event.Artefact, 31, 35)) {
		t.Errorf("%d slots: %+v", len(s.Events), s.Events)
	}
	if got, want := s.Totals[event.Pause], (event.Total{Count: 42, Seconds: 40*4 + 7 + 1}); got != want {
		t.Errorf("total of pauses %+v, want %+v", got, want)
	}
}

// TestEverySummaryFits checks that the summary of any events fits its room and decodes unchanged,
// and that AF and SVT change nothing in notes of version 2.
func TestEverySummaryFits(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		at := rapid.Int64Range(start-1e6, start+epochUs+1e6)
		e := event.Epoch{Number: firstEpoch, Events: rapid.SliceOfN(rapid.Custom(func(t *rapid.T) event.Event {
			return event.Event{Kind: event.Kind(rapid.IntRange(0, event.Kinds).Draw(t, "kind")), From: at.Draw(t, "from"), To: at.Draw(t, "to"),
				Rate: rapid.IntRange(-1, 5000).Draw(t, "rate"), Continued: rapid.Bool().Draw(t, "continued"), Continues: rapid.Bool().Draw(t, "continues")}
		}), 0, 60).Draw(t, "events")}
		older := strip.Summarise(event.Epoch{Number: firstEpoch, Events: slices.DeleteFunc(slices.Clone(e.Events), strip.IsAtrial)})
		e.Scope = rapid.SampledFrom([]event.Scope{event.ECGWithoutAtrial, event.WholeECG}).Draw(t, "scope")
		want := strip.Opening{R: [16]byte{1}, Notes: strip.Notes{Events: strip.Summarise(e)}}
		if diff := cmp.Diff(older, want.Version2().Notes.Events); diff != "" {
			t.Fatalf("as version 2 (-want +got):\n%s", diff)
		}
		b := want.Encode()
		if len(b) > strip.MaxNotesSize {
			t.Fatalf("got %d bytes, want at most %d", len(b), strip.MaxNotesSize)
		}
		got, err := strip.DecodeOpening(b, firstEpoch)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got, cmp.AllowUnexported(strip.Opening{})); diff != "" {
			t.Fatalf("decoded opening (-want +got):\n%s", diff)
		}
	})
}
