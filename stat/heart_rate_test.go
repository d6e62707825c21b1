package stat_test

import (
	"math"
	"slices"
	"testing"

	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/must"
)

func rounded(t *testing.T, d stat.Decimal) float64 {
	t.Helper()
	x, ok := d.Float()
	must.Equal(t, ok, true)
	return math.Round(10*x) / 10
}

// withGaps is five minutes at 60/min with 31 gaps and one early beat. 230 beats were counted in 270 s, which is 51.1/min.
var withGaps = stat.Totals{N: 228, S1: 228_000, M: 195, REJ: 2, OBS: 270}

func TestHeartRateCountsTheBeatsAfterProvenGaps(t *testing.T) {
	for name, tt := range map[string]struct {
		sums stat.Totals
		want float64
	}{
		"30 gaps are proven":              {withGaps, 57.8},
		"none is proven":                  {stat.Totals{N: 228, S1: 228_000, M: 225, REJ: 2, OBS: 270}, 51.1},
		"one is proven":                   {stat.Totals{N: 228, S1: 228_000, M: 224, REJ: 2, OBS: 270}, 51.3},
		"no beat is rejected":             {stat.Totals{N: 230, S1: 230_000, M: 195, OBS: 270}, 60},
		"bigeminy":                        {stat.Totals{N: 1, S1: 650, REJ: 299, OBS: 300}, 60},
		"no interval is accepted":         {stat.Totals{REJ: 300, OBS: 300}, 60},
		"4:3 block at 60/min":             {stat.Totals{N: 75, S1: 75_000, REJ: 150, OBS: 300}, 45},
		"rejected beats may be blocked":   {stat.Totals{N: 200, S1: 200_000, M: 149, REJ: 20, OBS: 240}, 55},
		"the counted beats are the least": {stat.Totals{N: 200, S1: 200_000, M: 149, REJ: 20, OBS: 220}, 60},
	} {
		c := stat.TrendOf("", "", []stat.Epoch{{Totals: tt.sums}})
		if got := rounded(t, c.FiveMinutes[0].HeartRate); got != tt.want {
			t.Errorf("%s: got %v/min, want %v", name, got, tt.want)
		}
	}
}

func TestCohortRateUsesOnlyTheOpenedSums(t *testing.T) {
	for statistic, want := range map[stat.Statistic]float64{stat.Arrhythmia: 57.8, stat.Burden: 51.1} {
		spec := stat.Spec{Statistic: statistic, Signal: stat.RR}
		s := stat.Sums{Sel: spec.Selection(), Patients: 1, N: withGaps.N, S1: withGaps.S1, S2: 1000 * withGaps.S1, REJ: withGaps.REJ, OBS: withGaps.OBS}
		if statistic == stat.Arrhythmia {
			s.M = withGaps.M
		}
		r, err := stat.Compute(spec, s)
		must.OK(t, err)
		all := r.Value.Object.(stat.Members).Quantities
		i := slices.IndexFunc(all, func(q stat.Labelled) bool { return q.Label == "heart_rate" })
		must.Equal(t, rounded(t, all[i].Value), want)
	}
}

func TestAnIrregularEpochDoesNotConcealTheGapsOfAnother(t *testing.T) {
	bigeminy := stat.Totals{REJ: 300, OBS: 300}
	c := stat.TrendOf("", "", []stat.Epoch{{Totals: withGaps}, {Number: 1, Totals: bigeminy}})
	must.Equal(t, rounded(t, c.HeartRate), 58.9) // 260 and 300 beats in 570 s
}

func TestMeanRateWeighsEpochsByObservedTime(t *testing.T) {
	slow, fast := stat.Totals{N: 40, S1: 80_000, M: 10, OBS: 200}, stat.Totals{N: 180, S1: 154_286, M: 150, OBS: 200}
	asystole := &event.Summary{}
	asystole.Totals[event.Asystole].Count = 1
	c := stat.TrendOf("", "", []stat.Epoch{{Totals: slow}, {Number: 1, Totals: fast}, {Number: 2, Totals: slow, ECG: asystole}})
	must.Equal(t, rounded(t, c.MeanRate()), 50.0) // of 30 and 70/min
}

func TestTimeBesideGapsIsNoFlatSignal(t *testing.T) {
	for name, tt := range map[string]struct {
		lost     event.Total
		observed uint64
		want     bool
	}{
		"30/min with a fifth of the frames lost": {event.Total{Count: 23, Seconds: 188}, 193, false},
		"a gap, and 29 s more":                   {event.Total{Count: 1, Seconds: 135}, 200, false},
		"a gap, and 30 s more":                   {event.Total{Count: 1, Seconds: 136}, 200, true},
		"often flat, without a gap":              {event.Total{Count: 8, Seconds: 30}, 300, true},
	} {
		e := stat.Epoch{N: 40, S1: 80_000, M: 11, OBS: tt.observed, ECG: &event.Summary{}}
		e.ECG.Totals[event.SignalLost] = tt.lost
		if got := stat.TrendOf("", "", []stat.Epoch{e}).FiveMinutes[0].RateUnreliable; got != tt.want {
			t.Errorf("%s: unreliable %t, want %t", name, got, tt.want)
		}
	}
}
