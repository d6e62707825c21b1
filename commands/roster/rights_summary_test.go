package roster

import (
	"strings"
	"testing"
	"unicode/utf8"

	"statnet/internal/cli"
	"statnet/test/level"
	"statnet/test/must"
)

func TestGrantAndRevokeLeadWithASentence(t *testing.T) {
	level.SkipIfQuick(t)
	w := newPolicyLedger(t, treating)
	first, ecg := ids("p-0001"), ids("ecg")
	for _, step := range []struct {
		amendment
		want []string
	}{
		{grantRights(grant{Querier: "dr-b", Cohorts: ids("room-1"), MinCohort: 2}, true),
			[]string{"dr-b gains all statistics of cohort room-1", "dr-b gains all statistics and the trend of p-0001 and p-0002"}},
		{grantRights(grant{Querier: "dr-b", Patients: ids("p-0001 p-0002"), Statistics: ecg}, false), []string{"dr-b gains the ECG of p-0001 and p-0002; strips are stored from now on"}},
		{grantRights(grant{Querier: "dr-a", Patients: first, Statistics: ecg}, false), []string{"dr-a gains the trend and the ECG of p-0001"}},
		{revokeRights(grant{Querier: "dr-b", Statistics: ecg}), []string{"dr-b loses the ECG of p-0001", "dr-b loses the ECG of p-0002; stored strips are deleted"}},
		{revokeRights(grant{Querier: "dr-a", Patients: first, Statistics: ecg}), []string{"dr-a loses the ECG of p-0001; stored strips are deleted"}},
		{revokeRights(grant{Querier: "dr-b", Patients: first, Statistics: ids("mean cv"), Signals: ids("hr")}), []string{"dr-b loses mean and cv (signal hr) of p-0001"}},
		{grantRights(grant{Querier: "dr-a", Cohorts: ids("ward-a"), Statistics: ids("mean"), Signals: ids("rr"), MinCohort: 5}, false),
			[]string{"dr-a neither gains nor loses a right; only the rules or their limits change"}},
		{grantRights(grant{Querier: "dr-a", Cohorts: ids("ward-a"), Statistics: ids("mean"), Purpose: research}, false), []string{"dr-a gains mean of cohort ward-a for research"}},
		{grantRights(grant{Querier: "dr-a", Patients: ids("p-0006"), Statistics: ecg}, false), []string{"dr-a gains the trend and the ECG of p-0006; strips are stored from now on"}},
		{dischargePatient("p-0006", defaultAccess), nil},
		{revokeRights(grant{Querier: "dr-a", Patients: ids("p-0006")}), []string{"dr-a loses mean, the trend and the ECG of former patient p-0006"}},
	} {
		out := w.do(step.amendment)
		must.Equal(t, out.summary, step.want)
		if step.want == nil {
			continue
		}
		var table, csv strings.Builder
		must.OK(t, cli.Print(&table, cli.Table, out, out.rows()))
		must.HasPrefix(t, table.String(), step.want[0]+"\n")
		for line := range strings.Lines(table.String()) {
			if utf8.RuneCountInString(line) > 100 {
				t.Errorf("%s prints the long line %q", step.name, line)
			}
		}
		must.OK(t, cli.Print(&csv, cli.CSV, out, out.rows()))
		for _, change := range out.Changes {
			must.Contains(t, csv.String(), change)
		}
	}
}
