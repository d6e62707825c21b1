package up

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/roles/node/health"
	"statnet/test/level"
	"statnet/test/must"
)

func TestUpWaitsBrieflyForAFreshReportOfEachFile(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		state     string
		age, want time.Duration
	}{
		"imported":      {"ended", 0, 0},
		"failed":        {"failed: no such file", 0, 0},
		"postponed":     {"postponed: until noon", 0, 0},
		"being read":    {"running", 0, reportDelay},
		"of a past run": {"ended", time.Hour, reportDelay},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, _, err := open(t, options{dir: t.TempDir(), file: studyFile(t, undatedList)})
				must.OK(t, err)
				began, reports := time.Now(), append(reportOf("p-0001", tt.state), reportOf("synthetic", "running")...)
				reports[0].At = began.Add(-tt.age)
				w.awaitReports(t.Context(), w.localNodes(), func() []health.Patch { return reports })
				must.Equal(t, time.Since(began), tt.want)
			})
		})
	}
}

func TestEqualStatesShareALine(t *testing.T) {
	w, _, err := open(t, options{dir: t.TempDir(), file: studyFile(t, undatedList)})
	must.OK(t, err)
	reports := slices.Concat(reportOf("a", "ended: moved"), reportOf("b", "ended: moved; replaced"), reportOf("c", "ended"),
		reportOf("d", "failed: damaged; correct it"), reportOf("e", "postponed: until noon"), reportOf("f", "ended: moved"))
	reports[5].Gateway = "gw-elsewhere"
	must.Equal(t, w.importNotes(reports), []string{"gw-1: patients a, b: moved", "gw-1: patient b: replaced",
		"warning: gw-1: patient d: failed: damaged; correct it", "gw-1: patient e: postponed: until noon"})
	must.Equal(t, caughtUpText(reports), "The gateways have caught up, except with the files of d, e.")
	must.Equal(t, caughtUpText(reports[:3]), "The gateways have caught up.")
}
