package stat_test

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"math"
	"slices"
	"strconv"
	"testing"

	"statnet/stat"
	"statnet/test/ecgtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// labelled is an epoch of a public recording whose rhythm people have labelled.
type labelled struct {
	database, record string
	sums             stat.Totals
	fibrillation, of float64 // seconds
	ectopic          bool    // one beat in twenty at least
}

func readLabelled(t *testing.T) (out []labelled) {
	t.Helper()
	rows, err := csv.NewReader(bytes.NewReader(testkit.Read(t, ecgtest.File(t, "af", "epochs.csv")))).ReadAll()
	must.OK(t, err)
	column := map[string]int{}
	for i, name := range rows[0] {
		column[name] = i
	}
	for _, row := range rows[1:] {
		n := func(name string) uint64 {
			v, err := strconv.ParseUint(row[column[name]], 10, 64)
			must.OK(t, err)
			return v
		}
		e := labelled{database: row[0], record: row[1], fibrillation: float64(n("af_s")), of: float64(n("labelled_s")),
			ectopic: 20*n("ectopic_beats") >= n("beats"),
			sums:    stat.Totals{N: n("n"), M: n("m"), NIRR: n("nirr"), NN50: n("nn50"), REJ: n("rej"), OBS: n("obs_s")}}
		e.sums.CountRhythm()
		out = append(out, e)
	}
	return out
}

// TestRhythmOfLabelledEpochs checks the rule against the figures in the manual, on the epochs that
// its constants were tuned on. An epoch that cannot be classified counts as missed.
func TestRhythmOfLabelledEpochs(t *testing.T) {
	var found, missed, wrong, quiet, wrongEctopic, quietEctopic float64
	burden := map[string]map[string]*[4]float64{} // irregular, analysable; seconds of fibrillation, of all
	for _, e := range readLabelled(t) {
		irregular := e.sums.Irregular == 1
		switch af := 2*e.fibrillation > e.of; {
		case af && irregular:
			found++
		case af:
			missed++
		case irregular:
			wrong++
		default:
			quiet++
		}
		if 2*e.fibrillation <= e.of && e.ectopic {
			if irregular {
				wrongEctopic++
			} else {
				quietEctopic++
			}
		}
		if burden[e.database] == nil {
			burden[e.database] = map[string]*[4]float64{}
		}
		b := burden[e.database][e.record]
		if b == nil {
			b = new([4]float64)
			burden[e.database][e.record] = b
		}
		for i, v := range []float64{float64(e.sums.Irregular), float64(e.sums.Analysable), e.fibrillation, e.of} {
			b[i] += v
		}
	}
	check := func(what string, got float64, want string) {
		t.Helper()
		if text := fmt.Sprintf("%.1f", 100*got); text != want {
			t.Errorf("%s = %s %%, want %s %%", what, text, want)
		}
	}
	check("sensitivity", found/(found+missed), "96.8")
	check("specificity", quiet/(quiet+wrong), "99.5")
	check("positive predictive value", found/(found+wrong), "98.6")
	check("specificity among ectopic beats", quietEctopic/(quietEctopic+wrongEctopic), "97.0")
	for database, want := range map[string]string{"afdb": "3.5", "ltafdb": "1.6", "mitdb12": "10.9", "nsr2db": "0.0"} {
		var sum float64
		for _, b := range burden[database] {
			sum += math.Abs(b[0]/b[1] - b[2]/b[3])
		}
		check("mean error of the burden in "+database, sum/float64(len(burden[database])), want)
	}
}

// epochOf makes the sums of one epoch that alternates between two intervals.
func epochOf(a, b int32, beats int, observed, rejected uint64) (t stat.Totals) {
	t = totalsOf(0, slices.Repeat([]int32{a, b}, beats)[:beats]...)
	t.OBS, t.REJ = observed, rejected
	t.CountRhythm()
	return t
}

// TestBurden uses one patient with a quiet, an irregular, a short and an empty epoch, and another
// whose irregular epoch has two pauses.
func TestBurden(t *testing.T) {
	var one stat.Totals
	for _, e := range []stat.Totals{epochOf(1210, 1220, 200, 300, 0), epochOf(550, 610, 400, 300, 4), epochOf(550, 610, 400, 149, 0), {OBS: 200}} {
		one.Add(e)
	}
	other := epochOf(700, 900, 300, 300, 2)
	other.Pauses = 2
	sums := openParts(t, [][]stat.Totals{{one}, {other}})
	for _, spec := range []stat.Spec{{Statistic: stat.Burden}, {Statistic: stat.Summary, Rhythm: true}, {Statistic: stat.Arrhythmia, Rhythm: true}} {
		spec.Signal = stat.RR
		sums.Sel = spec.Selection()
		r := compute(t, spec, sums, 1)
		m := r.Value.Object.(stat.Members)
		const observed = 1249_000 // of them 706 s in accepted intervals
		for name, want := range map[string]float64{
			"irregular_burden": 2. / 3, "analysable_seconds": 900, "pauses_over_3s": 2,
			"fast_share": 400 * 550. / observed,           // 540 to 560 ms; 610 ms is not fast
			"slow_share": (200*1215 + 2*3000.) / observed, // both pauses are slow
		} {
			v, ok := m.Get(name)
			if got, _ := v.Value.Float(); !ok || math.Abs(got-want) > 1e-6 {
				t.Errorf("%s: %s = %q, want %f", spec.Statistic, name, v.Value, want)
			}
		}
		if spec.Rhythm = false; spec.Statistic != stat.Burden {
			sums.Sel = spec.Selection()
			if _, ok := compute(t, spec, sums, 1).Value.Object.(stat.Members).Get("irregular_burden"); ok {
				t.Errorf("%s without rhythm has a burden", spec.Statistic)
			}
		}
	}
}
