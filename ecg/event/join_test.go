package event

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
)

const (
	second = int64(1_000_000)
	epoch  = 300 * second
)

// span returns an event between two times in seconds.
func span(kind Kind, from, to int64, rate int) Event {
	return Event{Kind: kind, From: from * second, To: to * second, Rate: rate}
}

// cut returns the pieces of events in epochs that begin at phase. Like the analysis, it names a
// stillness by the length of the piece.
func cut(events []Event, phase int64) (pieces []Event) {
	for _, e := range events {
		for begin := phase - epoch; begin < e.To; begin += epoch {
			p := e
			p.From, p.To, p.Continued, p.Continues = max(e.From, begin), min(e.To, begin+epoch), e.From < begin, e.To > begin+epoch
			if p.Kind == Asystole && p.Duration() < MinAsystole {
				p.Kind = Pause
			}
			if p.From < p.To {
				pieces = append(pieces, p)
			}
		}
	}
	return pieces
}

func sorted(events []Event) []Event {
	return slices.SortedFunc(slices.Values(events), func(a, b Event) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(b.To, a.To), cmp.Compare(a.Kind, b.Kind))
	})
}

// randomEvents returns events that count, some of them touching or within each other.
func randomEvents(r *rand.Rand) (events []Event) {
	between := func(least, most int64) int64 { return least*second + 1 + r.Int64N((most-least)*second-1) }
	at := int64(0)
	add := func(kind Kind, least, most int64, rate int) {
		events = append(events, Event{Kind: kind, From: at, To: at + between(least, most), Rate: rate})
		at = events[len(events)-1].To
	}
	for range 20 {
		at += between(11, 200)
		switch r.IntN(9) {
		case 0:
			add(VentricularTachycardia, 30, 900, 100+r.IntN(150))
			add(VentricularFibrillation, 6, 600, 0)
			add(Asystole, 10, 700, 0)
			add(SignalLost, 3, 700, 0)
		case 1:
			add(VentricularTachycardia, 1, 30, 100+r.IntN(150))
		case 2:
			add(Pause, 3, 10, 0)
			add(Pause, 3, 10, 0)
			add(Asystole, 10, 20, 0)
		case 3:
			add(Bradycardia, 30, 2000, 20+r.IntN(20))
			events = append(events, Event{Kind: Pause, From: at - 20*second, To: at - 16*second})
		case 4:
			add(Tachycardia, 30, 700, 150+r.IntN(80))
		case 5:
			add(Tachycardia, 400, 2000, 120+r.IntN(30))
			end := at - r.Int64N(2)*between(0, 300)
			events = append(events, Event{Kind: Tachycardia, From: end - between(30, 90), To: end, Rate: 160})
		case 6:
			add(Irregular, 300, 2000, 90)
		case 7:
			add(Artefact, 3, 400, 0)
		case 8:
			add(VentricularFibrillation, 6, 12, 0)
		}
	}
	return events
}

func TestJoinUndoesTheCutAtAnyPhase(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 1))
		want := sorted(randomEvents(r))
		some := want[r.IntN(len(want))]
		for _, phase := range []int64{r.Int64N(epoch), some.From, some.To, some.From + 1, some.To - 1, (some.From + some.To) / 2} {
			pieces := cut(want, phase%epoch)
			r.Shuffle(len(pieces), func(i, j int) { pieces[i], pieces[j] = pieces[j], pieces[i] })
			if got := sorted(Join(pieces)); !slices.Equal(got, want) {
				t.Fatalf("seed %d, phase %d:\n got %v\nwant %v", seed, phase%epoch, got, want)
			}
		}
	}
}

func TestJoin(t *testing.T) {
	const vf, vt = VentricularFibrillation, VentricularTachycardia
	list := func(events ...Event) []Event { return events }
	for _, tt := range []struct {
		name     string
		in, want []Event
	}{
		{"4 s without a beat, split 2 + 2", list(span(Pause, 298, 302, 0)), list(span(Pause, 298, 302, 0))},
		{"3 s without a beat are no pause", list(span(Pause, 298, 301, 0)), nil},
		{"10 s without a beat are an asystole", list(span(Pause, 294, 304, 0)), list(span(Asystole, 294, 304, 0))},
		{"a beat on the bound separates two pauses", list(span(Pause, 294, 300, 0), span(Pause, 300, 306, 0)), list(span(Pause, 294, 300, 0), span(Pause, 300, 306, 0))},
		{"a burst between slower pieces", list(span(Tachycardia, 0, 400, 125), span(Tachycardia, 400, 440, 160), span(Tachycardia, 440, 700, 125)),
			list(span(Tachycardia, 0, 700, 127), span(Tachycardia, 400, 440, 160))},
		{"a burst at the end", list(span(Tachycardia, 0, 580, 125), span(Tachycardia, 580, 620, 160)), list(span(Tachycardia, 0, 620, 127), span(Tachycardia, 580, 620, 160))},
		{"a slower neighbour does not dilute a burst", list(span(Tachycardia, 260, 300, 155), span(Tachycardia, 300, 400, 122)), list(span(Tachycardia, 260, 300, 155))},
		{"an urgent episode with a slow tail is listed once", list(span(Tachycardia, 0, 600, 170), span(Tachycardia, 600, 620, 125)), list(span(Tachycardia, 0, 620, 169))},
		{"29 s at 150", list(span(Tachycardia, 290, 319, 150)), nil},
		{"299 s at 149", list(span(Tachycardia, 100, 399, 149)), nil},
		{"300 s at 120", list(span(Tachycardia, 100, 400, 120)), list(span(Tachycardia, 100, 400, 120))},
		{"bradycardia bridges 10 s", list(span(Bradycardia, 280, 295, 30), span(Bradycardia, 305, 320, 38)), list(span(Bradycardia, 280, 320, 34))},
		{"bradycardia does not bridge 11 s", list(span(Bradycardia, 280, 295, 30), span(Bradycardia, 306, 320, 38)), nil},
		{"nothing joins across a missing epoch", list(span(Bradycardia, 280, 300, 30), span(Bradycardia, 600, 620, 30)), nil},
		{"short VT that turns into VF is its onset", list(span(vt, 280, 300, 200), span(vf, 300, 400, 0)), list(span(vf, 280, 400, 0))},
		{"sustained VT that turns into VF", list(span(vt, 200, 300, 200), span(vf, 300, 400, 0)), list(span(vt, 200, 300, 200), span(vf, 300, 400, 0))},
		{"5 s of VF complete a sustained VT", list(span(vt, 273, 300, 200), span(vf, 300, 305, 0)), list(span(vt, 273, 305, 200))},
		{"VF split 3 + 3", list(span(vf, 297, 303, 0)), list(span(vf, 297, 303, 0))},
		{"short VT within VF", list(span(vf, 200, 300, 0), span(vt, 300, 310, 240), span(vf, 310, 400, 0)), list(span(vf, 200, 400, 0))},
		{"two runs stay two", list(span(vt, 10, 13, 170), span(vt, 15, 18, 150)), list(span(vt, 10, 13, 170), span(vt, 15, 18, 150))},
		{"2 s of artefact or lost signal", list(span(Artefact, 299, 301, 0), span(SignalLost, 5, 7, 0)), nil},
	} {
		if got := Join(cut(tt.in, 0)); !slices.Equal(got, tt.want) {
			t.Errorf("%s:\n got %v\nwant %v", tt.name, got, tt.want)
		}
	}
}

func TestJoinAtrialFibrillation(t *testing.T) {
	af := func(from, to int64) Event { return span(AtrialFibrillation, from, to, 100) }
	for name, tt := range map[string]struct{ pieces, want []Event }{
		"29 s":                            {[]Event{af(0, 29)}, nil},
		"30 s in two epochs":              {[]Event{af(290, 300), af(300, 320)}, []Event{af(290, 320)}},
		"10 s of another rhythm":          {[]Event{af(0, 30), af(40, 70)}, []Event{af(0, 70)}},
		"11 s of another rhythm":          {[]Event{af(0, 30), af(41, 71)}, []Event{af(0, 30), af(41, 71)}},
		"four minutes unread":             {[]Event{af(0, 15), span(Artefact, 17, 40, 0), span(SignalLost, 40, 250, 0), af(255, 270)}, []Event{af(0, 270)}},
		"longer unread":                   {[]Event{af(0, 30), span(SignalLost, 30, 271, 0), af(271, 301)}, []Event{af(0, 30), af(271, 301)}},
		"unread time makes up no episode": {[]Event{af(0, 15), span(SignalLost, 15, 60, 0), af(60, 74)}, nil},
	} {
		if got := slices.DeleteFunc(Join(tt.pieces), func(e Event) bool { return e.Kind.Unread() }); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func TestAFAtTheEndsOfARecordingIsOpen(t *testing.T) {
	for name, tt := range map[string]struct {
		events []Event
		open   bool
	}{
		"within a beat of the window's ends": {[]Event{span(AtrialFibrillation, 2, 598, 0)}, true},
		"between other rhythms":              {[]Event{span(AtrialFibrillation, 4, 596, 0)}, false},
		"as long as the signal lasts":        {[]Event{span(SignalLost, 0, 100, 0), span(AtrialFibrillation, 102, 398, 0), span(SignalLost, 400, 600, 0)}, true},
	} {
		MarkOpenEnds(tt.events, 0, 2*epoch)
		if e := tt.events[len(tt.events)/2]; e.Continued != tt.open || e.Continues != tt.open {
			t.Errorf("%s: got %+v, want open ends: %t", name, e, tt.open)
		}
	}
}
