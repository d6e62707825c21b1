package event

import (
	"cmp"
	"slices"
	"time"
)

// bridge is the longest interruption that does not end a bradycardia or a tachycardia, µs.
const bridge = int64(10 * time.Second / time.Microsecond)

// Join makes whole events of the pieces that epochs reported, and only then applies the thresholds
// of duration: two pieces of 6 s without a beat are one asystole. Nothing joins across a missing
// epoch. The result is ordered by From; Continued and Continues remain on an event whose
// neighbouring piece is not known.
func Join(pieces []Event) []Event {
	pieces = slices.SortedStableFunc(slices.Values(pieces), func(a, b Event) int { return cmp.Compare(a.From, b.From) })
	var whole []joined
	newest := map[Kind]int{}
	for _, p := range pieces {
		if i, ok := newest[p.family()]; ok && whole[i].accepts(p) {
			whole[i].extend(p)
			continue
		}
		newest[p.family()] = len(whole)
		whole = append(whole, joined{Event: p})
		whole[len(whole)-1].extend(p)
	}
	var out []Event
	for _, j := range whole {
		if e, ok := j.classified(); ok {
			out = append(out, e)
		}
	}
	return out
}

// family is the kind under which a piece joins others.
func (e Event) family() Kind {
	if e.Kind == Asystole {
		return Pause
	}
	return e.Kind
}

// joined is an event that may still grow.
type joined struct {
	Event
	beats, timed int64 // rate times duration, and duration, of the pieces that have a rate
}

func (j *joined) accepts(p Event) bool {
	if j.Kind == Bradycardia || j.Kind == Tachycardia {
		return p.From <= j.To+bridge
	}
	return j.Continues && p.Continued && p.From == j.To
}

func (j *joined) extend(p Event) {
	if p.To >= j.To {
		j.To, j.Continues = p.To, p.Continues
	}
	if p.Rate > 0 && p.To > p.From {
		j.beats, j.timed = j.beats+int64(p.Rate)*(p.To-p.From), j.timed+p.To-p.From
		j.Rate = int((j.beats + j.timed/2) / j.timed)
	}
}

// classified applies the thresholds of duration; ok is false if the event is too short to count.
func (e Event) classified() (_ Event, ok bool) {
	d := e.Duration()
	switch e.Kind {
	case VentricularFibrillation:
		if d < MinFibrillation {
			e.Kind = VentricularTachycardia
		}
	case Pause, Asystole:
		if e.Kind = Pause; d >= MinAsystole {
			e.Kind = Asystole
		}
		return e, d > PauseOver
	case Bradycardia:
		return e, d >= Sustained
	case Tachycardia:
		return e, d >= LongTachycardia || d >= Sustained && e.Rate >= UrgentFrom
	case SignalLost, Artefact:
		return e, d >= PauseOver
	}
	return e, true
}
