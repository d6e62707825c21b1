package setup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestFilesThatGrantPatientsAndPooledStatistics(t *testing.T) {
	const advice = "A pooled result uses up its time for --stat patients. To compare groups, grant only patients.\n"
	const nodes = "name: study.example\nhost: 127.0.0.1\nqueriers: [{id: res}]\ngateways: [{id: gw-1, patients: [a, b]}]\n"
	rule := func(statistics, cohort string) string {
		return "  - {querier: res, statistics: [" + statistics + "], signals: [rr], cohorts: [" + cohort + "], min_cohort: 10, purpose: research}\n"
	}
	for name, tt := range map[string]struct {
		rules   string
		code    cli.Code
		advices int
	}{
		"only patients":   {rule("patients", "x, y"), cli.OK, 0},
		"only pooled":     {rule("mean", "x") + rule("variance", "y"), cli.OK, 1},
		"other patients":  {rule("patients", "x") + rule("mean", "y"), cli.OK, 1},
		"the combination": {rule("patients", "x") + rule("mean", "x"), cli.Usage, 0},
	} {
		t.Run(name, func(t *testing.T) {
			dir, policy := t.TempDir(), "version: 1\ncohorts: [{id: x, patients: [a]}, {id: y, patients: [b]}]\npolicy:\n"+tt.rules
			ward := testkit.Write(t, filepath.Join(dir, "ward.yaml"), policy+nodes)
			for _, file := range []string{ward, testkit.Write(t, filepath.Join(dir, "policy.yaml"), policy)} {
				_, stderr, err := run(t, "config", "validate", file)
				must.Equal(t, cli.CodeOf(err), tt.code)
				must.Equal(t, strings.Count(stderr, advice), tt.advices)
			}
			_, _, err := run(t, "init", "-f", ward, filepath.Join(dir, "cluster"))
			must.Equal(t, cli.CodeOf(err), tt.code)
			_, err = os.Stat(filepath.Join(dir, "cluster"))
			must.Equal(t, err == nil, tt.code == cli.OK)
		})
	}
}
