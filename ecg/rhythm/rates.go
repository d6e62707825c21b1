package rhythm

import "statnet/ecg/event"

// rateBridge is the longest interruption that does not end a bradycardia or a tachycardia, in seconds.
const rateBridge = 10

// tally holds running sums, by second, of the readable time and of the beats in it, both in 1/beatShare.
// An interval is spread over the seconds that it covers.
type tally struct{ samples, beats [seconds + 1]int }

const beatShare = 1024

// rate returns the mean rate of a span, 1/min; 0 if less than percent of it is readable.
func (t *tally) rate(s span, percent int) int {
	from, to := secondsOf(s)
	n := int64(t.samples[to] - t.samples[from])
	if n == 0 || 100*n < int64(percent*(to-from)*hz) {
		return 0
	}
	return int((int64(t.beats[to]-t.beats[from])*60*hz/n + beatShare/2) / beatShare)
}

// tallyIntervals adds up the intervals that lie in readable time outside ventricular rhythms.
func (a *analysis) tallyIntervals() *tally {
	t, last := new(tally), -1
	for i := range a.Beats {
		if !a.isQRS(&a.Beats[i]) {
			continue
		}
		interval := span{From: last, To: a.Beats[i].Position}
		last = interval.To
		if interval.From < 0 || a.Beats[i].First || interval.Len() == 0 || interval.Len() >= samplesIn(event.MinAsystole) || count(interval, a.unreadable) > 0 {
			continue
		}
		for k, to := secondsOf(interval); k < to; k++ {
			n := intersect(interval, span{From: k * hz, To: (k + 1) * hz}).Len()
			t.samples[k+1] += n
			t.beats[k+1] += (n*beatShare + interval.Len()/2) / interval.Len()
		}
	}
	for k := range seconds {
		t.samples[k+1] += t.samples[k]
		t.beats[k+1] += t.beats[k]
	}
	return t
}

// episodes returns the spans in which the mean rate of 2·reach + 1 seconds is beyond a threshold.
func (a *analysis) episodes(t *tally, reach int, beyond func(rate int) bool) []span {
	return stretches(rateBridge, func(i int) bool {
		rate := t.rate(span{From: (i - reach) * hz, To: (i + reach + 1) * hz}, 50)
		return rate > 0 && beyond(rate) && !a.ventricular[i] && !a.lost[i]
	})
}

// mayCount reports whether an episode lasts long enough, or may do so together with the next epoch.
func mayCount(s span, least int) bool {
	return s.Len() >= least && inEpoch(s).Len() > 0 || crosses(s, epochTo)
}

// findRates reports bradycardia and tachycardia. The pieces of a tachycardia do not overlap: those from
// 150/min stand by themselves, so that a slower episode around them cannot average them away.
func (a *analysis) findRates() {
	t, sustained := a.tallyIntervals(), samplesIn(event.Sustained)
	report := func(kind event.Kind, s span, lowest, highest int) {
		rate := t.rate(inEpoch(s), 0)
		if rate == 0 {
			rate = t.rate(s, 0)
		}
		a.report(kind, s, min(max(rate, lowest), highest))
	}
	for _, s := range a.episodes(t, 5, func(rate int) bool { return rate < event.BradycardiaBelow }) {
		if mayCount(s, sustained) || crosses(s, epochFrom) {
			report(event.Bradycardia, s, 1, event.BradycardiaBelow-1)
		}
	}
	var urgent []span
	for _, s := range a.episodes(t, 4, func(rate int) bool { return rate >= event.UrgentFrom }) {
		if mayCount(s, sustained) || crosses(s, epochFrom) {
			report(event.Tachycardia, s, event.UrgentFrom, 300)
			urgent = append(urgent, s)
		}
	}
	for _, s := range a.episodes(t, 8, func(rate int) bool { return rate >= event.TachycardiaFrom }) {
		if mayCount(s, samplesIn(event.LongTachycardia)) || crosses(s, epochFrom) {
			for _, rest := range without(s, urgent) {
				report(event.Tachycardia, rest, event.TachycardiaFrom, event.UrgentFrom-1)
			}
		}
	}
}
