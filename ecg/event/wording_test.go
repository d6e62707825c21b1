package event

import (
	"slices"
	"testing"
	"time"
)

func TestDescribeTheEventsOfARecording(t *testing.T) {
	const vt = VentricularTachycardia
	clock := func(at int64) string { return time.UnixMicro(at).UTC().Format("4:05") }
	for _, tt := range []struct {
		pieces []Event // of a recording of 900 s
		want   []string
	}{
		{[]Event{span(Asystole, 100, 125, 0)}, []string{"Asystole, 25 s at 1:40"}},
		{[]Event{span(Asystole, 100, 500, 0)}, []string{"Asystole or electrode off, 6 min 40 s at 1:40"}},
		{[]Event{span(Asystole, 100, 900, 0)}, []string{"No heartbeat since 1:40, asystole or electrode off"}},
		{[]Event{span(Asystole, 100, 125, 0), span(SignalLost, 125, 400, 0), span(Artefact, 402, 410, 0), span(SignalLost, 410, 900, 0)},
			[]string{"No heartbeat since 1:40, asystole or electrode off", "No signal since 2:05", "Artefact for at least 8 s from 6:42", "No signal since 6:50"}},
		{[]Event{span(Asystole, 100, 125, 0), span(SignalLost, 125, 400, 0)}, []string{"Asystole, 25 s at 1:40", "No signal for 4 min 35 s from 2:05"}},
		{[]Event{span(Asystole, 100, 125, 0), span(SignalLost, 130, 900, 0)}, []string{"Asystole, 25 s at 1:40", "No signal since 2:10"}},
		{[]Event{span(SignalLost, -10, 60, 0)}, []string{"No signal before 1:00"}},
		{[]Event{span(vt, 100, 129, 170)}, []string{"Non-sustained VT, 170/min for 29 s from 1:40"}},
		{[]Event{span(vt, 100, 130, 170)}, []string{"Sustained wide-complex tachycardia, suspected VT, 170/min for 30 s from 1:40"}},
		{[]Event{span(vt, 890, 900, 170)}, []string{"Wide-complex tachycardia, suspected VT, 170/min for at least 10 s from 14:50"}},
		{[]Event{span(Bradycardia, -10, 60, 36)}, []string{"Bradycardia, 36/min for at least 60 s from 0:00"}},
	} {
		events := Join(slices.DeleteFunc(cut(tt.pieces, 0), func(p Event) bool { return p.From < 0 }))
		MarkOpenEnds(events, 0, 900*second)
		var got []string
		for _, e := range events {
			got = append(got, e.Describe(clock))
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestFormatDuration(t *testing.T) {
	for in, want := range map[string]string{"0s": "0 s", "4.25s": "4.2 s", "9.99s": "9.9 s", "29.9s": "29 s", "119s": "119 s", "2m": "2 min",
		"3m20s": "3 min 20 s", "15m20s": "15 min", "59m50s": "1 h", "2h5m": "2 h 5 min", "168h": "168 h"} {
		d, err := time.ParseDuration(in)
		if got := FormatDuration(d); err != nil || got != want {
			t.Errorf("FormatDuration(%s) = %q, %v; want %q", in, got, err, want)
		}
	}
}
