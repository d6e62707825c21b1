package stat_test

import (
	"encoding/json"
	"testing"
	"time"

	"statnet/stat"
	"statnet/test/must"
)

// five is an epoch with so many beats of one length.
func five(number int64, beats, rr int, irregular bool) stat.Epoch {
	e := stat.Epoch{Number: number, OBS: 300, Analysable: 1}
	for range beats {
		e.Accept(int32(rr), 0)
	}
	if irregular {
		e.Irregular = 1
	}
	return e
}

func TestTrendOfFindsEpisodesAndExtremes(t *testing.T) {
	short := five(109, 10, 300, false) // a patch that has just been put on
	short.OBS = 20
	c := stat.TrendOf("p-0001", "gw-1", []stat.Epoch{
		five(100, 300, 1000, false), five(101, 400, 750, true), five(102, 300, 1000, false), five(103, 500, 600, true),
		five(104, 300, 1000, false), five(105, 240, 1250, false), // two in a row end it
		five(106, 300, 1000, true), // then nothing is recorded for ten minutes
		five(109, 300, 1000, true), short,
	})
	at := func(epoch int64) time.Time { return time.Unix(300*epoch, 0).UTC() }
	type episode struct {
		from, to time.Time
		rate     stat.Decimal
	}
	want := []episode{{at(101), at(104), "80"}, {at(106), at(107), "60"}, {at(109), at(110), "60"}}
	if len(c.Episodes) != len(want) {
		t.Fatalf("%d episodes, want %d: %v", len(c.Episodes), len(want), c.Episodes)
	}
	for i, e := range c.Episodes {
		if got := (episode{e.From, e.To, e.HeartRate}); got != want[i] {
			t.Errorf("episode %d is %v, want %v", i, got, want[i])
		}
	}
	if c.Slowest == nil || *c.Slowest != (stat.Extreme{From: at(105), HeartRate: "48"}) {
		t.Errorf("slowest five minutes: %v", c.Slowest)
	}
	if c.Fastest == nil || *c.Fastest != (stat.Extreme{From: at(103), HeartRate: "100"}) {
		t.Errorf("fastest five minutes: %v", c.Fastest)
	}
	if c.RecordedSeconds != 8*300+20 || len(c.FiveMinutes) != 9 {
		t.Errorf("%d s in %d five minutes", c.RecordedSeconds, len(c.FiveMinutes))
	}
}

func TestATrendIsReadAsItWasWritten(t *testing.T) {
	want := stat.TrendOf("p-0001", "gw-1", []stat.Epoch{five(101, 400, 750, true), {Number: 102}})
	data := jsonOf(t, want)
	want.Overall = nil // it is not in the JSON
	var got stat.PatientTrend
	must.OK(t, json.Unmarshal(data, &got))
	must.Equal(t, got, want)
}

// An epoch of pure bigeminy has no accepted interval, so its sums do not show that it lacks the others.
func TestBeatsBeforeGatewaysCountedAllIntervalsRemoveTheVariance(t *testing.T) {
	counted := stat.Epoch{Number: 11, OBS: 2, N: 2, S1: 2000, S2: 900*900 + 1100*1100}
	counted.All = counted.Accepted()
	for _, tt := range []struct {
		name        string
		rejected    uint64
		countedFrom int64
		want        stat.Overall
	}{
		{"bigeminy before", 2, 11, stat.Overall{HeartRate: "60", Uncounted: true}},
		{"no beat before", 0, 11, stat.Overall{HeartRate: "60", AllVariance: "20000"}},
		{"noise since", 2, 10, stat.Overall{HeartRate: "60", AllVariance: "20000"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := stat.TrendOf("p-1", "gw-1", []stat.Epoch{{Number: 10, OBS: 2, REJ: tt.rejected}, counted})
			c.MarkUncountedBefore(time.Unix(tt.countedFrom*stat.EpochSeconds, 0))
			must.Equal(t, *c.Overall, tt.want)
		})
	}
}

func TestSumsThatNoIntervalsCanHaveGiveNoVariance(t *testing.T) {
	c := stat.TrendOf("p-1", "gw-1", []stat.Epoch{{Number: 1, OBS: 2, REJ: 2, All: stat.Moments{N: 2, S1: 2000, S2: 1}}})
	must.Equal(t, *c.Overall, stat.Overall{HeartRate: "60"})
}
