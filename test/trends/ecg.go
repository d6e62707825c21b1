package trends

import (
	"math"
	"slices"
	"time"

	"statnet/ecg/synth"
	"statnet/stat"
)

const (
	rateHz = 130 // as patches send
	length = 30  // of a strip, seconds

	longest = 5873 // ms
)

// record adds the times of pauses, and ECG strips of the findings.
func (h heart) record(c *stat.PatientTrend) {
	for i, f := range c.FiveMinutes {
		for k := range f.Pauses {
			p := stat.Pause{From: f.From.Add(time.Duration(k+1) * 290 * time.Second / time.Duration(f.Pauses+1)), Ms: 3010 + uint64(i*370+int(k)*530)%1900}
			c.Pauses = append(c.Pauses, p)
		}
	}
	if h.list {
		return
	}
	if n := len(c.Pauses); n > 1 {
		c.Pauses[n/3].Ms = longest
		c.Pauses[n-1].Ms, c.Pauses[n-1].Disturbed = 7200, true // longer, and perhaps none
		p := c.Pauses[n/3]
		c.ECG = append(c.ECG, ECG(p.From.Add(-12*time.Second), synth.Sinus, h.rate, longest))
	}
	if len(c.Episodes) > 0 {
		c.ECG = append(c.ECG, ECG(c.Episodes[0].From.Add(20*time.Minute), synth.AF, h.in, 0))
	}
	for _, x := range []*stat.Extreme{c.Fastest, c.Slowest} {
		if x == nil {
			continue
		}
		rhythm := synth.Sinus
		if slices.ContainsFunc(c.Episodes, func(e stat.Episode) bool { return !x.From.Before(e.From) && x.From.Before(e.To) }) {
			rhythm = synth.AF
		}
		rate, _ := x.HeartRate.Float()
		c.ECG = append(c.ECG, ECG(x.From.Add(time.Minute), rhythm, rate, 0))
	}
	slices.SortFunc(c.ECG, func(a, b stat.ECG) int { return a.From.Compare(b.From) })
}

// ECG synthesises 30 seconds of a rhythm at a rate in 1/min. If pause is not 0,
// a pause of that many milliseconds starts at a beat 12 seconds in.
func ECG(from time.Time, rhythm synth.Rhythm, rate float64, pause int) stat.ECG {
	g, err := synth.New(synth.Config{RateMilliHz: rateHz * 1000, Rhythm: rhythm, Seed: uint64(from.Unix()), MeanMS: 60_000 / rate})
	if err != nil {
		panic(err) // the rates of this package are those of hearts
	}
	var all []int32
	var beats []synth.Beat
	for len(all) < 2*length*rateHz {
		all = append(all, g.Next())
	}
	beats = g.Truth(beats)
	at := func(i int) int { return int(math.Round(float64(beats[i].AtNs) / 1e9 * rateHz)) }
	i := slices.IndexFunc(beats, func(b synth.Beat) bool { return b.AtNs > 12e9 })
	begin := at(i) - 12*rateHz
	if pause > 0 { // its T wave has ended after half of a second, the next P wave begins later
		rest := at(i) + 11*rateHz/20
		still := make([]int32, pause*rateHz/1000-(at(i+1)-at(i)))
		for n := range still {
			still[n] = all[rest] + int32(10*(n*n%3))
		}
		all = slices.Insert(all, rest, still...)
	}
	return stat.ECG{From: from, RateHz: rateHz, Microvolts: all[begin : begin+length*rateHz]}
}
