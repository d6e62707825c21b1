package query

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/wardtest"
)

func TestTheRemedyRepeatsTheCommand(t *testing.T) {
	for _, tt := range []struct {
		cmd   *cobra.Command
		typed []string
		want  string
	}{
		{Command(), []string{"--stat", "variance", "--window=24h", "--config", ""}, "statnet query --stat variance --window 24h"},
		{Command(), []string{"--ecg", "--dry-run=false", "--from", "yesterday 8:00", "--patient", "p-1,p-2", "--patient", "p-3", "--timeout", "90s"},
			"statnet query --dry-run=false --ecg --from 'yesterday 8:00' --patient p-1,p-2 --patient p-3 --timeout 1m30s"},
		{ReportCommand(), []string{"--output", "json", "1f3a"}, "statnet report 1f3a --output json"},
	} {
		var got string
		tt.cmd.RunE = func(cmd *cobra.Command, _ []string) error {
			got = commandLine(cmd)
			return nil
		}
		_, _, err := wardtest.Type(t.Context(), tt.cmd, tt.typed...)
		must.OK(t, err)
		must.Equal(t, got, tt.want)
	}
}

// commandOf calls use with the command and the request of a query's flags.
func commandOf(t *testing.T, typed string, use func(*cobra.Command, querier.Request)) {
	t.Helper()
	cmd := Command()
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		f := flags{timeout: defaultTimeout, window: "24h", signal: "rr"}
		f.stat, _ = cmd.Flags().GetString("stat")
		f.patients, _ = cmd.Flags().GetStringArray("patient")
		f.minCohort, _ = cmd.Flags().GetUint64("min-cohort")
		f.cohort = cohortFlag{cmd.Flag("cohort").Value.String()}
		ask, err := f.parse(time.Date(2027, 1, 9, 12, 0, 0, 0, time.UTC))
		use(cmd, ask)
		return err
	}
	_, _, err := wardtest.Type(t.Context(), cmd, strings.Fields(typed)...)
	must.OK(t, err)
}

func TestTheOperatorGetsACommandThatTheQueriersRulesAllow(t *testing.T) {
	const variance = "--stat variance --window 24h"
	all := []string{"p-1", "p-2", "p-3", "p-4", "p-5"}
	rule := func(purpose string, cohorts, patients []string) config.Rule {
		return config.Rule{Querier: "dr-a", Statistics: []string{"variance", string(stat.Trend)}, Signals: []string{"rr"},
			Cohorts: cohorts, Patients: patients, MinCohort: 3, Grain: config.DefaultGrain, Purpose: purpose}
	}
	naming := func(n int) []config.Rule { return []config.Rule{rule("clinical", []string{"all"}, all[:n])} }
	former := rule("clinical", nil, nil)
	former.Former = []config.FormerPatient{{Patient: "p-9"}}
	for _, tt := range []struct {
		name        string
		rules       []config.Rule
		typed, want string
	}{
		{"she names all", naming(5), variance, variance},
		{"three are unnamed", naming(2), variance, variance},
		{"two are unnamed", naming(3), variance, variance + " --patient p-1,p-2,p-3"},
		{"her flags rule out patients", naming(3), variance + " --cohort all --min-cohort 4", variance + " --patient p-1,p-2,p-3"},
		{"her cohort is too small", []config.Rule{rule("clinical", []string{"two"}, all[:2])}, variance, variance + " --patient p-1,p-2"},
		{"she has no cohort", []config.Rule{rule("clinical", nil, all[:1]), rule("clinical", nil, all[3:])}, variance, variance + " --patient p-4,p-5"},
		{"her patient was discharged", []config.Rule{former}, variance, variance + " --patient p-9"},
		{"a trend finds its patients", naming(3), "--stat trend", "--stat trend"},
		{"a researcher", []config.Rule{rule("research", []string{"all"}, nil)}, variance, variance + " --dry-run"},
		{"another statistic", naming(5), "--stat histogram", ""},
		{"a mistyped patient", naming(5), variance + " --patient p-55", "--stat variance --patient p-55 --window 24h"},
		{"a mistyped cohort", naming(5), variance + " --cohort al", "--stat variance --cohort al --window 24h"},
		{"another's patient", naming(3), variance + " --patient p-5", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := &config.Cluster{Cohorts: []config.Cohort{{ID: "all", Patients: all}, {ID: "two", Patients: all[:2]}}, Policy: tt.rules,
				Gateways: []config.Gateway{{ID: "gw-1", Patients: all}}}
			var got string
			commandOf(t, tt.typed, func(cmd *cobra.Command, ask querier.Request) {
				got = strings.TrimPrefix(commandFor(cmd, ask, c, "dr-a"), "statnet query ")
			})
			must.Equal(t, got, tt.want)
			if got != "" && !strings.Contains(tt.name, "mistyped") {
				commandOf(t, got, func(_ *cobra.Command, ask querier.Request) {
					_, ok := ask.RuleAmong(c, tt.rules)
					must.Equal(t, ok, true)
				})
			}
		})
	}
}

func TestAnOperatorWhoCannotReadTheRosterGetsTheWholeCommand(t *testing.T) {
	w := wardtest.Small(t, provision.Spec{})
	t.Chdir(t.TempDir())
	must.OK(t, os.Symlink(w.Dir, nodeconfig.ClusterDir))
	commandOf(t, "--stat variance --window 24h", func(cmd *cobra.Command, _ querier.Request) {
		must.Equal(t, asFirstQueriers(cmd, ".")[0], "statnet query --stat variance --window 24h --config "+filepath.Join("cluster", "dr-a", "node.yaml"))
		must.Equal(t, asFirstQueriers(cmd, "absent"), []string{"run it on the computer of a querier"})
	})
}
