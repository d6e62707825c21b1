package trend_test

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"testing"

	"statnet/chain/trend"
	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/stat"
	"statnet/test/must"
)

// piece returns an event between two seconds of the i-th epoch. It is flagged where it touches a bound.
func piece(kind event.Kind, i int, from, to int64) event.Event {
	begin := int64(first+i) * 300
	return event.Event{Kind: kind, From: (begin + from) * 1e6, To: (begin + to) * 1e6, Continued: from == 0, Continues: to == 300}
}

// note gives the i-th epoch of a trend notes of version 3.
func note(c trend.Trend, i int, events ...event.Event) {
	p := &c.Points[i+1]
	p.Notes.Notes.Events = strip.Summarise(event.Epoch{Number: int64(p.Epoch), Scope: event.WholeECG, Events: events})
	p.Rho = p.Notes.Rho()
}

// TestAnIllDayFitsWhole into the size of a healthy one: the largest sums that an epoch can have, every
// slot used, three pauses in each epoch, and twelve strips of the largest size.
func TestAnIllDayFitsWhole(t *testing.T) {
	t.Run("version 7", func(t *testing.T) { expectIllDayFits(t, trend.NotesV3, stat.Moments{}) })
	t.Run("version 8", func(t *testing.T) {
		expectIllDayFits(t, trend.AllIntervals, stat.Moments{N: 1515, S1: stat.MaxEpochRR, S2: 1 << 34, M: 1515, D2: 1 << 34})
	})
}

func expectIllDayFits(t *testing.T, format trend.Format, all stat.Moments) {
	healthy, ill := day(t, 288, false, 1), day(t, 288, true, 1)
	largest := stat.Totals{N: stat.MaxEpochBeats, M: stat.MaxEpochBeats, NN50: stat.MaxEpochBeats, NIRR: stat.MaxEpochBeats, OBS: 300,
		REJ: stat.MaxEpochRejected, S1: stat.MaxEpochRR, S2: 1 << 34, D2: 1 << 34, H1: 1 << 27, H2: 1 << 34, Analysable: 1, Irregular: 1, Pauses: 127, All: all}
	for k := range stat.MaxEpochBeats / 128 {
		largest.Bins[k] = 128
	}
	var sum stat.Totals
	for i := range 288 {
		note(healthy, i)
		sum.Add(largest)
		p := &ill.Points[i+1]
		p.State = trend.StateOf(p.Epoch, sum)
		p.LastTS, p.LastRR = uint64(p.Epoch)*300_000, 3000
		if i < trend.MaxStrips {
			ill.Strips = append(ill.Strips, bytes.Repeat([]byte{byte(i)}, strip.MaxKept))
			p.Notes.Notes.Strip = sha256.Sum256(ill.Strips[i])
		}
		var events []event.Event
		for n := range int64(30) {
			events = append(events, piece(event.Kind(n%event.Kinds), i, 10*n, 10*n+10), piece(event.SupraventricularTachycardia, i, 10*n, 10*n+2))
		}
		note(ill, i, events...)
	}
	plain, err := format.Encode(ill, 288, true)
	must.OK(t, err)
	ofHealthy, err := format.Encode(healthy, 288, true)
	must.OK(t, err)
	must.Equal(t, len(plain), len(ofHealthy))
	got, err := format.Decode(plain)
	must.OK(t, err)
	must.Equal(t, got, ill)
	if n := len(got.Points[288].Notes.WithoutPauses().Encode()); n != strip.MaxNotesSize {
		t.Errorf("the last notes have %d bytes, want %d", n, strip.MaxNotesSize)
	}
}

// TestPausesWithoutRoomAreMarked in both versions. Events stay, and so does the list of the longest pause.
func TestPausesWithoutRoomAreMarked(t *testing.T) {
	for _, version := range []int{1, 3} {
		c := day(t, 288, true, 5)
		c.Strips = [][]byte{{1, 2, 3}}
		c.Points[280].Notes.Notes.Strip = sha256.Sum256(c.Strips[0])
		for i := range 288 {
			p := &c.Points[i+1]
			p.Notes.Notes.Pauses = slices.Repeat([]strip.Pause{{Ms: 3100}}, 90)
			if i == 287 {
				p.Notes.Notes.Pauses[0].Ms = 9000
			}
			if p.Rho = p.Notes.Rho(); version == 3 {
				note(c, i, piece(event.Pause, i, 10, 14))
			}
		}
		got, err := trend.NotesV3.Decode(encoded(t, c, 288, true))
		if err != nil || got.Chain().Digest() != c.Chain().Digest() {
			t.Fatalf("version %d: read back with another chain: %v", version, err)
		}
		omitted := 0
		for i, p := range got.Points[1:] {
			if listed := len(p.Notes.Notes.Pauses) == 90; listed == p.PausesOmitted() || (p.Notes.Notes.Events != nil) != (version == 3) {
				t.Fatalf("version %d, epoch %d: %d pauses, marked %t, events %v", version, i, len(p.Notes.Notes.Pauses), p.PausesOmitted(), p.Notes.Notes.Events)
			}
			if p.PausesOmitted() {
				omitted++
			}
		}
		if omitted == 0 || got.Points[288].PausesOmitted() || got.Points[280].PausesOmitted() || len(got.Strips) != 1 {
			t.Errorf("version %d: %d lists are omitted; want some, but not those of the longest pause and of the strip", version, omitted)
		}
	}
}
