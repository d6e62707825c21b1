package querier

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/querier/explain"
	"statnet/roles/querier/failure"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// researchRule lets dr-a query the cohorts of [newResearch]. The ledger, unlike the tools, allows both statistics.
const researchRule = "{querier: dr-a, statistics: [patients, mean], signals: [rr], cohorts: [study, most, few], min_cohort: 10, purpose: research, max_repeats: 300}"

// research is a cluster with twelve patients on three gateways, whose verifiers apply disclosure control.
type research struct {
	*provenCluster
	q      *Querier
	absent []record.Pseudonym // without data
	answer func(id record.Hash, answers map[string]*record.Answer)
}

func patientIDs(n int) string {
	var ids []string
	for i := range n {
		ids = append(ids, fmt.Sprintf("p-%04d", i+1))
	}
	return strings.Join(ids, ", ")
}

func newResearch(t *testing.T, o fsmtest.Options, rules ...string) *research {
	t.Helper()
	o.Patients = 4
	l := fsmtest.New(t, o)
	r := &research{provenCluster: &provenCluster{world: fsmtest.NewReal(l)}}
	l.Must("operator/op-1", l.Policy(fmt.Sprintf("version: 1\ncohorts: [{id: study, patients: [%s]}, {id: most, patients: [%s]}, {id: few, patients: [%s]}]\npolicy: [%s]\n",
		patientIDs(12), patientIDs(11), patientIDs(9), strings.Join(rules, ", "))))
	l.Cut(20)
	if o.Proofs {
		r.commit(l.LastEpoch() - 5)
	}
	r.fakeCluster, r.q = fakeClusterOf(t, l)
	r.Blobs, r.q.Proofs = r.world.Blobs, acceptingKeys
	r.OnQuery = func(id record.Hash) { r.Change(func(*fsmtest.Ledger) { r.settle(t, id) }) }
	return r
}

// settle plays the gateways, the verifiers and the servers.
func (r *research) settle(t *testing.T, id record.Hash) {
	l, answers := r.L, map[string]*record.Answer{}
	for _, g := range l.Query(id).Asked {
		answers[g] = l.AnswerWithout(id, g, record.CauseErased, r.absent...)
	}
	if r.answer != nil {
		r.answer(id, answers)
	}
	list := l.RepliesOf(id, answers)
	taken, planner := l.Taken(id, list), disclosure.NewPlanner(l.Index)
	if outcome := disclosure.ExpectedOutcome(taken); !outcome.Opened() {
		r.ends(id, outcome, record.Hash{}, list)
		return
	}
	for _, released := range l.State.ReleasedQueries(0) {
		must.OK(t, planner.Load(r.Blobs[released.ListDigest()]))
	}
	near, ok, err := planner.MayDecrypt(l.State, taken, nil)
	must.OK(t, err)
	if !ok {
		r.ends(id, record.OutcomeTooClose, near, list)
		return
	}
	to, err := r.world.HE.ParseQuerierBlob(1, r.Blobs[taken.Record.QuerierKey])
	must.OK(t, err)
	r.world.Play(id, to, func(gateway string) []uint16 {
		var slots []stat.Totals
		for i := range answers[gateway].AllPatients() {
			slots = append(slots, variedEpoch(600+100*int32(i)))
		}
		values, err := stat.Encode(slots, StoredQuery{Record: taken.Record}.Spec().Selection())
		must.OK(t, err)
		return values[:]
	})
	r.Hold(r.Blobs[l.Query(id).LatestTally().List])
}

// request asks for a statistic of a cohort, for the last whole hours.
func (r *research) request(s stat.Statistic, cohort string, hours time.Duration) Request {
	ask := Request{Spec: stat.Spec{Statistic: s, Signal: stat.RR}, Cohort: cohort, Timeout: time.Minute}
	ask.To = r.Now().Truncate(time.Hour)
	ask.From = ask.To.Add(-hours * time.Hour)
	return ask
}

func (r *research) run(t *testing.T, ask Request) (*Result, error) {
	r.q.Ledger = r.Follower(t)
	return r.q.Run(t.Context(), ask)
}

func (r *research) mustRun(t *testing.T, ask Request) *Result {
	t.Helper()
	a, err := r.run(t, ask)
	if err != nil {
		t.Fatal(textOf(err))
	}
	return a
}

func (r *research) refuses(t *testing.T, ask Request, words ...string) (text string) {
	t.Helper()
	_, err := r.run(t, ask)
	checkError(t, err, cli.Refused, words...)
	var said strings.Builder
	cli.Report(&said, explain.Error(err))
	return said.String()
}

func (r *research) dryRun(t *testing.T, ask Request) (*Forecast, error) {
	r.q.Ledger = r.Follower(t)
	return r.q.DryRun(t.Context(), ask, false)
}

func withAndWithoutProofs(t *testing.T, test func(*testing.T, *research)) {
	for name, proofs := range level.Cases(t, map[string]bool{"proofs=false": false, "proofs=true": true}, "proofs=true") {
		t.Run(name, func(t *testing.T) { test(t, newResearch(t, fsmtest.Options{Proofs: proofs}, researchRule)) })
	}
}

func TestAResultOfPatientsRulesOutASmallCellAndAllowsItsRepeat(t *testing.T) {
	withAndWithoutProofs(t, func(t *testing.T, r *research) {
		ask := r.request(stat.Patients, "study", 1)
		f, err := r.dryRun(t, ask)
		must.OK(t, err)
		must.Contains(t, f.UsesUp, "these 12 patients", "outside this window can never be added")
		must.Contains(t, strings.Join(f.Warnings, "\n"), "study and most exclude each other")

		first := r.mustRun(t, ask)
		rec, id := first.Query.Record, shortID(first.Query.ID)
		must.Equal(t, rec.MinCohort, 12)
		must.Equal(t, rec.Purpose, "research")
		must.Equal(t, string(rec.Params), "v1 rr")
		must.Equal(t, first.Result.Patients.Count, 12)
		must.Contains(t, printedAs(t, cli.Table, r.q.output(first)), "\nused up ", " these 12 patients, for good")

		most, cell := r.request(stat.Patients, "most", 1), "too few patients in a cell: 1, and each needs 10"
		r.refuses(t, most, "overlaps query "+id, cell, "statnet report "+id)
		_, err = r.dryRun(t, most)
		checkError(t, err, cli.Refused, "overlaps query "+id, cell)
		_, err = r.q.DryRun(t.Context(), most, true)
		checkError(t, err, cli.Refused, "overlaps query "+id, cell)
		if longer := r.request(stat.Patients, "study", 2); !first.Proven {
			const window = "--from 2026-11-18T10:00:00Z --to 2026-11-18T11:00:00Z\n"
			r.refuses(t, longer, "in another window", window)
			_, err = r.dryRun(t, longer)
			checkError(t, err, cli.Refused, "overlaps query "+id, window)
		}
		text := r.refuses(t, r.request(stat.Mean, "study", 1), "has used up this time", "next:  query a window outside Wed 18 Nov 2026, 10:00 to 11:00 UTC")
		must.Lacks(t, text, "repeat")
		for _, sent := range r.Taken {
			must.Equal(t, len(sent.Without), 0)
		}

		f, err = r.dryRun(t, ask)
		must.OK(t, err)
		must.Contains(t, f.UsesUp, "nothing more", id)
		must.Equal(t, r.mustRun(t, ask).Result.PerPatient, first.Result.PerPatient)
	})
}

func TestAPooledResultIsInTheWayOfPatients(t *testing.T) {
	level.SkipIfQuick(t)
	withAndWithoutProofs(t, func(t *testing.T, r *research) {
		pooled := r.mustRun(t, r.request(stat.Mean, "study", 1))
		ask := r.request(stat.Patients, "study", 2)
		text := r.refuses(t, ask, "(mean) contains some of this time",
			"next:  query a window outside Wed 18 Nov 2026, 10:00 to 11:00 UTC that has ended and has every recording that you need")
		must.Lacks(t, text, "repeat")
		f, err := r.dryRun(t, ask)
		must.Equal(t, err != nil, pooled.Proven)
		must.Contains(t, textOf(err)+strings.Join(f.Warnings, ""), shortID(pooled.Query.ID))
	})
}

func TestAPooledResultSaysWhichTimePatientsHasUsedUp(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{}, researchRule)
	earlier := r.mustRun(t, r.request(stat.Patients, "study", 1)).Query
	rec := *earlier.Record
	rec.Statistic, rec.Without = "mean", gapsOf(&rec, earlier.Patients[0])
	note := r.q.describeSuppression(&rec, plannedEpochs{100, 70, hexOf(earlier.ID)}, false)
	must.Contains(t, note.Text, "is used up")
	must.Equal(t, note.Open(), "")
}

func TestARepeatWithOtherRecordingsIsRefused(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{}, researchRule)
	ask := r.request(stat.Patients, "study", 1)
	first := r.mustRun(t, ask)
	r.L.Worn = func(_ record.Pseudonym, epoch uint64) bool { return epoch%2 == 0 }
	text := r.refuses(t, ask, "with other recordings", "statnet report "+shortID(first.Query.ID))
	must.Lacks(t, text, "statnet query")
}

func TestAMemberWithoutDataNamesTheCommandThatWorks(t *testing.T) {
	level.SkipIfQuick(t)
	for _, s := range []stat.Statistic{stat.Patients, stat.Mean} {
		r := newResearch(t, fsmtest.Options{}, researchRule)
		ask := bare(s, "study")
		r.q.Flags = failure.Flags{"--stat " + string(s), "--cohort study", "--output json"}
		r.absent = []record.Pseudonym{pseudonymOf("p-0001"), pseudonymOf("p-0005"), pseudonymOf("p-0009")}
		must.Lacks(t, r.refuses(t, ask, "the policy's minimum of 10 rules out"), "statnet query")
		r.refuses(t, bare(s, "few"), "only 9 patients", "the policy's minimum of 10 rules out")
		r.absent = r.absent[:1]
		r.refuses(t, ask, "only 11 patients with data, and the query requires 12", "p-0001", "nothing was used up",
			": statnet query --stat "+string(s)+" --cohort study --output json --min-cohort 11\n")
		ask.MinCohort = 11
		r.mustRun(t, ask)
	}
}

func TestAPooledRefusalNamesTheSmallCell(t *testing.T) {
	level.SkipIfQuick(t)
	withAndWithoutProofs(t, func(t *testing.T, r *research) {
		id := shortID(r.mustRun(t, bare(stat.Mean, "most")).Query.ID)
		r.refuses(t, bare(stat.Mean, "study"), "overlaps query "+id, "in a cell: 1,")
		_, err := r.dryRun(t, bare(stat.Mean, "study"))
		checkError(t, err, cli.Refused, "overlaps query "+id, "in a cell: 1,")
	})
}

func TestAWithdrawalAfterAResultLeavesNoCommand(t *testing.T) {
	level.SkipIfQuick(t)
	for _, s := range []stat.Statistic{stat.Patients, stat.Mean} {
		r := newResearch(t, fsmtest.Options{}, researchRule)
		id := shortID(r.mustRun(t, bare(s, "study")).Query.ID)
		r.absent = []record.Pseudonym{pseudonymOf("p-0001")}
		must.Lacks(t, r.refuses(t, bare(s, "study"), "no query of this cohort can have a result", "in a cell: 1,", "statnet report "+id), "--min-cohort")
	}
}

func TestResearchAdvisesNoMinimumWhileAGatewayIsAwaited(t *testing.T) {
	level.SkipIfQuick(t)
	for _, s := range []stat.Statistic{stat.Patients, stat.Mean} {
		r := newResearch(t, fsmtest.Options{}, researchRule)
		for _, tt := range []struct {
			outcome record.AnswerOutcome
			flags   failure.Flags
			code    cli.Code
			want    string
		}{
			{record.DeclinedWindow, failure.Flags{"--cohort study", "--window 1h"}, cli.Refused, "--dry-run shows how): statnet query --cohort study\n"},
			{record.DeclinedWindow, failure.Flags{"--cohort study"}, cli.Refused, "query again from Wed 18 Nov, 12:03 on"},
			{record.DeclinedImporting, failure.Flags{"--cohort study"}, cli.Unavailable, "counts from Wed 18 Nov, 12:03 on"},
		} {
			r.q.Flags, r.answer = tt.flags, func(id record.Hash, answers map[string]*record.Answer) {
				answers[gw1] = &record.Answer{QueryID: id, HomeServer: answers[gw1].HomeServer, Outcome: tt.outcome}
			}
			ask := bare(s, "study")
			if len(tt.flags) > 1 {
				ask = r.request(s, "study", 1)
			}
			_, err := r.run(t, ask)
			checkError(t, err, tt.code, tt.want, "nothing was used up")
			must.Lacks(t, nextOf(err), "--min-cohort")
		}
	}
}

func TestAQueryThatWasTalliedWithoutAResultPrintsItsRepeat(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{}, researchRule)
	settle := r.OnQuery
	r.OnQuery = func(id record.Hash) {
		r.Change(func(l *fsmtest.Ledger) {
			r.Settle(id, l.Replies(id, l.Gateways...))
			r.ends(id, record.OutcomeShareMissing, record.Hash{}, nil)
		})
	}
	const window = "--from 2026-11-18T10:00:00Z --to 2026-11-18T11:00:00Z"
	r.q.Flags = failure.Flags{"--stat patients", "--window 1h", "--cohort study"}
	_, err := r.run(t, r.request(stat.Patients, "study", 1))
	checkError(t, err, cli.Unavailable, "has used up", "statnet query --stat patients --cohort study "+window+"\n")

	r.OnQuery, r.q.Flags = settle, failure.Flags{"--cohort most"}
	text := r.refuses(t, r.request(stat.Patients, "most", 1), "tallied without a result", "statnet query "+window+" --stat patients --cohort study --min-cohort 12\n")
	must.Lacks(t, text, "your result of")
	r.mustRun(t, r.request(stat.Patients, "study", 1))
}

func TestPatientsWithErasedTimeIsPartial(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{}, researchRule)
	r.CatchUp(t, r.q.Ledger)
	ask := r.request(stat.Patients, "study", 1)
	ask.MinCohort = 11
	p, err := r.q.newDraft(ask, r.q.anyServer())
	must.OK(t, err)
	key, _ := r.L.State.CurrentKey()
	p.record.KeyLeaf, p.record.QuerierKey = key.ActiveLeaf, record.Hash{1}
	id := r.L.Ask(p.record)
	answers := queriertest.HonestAnswers(r.L, id, r.L.Gateways...)
	answers[gw1] = r.L.AnswerWithout(id, gw1, record.CauseErased, pseudonymOf("p-0001"))
	list := r.L.Tally(id, answers, record.Hash{1}, record.Hash{2})
	query := r.L.Query(id)
	must.OK(t, query.LoadAnswers(list))

	a := &Result{Query: query, Window: p.window, Ask: ask, Report: &receipt.Report{Query: query}}
	a.Result, err = computeResult(ask.Spec, stat.Sums{Sel: ask.Spec.Selection(), Figures: stat.FigureSums{Observed: 11}}, query)
	must.OK(t, err)
	r.q.assessResult(t.Context(), a)
	must.Equal(t, a.Partial(), true)
	must.Contains(t, printedAs(t, cli.Table, r.q.output(a)), "Partial result: lacks 1 of 12 patients", "erased", "leaves out 1 member", "these 11 patients")
	must.Contains(t, printedAs(t, cli.CSV, r.q.output(a)), ",checked,true,")
}

func TestAVerifiersRefusalsOfPatientsAreToldApart(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{Proofs: true}, researchRule)
	l := r.L
	l.Cut(60 * 60_000)
	var samples []*record.Sample
	for _, g := range l.Gateways {
		own := l.Own(g)
		if g == gw1 {
			own = own[1:]
		}
		samples = append(samples, l.SampleOf(g, l.LastEpoch()-3, own...))
	}
	r.Change(func(*fsmtest.Ledger) { l.Batch(l.Gateways, samples...); l.Cut(20) })
	r.HoldBatches()
	ask := r.request(stat.Patients, "study", 1)
	_, err := r.dryRun(t, ask)
	checkError(t, err, cli.Refused, "only 11 patients with data, and the query requires 12", "may still be importing")
	must.Lacks(t, nextOf(err), "--min-cohort")
	r.refuses(t, ask, "only 11 patients with data, and the query requires 12", "--min-cohort 11\n")
	must.Equal(t, r.Taken[0].MinCohort, 12)

	p, err := r.q.newDraft(ask, r.q.anyServer())
	must.OK(t, err)
	err = r.q.planError(t.Context(), p.record, &fsm.Refusal{Code: fsm.PolicyRule, Rule: "P3", Text: "too few of the patients are unknown to a reader"})
	checkError(t, err, cli.Refused, "nothing was used up", "next:  query a cohort with more patients")
}

func TestPatientsNamesTheGatewayThatItAwaits(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{}, researchRule)
	const gateway = "gateway/gw-2"
	for want, change := range map[string]func(record.Hash, map[string]*record.Answer){
		"gw-2 is silent": func(_ record.Hash, answers map[string]*record.Answer) { delete(answers, gateway) },
		"gw-2 is still importing": func(id record.Hash, answers map[string]*record.Answer) {
			answers[gateway] = &record.Answer{QueryID: id, HomeServer: answers[gateway].HomeServer, Outcome: record.DeclinedImporting}
		},
		"gw-2 has not committed": func(id record.Hash, answers map[string]*record.Answer) {
			answers[gateway] = r.L.AnswerWithout(id, gateway, record.CauseNotCommitted, r.L.Own(gateway)[0])
		},
	} {
		r.answer, r.Taken = change, nil
		_, err := r.run(t, r.request(stat.Patients, "study", 1))
		checkError(t, err, cli.Unavailable, want, "nothing was used up", "next:  repeat the query when")
		must.ContainsIf(t, nextOf(err), "an import has failed", want == "gw-2 has not committed")
		must.Equal(t, len(r.Taken), 1)
	}
	r.answer = nil
	r.mustRun(t, r.request(stat.Patients, "study", 1))
}

func TestOldProofKeysNameTheCeremony(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{Proofs: true, ProofSystem: record.ProofRhythm}, researchRule)
	r.refuses(t, r.request(stat.Patients, "study", 1), "next:  ask an operator to run: statnet ceremony run DIR")
}

func TestAMovedPatientWouldCountTwice(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	ward := queriertest.TreatAll(l)
	ward.Cut(30 * 60_000)
	ward.Place("p-0001", "gw-2")
	l.Must("operator/op-1", l.Policy(strings.ReplaceAll(ward.Document(), "mean,", "patients,")))
	ward.Cut(30 * 60_000)
	_, q := fakeClusterOf(t, l)
	ask := lastHour(q)
	ask.Spec.Statistic = stat.Patients
	_, err := q.Run(t.Context(), ask)
	checkError(t, err, cli.Refused, "query a window that ends by 2026-", "next:  query a window within one stay")
}

func TestAClinicalQueryOfPatientsNeedsTheirNames(t *testing.T) {
	level.SkipIfQuick(t)
	const clinical = "{querier: dr-a, statistics: [patients], signals: [rr], cohorts: [study], min_cohort: 3, purpose: clinical"
	r := newResearch(t, fsmtest.Options{}, clinical+"}")
	ask := r.request(stat.Patients, "study", 1)
	r.refuses(t, ask, "next:  ask an operator to run: statnet policy grant dr-a --patient "+strings.ReplaceAll(patientIDs(12), " ", "")+" --stat patients")

	r = newResearch(t, fsmtest.Options{}, clinical+", patients: ["+patientIDs(12)+"]}")
	f, err := r.dryRun(t, ask)
	must.OK(t, err)
	must.Contains(t, f.UsesUp, "nothing, because the result would be individual-level")
	must.Lacks(t, printedAs(t, cli.JSON, r.q.output(r.mustRun(t, ask))), "used up")
}

func TestAdviceCombinesNoExclusiveGrants(t *testing.T) {
	level.SkipIfQuick(t)
	rule := func(querier, statistic, rest string) string {
		return fmt.Sprintf("{querier: %s, statistics: [%s], signals: [rr], cohorts: [most], min_cohort: 10, %s}", querier, statistic, rest)
	}
	for name, tt := range map[string]struct {
		rule    string
		asked   stat.Statistic
		want    string
		mayHave bool
	}{
		"pooled beside patients":  {rule("dr-a", "patients", "purpose: research"), stat.Variance, "--stat patients --signal rr --purpose research --cohort most --dry-run", false},
		"patients beside pooled":  {rule("dr-a", "mean", "purpose: research"), stat.Patients, "to dr-a, which excludes --stat patients on cohort study; revoking it frees no time", false},
		"beside another's grant":  {rule("dr-b", "mean", "purpose: clinical"), stat.Patients, "revoke the grant of pooled statistics to dr-b", false},
		"beside an exempt doctor": {rule("dr-b", "mean", "purpose: clinical, patients: ["+patientIDs(11)+"]"), stat.Patients, "--stat patients --signal rr --purpose research", true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newResearch(t, fsmtest.Options{}, tt.rule)
			_, err := r.run(t, r.request(tt.asked, "study", 1))
			var said strings.Builder
			cli.Report(&said, explain.Error(err))
			must.Contains(t, said.String(), tt.want)
			must.ContainsIf(t, said.String(), "statnet policy grant", tt.mayHave)
		})
	}
}

func TestAnAuditorCatchesFalseFiguresOfPatients(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{Proofs: true}, researchRule)
	ask := r.request(stat.Patients, "study", 1)
	ask.WithBlobs, ask.WithKey = true, true
	honest := r.mustRun(t, ask).ReceiptWithKey
	lines, err := signAndAudit(t, r.q, honest)
	must.OK(t, err)
	must.Contains(t, lines, "result: patients of rr has the figures of 12 patients in result.json, for cohort study")
	for _, member := range []string{"mean", "sd", "count", "n"} {
		forged := *honest
		forged.Result = regexp.MustCompile(`"`+member+`": [0-9.]+`).ReplaceAll(honest.Result, []byte(`"`+member+`": 7`))
		_, err := signAndAudit(t, r.q, &forged)
		f, ok := receipt.AsFailure(err)
		must.Equal(t, ok, true)
		must.Equal(t, f.Item, "per_patient")
	}
	forged := *honest
	forged.Result = regexp.MustCompile(`"low": [0-9.]+`).ReplaceAll(honest.Result, []byte(`"low": 7`))
	lines, _ = signAndAudit(t, r.q, &forged)
	must.Lacks(t, lines, "has the figures of")
}

func TestPatientsInPureBigeminyAreCounted(t *testing.T) {
	query, _ := queriertest.RunQuery(fsmtest.Keyed(t, fsmtest.Options{}))
	spec := stat.Spec{Statistic: stat.Patients, Signal: stat.RR}
	result, err := computeResult(spec, stat.Sums{Sel: spec.Selection(), Figures: stat.FigureSums{Observed: 5}}, query)
	must.OK(t, err)
	must.Equal(t, result.Patients.Count, 5) // the ledger names six
}

func TestPatientsIsNotRepeatedForALaterWindow(t *testing.T) {
	k := StoredQuery{Record: &record.Query{Statistic: "patients", Params: []byte("v1 rr"), Cohort: "study"}}
	_, err := k.Repeat(time.Hour, time.UnixMilli(fsmtest.StartMS))
	must.Contains(t, fmt.Sprint(err), "can use up its patients")
}

func TestADryRunOfPatientsPromisesNoResultWithoutCommitments(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{Proofs: true}, researchRule)
	r.HoldBatches()
	ask := r.request(stat.Patients, "study", 1)
	f, err := r.dryRun(t, ask)
	must.OK(t, err)
	must.Equal(t, f.Unknown, unknownLate)
	must.Equal(t, f.Partial, nil)

	ask.Spec.Statistic = stat.Mean
	f, err = r.dryRun(t, ask)
	must.OK(t, err)
	must.Contains(t, f.Partial.String(), "Partial result")
	must.Equal(t, f.UsesUp, "the time of this result for --stat patients")
}

// p-0012 has left the cohort after the window, and p-0001 is a present member without data.
func TestAFormerMemberDoesNotStandInForAPresentOne(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{}, researchRule)
	ask := r.request(stat.Patients, "study", 1)
	r.Change(func(l *fsmtest.Ledger) {
		l.Must("operator/op-1", l.Policy(fmt.Sprintf("version: 1\ncohorts: [{id: study, patients: [%s]}, {id: most, patients: [%s]}, {id: few, patients: [%s]}]\npolicy: [%s]\n",
			patientIDs(11), patientIDs(11), patientIDs(9), researchRule)))
		l.Cut(20)
	})
	r.q.Cluster = r.L.State.Cluster()
	r.absent = []record.Pseudonym{pseudonymOf("p-0001")}
	var outcome record.Outcome
	r.answer = func(id record.Hash, answers map[string]*record.Answer) {
		outcome = r.L.Taken(id, r.L.RepliesOf(id, answers)).ExpectedOutcome()
	}
	_, err := r.run(t, ask)
	must.Equal(t, errors.Is(err, failure.ErrNoResult), true)
	must.Equal(t, outcome, record.OutcomeCohortTooSmall)
}

func nextOf(err error) string {
	worded, _ := errors.AsType[*cli.Error](explain.Error(err))
	return worded.Next
}

func TestAnAuditedWindowOfPatientsIsNotShortened(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{}, strings.Replace(researchRule, "}", ", grain: 1h}", 1))
	whole := r.request(stat.Patients, "study", 2) // 9:00 to 11:00
	for want, tt := range map[string]struct{ from, to time.Duration }{
		"repeat the query at 18 Nov 2026 13:03 UTC or later: --from 2026-11-18T09:00:00Z --to 2026-11-18T13:00:00Z":           {0, 2 * time.Hour},
		"query the enclosing window at 18 Nov 2026 12:03 UTC or later: --from 2026-11-18T09:00:00Z --to 2026-11-18T12:00:00Z": {0, time.Second},
		"query the enclosing window: --from 2026-11-18T09:00:00Z --to 2026-11-18T11:00:00Z":                                   {0, -time.Minute},
		"query the enclosing window: --from 2026-11-18T08:00:00Z --to 2026-11-18T11:00:00Z":                                   {-5 * time.Minute, 0},
	} {
		ask := whole
		ask.From, ask.To = ask.From.Add(tt.from), ask.To.Add(tt.to)
		_, err := r.run(t, ask)
		checkError(t, err, cli.Usage, "could never be added")
		must.Contains(t, nextOf(err), "leave out the window", want)
		_, err = r.dryRun(t, ask)
		checkError(t, err, cli.Usage, want)

		ask.Spec.Statistic = stat.Mean
		_, err = r.dryRun(t, ask)
		must.OK(t, err)
	}
	lastDay := whole
	lastDay.From, lastDay.To = r.Now().Add(-24*time.Hour), r.Now()
	_, err := r.run(t, lastDay)
	checkError(t, err, cli.Usage, "could never be added", "query the enclosing window")
	must.Equal(t, len(r.Taken), 0)
}

func TestAnAuditedQueryOfPatientsNamesOneOfSeveralCohorts(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{}, researchRule)
	_, err := r.run(t, r.request(stat.Patients, "", 1))
	checkError(t, err, cli.Usage, "--cohort: required", "few most study")
	_, err = r.dryRun(t, r.request(stat.Mean, "", 1))
	must.OK(t, err)
	r = newResearch(t, fsmtest.Options{}, strings.Replace(researchRule, ", most, few", "", 1))
	r.mustRun(t, r.request(stat.Patients, "", 1))
}

func TestPatientsStatesTheLeastAndTheMostRecordedTime(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{}, researchRule)
	r.L.Worn = func(p record.Pseudonym, epoch uint64) bool { return p != pseudonymOf("p-0001") || epoch%12 != 3 }
	text := printedAs(t, cli.Table, r.q.output(r.mustRun(t, r.request(stat.Patients, "study", 1))))
	must.Contains(t, text, "\nrecorded ", " 0 h 55 min to 1 h 00 min per patient")
}

func TestARepeatWithoutAWindowCountsForMaxRepeats(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{Proofs: true}, strings.Replace(researchRule, "max_repeats: 300", "max_repeats: 1", 1))
	open := "statnet report " + shortID(r.mustRun(t, bare(stat.Patients, "study")).Query.ID)
	r.pass(2 * time.Hour)
	r.refuses(t, bare(stat.Patients, "study"), "P6: ", open)
}

func TestAGatewayThatDeclinesARepeatOfPatientsIsNotAwaited(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{}, researchRule)
	ask := r.request(stat.Patients, "study", 1)
	first := r.mustRun(t, ask)
	r.answer = func(id record.Hash, answers map[string]*record.Answer) {
		answers[gw1] = &record.Answer{QueryID: id, HomeServer: answers[gw1].HomeServer, Outcome: record.DeclinedPolicy}
	}
	_, err := r.run(t, ask)
	must.Contains(t, nextOf(err), "the gateway's log", "replaced or lost", "statnet report "+shortID(first.Query.ID))
	must.Lacks(t, nextOf(err), "caught up")
}
