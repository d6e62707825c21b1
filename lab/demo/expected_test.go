package demo

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"statnet/lab/radio/patch"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/program"
	"statnet/test/wardtest"
)

// TestCompare checks that a result fails if its mean or its number of intervals
// is too far from the simulation.
func TestCompare(t *testing.T) {
	for _, tt := range []struct {
		name       string
		count, sum string
		says, fail string
	}{
		{"exact", "1000", "800000", "0.0000 % off", ""},
		{"at the edge", "1000", "800800", "0.1000 % off", ""},
		{"mean beyond", "1000", "801000", "0.1250 % off", "mean RR interval is 0.125 % off"},
		{"few intervals, right mean", "100", "80000", "0.0000 % off", "number of intervals 90.0 %"},
		{"a few missing", "990", "792000", "0.0000 % off", ""},
		{"hidden", `"<3"`, `"<3"`, "releases no sum", ""},
		{"absent", "null", "null", "releases no sum", ""},
		{"none", "0", "0", "releases no sum", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var a resultSums
			must.OK(t, json.Unmarshal(fmt.Appendf(nil, `{"count":%s,"sum":%s,"more":1}`, tt.count, tt.sum), &a))
			d := &Demo{Radio: &Radio{}}
			said := d.sayings()
			err := d.checkAgainstTruth(a, 800, 1000)
			if !strings.Contains(said.String(), tt.says) {
				t.Errorf("said %q, want %q", said.String(), tt.says)
			}
			if (err != nil) != (tt.fail != "") || err != nil && !strings.Contains(err.Error(), tt.fail) {
				t.Errorf("judge = %v, want %q", err, tt.fail)
			}
		})
	}
}

// TestRadioWindow checks that the window ends with the epoch in which the
// minimum recording time is reached.
func TestRadioWindow(t *testing.T) {
	for _, tt := range []struct {
		since    string
		listen   time.Duration
		from, to string
	}{
		{"12:00:00", time.Minute, "12:00:00", "12:05:00"},
		{"12:03:59", time.Minute, "12:00:00", "12:05:00"},
		{"12:04:00", time.Minute, "12:00:00", "12:05:00"},
		{"12:04:01", time.Minute, "12:00:00", "12:10:00"},
		{"12:04:59", 10 * time.Minute, "12:00:00", "12:15:00"},
	} {
		r := &Radio{Kind: patch.Statnet, Listen: tt.listen}
		from, to := r.window(at(t, tt.since))
		if !from.Equal(at(t, tt.from)) || !to.Equal(at(t, tt.to)) {
			t.Errorf("heard since %s for %v: %v to %v, want %s to %s", tt.since, tt.listen, from, to, tt.from, tt.to)
		}
	}
}

// TestSecondDoctor checks that the second querier may query two cohorts that
// differ by one patient but no named patient, and that the demo prints the
// results or the cause of a failure.
func TestSecondDoctor(t *testing.T) {
	level.SkipIfQuick(t)
	for as, want := range map[string]string{
		"0": "all: mean heart rate 70.6/min, 9 patients|all but p-0009: mean heart rate 70.7/min, 6 patients|Left out: 2 patients.|differ by 3 patients together",
		"6": "all: no result: refused",
	} {
		t.Setenv(program.ActsAs, as)
		spec := provision.Spec{Gateways: defaultGateways, Patients: defaultPatients}
		addSecondQuerier(&spec)
		w := wardtest.Small(t, spec).Written
		if rules := w.Cluster.Rules(secondQuerier); len(rules) != 1 || len(rules[0].Patients) > 0 || len(rules[0].Cohorts) != 2 {
			t.Errorf("she may ask %+v", rules)
		}
		if c, _ := w.Cluster.Cohort(allBut); len(c.Patients) != defaultPatients-1 || strings.Contains(strings.Join(c.Patients, " "), target) {
			t.Errorf("%s is %v", allBut, c.Patients)
		}
		d := &Demo{Binary: os.Args[0], Plan: Synthetic(time.Hour, false, time.Unix(1_795_000_200, 0))}
		said := d.sayings()
		d.runDifferencingAttack(t.Context(), w)
		for part := range strings.SplitSeq(want, "|") {
			if !strings.Contains(said.String(), part) {
				t.Errorf("exit code %s: said %q, want %q in it", as, said.String(), part)
			}
		}
	}
}
