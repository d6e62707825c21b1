package demo

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/querier"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func at(t *testing.T, clock string) time.Time {
	t.Helper()
	v, err := time.Parse(time.DateTime, "2026-11-18 "+clock)
	must.OK(t, err)
	return v
}

// TestPlanOfFlags checks the query window and the assignment of patients to
// gateways.
func TestPlanOfFlags(t *testing.T) {
	rr := func(beats int) string {
		var text strings.Builder
		text.WriteString("time_ms,rr_ms\n")
		for i := range beats {
			fmt.Fprintf(&text, "%d,800\n", 800*(i+1))
		}
		return testkit.Write(t, filepath.Join(t.TempDir(), "rr.csv"), text.String())
	}
	hour, empty := rr(4499), rr(0)
	for _, tt := range []struct {
		name, now   string
		f           flags
		from, to    string // of the window
		gateways    []int  // patients of each; nil for 9 on 3
		commitments int
		fail        string
	}{
		{name: "with proofs", now: "12:33:00", f: flags{history: "30m", proofs: true}, from: "12:00:00", to: "12:30:00", commitments: 9 * 6},
		{name: "a second too early", now: "12:32:59", f: flags{history: "30m", proofs: true}, from: "11:55:00", to: "12:25:00", commitments: 9 * 6},
		{name: "whole epochs of the history", now: "12:33:00", f: flags{history: "14m", proofs: true}, from: "12:20:00", to: "12:30:00", commitments: 9 * 2},
		{name: "a kept cluster goes on recording", now: "12:33:00", f: flags{history: "30m", proofs: true, keep: "kept"}, from: "12:00:00", to: "12:30:00", commitments: 9 * 7},
		{name: "without proofs, an hour", now: "12:33:00", f: flags{history: "30m"}, from: "11:30:00", to: "12:30:00", commitments: 9 * 12},
		{name: "one list of intervals goes to three gateways", now: "12:33:00", f: flags{history: "30m", proofs: true, rr: []string{hour}}, from: "11:30:00", to: "12:30:00", gateways: []int{1, 1, 1}, commitments: 3 * 12},
		{name: "four lists", now: "12:33:00", f: flags{history: "30m", proofs: true, rr: []string{hour, hour, hour, hour}}, from: "11:30:00", to: "12:30:00", gateways: []int{2, 1, 1}, commitments: 4 * 12},
		{name: "two lists", now: "12:33:00", f: flags{history: "30m", proofs: true, rr: []string{hour, hour}}, from: "11:30:00", to: "12:30:00", gateways: []int{1, 1}, commitments: 2 * 12},
		{name: "no heartbeats", now: "12:33:00", f: flags{history: "30m", proofs: true, rr: []string{empty}}, fail: "--rr " + empty},
		{name: "no such record", now: "12:33:00", f: flags{history: "30m", proofs: true, records: []string{"absent"}}, fail: "--record absent"},
		{name: "both", now: "12:33:00", f: flags{history: "30m", proofs: true, rr: []string{hour}, records: []string{"100"}}, fail: "--record and --rr"},
		{name: "too short a past", now: "12:33:00", f: flags{history: "9m", proofs: true}, fail: "--history 9m: must be a duration from 10m to 24h"},
		{name: "too long a past", now: "12:33:00", f: flags{history: "25h", proofs: true}, fail: "--history 25h"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			set := Command().Flags()
			set.Lookup("history").Changed = tt.f.history != shortHistory
			p, _, err := tt.f.plan(set, at(t, tt.now))
			if tt.fail != "" {
				if cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), tt.fail) {
					t.Errorf("plan = %v, want exit code 2 and %q", err, tt.fail)
				}
				return
			}
			must.OK(t, err)
			if !p.From.Equal(at(t, tt.from)) || !p.To.Equal(at(t, tt.to)) || p.Commitments != tt.commitments {
				t.Errorf("window %v to %v, %d proofs; want %s to %s, %d", p.From, p.To, p.Commitments, tt.from, tt.to, tt.commitments)
			}
			if p.Spec.Sources == nil {
				t.Error("no patch has a source of heartbeats")
			}
			var patients []int
			for _, list := range p.Spec.PatientsOf {
				patients = append(patients, len(list))
			}
			if !slices.Equal(patients, tt.gateways) || tt.gateways == nil && (p.Spec.Patients != 9 || p.Spec.Gateways != 3) {
				t.Errorf("patients by gateway = %v, %d on %d; want %v", patients, p.Spec.Patients, p.Spec.Gateways, tt.gateways)
			}
		})
	}
}

// TestWindowIsRecordedAtEveryTime: whenever the demo starts and however long its keys take, the
// written sources begin with a window of full length that may be queried. Only the patches of a
// network that outlives the query record later epochs.
func TestWindowIsRecordedAtEveryTime(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		planned, written, to string
		f                    flags
	}{
		{"12:29:59", "12:29:59", "12:25:00", flags{}},
		{"12:30:00", "12:30:00", "12:25:00", flags{}},
		{"12:30:01", "12:30:01", "12:25:00", flags{}},
		{"12:29:59", "12:30:01", "12:25:00", flags{}},
		{"12:32:59", "12:33:00", "12:30:00", flags{}},
		{"12:29:00", "12:49:00", "12:45:00", flags{}},
		{"00:00:00", "00:08:00", "00:05:00", flags{}},
		{"12:29:59", "12:33:00", "12:30:00", flags{dashboard: true}},
		{"12:29:59", "12:33:00", "12:30:00", flags{keep: "kept"}},
	} {
		tt.f.history, tt.f.proofs = "10m", true
		plan, _, err := tt.f.plan(Command().Flags(), at(t, tt.planned))
		must.OK(t, err)
		d := &Demo{Dir: t.TempDir(), Plan: plan, Now: func() time.Time { return at(t, tt.written) }}
		written, err := d.writeCluster(t.Context(), plan.Spec)
		must.OK(t, err)
		to := at(t, tt.to)
		from := to.Add(-10 * time.Minute)
		got, err := querier.Snap(d.Plan.From, d.Plan.To, d.Now())
		if want := (querier.Window{From: from.Unix(), To: to.Unix()}); err != nil || got != want {
			t.Errorf("written at %s: window %v to %v, %v; want 10 minutes to %s", tt.written, d.Plan.From, d.Plan.To, err, tt.to)
		}
		for _, gateway := range written.Of(config.RoleGateway) {
			node, err := config.ReadNode(gateway.File)
			if err != nil || len(node.Patches) != 3 {
				t.Fatalf("%s: %+v, %v; want 3 patches", gateway.ID, node, err)
			}
			for _, p := range node.Patches {
				if s := p.Source; !s.Start.Equal(from) || s.History.Std() != 10*time.Minute || s.Live != (tt.f.dashboard || tt.f.keep != "") {
					t.Errorf("written at %s: %s has the source %+v, want 10 minutes from %v", tt.written, p.Patient, s, from)
				}
			}
		}
	}
}

// TestQueryIsHandedOn checks that the query's flags reach `statnet query`.
func TestQueryIsHandedOn(t *testing.T) {
	for _, tt := range []struct {
		f       flags
		output  cli.Format
		changed string
		want    string
	}{
		{flags{stat: "quantile", sig: "hr", quantile: "0.9", patient: "p-0001", receipt: "/tmp/r.tar"}, cli.JSON, "stat",
			"--stat quantile --signal hr --output json --quantile 0.9 --patient p-0001 --receipt /tmp/r.tar"},
		{flags{stat: "mean", sig: "rr"}, cli.Table, "", "--stat mean --signal rr --output table"},
		{flags{stat: "variance", sig: "rr", dashboard: true}, cli.Table, "", "--stat trend --signal rr --output table --ecg"},
		{flags{stat: "mean", sig: "rr", dashboard: true}, cli.Table, "stat", "--stat mean --signal rr --output table"},
		{flags{stat: "variance", sig: "hr", dashboard: true}, cli.Table, "signal", "--stat variance --signal hr --output table"},
	} {
		set := Command().Flags()
		if tt.changed != "" {
			set.Lookup(tt.changed).Changed = true
		}
		if got, err := tt.f.queryArgs(set, cli.Globals{Output: tt.output}); err != nil || strings.Join(got, " ") != tt.want {
			t.Errorf("query = %q, %v, want %q", got, err, tt.want)
		}
	}
}

// TestPatientsToLookAt: with the dashboard four patients are ill, without it none.
func TestPatientsToLookAt(t *testing.T) {
	for _, dashboard := range []bool{true, false} {
		p, _, err := (&flags{history: "30m", proofs: true, dashboard: dashboard}).plan(Command().Flags(), at(t, "12:33:00"))
		must.OK(t, err)
		var rhythms []string
		for i := range defaultPatients {
			rhythms = append(rhythms, p.Spec.Sources(0, fmt.Sprintf("p-%04d", i+1))[0].Rhythm)
		}
		want := strings.Repeat("ectopy sinus ", 4) + "ectopy "
		if dashboard {
			want = "ectopy sss vt sinus paf sinus off sinus ectopy "
		}
		if got := strings.Join(rhythms, " ") + " "; got != want {
			t.Errorf("dashboard %t: %s", dashboard, got)
		}
	}
}

func TestTheDemoFitsASmallTemporaryFolder(t *testing.T) {
	now := at(t, "12:00:00")
	f := flags{history: "10m"}
	plan, _, err := f.plan(Command().Flags(), now)
	must.OK(t, err)
	d := &Demo{Dir: t.TempDir(), Plan: plan, Now: func() time.Time { return now }}
	written, err := d.writeCluster(t.Context(), plan.Spec)
	must.OK(t, err)
	verifier, err := config.ReadNode(nodeFile(written, "v1"))
	must.OK(t, err)
	must.Equal(t, verifier.Limits.BlobFree, 64<<20)
}

func TestALeadThatComesOffIsNamed(t *testing.T) {
	f := flags{history: shortHistory, records: []string{"../../commands/ecg/testdata/files/lead_comes_off.ecg.gz"}}
	_, _, err := f.plan(Command().Flags(), at(t, "12:33:00"))
	must.OK(t, err)
	must.Contains(t, strings.Join(f.warnings, "\n"), "the file also has column 2 (V1); choose another lead with --column")
}

func TestTheDemoRefusesTheStatisticPatientsBeforeItStarts(t *testing.T) {
	_, progress, err := demo(t.Context(), t, "0", "--stat", "patients")
	must.Equal(t, cli.CodeOf(err), cli.Usage)
	must.Contains(t, err.Error(), "statnet up")
	must.Equal(t, progress, "")
}
