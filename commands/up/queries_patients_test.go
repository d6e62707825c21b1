package up

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

const (
	patientsRule = "{querier: res, statistics: [patients], signals: [rr], cohorts: [all], min_cohort: 10, purpose: research}"
	tenAndTwo    = "\ncohorts: [{id: all, patients: " + twelve + "}, {id: x, patients: [a, b, c, d, e, f, g, h, i, j]}, {id: y, patients: [k, l]}]"
)

func TestAQueryOfPatientsIsPrintedForEachCohort(t *testing.T) {
	level.SkipIfQuick(t)
	on := func(cohorts string) string {
		return "[" + strings.Replace(patientsRule, "[all]", cohorts, 1) + "]" + tenAndTwo
	}
	const startsAt, all, x = "kind: rr, file: l.txt, start: ", "res: patients --cohort all", "res: patients --cohort x"
	for name, tt := range map[string]struct {
		minute       int
		policy, last string
		want         []string
	}{
		"undated files":  {2, on("[all]"), "", []string{all}},
		"a small cohort": {50, on("[x, y]"), "", []string{x}},
		"two cohorts":    {50, on("[x, all]"), "", []string{x, all}},
		"a live patch":   {50, on("[all]"), "kind: synth, live: true", []string{all}},
		"years apart":    {50, on("[all]"), startsAt + "2019-01-01T08:20:00Z", []string{all}},
		"a doctor who names nobody": {50, "[{querier: dr, statistics: [patients], signals: [rr], cohorts: [all], min_cohort: 3, grain: 5m, purpose: clinical}, " + patientsRule + "]", "",
			[]string{all}},
	} {
		t.Run(name, func(t *testing.T) {
			testkit.At(t, pastNoon(tt.minute), func(t *testing.T) {
				must.Equal(t, printed(t, createStudy(t, tt.policy, tt.last), pastNoon(tt.minute)), tt.want)
			})
		})
	}
}

func TestOnlyANewClusterIsRefusedForACombination(t *testing.T) {
	combined := "queriers: [{id: res}]\ngateways: [{id: gw-1, patients: " + twelve + "}]\npolicy: [" + patientsRule + ", " + researchRule + "]\n"
	o := options{dir: t.TempDir(), file: homeFile(t, combined), proofs: config.CeremonyManual}
	_, _, err := open(t, o)
	must.Equal(t, cli.CodeOf(err), cli.Usage)
	must.Contains(t, err.Error(), "grants the statistic patients and pooled statistics")
	must.Equal(t, exists(filepath.Join(o.dir, nodeconfig.ClusterDir)), false)

	text := string(testkit.Read(t, o.file))
	testkit.Write(t, o.file, strings.Replace(text, ", "+researchRule, "", 1))
	_, _, err = open(t, o)
	must.OK(t, err)
	testkit.Write(t, o.file, text)
	_, said, err := open(t, o)
	must.OK(t, err)
	must.Contains(t, said, "is ignored")
}

func foundedStudy(rules string) string {
	return "version: 1\nname: study.example\nverifiers: [{id: v1, host: 127.0.0.1}]\nservers: [{id: s1, host: 127.0.0.1}]\noperators: [{id: op-1, host: 127.0.0.1}]\n" +
		"queriers: [{id: res}]\ngateways: [{id: gw-1, patients: " + twelve + "}]\npolicy: [" + rules + "]" + tenAndTwo + "\n"
}

func TestAFoundingIsRefusedForACombination(t *testing.T) {
	file := testkit.Write(t, filepath.Join(t.TempDir(), "study.yaml"), foundedStudy(patientsRule+", "+researchRule))
	must.Contains(t, fmt.Sprint(found(t.Context(), options{dir: t.TempDir(), file: file}, quiet())), "grants the statistic patients and pooled statistics")
}

func TestAFoundedClusterPrintsItsQueriesOfPatients(t *testing.T) {
	w, err := config.ParseWard("study.yaml", []byte(foundedStudy(strings.Replace(patientsRule, "[all]", "[x, y]", 1))))
	must.OK(t, err)
	must.Equal(t, FoundedQueries(w, w.Cluster(func(string, string) config.Hex { return nil }), "res", pastNoon(50)),
		[]string{"query --stat patients --cohort x"})
}

func TestPooledResearchGetsTheAdviceOnce(t *testing.T) {
	level.SkipIfQuick(t)
	for policy, want := range map[string]int{"[" + researchRule + ", " + researchRule + "]": 1, "[" + patientsRule + ", " + clinicalRule + "]": 0} {
		w, _, err := open(t, createStudy(t, policy, ""))
		must.OK(t, err)
		r, err := openRoster(w)
		must.OK(t, err)
		must.Equal(t, strings.Count(readyText(w, r, ""), "To compare groups, grant only patients."), want)
		r.close()
	}
}
