package stat_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"statnet/stat"
)

// specs lists one spec of every kind.
func specs() (out []stat.Spec) {
	for _, s := range stat.Statistics() {
		for _, signal := range []stat.Signal{stat.RR, stat.HR} {
			spec := stat.Spec{Statistic: s, Signal: signal}
			if s == stat.Quantile {
				spec.QuantilePPM = 900_000
			}
			if s == stat.Profile {
				spec.Cells = 0b1011
			}
			if spec.Validate() == nil && s != stat.Trend { // which opens no sum
				out = append(out, spec)
			}
		}
	}
	return out
}

func TestSpecsSurviveTheWire(t *testing.T) {
	all := append(specs(), stat.Spec{Statistic: stat.Histogram, Signal: stat.HR, Bins: 16},
		stat.Spec{Statistic: stat.Quantile, Signal: stat.RR, QuantilePPM: 1},
		stat.Spec{Statistic: stat.Quantile, Signal: stat.RR, QuantilePPM: 999_999},
		stat.Spec{Statistic: stat.Summary, Signal: stat.RR, Rhythm: true}, stat.Spec{Statistic: stat.Arrhythmia, Signal: stat.RR, Rhythm: true},
		stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Rhythm: true, Cells: 1<<stat.NumCells - 1},
		stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Cells: 0b1011, Closed: true}, stat.Spec{Statistic: stat.StdDev, Signal: stat.HR, Undivided: true},
		stat.Spec{Statistic: stat.Trend, Signal: stat.RR}, stat.Spec{Statistic: stat.Trend, Signal: stat.RR, ECG: true})
	if len(all) != 18+12+10 {
		t.Errorf("%d queries, want 18 of rr, 12 of hr and 10", len(all))
	}
	for _, spec := range all {
		got, err := stat.ParseSpec(string(spec.Statistic), spec.Params())
		if err != nil || got != spec {
			t.Errorf("ParseSpec(%s, %s) = %+v, %v", spec.Statistic, spec.Params(), got, err)
		}
	}
	written := stat.Spec{Statistic: stat.Histogram, Signal: stat.RR, Bins: 64}
	if got := string(written.Params()); got != "v1 rr" {
		t.Errorf("parameters with the default number of bins = %q, want them left out", got)
	}
}

func TestParseSpecRefuses(t *testing.T) {
	for _, tt := range []struct{ statistic, params, why string }{
		{"mean", "", "no parameters"},
		{"mean", "v1", "no signal"},
		{"mean", "v2 rr", "another version"},
		{"mean", "v1 rr ", "trailing space"},
		{"mean", "v1  rr", "two spaces"},
		{"mean", "v1 RR", "another case"},
		{"mean", "v1 rr\n", "line end"},
		{"mean", "v1 rr x=1", "unknown parameter"},
		{"mean", "v1 rr quantile=500000", "parameter of another statistic"},
		{"mode", "v1 rr", "unknown statistic"},
		{"", "v1 rr", "no statistic"},
		{"rmssd", "v1 hr", "differences of rates"},
		{"quantile", "v1 rr", "no quantile"},
		{"quantile", "v1 rr quantile=0", "zero"},
		{"quantile", "v1 rr quantile=1000000", "one"},
		{"quantile", "v1 rr quantile=0900000", "leading zero"},
		{"quantile", "v1 rr quantile=+900000", "sign"},
		{"quantile", "v1 rr quantile=900000 quantile=900000", "twice"},
		{"quantile", "v1 rr quantile=4294967297", "beyond 32 bits"},
		{"histogram", "v1 rr bins=1", "one bin"},
		{"histogram", "v1 rr bins=65", "too many bins"},
		{"histogram", "v1 rr bins=64", "default written out"},
		{"histogram", "v1 rr bins=0", "zero written out"},
		{"histogram", "v1 rr bins", "no value"},
		{"mean", "v1 rr" + strings.Repeat(" ", 100), "too long"},
	} {
		if spec, err := stat.ParseSpec(tt.statistic, []byte(tt.params)); !errors.Is(err, stat.ErrSpec) {
			t.Errorf("%s: ParseSpec(%q, %q) = %+v, %v, want ErrSpec", tt.why, tt.statistic, tt.params, spec, err)
		}
	}
}

func TestValidateNamesEveryProblem(t *testing.T) {
	err := stat.Spec{Statistic: "mode", Signal: "bp", QuantilePPM: 1, Bins: 1}.Validate()
	for _, want := range []string{"statistic", "signal", "quantile", "bins", "try mean"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Validate = %v, want it to name %s", err, want)
		}
	}
}

func FuzzParseSpec(f *testing.F) {
	for _, spec := range specs() {
		f.Add(string(spec.Statistic), spec.Params())
	}
	f.Fuzz(func(t *testing.T, statistic string, params []byte) {
		spec, err := stat.ParseSpec(statistic, params)
		if err != nil {
			return
		}
		if string(spec.Statistic) != statistic || !bytes.Equal(spec.Params(), params) {
			t.Errorf("accepted %q %q, canonical is %q %q", statistic, params, spec.Statistic, spec.Params())
		}
		if (spec.Selection().Validate() != nil) != (spec.Statistic == stat.Trend) {
			t.Errorf("accepted query %+v has no selection", spec)
		}
	})
}
