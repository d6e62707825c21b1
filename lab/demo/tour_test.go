package demo

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/stat"
	"statnet/test/must"
)

// TestTourClaimsNothingThatDidNotHappen gives the tour commands that fail or
// print something else. TestDemoTour in test/e2e runs it on a real cluster.
func TestTourClaimsNothingThatDidNotHappen(t *testing.T) {
	over, cancel := context.WithCancel(t.Context())
	cancel()
	for _, tt := range []struct {
		name, as string
		ctx      context.Context
		code     cli.Code
		says     string
	}{
		{"a partial result", "3", t.Context(), cli.Unexpected, "--window 24h ended with exit code 3, want 0"},
		{"a result without a variance", "0", t.Context(), cli.Unexpected, `no row "All intervals"`},
		{"an interrupt", "0", over, cli.Interrupted, "context canceled"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d, w := written(t, tt.as)
			code, err := d.runTour(tt.ctx, nil, w)
			must.Equal(t, code, tt.code)
			if err == nil || !strings.Contains(err.Error(), tt.says) {
				t.Errorf("got %v, want %q", err, tt.says)
			}
			if out := d.Out.(*bytes.Buffer).String(); !strings.HasSuffix(out, provision.DefaultQuerier+"$ statnet query --stat variance --window 24h\n") {
				t.Errorf("the tour goes on after its first command:\n%s", out)
			}
		})
	}
}

func TestTachycardiaOnsetNeedsTheEventAndItsStrip(t *testing.T) {
	const strip = `"ecg":[{"from":"2026-11-18T10:00:00Z","rate_hz":1,"microvolts":[0,1,2,3,4,5,6,7,8,9]}]`
	for trend, want := range map[string][]int32{
		`{"events":[{"kind":"ventricular_tachycardia","from":"2026-11-18T10:00:05Z"}],` + strip + `}`: {2, 3, 4, 5, 6, 7},
		`{"events":[{"kind":"ventricular_tachycardia","from":"2026-11-18T10:00:05Z"}]}`:               nil,
		`{"events":[{"kind":"pause","from":"2026-11-18T10:00:05Z"}],` + strip + `}`:                   nil,
		`{` + strip + `}`: nil,
		``:                nil,
	} {
		got, err := commandOutput{fields: map[string]json.RawMessage{"value": []byte("[" + trend + "]")}}.tachycardiaOnset()
		must.Equal(t, got, want)
		must.Equal(t, err != nil, want == nil)
	}
}

func TestFindRow(t *testing.T) {
	const table = `gateways of the ward are listed below
gateways     2 of 3
  event      VT for 8 s from 06:01, then no signal
             for 40 s
  event      Pause
window       today
`
	for label, want := range map[string]string{
		"gateways": "2 of 3", "event": "VT for 8 s from 06:01, then no signal for 40 s", "window": "today", "gate": "",
	} {
		got, ok := findRow(table, label)
		must.Equal(t, got, want)
		must.Equal(t, ok, want != "")
	}
}

func TestSamplesAround(t *testing.T) {
	start := time.Unix(1_795_000_200, 0)
	strips := []stat.ECG{
		{From: start, RateHz: 1, Microvolts: []int32{0, 1, 2, 3, 4, 5, 6, 7}},
		{From: start.Add(time.Minute), RateHz: 1, Microvolts: []int32{60, 61}},
	}
	for at, want := range map[time.Duration][]int32{
		-time.Millisecond: nil,
		0:                 {0, 1, 2, 3},
		4 * time.Second:   {2, 3, 4, 5},
		7 * time.Second:   {4, 5, 6, 7},
		8 * time.Second:   nil,
		time.Minute:       {60, 61},
	} {
		must.Equal(t, samplesAround(strips, start.Add(at), 4*time.Second), want)
	}
}

func TestDrawTrace(t *testing.T) {
	spike := make([]int32, 400)
	spike[150] = 1000
	for _, tt := range []struct {
		name    string
		samples []int32
		want    []string
	}{
		{"a spike of one sample", spike, []string{"⢸⠀", "⣸⣀"}},
		{"a falling line", []int32{7, 5, 3, 0}, []string{"⢧⠀", "⠈⣇"}},
		{"one sample", []int32{5}, []string{"⠉⠉", "⠀⠀"}},
	} {
		t.Run(tt.name, func(t *testing.T) { must.Equal(t, drawTrace(tt.samples, 2, 2), tt.want) })
	}
}
