package strip_test

import (
	"encoding/hex"
	"errors"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/test/must"
	"statnet/test/property"
)

const af, svt = event.AtrialFibrillation, event.SupraventricularTachycardia

func summarise(events ...event.Event) *event.Summary {
	return strip.Summarise(event.Epoch{Number: firstEpoch, Scope: event.WholeECG, Events: events})
}

func only(kind event.Kind, events []event.Event) []event.Event {
	return slices.DeleteFunc(slices.Clone(events), func(e event.Event) bool { return e.Kind != kind })
}

func openingWithAF() strip.Opening {
	o := openingWithEvents()
	o.Notes.Events = strip.Summarise(event.Epoch{Number: firstEpoch, Scope: event.WholeECG, VentricularBeats: make([]int64, 9),
		SupraventricularBeats: make([]int64, 7), Events: append(o.Notes.Events.Events, piece(svt, 50, 53), piece(af, 100, 200))})
	return o
}

// TestRhoOfVersion3 compares with Python's hashlib over bytes that are laid out as docs/reference/notes.md says.
func TestRhoOfVersion3(t *testing.T) {
	for _, o := range []strip.Opening{openingWithAF(), openingWithAF().WithoutPauses()} {
		got, err := strip.DecodeOpening(o.Encode(), firstEpoch)
		must.OK(t, err)
		must.Equal(t, got.Notes, o.Notes)
		rho := got.Rho()
		must.Equal(t, hex.EncodeToString(rho[:]), "3c5af21953f5fe1662eeb6746f3598627466c842")
		must.Equal(t, got.Version2().Rho(), openingWithEvents().Rho())
	}
}

func TestVersion3ThatIsRefused(t *testing.T) {
	const count, slot, scope = 17, 18, 18 + 4*6 + 11*3 + 4
	set := func(at int, v byte) []byte { b := openingWithAF().Encode(); b[at] = v; return b }
	repeated := func(kind event.Kind, n int) []byte {
		s := &event.Summary{Scope: event.WholeECG, Events: slices.Repeat([]event.Event{piece(kind, 1, 2)}, n)}
		s.Totals[kind].Count = n
		return strip.Opening{Notes: strip.Notes{Events: s}}.Encode()
	}
	for name, b := range map[string][]byte{
		"version 4":               set(16, 4),
		"the scope of version 2":  set(scope, 0),
		"an unknown scope":        set(scope, 3),
		"a twelfth kind":          set(slot, 0xb0),
		"more slots than bytes":   set(count, 26),
		"27 slots":                repeated(svt, 27),
		"17 slots of older kinds": repeated(event.Pause, 17),
	} {
		if _, err := strip.DecodeOpening(b, firstEpoch); !errors.Is(err, strip.ErrFormat) {
			t.Errorf("%s: %v, want %v", name, err, strip.ErrFormat)
		}
	}
}

func TestRunsOfSVTDisplaceNothing(t *testing.T) {
	want := []event.Event{piece(af, 0, 5), piece(svt, 10, 20), piece(af, 200, 220), piece(af, 225, 245), piece(af, 290, 295)}
	for i := range strip.Slots {
		want = append(want, piece(event.Artefact, 30+5*float64(i), 34+5*float64(i)))
	}
	all := append(slices.Clone(want), piece(af, 260, 275)) // too short, and too far from the others
	for i := range 20 {
		all = append(all, piece(svt, 120+3*float64(i), 122+3*float64(i)))
	}
	s := summarise(all...)
	for _, e := range want {
		if !slices.Contains(s.Events, e) {
			t.Errorf("no slot for %+v", e)
		}
	}
	must.Equal(t, s.Totals[af], event.Total{Count: 4, Seconds: 50})
	must.Equal(t, s.Totals[svt], event.Total{Count: 21, Seconds: 50})
}

// TestArtefactWithoutASlotDividesNoEpisode has permanent AF in a signal that is disturbed 20 times.
func TestArtefactWithoutASlotDividesNoEpisode(t *testing.T) {
	all := []event.Event{piece(af, 280, 300)}
	for at := 0.0; at < 280; at += 14 {
		all = append(all, piece(af, at, at+3), piece(event.Artefact, at+3, at+14))
	}
	s := summarise(all...)
	must.Equal(t, only(af, s.Events), []event.Event{piece(af, 0, 300)})
	must.Equal(t, s.Totals[af], event.Total{Count: 1, Seconds: 80})
}

// TestSlotsKeepEveryEpisode compares the episodes of any epoch with those that its summary gives.
func TestSlotsKeepEveryEpisode(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		all := []event.Event{piece(af, 0, 1), piece(af, 299, 300)}
		for at := 1.0; at < 299; {
			to := min(at+float64(rapid.IntRange(1, 40).Draw(t, "seconds")), 299)
			all, at = append(all, piece(rapid.SampledFrom([]event.Kind{af, event.Artefact, event.Pause, svt}).Draw(t, "kind"), at, to)), to
		}
		episodes := func(events []event.Event) []event.Event {
			return only(af, event.Join(append([]event.Event{piece(af, -60, 0), piece(af, 300, 360)}, events...)))
		}
		if got, want := episodes(summarise(all...).Events), episodes(all); !slices.Equal(got, want) {
			t.Fatalf("episodes %+v, want %+v", got, want)
		}
	})
}

func TestResumeInAF(t *testing.T) {
	lost := event.SignalLost
	run := func(since int64, id byte, scope event.Scope, beats []int64, events ...event.Event) strip.Trace {
		return strip.Trace{Epoch: firstEpoch, Since: start + since*1e6, Strip: []byte{id}, Notes: strip.Notes{Strip: [32]byte{id}},
			Found: &event.Epoch{Number: firstEpoch, Scope: scope, Events: events, SupraventricularBeats: beats}}
	}
	beats := []int64{start + 10e6, start + 290e6}
	later := run(130, 2, event.WholeECG, beats[1:], piece(lost, 0, 130), piece(af, 130, 280))

	restarted := strip.Resume(run(-900, 1, event.WholeECG, beats[:1], piece(af, 80, 100), piece(lost, 100, 300)), later)
	must.Equal(t, *restarted.Found, event.Epoch{Number: firstEpoch, Scope: event.WholeECG, SupraventricularBeats: beats,
		Events: []event.Event{piece(af, 80, 100), piece(lost, 100, 130), piece(af, 130, 280)}})
	must.Equal(t, restarted.Notes.Strip, [32]byte{1}) // it shows the onset
	must.Equal(t, strip.Resume(restarted, later), restarted)

	updated := strip.Resume(run(-900, 1, event.ECGWithoutAtrial, nil, piece(lost, 100, 300)), later)
	must.Equal(t, *updated.Found, event.Epoch{Number: firstEpoch, Events: []event.Event{piece(lost, 100, 130)}})
	must.Equal(t, strip.Resume(updated, later), updated)
}
