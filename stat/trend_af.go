package stat

import (
	"cmp"
	"slices"
	"time"

	"statnet/ecg/event"
)

// AFSummary describes a patient's atrial fibrillation (AF) in the epochs that were searched for it beat by
// beat. Unread time within an episode is a part of its duration, but neither of Seconds nor of ReadableSeconds.
type AFSummary struct {
	Burden          Decimal `json:"burden"` // AF time over readable time, 0 to 1; null if no time was readable
	Seconds         uint64  `json:"seconds"`
	ReadableSeconds uint64  `json:"readable_seconds"`
	Episodes        uint64  `json:"episodes"`
	LongestSeconds  uint64  `json:"longest_seconds"`
	HeartRate       int     `json:"heart_rate,omitempty"` // mean in AF, 1/min

	UnsearchedSeconds uint64 `json:"unsearched_seconds"` // recorded in other epochs, where only irregular rhythm is known
}

// LongestAF returns the longest episode of AF; nil if Events does not have it.
func (c PatientTrend) LongestAF() *Event {
	isLongest := func(e Event) bool {
		return c.AF != nil && e.Kind == event.AtrialFibrillation && roundSeconds(e.Duration()) == c.AF.LongestSeconds
	}
	if i := slices.IndexFunc(c.Events, isLongest); i >= 0 {
		return &c.Events[i]
	}
	return nil
}

// HasContinuousAF reports whether only unread time and short interruptions divide the episodes of AF: all of
// the recording was searched, at least 95 % of it is AF, and no readable five minutes are free of it.
func (c PatientTrend) HasContinuousAF() bool {
	if c.AF == nil || c.AF.Episodes < 2 || c.AF.UnsearchedSeconds > 0 {
		return false
	}
	var free uint64 // at most so many readable seconds have passed since the last AF
	for _, f := range c.FiveMinutes {
		other := f.AFReadableSeconds - min(f.AFSeconds, f.AFReadableSeconds)
		isFreeEpoch := f.AFSeconds == 0 && other >= MinRhythmSeconds
		if free += other; free >= EpochSeconds || isFreeEpoch {
			return false
		}
		if f.AFSeconds > 0 {
			free = other
		}
	}
	return len(c.FiveMinutes) > 0 && 100*c.AF.Seconds >= 95*c.AF.ReadableSeconds
}

// UnsearchedSeconds returns the recorded time that was not searched for AF.
func (c PatientTrend) UnsearchedSeconds() (n uint64) {
	for _, f := range c.FiveMinutes {
		if !f.AFAnalysed && !f.HeartRate.Absent() {
			n += f.ObservedSeconds
		}
	}
	return n
}

// HasAFBurden reports whether the epoch's share of AF is known. The search also reads an epoch that is
// not analysable, but it misses AF there, as in bigeminy. Only AF that it found then counts.
func (f FiveMinutes) HasAFBurden() bool {
	isJudged := f.Analysable || f.AFSeconds > 0
	return isJudged && f.AFReadableSeconds > 0
}

// UnanalysableAFSeconds returns the part of [AFSummary.ReadableSeconds] in which no AF was found, but
// which is not analysable.
func (c PatientTrend) UnanalysableAFSeconds() (n uint64) {
	for _, f := range c.FiveMinutes {
		if !f.HasAFBurden() {
			n += f.AFReadableSeconds
		}
	}
	return n
}

// AFBurden returns the burden to report, which is absent if it rests only on time that is not analysable.
// [AFSummary.Burden] keeps its 0 there, because an audit compares it with the receipts of earlier releases.
func (c PatientTrend) AFBurden() Decimal {
	if c.AF == nil {
		return ""
	}
	if c.AF.Episodes > 0 || slices.ContainsFunc(c.FiveMinutes, FiveMinutes.HasAFBurden) {
		return c.AF.Burden
	}
	return ""
}

// afSlack is how much readable time an epoch may have beside AF and still be in AF throughout.
const afSlack = 10 * time.Second

// afEpoch is the part within the window of an epoch that was searched for AF.
type afEpoch struct {
	five     *FiveMinutes
	pieces   []event.Event // of AF
	unread   []event.Event
	readable time.Duration
	inAF     time.Duration // by the totals: in a crowded epoch, one piece spans the gaps of its episode
	solid    bool          // unread time had no slot, and the totals leave no room for another rhythm than AF
}

func (s *eventSearch) newAFEpoch(f *FiveMinutes, summary *event.Summary) afEpoch {
	from, to := max(f.From.UnixMicro(), s.from), min(f.From.UnixMicro()+epochMicros, s.to)
	rest := unlisted(summary)
	a := afEpoch{five: f, inAF: time.Duration(summary.Totals[event.AtrialFibrillation].Seconds) * time.Second}
	for _, p := range summary.Events {
		switch p.From, p.To = max(p.From, from), min(p.To, to); {
		case p.From >= p.To:
		case p.Kind == event.AtrialFibrillation:
			a.pieces = append(a.pieces, p)
		case p.Kind.Unread():
			a.unread = append(a.unread, p)
		}
	}
	unlistedUnread := time.Duration(rest[event.SignalLost].Seconds+rest[event.Artefact].Seconds) * time.Second
	a.readable = max(a.timeRead(event.Event{From: from, To: to})-unlistedUnread, 0)
	a.solid = unlistedUnread > 0 && a.inAF+afSlack >= a.readable
	return a
}

// timeRead returns the duration of a piece without the listed unread time in it.
func (a afEpoch) timeRead(p event.Event) time.Duration {
	d := p.Duration()
	for _, u := range a.unread {
		d -= time.Duration(overlap(p.From, p.To, u)) * time.Microsecond
	}
	return max(d, 0)
}

// findAF returns the episodes of AF, by time, and sets the trend's figures of AF. It joins them apart from the
// other events, because the gaps of a source without ECG count for AF alone.
func (s *eventSearch) findAF() []event.Event {
	var epochs []afEpoch
	pieces := slices.DeleteFunc(slices.Clone(s.pieces), func(p event.Event) bool { return !p.Kind.Unread() })
	for i, f := range s.trend.FiveMinutes {
		if summary := s.searched[epochOf(f.From)]; summary != nil {
			a := s.newAFEpoch(&s.trend.FiveMinutes[i], summary)
			epochs, pieces = append(epochs, a), append(append(pieces, a.pieces...), a.unread...)
			if a.solid { // the time without a slot must not divide the episode
				pieces = append(pieces, event.Event{Kind: event.Artefact, From: f.From.UnixMicro(), To: f.From.UnixMicro() + epochMicros})
			}
		}
	}
	if epochs == nil {
		return nil
	}
	joined := event.Join(pieces)
	event.MarkOpenEnds(joined, s.from, s.to)
	episodes := slices.DeleteFunc(joined, func(e event.Event) bool { return e.Kind != event.AtrialFibrillation })
	s.trend.AF = summariseAF(epochs, episodes)
	s.trend.AF.UnsearchedSeconds = s.trend.UnsearchedSeconds()
	return episodes
}

// summariseAF adds up the pieces that belong to episodes, and notes each epoch's share in its FiveMinutes.
func summariseAF(epochs []afEpoch, episodes []event.Event) *AFSummary {
	var total, readable, longest time.Duration
	var beats, rated int64 // rate times ms, and the ms that have a rate
	for _, a := range epochs {
		var inAF, tooShort time.Duration
		for _, p := range a.pieces {
			if !isPartOf(episodes, p) {
				tooShort += a.timeRead(p)
				continue
			}
			d := a.timeRead(p)
			if inAF += d; p.Rate > 0 {
				beats, rated = beats+int64(p.Rate)*d.Milliseconds(), rated+d.Milliseconds()
			}
		}
		if inAF+tooShort > a.inAF+time.Second { // totals are rounded
			inAF = max(a.inAF-tooShort, 0)
		}
		inAF = min(inAF, a.readable)
		a.five.AFSeconds, a.five.AFReadableSeconds = roundSeconds(inAF), roundSeconds(a.readable)
		total, readable = total+inAF, readable+a.readable
	}
	for _, e := range episodes {
		longest = max(longest, e.Duration())
	}
	return &AFSummary{Burden: decimal(fraction(roundSeconds(total), roundSeconds(readable))), Seconds: roundSeconds(total),
		ReadableSeconds: roundSeconds(readable), Episodes: uint64(len(episodes)), LongestSeconds: roundSeconds(longest),
		HeartRate: int((beats + rated/2) / max(rated, 1))}
}

// isPartOf reports whether a piece lies within one of the episodes, which ascend.
func isPartOf(episodes []event.Event, p event.Event) bool {
	i, _ := slices.BinarySearchFunc(episodes, p.To, func(e event.Event, to int64) int { return cmp.Compare(e.To, to) })
	return i < len(episodes) && episodes[i].From <= p.From
}

func roundSeconds(d time.Duration) uint64 { return uint64(d.Round(time.Second) / time.Second) }
