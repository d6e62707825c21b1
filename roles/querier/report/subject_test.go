package report

import (
	"io"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
)

func TestEveryFormatNamesTheSubject(t *testing.T) {
	in := inputOf(t, stat.Spec{Statistic: stat.Variance, Signal: stat.RR})
	in.Output.Gateways.Excluded = nil
	in.Output.NoteUnrecorded()
	table, exact := printedAs(t, cli.Table, in.Output), printedAs(t, cli.CSV, in.Output)
	must.Contains(t, table, "4 of 6 patients (cohort ward-a)\n")
	must.Contains(t, exact, "patients,4\n", "time,1234 ms\ncohort,ward-a\neligible patients,6\nnote,4 of 6 patients were recorded\n")
	must.Equal(t, strings.Count(table+exact, "4 of 6"), 2)
	must.Contains(t, printedAs(t, cli.YAML, in.Output), "\ncohort: ward-a\neligible_patients: 6\n")
	must.Contains(t, document(t, in.WriteCSV), "status,checked,,\ncohort,ward-a,,\n", "4 of 6 patients were recorded")

	named := strings.Fields("p-1 p-2 p-3 p-4 p-5 p-6 p-7 p-8")
	in.setPatients(named...)
	for _, format := range []cli.Format{cli.Table, cli.JSON, cli.CSV} {
		must.Contains(t, printedAs(t, format, in.Output), named...)
	}
	must.Contains(t, document(t, in.WriteCSV), "named patients,"+strings.Join(named, " "))
	must.Contains(t, document(t, in.WriteHTML), strings.Join(named, ", "))
}

func TestWhenAResultCountsItsUnrecordedPatients(t *testing.T) {
	for name, tt := range map[string]struct {
		change    func(*Output)
		row, note string
	}{
		"fewer":        {func(*Output) {}, "20 of 29 patients (cohort all)", "20 of 29 patients were recorded"},
		"all":          {func(o *Output) { o.Eligible = 20 }, "20 (cohort all)", ""},
		"hidden":       {func(o *Output) { o.Patients = stat.Cell{Below: 10} }, "<10 (cohort all)", ""},
		"partial":      {func(o *Output) { o.Partial = &Shortfall{} }, "20 (cohort all)", ""},
		"suppressed":   {func(o *Output) { o.LeftOut = &LeftOut{} }, "20 (cohort all)", ""},
		"no answer":    {func(o *Output) { o.Gateways.Excluded = []Excluded{{Reason: "no_answer"}} }, "20 (cohort all)", ""},
		"a trend":      {func(o *Output) { o.Statistic = stat.Trend }, "20 of 29 patients", "20 of 29 patients were recorded"},
		"hidden hours": {func(o *Output) { o.Statistic, o.Patients = stat.Series, stat.Cell{} }, "0 (cohort all)", ""},
		"a series": {func(o *Output) { o.Statistic = stat.Series },
			"20 of 29 patients in the fullest hour (cohort all)", "20 of 29 patients were recorded in the fullest hour"},
		"named": {func(o *Output) { o.Subject, o.Patients.Count = Subject{Named: []string{"a", "b"}, Eligible: 2}, 1 },
			"1 of 2 patients (named: a, b)", "1 of 2 patients was recorded"},
	} {
		t.Run(name, func(t *testing.T) {
			o := Output{Cohort: "all", Eligible: 29, Patients: stat.Cell{Count: 20}}
			tt.change(&o)
			o.NoteUnrecorded()
			must.Equal(t, describePatients(o), tt.row)
			must.Equal(t, strings.Join(o.Notes, "; "), tt.note)
		})
	}
}

func TestEveryFormatCountsTheLaterMembers(t *testing.T) {
	for later, want := range map[int]int{0: 0, 4: 1} {
		in := inputOf(t, stat.Spec{Statistic: stat.Variance, Signal: stat.RR})
		in.Output.NoteLaterMembers(later)
		all := []string{document(t, in.WriteCSV), document(t, in.WriteHTML), document(t, func(w io.Writer) error { return in.WriteFHIR(w, "") })}
		for _, format := range []cli.Format{cli.Table, cli.CSV, cli.JSON, cli.YAML} {
			all = append(all, printedAs(t, format, in.Output))
		}
		for _, text := range all {
			must.Equal(t, strings.Count(text, "joined it after"), want)
			must.Equal(t, strings.Count(text, "4 present members"), want)
		}
	}
}
