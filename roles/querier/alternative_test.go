package querier

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/node/health"
	"statnet/roles/querier/failure"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

// careRule returns a rule that grants dr-a the mean for care, with further keys.
func careRule(subject, limits string) string {
	return fmt.Sprintf("{querier: dr-a, statistics: [mean], signals: [rr], purpose: clinical, min_cohort: 3, %s%s}", subject, limits)
}

// requestIn returns the request of the command with which an error's advice ends. It keeps the
// window of typed unless the command has --from and --to.
func requestIn(t *testing.T, err error, typed Request) Request {
	t.Helper()
	_, command, found := strings.Cut(nextOf(err), ": statnet query ")
	must.Equal(t, found, true)
	ask := Request{Spec: typed.Spec, From: typed.From, To: typed.To, Timeout: typed.Timeout}
	for flag := range slices.Chunk(strings.Fields(command), 2) {
		var err error
		switch flag[0] {
		case "--patient":
			ask.Patients = strings.Split(flag[1], ",")
		case "--cohort":
			ask.Cohort = flag[1]
		case "--min-cohort":
			_, err = fmt.Sscan(flag[1], &ask.MinCohort)
		case "--from":
			ask.From, err = time.Parse(time.RFC3339, flag[1])
		case "--to":
			ask.To, err = time.Parse(time.RFC3339, flag[1])
		}
		must.OK(t, err)
	}
	return ask
}

// checkAllowed checks that the policy and disclosure control allow a request.
func (r *research) checkAllowed(t *testing.T, ask Request) {
	t.Helper()
	f, err := r.q.Preview(t.Context(), ask)
	must.OK(t, err)
	must.Equal(t, f.planned != nil, true)
}

func TestARefusedDoctorGetsTheCommandForHerPatients(t *testing.T) {
	const typed = "statnet query --stat mean --config 'my node.yaml' --window 1h"
	small := careRule("cohorts: [study], patients: [p-0011]", "")
	ten := strings.ReplaceAll(patientIDs(10), " ", "")
	for _, tt := range []struct {
		name    string
		rules   []string
		cohort  string
		minimum uint64
		code    cli.Code
		want    string
	}{
		{name: "her largest rule", rules: []string{small, careRule("patients: ["+ten+"]", "")}, code: cli.Refused,
			want: "query 10 patients of yours by name: " + typed + " --patient " + ten},
		{name: "a minimum that they meet stays", rules: []string{small, careRule("patients: ["+ten+"]", "")}, minimum: 10, code: cli.Refused,
			want: "query 10 patients of yours by name: " + typed + " --min-cohort 10 --patient " + ten},
		{name: "a larger minimum goes", rules: []string{small, careRule("patients: ["+ten+"]", "")}, minimum: 11, code: cli.Refused,
			want: "query 10 patients of yours by name, without --min-cohort: " + typed + " --patient " + ten},
		{name: "only members of the cohort that she gave", cohort: "few", code: cli.Refused,
			rules: []string{careRule("cohorts: [few], patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006, p-0007, p-0008, p-0012]", "")},
			want:  "query 8 patients of yours by name: " + typed + " --patient " + strings.ReplaceAll(patientIDs(8), " ", "")},
		{name: "no cohort, and the largest rule has another grain", code: cli.Usage,
			rules: []string{careRule("patients: ["+ten+"]", ", grain: 1d"), careRule("patients: [p-0011]", "")},
			want:  "query 1 patient of yours by name: " + typed + " --patient p-0011"},
		{name: "she names them for another statistic", code: cli.Refused,
			rules: []string{careRule("cohorts: [study]", ""), strings.Replace(careRule("patients: ["+patientIDs(11)+"]", ""), "mean", "course", 1)},
			want:  "your rules allow no query by name of this statistic and window either; query a cohort with more patients of other doctors, or ask an operator for permission"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := newResearch(t, fsmtest.Options{}, tt.rules...)
			ask := r.request(stat.Mean, tt.cohort, 1)
			ask.MinCohort, r.q.Flags = tt.minimum, failure.Flags{"--stat mean", "--config 'my node.yaml'", "--window 1h"}
			if tt.cohort != "" {
				r.q.Flags = append(r.q.Flags, "--cohort "+tt.cohort)
			}
			if tt.minimum != 0 {
				r.q.Flags = append(r.q.Flags, fmt.Sprint("--min-cohort ", tt.minimum))
			}
			_, err := r.run(t, ask)
			checkError(t, err, tt.code, "next:  "+tt.want+"\n")
			if !strings.Contains(tt.want, typed) {
				return
			}
			r.q.Flags = slices.Delete(r.q.Flags, 1, 2) // requestIn knows no quotes
			_, err = r.run(t, ask)
			r.checkAllowed(t, requestIn(t, err, ask))
			_, err = r.q.DryRun(t.Context(), ask, false)
			checkError(t, err, tt.code, " --dry-run\n")
		})
	}
}

func TestAWindowBeforeTheProofsGetsItsProvenPart(t *testing.T) {
	r := newResearch(t, fsmtest.Options{}, careRule("cohorts: [study], patients: ["+patientIDs(12)+"]", ""))
	ask := r.request(stat.Mean, "", 2)
	from := ask.From.Add(10 * time.Minute)
	r.Change(func(l *fsmtest.Ledger) {
		l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: bytes.Repeat([]byte{7}, 32), System: record.ProofAllIntervals, From: uint64(from.Unix())}))
		l.KeepCommitments(nil)
		l.Keygen()
	})
	r.q.Flags = failure.Flags{"--stat mean", "--window 2h"}
	_, err := r.run(t, ask)
	checkError(t, err, cli.Refused, "P9", "query from the start of the proofs: statnet query --stat mean "+strings.Join(failure.WindowFlags(from, ask.To), " "))
	r.checkAllowed(t, requestIn(t, err, ask))
}

func TestAWindowWithoutAStudysFilesGetsTheirTime(t *testing.T) {
	const ofAnother = "{querier: dr-b, statistics: [mean], signals: [rr], cohorts: [study], min_cohort: 10, purpose: research}"
	const moved, warning = "a study moves a file that is old or has no date", "a result restricts later ones"
	namesAll, namesNone := careRule("cohorts: [study], patients: ["+patientIDs(12)+"]", ""), careRule("cohorts: [study]", "")
	for _, tt := range []struct {
		name                  string
		rules                 []string
		hours                 time.Duration // of the typed window
		isLive, isAdvised     bool
		hasReports, isAudited bool
	}{
		{name: "a doctor gets the dates in her reports", rules: []string{namesAll, ofAnother}, hours: 1, hasReports: true, isAdvised: true},
		{name: "any other querier gets the study's window", rules: []string{namesNone, ofAnother}, hours: 1, isAdvised: true, isAudited: true},
		{name: "the window has the files", rules: []string{namesAll, ofAnother}, hours: 72, hasReports: true},
		{name: "the patches are live", rules: []string{namesNone, ofAnother}, hours: 1, isLive: true},
		{name: "no rule is for research", rules: []string{namesAll}, hours: 1, hasReports: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := newResearch(t, fsmtest.Options{}, tt.rules...)
			ask := r.request(stat.Mean, "", tt.hours)
			start := ask.To.Add(-48 * time.Hour)
			r.q.Flags = failure.Flags{"--stat mean", "--window 1h"}
			r.answer = func(id record.Hash, answers map[string]*record.Answer) {
				for gateway, a := range answers {
					answers[gateway] = &record.Answer{QueryID: id, HomeServer: a.HomeServer, Outcome: record.DeclinedNoData}
				}
			}
			r.q.Patches = func(context.Context) (reports []health.Patch) {
				for i, patient := range r.q.membersOf("study") {
					from := start.Add(time.Duration(i) * time.Minute)
					if tt.hasReports {
						reports = append(reports, health.Patch{Patient: patient, ImportFrom: from, ImportTo: from.Add(30 * time.Minute)})
					}
				}
				return reports
			}
			r.q.ServerDetail = func(context.Context, string) (map[string]string, error) {
				detail := map[string]string{}
				for _, g := range r.q.Cluster.Gateways {
					detail[wire.ProtocolKnown+" "+g.ID] = "1"
					if tt.isLive {
						detail[wire.LivePrefix+g.ID] = "1"
					}
				}
				return detail, nil
			}
			_, err := r.run(t, ask)
			checkError(t, err, cli.Unavailable, "have no heartbeats in this window")
			must.ContainsIf(t, textOf(err), moved, tt.isAdvised)
			must.ContainsIf(t, nextOf(err), warning, tt.isAudited)
			if !tt.isAdvised {
				return
			}
			next := requestIn(t, err, ask)
			r.checkAllowed(t, next)
			want := stat.Period{From: start, To: start.Add(45 * time.Minute)}
			if !tt.hasReports {
				want = stat.Period{From: r.q.Created.Add(-7*24*time.Hour - 5*time.Minute).Truncate(time.Hour), To: r.Now().Add(-EpochDelay).Truncate(time.Hour)}
			}
			must.Equal(t, failure.WindowFlags(next.From, next.To), failure.WindowFlags(want.From, want.To))
		})
	}
}

func TestTheExampleOfAnAllowedQueryKeepsTheNode(t *testing.T) {
	r := newResearch(t, fsmtest.Options{}, careRule("cohorts: [study]", ""))
	r.q.Flags = failure.Flags{"--stat variance", "--config dr-a/node.yaml", "--window 1h"}
	_, err := r.run(t, r.request(stat.Variance, "", 1))
	checkError(t, err, cli.Refused, "--purpose clinical --config dr-a/node.yaml --cohort study;")
}
