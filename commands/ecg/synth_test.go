package ecg

import (
	"path/filepath"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/level"
	"statnet/test/testkit"
)

func TestSynthPatientHasLabelledEctopyAndANight(t *testing.T) {
	level.SkipIfQuick(t)
	truth := func(start string) string {
		dir := t.TempDir()
		mustRun(t, "synth", "--out", filepath.Join(dir, "p"), "--seconds", "1800", "--rate", "100", "--rhythm", "vt", "--start", start)
		return string(testkit.Read(t, dir, "p.csv"))
	}
	day, night := truth("2026-11-20T12:00:00Z"), truth("2026-11-20T02:00:00-10:00") // the same instant
	if v, a := strings.Count(day, ",V\n"), strings.Count(day+night, ",A\n"); v <= 32 || a == 0 {
		t.Errorf("%d ventricular and %d atrial beats, want a run of 32 and isolated beats of both kinds", v, a)
	}
	if d, n := strings.Count(day, "\n"), strings.Count(night, "\n"); n > d*95/100 {
		t.Errorf("%d beats by day and %d at night, want fewer at night", d, n)
	}
}

func TestSynthRefusesAWrongStart(t *testing.T) {
	for want, args := range map[string][]string{
		"--start noon: must be a time": {"--start", "noon"},
		"--record and --start":         {"--start", "2026-11-20T12:00:00Z", "--record", "100"},
	} {
		_, err := run(append([]string{"synth", "--out", filepath.Join(t.TempDir(), "p")}, args...)...)
		if cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), want) {
			t.Errorf("synth %v = %v, want exit code 2 and %q", args, err, want)
		}
	}
}
