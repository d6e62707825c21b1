package up

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

const (
	patientsRule = "{querier: res, statistics: [patients], signals: [rr], cohorts: [all], min_cohort: 10, purpose: research}"
	tenAndTwo    = "\ncohorts: [{id: all, patients: " + twelve + "}, {id: x, patients: [a, b, c, d, e, f, g, h, i, j]}, {id: y, patients: [k, l]}]"
)

func TestAQueryOfPatientsIsPrintedForEachCohort(t *testing.T) {
	on := func(cohorts string) string {
		return "[" + strings.Replace(patientsRule, "[all]", cohorts, 1) + "]" + tenAndTwo
	}
	const startsAt, all = "kind: rr, file: l.txt, start: ", "res: patients --cohort all --min-cohort 12"
	const x = "res: patients --cohort x --min-cohort 10 --from 11:00 --to 12:00"
	for name, tt := range map[string]struct {
		minute       int
		policy, last string
		want         []string
	}{
		"at 2 past":      {2, on("[all]"), "", []string{all + " --from 10:00 --to 11:00"}},
		"at 10 past":     {10, on("[all]"), "", []string{all + " --from 11:00 --to 12:00"}},
		"a small cohort": {50, on("[x, y]"), "", []string{"No query below has the recording of k, l", x}},
		"cohorts that overlap": {50, on("[x, all]"), "", []string{
			"The cohorts all and x share patients, so --stat patients answers only the one that is queried first.", x, all + " --from 11:00 --to 12:00"}},
		"a live patch": {50, on("[all]"), "kind: synth, live: true", []string{"res: patients --cohort all --min-cohort 11 --from 11:00 --to 12:00"}},
		"years apart":  {50, on("[x]"), startsAt + "2019-01-01T08:20:00Z", []string{"No query below has the recording of l, k", x}},
		"an open hour": {50, on("[all]"), startsAt + "2026-11-20T12:10:00Z", []string{
			"Wait until 13:05 with --stat patients, because its window has not ended, and a patient is in only one such result.", all + " --from 11:00 --to 13:00"}},
		"a doctor who names nobody": {50, "[{querier: dr, statistics: [patients], signals: [rr], cohorts: [all], min_cohort: 3, grain: 5m, purpose: clinical}, " + patientsRule + "]", "",
			[]string{all + " --from 11:00 --to 12:00"}},
	} {
		t.Run(name, func(t *testing.T) {
			testkit.At(t, pastNoon(tt.minute), func(t *testing.T) {
				must.Equal(t, printed(t, createStudy(t, tt.policy, tt.last), pastNoon(tt.minute)), tt.want)
			})
		})
	}
}

// studyOnLedger returns a study of 22 recordings in one hour, in which dr-a may query the statistic patients of
// the cohorts x and y, which are disjoint, and of the cohort xy.
func studyOnLedger(t *testing.T, o fsmtest.Options) (*fsmtest.Ledger, study) {
	o.Gateways, o.Patients = 2, 11
	l := fsmtest.Keyed(t, o)
	all := l.Cluster.Cohorts[0].Patients
	l.Must("operator/op-1", l.Policy(fmt.Sprintf("version: 1\ncohorts: [{id: x, patients: [%s]}, {id: y, patients: [%s]}, {id: xy, patients: [%[1]s, %[2]s]}]\n"+
		"policy: [{querier: dr-a, statistics: [patients], signals: [rr], cohorts: [x, y, xy], min_cohort: 10, purpose: research, max_repeats: 2},\n"+
		"  {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [x], min_cohort: 10, purpose: research}]\n", strings.Join(all[:11], ", "), strings.Join(all[11:], ", "))))
	s := study{state: l.State, recordings: catalogue{}, now: l.NowMS / 1000}
	for _, p := range all {
		s.recordings[p] = recording{span: record.Span{From: s.now/hour*hour - 5*hour, To: s.now/hour*hour - 4*hour}}
	}
	return l, s
}

// printedPatients returns the cautions about the queries of dr-a, and the cohort, minimum and hours of each.
func printedPatients(s study) (cautions string, queries []string) {
	all := s.patientsQueries(s.state.Cluster().Rules("dr-a"))
	for _, q := range all {
		if !q.isOmitted {
			queries = append(queries, fmt.Sprintf("%s %d %dh", q.cohort, q.size, (q.window.To-q.window.From)/hour))
		}
	}
	return strings.Join(s.cautions(all), "\n"), queries
}

// queryX releases a statistic of cohort x for two hours.
func queryX(l *fsmtest.Ledger, statistic stat.Statistic, from uint64) {
	q := l.QueryRecord()
	q.Cohort, q.PolicyLeaf = "x", l.State.Policy().Leaf
	q.Statistic, q.Params, q.Purpose = string(statistic), stat.Spec{Statistic: statistic, Signal: stat.RR}.Params(), "research"
	q.From, q.To, q.MinCohort = from, from+2*hour, 10
	l.State.SetSubject(fsmtest.Doctor, q)
	l.Run(q)
}

func TestTheLimitOfRepeatsIsNamedWithTheFirstResult(t *testing.T) {
	l, s := studyOnLedger(t, fsmtest.Options{})
	for range 2 {
		queryX(l, stat.Patients, s.recordings["p-0001"].span.From-hour)
	}
	cautions, queries := printedPatients(s)
	must.Equal(t, queries, []string{"y 11 1h"})
	must.Contains(t, cautions, fmt.Sprintf("Cohort x gets no query of dr-a with --stat patients, because the result of query %x has counted its patients, "+
		"and the policy does not allow the repeat.", l.State.ReleasedQueries(0)[0].ID[:8]))
}

func TestAnEarlierResultIsRepeatedOrNamed(t *testing.T) {
	const noX, noXY = "Cohort x gets no query", "Cohort xy gets no query"
	for name, tt := range map[string]struct {
		statistic      stat.Statistic
		hoursBefore    uint64 // the recordings, at which the earlier window of two hours begins
		cautions, want []string
	}{
		"counted":               {stat.Patients, 1, []string{"Cohort x is in the result", noXY}, []string{"x 10 2h", "y 11 1h"}},
		"pooled":                {stat.Mean, 1, []string{noX, noXY}, []string{"y 11 1h"}},
		"pooled at other times": {stat.Mean, 2, []string{"x and xy share", "xy and y share"}, []string{"x 11 1h", "y 11 1h", "xy 22 1h"}},
	} {
		t.Run(name, func(t *testing.T) {
			l, s := studyOnLedger(t, fsmtest.Options{})
			queryX(l, tt.statistic, s.recordings["p-0001"].span.From-tt.hoursBefore*hour)
			cautions, queries := printedPatients(s)
			must.Equal(t, queries, tt.want)
			must.Contains(t, cautions, tt.cautions...)
			must.Equal(t, strings.Count(cautions, "\n"), 1)
		})
	}
}

func TestOlderKeysAreNamedOnce(t *testing.T) {
	_, s := studyOnLedger(t, fsmtest.Options{Proofs: true, ProofSystem: record.ProofRhythm})
	cautions, queries := printedPatients(s)
	must.Equal(t, len(queries), 0)
	must.Contains(t, cautions, "statnet ceremony run")
	must.Lacks(t, cautions, "\n")
}

func TestAnOmittedQueryIsNotPrinted(t *testing.T) {
	w, _, err := open(t, createStudy(t, "["+patientsRule+"]", ""))
	must.OK(t, err)
	r, err := openRoster(w)
	must.OK(t, err)
	defer r.close()
	commands := w.nextCommands(r.operator.Cluster, map[string][]query{"res": {{cohort: "x"}, {cohort: "y", isOmitted: true}}})
	must.Equal(t, strings.Count(strings.Join(commands, "\n"), "query --stat"), 1)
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
		[]string{"query --stat patients --cohort x --min-cohort 10 --from 2026-11-13T12:00:00Z --to 2026-11-20T12:00:00Z"})
}

func TestPooledResearchGetsTheAdviceOnce(t *testing.T) {
	for policy, want := range map[string]int{"[" + researchRule + ", " + researchRule + "]": 1, "[" + patientsRule + ", " + clinicalRule + "]": 0} {
		w, _, err := open(t, createStudy(t, policy, ""))
		must.OK(t, err)
		r, err := openRoster(w)
		must.OK(t, err)
		must.Equal(t, strings.Count(readyText(w, r, ""), "To compare groups, grant only patients."), want)
		r.close()
	}
}
