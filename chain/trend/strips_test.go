package trend_test

import (
	"slices"
	"testing"
	"time"

	"statnet/chain/trend"
	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/stat"
)

// telling returns the epochs that Telling chooses in a window of so many, counted from the first.
func telling(c trend.Trend, epochs int64) []int64 {
	out := c.RankStrips(time.Unix(first*300, 0), time.Unix((first+epochs)*300, 0), func(int64) int64 { return 0 })
	for i := range out {
		out[i] -= first
	}
	return out
}

// steady returns a trend of epochs with a strip each, at 60/min unless rates has another.
func steady(epochs int, rates map[int]int) trend.Trend {
	c, sum := trend.Trend{Points: []trend.Point{{}}}, stat.Totals{}
	for i := range epochs {
		e, rate := stat.Totals{OBS: 300}, 60
		if r, ok := rates[i]; ok {
			rate = r
		}
		for range 5 * rate {
			e.Accept(int32(60_000/rate), 0)
		}
		sum.Add(e)
		c.Points = append(c.Points, trend.Point{State: trend.StateOf(uint32(first+i), sum),
			Notes: strip.Opening{R: [16]byte{1}, Notes: strip.Notes{Strip: [32]byte{1, byte(i)}}}})
	}
	return c
}

// TestTheWorstOfEachKindComesFirst checks that the worst event of each kind is selected, although
// 20 asystoles are more urgent than most of them.
func TestTheWorstOfEachKindComesFirst(t *testing.T) {
	c := steady(100, map[int]int{70: 35, 75: 125}) // these two epochs were not analysed
	events := map[int][]event.Event{
		10: {piece(event.VentricularFibrillation, 10, 250, 300)},
		11: {piece(event.VentricularFibrillation, 11, 0, 100), piece(event.Pause, 11, 200, 209)}, // its strip does not show the pause
		15: {piece(event.Pause, 15, 20, 24)},
		16: {piece(event.Pause, 16, 20, 25)},
		17: {piece(event.VentricularTachycardia, 17, 20, 23)},
		18: {piece(event.VentricularTachycardia, 18, 20, 80)},
		19: {piece(event.SignalLost, 19, 20, 290)},
		99: {piece(event.SignalLost, 99, 200, 300)},
	}
	for i := 30; i < 50; i++ {
		events[i] = []event.Event{piece(event.Asystole, i, 20, int64(i)+10)}
	}
	for i := range 100 {
		if i != 70 && i != 75 {
			note(c, i, events[i]...)
		}
	}
	got := telling(c, 100)
	if want := []int64{10, 49, 18, 16, 70, 17, 75, 99}; !slices.Equal(got[:len(want)], want) || len(got) != 100 {
		t.Errorf("first %v of %d, want %v of 100", got[:trend.MaxStrips], len(got), want)
	}
}

// TestStripsOfVersion1 show the longest pause, a disturbed one, the last ECG before the signal ended,
// and then the other pauses.
func TestStripsOfVersion1(t *testing.T) {
	c := steady(100, nil)
	c.Points[81].Notes.Notes.Pauses = []strip.Pause{{End: 1000, Ms: 5873, Moves: 4}}
	c.Points[61].Notes.Notes.Pauses = []strip.Pause{{End: 9000, Ms: 9000, Moves: 27}} // an electrode moved
	c.Points[21].Notes.Notes.Pauses = []strip.Pause{{End: 9000, Ms: 3200, Moves: 2}}
	if got, want := telling(c, 288), []int64{80, 60, 99, 20}; !slices.Equal(got[:4], want) {
		t.Errorf("first %v, want %v", got[:4], want)
	}
}

func TestStripsShowTheOnsetsOfAF(t *testing.T) {
	const af = event.AtrialFibrillation
	fast := piece(event.Tachycardia, 60, 98, 160)
	fast.Rate = 160
	c, events := steady(100, nil), map[int][]event.Event{
		10: {piece(af, 10, 280, 300)},
		11: {piece(af, 11, 0, 20)},
		20: {piece(af, 20, 290, 300)},                                 // too short to count
		30: {piece(event.Pause, 30, 20, 24), piece(af, 30, 200, 300)}, // its strip shows the pause
		31: {piece(af, 31, 0, 300)},
		32: {piece(af, 32, 0, 100)},
		40: {piece(event.SupraventricularTachycardia, 40, 20, 24)},
		60: {fast, piece(af, 60, 100, 300)}, // one strip shows both
		61: {piece(af, 61, 0, 50)},
	}
	for i := range 100 {
		note(c, i, events[i]...)
	}
	if got, want := telling(c, 100)[:5], []int64{30, 60, 31, 40, 10}; !slices.Equal(got, want) {
		t.Errorf("first %v, want %v", got, want)
	}
}

func TestPatternsAndDismissedEpisodesHaveTheirStrips(t *testing.T) {
	c := steady(100, map[int]int{20: 44, 21: 42, 22: 44, 90: 30, 91: 130})
	events := map[int][]event.Event{
		30: {piece(event.Artefact, 30, 100, 110)}, // dismissed
		40: {piece(event.Artefact, 40, 100, 140)}, // dismissed
		45: {piece(event.Artefact, 45, 100, 200)},
		90: {piece(event.Bradycardia, 90, 1, 299)},
	}
	for i := range 100 {
		note(c, i, events[i]...)
	}
	c.Points[1+60].Notes.Notes.Events.VentricularBeats = 200
	stripFrom := func(epoch int64) int64 {
		if i := epoch - first; i == 30 || i == 40 {
			return (epoch*300 + 96) * 1e6
		}
		return epoch * 300 * 1e6
	}
	var got []int64
	for _, epoch := range c.RankStrips(time.Unix(first*300, 0), time.Unix((first+100)*300, 0), stripFrom)[:6] {
		got = append(got, epoch-first)
	}
	if want := []int64{90, 60, 21, 40, 30, 91}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAPauseAcrossAnEpochsEndHasItsStrip(t *testing.T) {
	c, events := steady(100, nil), map[int][]event.Event{
		10: {piece(event.Pause, 10, 100, 105), piece(event.Pause, 10, 296, 300)},
		11: {piece(event.Pause, 11, 0, 4), piece(event.Pause, 11, 100, 105)},
		50: {piece(event.Pause, 50, 100, 106)},
	}
	for i := range 100 {
		note(c, i, events[i]...)
	}
	for second, want := range map[int64]int64{285: 10, 90: 50} { // statnet 0.8 kept the strip from 90 s
		stripFrom := func(epoch int64) int64 { return (epoch*300 + second) * 1e6 }
		if got := c.RankStrips(time.Unix(first*300, 0), time.Unix((first+100)*300, 0), stripFrom)[0] - first; got != want {
			t.Errorf("strips from %d s: epoch %d comes first, want %d", second, got, want)
		}
	}
}

func TestANoisyPatientKeepsTwoReadableStrips(t *testing.T) {
	c := steady(100, nil)
	for i := range 100 {
		switch i {
		case 5:
			note(c, i, piece(event.Pause, i, 100, 105), piece(event.Artefact, i, 110, 120))
		case 33:
			note(c, i)
		case 71: // the artefact follows its strip
			note(c, i, piece(event.Artefact, i, 200, 210))
		default: // dismissed
			note(c, i, piece(event.Artefact, i, 100, 140))
		}
	}
	ranked := c.RankStrips(time.Unix(first*300, 0), time.Unix((first+100)*300, 0), func(epoch int64) int64 { return (epoch*300 + 96) * 1e6 })
	for _, want := range []int64{first + 5, first + 33, first + 71} {
		if sent := ranked[:trend.MaxStrips]; !slices.Contains(sent, want) {
			t.Errorf("got %v, want %d among them", sent, want)
		}
	}
}
