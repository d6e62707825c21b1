package score

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"statnet/ecg/wfdb"
	"statnet/test/must"
)

// TestScoringStartsAfterLearning: at 100 Hz, from second 10 on, with 150 ms each
// way. A beat at the start may have its detection before it, and the other way
// round.
func TestScoringStartsAfterLearning(t *testing.T) {
	for _, tt := range []struct {
		name       string
		ref        []int64
		det        []float64
		tp, fn, fp int
	}{
		{"what was before does not count", []int64{500, 1100}, []float64{700, 1100}, 1, 0, 0},
		{"at the start", []int64{1000}, []float64{1000}, 1, 0, 0},
		{"detected 150 ms before", []int64{1005}, []float64{990}, 1, 0, 0},
		{"detected earlier than that", []int64{1005}, []float64{989}, 0, 1, 0},
		{"detected before and after, after is nearer", []int64{1005}, []float64{995, 1006}, 1, 0, 0},
		{"the detection belongs to a beat before", []int64{900, 1000 - 1, 1090}, []float64{900, 1015, 1090}, 1, 0, 0},
		{"150 ms later it does not", []int64{900, 1000 - 1, 1090}, []float64{900, 1016, 1090}, 1, 0, 1},
	} {
		v := NewView(NewReference(annotations(nil, tt.ref...)), tt.det, 100, 2000, 150, 10)
		if v.TP != tt.tp || v.FN != tt.fn || v.FP != tt.fp {
			t.Errorf("%s: TP %d FN %d FP %d, want %d %d %d", tt.name, v.TP, v.FN, v.FP, tt.tp, tt.fn, tt.fp)
		}
	}
	v := NewView(NewReference(annotations(nil, 100, 900)), []float64{100, 900, 1500}, 100, 0, 150, 0)
	if v.TP != 2 || v.FP != 0 {
		t.Errorf("length unknown: TP %d FP %d, want that it ends with the last beat", v.TP, v.FP)
	}
}

func TestFlutter(t *testing.T) {
	on, off := uint8(wfdb.CodeVFOn), uint8(wfdb.CodeVFOff)
	r := NewReference(annotations(map[int64]uint8{0: on, 100: off, 500: on}, 0, 50, 100, 200, 500, 600))
	if len(r.Beats) != 1 || r.Beats[0].At != 200 || !slices.Equal(r.Flutter, [][2]float64{{0, 100}, {500, far}}) {
		t.Errorf("beats %v, episodes %v; want one at 200, from 0 to 100 and from 500 on", r.Beats, r.Flutter)
	}
	for _, tt := range []struct {
		from, to          float64
		overlaps, between bool
	}{{100, 200, true, false}, {101, 499, false, false}, {101, 500, true, true}, {500, 600, true, true}, {501, 600, true, false}} {
		if r.flutterOverlaps(tt.from, tt.to) != tt.overlaps || r.FlutterBetween(tt.from, tt.to) != tt.between {
			t.Errorf("%g to %g: overlaps %t, begins there %t; want %t, %t", tt.from, tt.to, !tt.overlaps, !tt.between, tt.overlaps, tt.between)
		}
	}
}

// TestIntervalErrors: between neighbours that are normal, matched and without a
// detection in between.
func TestIntervalErrors(t *testing.T) {
	const wide = 5 // PVC
	for _, tt := range []struct {
		name  string
		codes map[int64]uint8
		det   []float64
		want  []float64 // ms
	}{
		{"all", nil, []float64{101, 200, 300, 402}, []float64{-10, 0, 20}},
		{"one is missed", nil, []float64{101, 300, 402}, []float64{20}},
		{"one too many", nil, []float64{100, 150, 200, 300, 400}, []float64{0, 0}},
		{"a ventricular beat", map[int64]uint8{200: wide}, []float64{100, 200, 300, 400}, []float64{0}},
	} {
		v := NewView(NewReference(annotations(tt.codes, 100, 200, 300, 400)), tt.det, 100, 1000, 150, 0)
		if !slices.Equal(v.RRErr, tt.want) {
			t.Errorf("%s: errors %v, want %v ms", tt.name, v.RRErr, tt.want)
		}
	}
}

func TestSummaryAndPool(t *testing.T) {
	one := View{TP: 8, FN: 2, FP: 0, Off: []float64{0, 1, 2, 3}, RRErr: []float64{-3, 4}}
	s := one.Summary()
	for _, tt := range []struct {
		name      string
		got, want float64
	}{
		{"beats", float64(s.Beats), 10}, {"Se", float64(s.Se), 0.8}, {"PPV", float64(s.PPV), 1}, {"F1", float64(s.F1), 16. / 18}, {"DER", float64(s.DER), 0.2},
		{"offset", float64(s.Off), 1.5}, {"jitter", float64(s.Jit), math.Sqrt(1.25)},
		{"RR error", float64(s.RRe), 3.5}, {"95 % of them", float64(s.RR95), 3.95}, {"rms", float64(s.RRRms), math.Sqrt(12.5)},
	} {
		if math.Abs(tt.got-tt.want) > 1e-9 {
			t.Errorf("%s = %g, want %g", tt.name, tt.got, tt.want)
		}
	}
	g := Pool([]View{one, {TP: 1, FN: 0, FP: 1, Off: []float64{11}}, {}})
	must.Equal(t, g.TP, 9)
	must.Equal(t, g.FN, 2)
	must.Equal(t, g.FP, 1)
	must.Equal(t, g.Off, 2)
	must.Equal(t, g.AvgPPV, 0.75)
	if math.Abs(float64(g.AvgSe)-0.9) > 1e-9 {
		t.Errorf("average sensitivity = %g, want 0.9", g.AvgSe)
	}
	if math.Abs(float64(g.WorstF1)-2./3) > 1e-9 {
		t.Errorf("worst F1 = %g, want 2/3", g.WorstF1)
	}
	if math.Abs(float64(g.Jit)-1) > 1e-9 { // 1.5, 0.5, 0.5, 1.5 and 0 from their own medians
		t.Errorf("pooled jitter = %g, want 1", g.Jit)
	}
}

func TestRhythm(t *testing.T) {
	r := NewRhythm([]float64{0, 100, 200, 310, 329, 630, 730}, Reference{}, 100) // 190 ms and 3010 ms are none
	hr, sdnn := 60/((1+1+1.1+1)/4), 1000*math.Sqrt((3*0.025*0.025+0.075*0.075)/3)
	if math.Abs(r.HR-hr) > 1e-9 || math.Abs(r.SDNN-sdnn) > 1e-9 || math.Abs(r.RMSSD-1000*math.Sqrt(0.01/2)) > 1e-6 {
		t.Errorf("rhythm = %+v, want %g, 70.7, %g", r, hr, sdnn)
	}
	if r := NewRhythm([]float64{0, 100}, Reference{Flutter: [][2]float64{{50, 60}}}, 100); !math.IsNaN(r.HR) {
		t.Errorf("rhythm in flutter = %+v, want none", r)
	}
}

// TestTable: paced records are in the pooled lines, but not in EC57's own.
func TestTable(t *testing.T) {
	ann := annotations(nil, 36_000*4, 36_000*5)
	recs := []Record{Score("100", ann, []float64{36_000 * 5, 36_000 * 4}, 360, 0, Default()), Score("102", ann, nil, 360, 0, Default())}
	for _, summary := range []bool{false, true} {
		var out bytes.Buffer
		must.OK(t, WriteTable(&out, recs, false, summary))
		for _, tt := range []struct {
			name      string
			beats, tp int
			want      bool
		}{{"100", 2, 2, !summary}, {"G:ec57", 4, 2, true}, {"G:ec57-nop", 2, 2, true}, {"G:full", 4, 2, true}} {
			if line := fmt.Sprintf("\n%-10s %7d %7d ", tt.name, tt.beats, tt.tp); strings.Contains(out.String(), line) != tt.want {
				t.Errorf("summary %t: has %q: %t, want %t\n%s", summary, line, !tt.want, tt.want, out.String())
			}
		}
	}
	r := NewReport(recs)
	must.Equal(t, r.Records["100"].EC57.TP, 2)
	must.Equal(t, r.Records["102"].Full.FN, 2)
	must.Equal(t, r.Records["100"].Detections, 2)
	must.Equal(t, r.Gross["ec57-nop"].Beats, 2)
	must.Equal(t, r.Stats, nil)
}
