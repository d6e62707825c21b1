package query

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/queriertest"
)

func TestPatientsIsRefusedBeforeItCanUseUpACohort(t *testing.T) {
	now := time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)
	good := flags{stat: "patients", signal: "rr", window: "24h", timeout: defaultTimeout, report: "x.html"}
	ask, err := good.parse(now)
	must.OK(t, err)
	must.Equal(t, ask.Spec, stat.Spec{Statistic: stat.Patients, Signal: stat.RR})

	for want, change := range map[string]func(*flags){
		"give --cohort instead": func(f *flags) { f.patients = []string{"p-0001"} },
		"has no FHIR bundle":    func(f *flags) { f.report = "x.JSON" },
		"defined on rr only":    func(f *flags) { f.signal = "hr" },
	} {
		f := good
		change(&f)
		_, err := f.parse(now)
		queriertest.CheckError(t, err, cli.Usage, want)
	}
}

func TestADryRunPrintsWhatItWouldUseUp(t *testing.T) {
	must.Contains(t, fmt.Sprint(planRows(Plan{UsesUp: "these 10 patients"}, cli.Table).Cells), "[uses up these 10 patients]")
	must.Lacks(t, fmt.Sprint(planRows(Plan{}, cli.Table).Cells), "uses up")
}

func TestTheTypedFlagsMakeTheSameCommand(t *testing.T) {
	cmd := Command()
	must.OK(t, cmd.ParseFlags([]string{"--cohort", "af", "--stat", "patients", "--dry-run", "--reverify", "--with-key=false", "--report", "my study.csv", "--timeout", "5m"}))
	must.Equal(t, strings.Join(typedFlags(cmd.Flags(), "dry-run"), " "), "--stat patients --cohort af --report 'my study.csv' --reverify --timeout 5m --with-key=false")
}
