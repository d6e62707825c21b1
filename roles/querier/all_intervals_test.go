package querier

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// playedCluster returns a cluster without proofs in which two of three gateways answer.
func playedCluster(t *testing.T, o fsmtest.Options) (*fakeCluster, *fsmtest.Real, *Querier) {
	t.Helper()
	l := fsmtest.New(t, o)
	world := fsmtest.NewReal(l)
	w, q := fakeClusterOf(t, l)
	w.Blobs = world.Blobs
	w.OnQuery = func(id record.Hash) { w.Change(func(*fsmtest.Ledger) { w.play(world, id) }) }
	return w, world, q
}

func varianceOfLastHour(q *Querier) Request {
	ask := lastHour(q)
	ask.Spec.Statistic = stat.Variance
	return ask
}

// Default policies, "all statistics" in a grant and the dashboard's choices follow these lists.
func TestTheListsOfStatisticsStay(t *testing.T) {
	released := strings.Fields(`count sum mean variance stddev rmssd pnn50 cv min max median quantile histogram summary
		arrhythmia burden profile series course`)
	var names []string
	for _, s := range stat.Statistics() {
		names = append(names, string(s))
	}
	must.Equal(t, names, released)
	must.Equal(t, config.Statistics(), released)
}

// pureBigeminy is an hour of intervals of 500 and 1100 ms.
var pureBigeminy = stat.Totals{REJ: 4400, OBS: 3550,
	All: stat.Moments{N: 4400, S1: 4400 * 800, S2: 4400 * 730_000, M: 4399, D2: 4399 * 600 * 600}}

// mixedWard returns a querier who may name all of ward-a. The two patients of gw-2 are in pure bigeminy,
// those of gw-1 are not, and gw-3 does not answer.
func mixedWard(t *testing.T, proofs bool) (*provenCluster, *Querier) {
	t.Helper()
	l := fsmtest.New(t, fsmtest.Options{Proofs: proofs})
	w := &provenCluster{world: fsmtest.NewReal(l)}
	l.Must("operator/op-1", l.Policy(`version: 1
cohorts:
  - {id: ward-a, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006]}
policy:
  - {querier: dr-a, statistics: [variance, stddev], signals: [rr], cohorts: [ward-a], patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006], min_cohort: 3, purpose: clinical}
`))
	l.Cut(20)
	if proofs {
		w.commit(l.LastEpoch() - 5)
	}
	var q *Querier
	w.fakeCluster, q = fakeClusterOf(t, l)
	w.Blobs, q.Proofs = w.world.Blobs, acceptingKeys
	patients := map[string][]stat.Totals{
		"gateway/gw-1": {queriertest.OneHour(800), queriertest.OneHour(820)},
		"gateway/gw-2": {pureBigeminy, pureBigeminy},
	}
	play := func(id record.Hash) {
		query := l.Query(id)
		to, err := w.world.HE.ParseQuerierBlob(1, w.Blobs[query.Record.QuerierKey])
		must.OK(t, err)
		w.world.Play(id, to, func(gateway string) []uint16 {
			if patients[gateway] == nil {
				return nil
			}
			values, err := stat.Encode(patients[gateway], StoredQuery{Record: query.Record}.Spec().Selection())
			must.OK(t, err)
			return values[:]
		})
		w.Hold(w.Blobs[l.Query(id).LatestTally().List])
	}
	w.OnQuery = func(id record.Hash) { w.Change(func(*fsmtest.Ledger) { play(id) }) }
	return w, q
}

// decodedSums returns what a querier decrypts from the totals of some patients.
func decodedSums(t *testing.T, spec stat.Spec, patients ...stat.Totals) stat.Sums {
	t.Helper()
	p, err := stat.Encode(patients, spec.Selection())
	must.OK(t, err)
	var coefficients []uint32
	for _, limb := range p {
		coefficients = append(coefficients, uint32(limb))
	}
	sums, err := stat.Decode(coefficients, spec.Selection())
	must.OK(t, err)
	return sums
}

func TestPureBigeminyBesideOtherPatients(t *testing.T) {
	level.SkipIfQuick(t)
	_, q := mixedWard(t, false)
	ask := lastHour(q)
	ask.Spec.Statistic = stat.StdDev
	a, err := q.Run(t.Context(), ask)
	must.OK(t, err)
	o := q.output(a)
	must.Equal(t, o.Patients, stat.Cell{Count: 4})
	must.Equal(t, o.Coverage.ExpectedSeconds, 4*uint64(a.Window.To-a.Window.From))
	must.Equal(t, o.AllIntervals.Count, 2*4402+2*4400)

	others, err := stat.Compute(ask.Spec, decodedSums(t, ask.Spec, queriertest.OneHour(800), queriertest.OneHour(820)))
	must.OK(t, err)
	must.Equal(t, []any{o.Value, o.Also, o.Parts}, []any{others.Value, others.Also, others.Parts})

	const note = "2 patients have no accepted interval, and are only in the figures of all intervals"
	must.Equal(t, o.PatientsOfAll, note)
	must.Equal(t, strings.Count(printedAs(t, cli.JSON, o), note), 1)
}

func TestAnAuditorCountsThePatientsInPureBigeminy(t *testing.T) {
	level.SkipIfQuick(t)
	w, q := mixedWard(t, true)
	honest := receiptOfVariance(t, w, q, true)
	lines, err := signAndAudit(t, q, honest)
	must.OK(t, err)
	must.Contains(t, lines, "result: variance of all intervals is ")

	forged := *honest
	forged.Result = bytes.Replace(honest.Result, []byte("\n  \"patients\": 4"), []byte("\n  \"patients\": 2"), 1)
	_, err = signAndAudit(t, q, &forged)
	f, ok := receipt.AsFailure(err)
	must.Equal(t, ok, true)
	must.Equal(t, f.Item, "patients")
}

func TestSegmentsBoundThePatientsWithoutAcceptedIntervals(t *testing.T) {
	a, b, c := pseudonymOf("a"), pseudonymOf("b"), pseudonymOf("c")
	for _, tt := range []struct {
		occurrences  []record.Pseudonym
		withAccepted uint64
		want         stat.Bounds
	}{
		{[]record.Pseudonym{a, b, c}, 3, stat.Bounds{}},
		{[]record.Pseudonym{a, b, c}, 1, stat.Bounds{Least: 2, Most: 2}},
		{[]record.Pseudonym{a, a}, 1, stat.Bounds{}},
		{[]record.Pseudonym{a, a, b}, 2, stat.Bounds{Most: 1}},
		{[]record.Pseudonym{a, a, b}, 1, stat.Bounds{Least: 1, Most: 1}},
		{[]record.Pseudonym{a, a, b, b, b, b, b}, 1, stat.Bounds{Least: 1, Most: 1}},
	} {
		must.Equal(t, countOnlyInAll(tt.occurrences, tt.withAccepted), tt.want)
	}
}

func TestAnAuditedResultSaysThatItOmitsPureBigeminy(t *testing.T) {
	level.SkipIfQuick(t)
	_, _, q := playedCluster(t, fsmtest.Options{Statistics: "variance, rmssd"})
	a, err := q.Run(t.Context(), varianceOfLastHour(q))
	must.OK(t, err)
	must.Equal(t, q.output(a).PatientsOfAll, "") // only a silent gateway's patients are missing

	answer := a.Query.Answers["gateway/gw-2"].Record
	answer.Parts[0].Patients = answer.Parts[0].Patients[:1]
	must.Contains(t, q.output(a).PatientsOfAll, "as in pure bigeminy, would not be in this result")
	a.Ask.Spec.All = false
	must.Equal(t, q.output(a).PatientsOfAll, "")
}

func TestAnAuditedResultSaysThatItOmitsAStayInPureBigeminy(t *testing.T) {
	level.SkipIfQuick(t)
	_, _, q := playedCluster(t, grantsRMSSD)
	a, err := q.Run(t.Context(), varianceOfLastHour(q))
	must.OK(t, err)
	one, two := &a.Query.Answers["gateway/gw-1"].Record.Parts[0], &a.Query.Answers["gateway/gw-2"].Record.Parts[0]
	one.Patients, two.Patients = append(one.Patients, two.Patients[1]), two.Patients[:1]
	must.Contains(t, q.output(a).PatientsOfAll, "a patient or a stay without")
}

func TestAPatientInPureBigeminyIsNotCalledUnrecorded(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	l.Worn = allWornBut("p-0004", "p-0006")
	query, _ := askAndLoad(l, l.QueryRecord(), nil)
	q, a := assessed(t, l, query)
	for isAll, want := range map[bool]string{true: "4 of 6 patients are included", false: "4 of 6 patients were recorded"} {
		a.Ask.Spec.All = isAll
		must.Equal(t, q.output(a).Notes[0], want)
	}
}

// A pause puts a patient in pure bigeminy into an audited answer, but she gives no cover for the others.
func TestAnAuditedResultCountsAPureBigeminyWithAPause(t *testing.T) {
	_, _, q := playedCluster(t, grantsRMSSD)
	a, err := q.Run(t.Context(), varianceOfLastHour(q))
	must.OK(t, err)
	must.Equal(t, a.Query.Audited(), true)
	normal, paused := queriertest.OneHour(800), pureBigeminy
	paused.Pauses = 1
	compute := func(patients ...stat.Totals) stat.Result {
		r, err := computeResult(a.Ask.Spec, decodedSums(t, a.Ask.Spec, patients...), a.Query)
		must.OK(t, err)
		return r
	}
	r := compute(normal, normal, normal, paused)
	must.Equal(t, [2]uint64{r.Patients.Count, r.PatientsOfValue()}, [2]uint64{4, 3})
	must.Equal(t, compute(normal, paused, paused, paused).Patients, stat.Cell{Below: 3})
	must.Equal(t, compute(paused, paused, paused, paused).AllIntervals == nil, true)
}

func TestACopyFromBeforeTheUpgradeGivesNoFalseReason(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Protocol: 7, Statistics: "variance, rmssd"})
	w, q := fakeClusterOf(t, l)
	follow := func() {
		must.OK(t, q.Ledger.RunDuring(t.Context(), func(ctx context.Context) error { return q.Ledger.WaitForCheckpoint(ctx, w.LedgerSize()) }))
	}
	follow()
	w.Change(func(l *fsmtest.Ledger) {
		l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: 8}))
		l.Cut(20)
	})
	q.Verifiers = lateFollower{w, follow}
	p, err := q.planQuery(t.Context(), varianceOfLastHour(q), q.anyServer())
	must.OK(t, err)
	must.Contains(t, p.ask.whyNotAll, "when their counting began; statnet ecg hrv gives them for a file")
}

// oneSilentVerifier returns the checkpoints of the others when the caller stops waiting.
type oneSilentVerifier struct{ *fakeCluster }

func (v oneSilentVerifier) Checkpoints(ctx context.Context) [][]byte {
	shown := v.fakeCluster.Checkpoints(ctx)
	<-ctx.Done()
	return shown
}

func TestAwaitingNewProofKeysHardlyDelaysAQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, q := fakeClusterOf(t, fsmtest.Keyed(t, fsmtest.Options{Proofs: true, ProofSystem: record.ProofRhythm, Statistics: "mean, variance"}))
		w.CatchUp(t, q.Ledger)
		q.Verifiers = oneSilentVerifier{w}
		for statistic, want := range map[stat.Statistic]time.Duration{stat.Mean: 0, stat.Variance: briefProbe} {
			ask, began := lastHour(q), time.Now()
			ask.Spec.Statistic = statistic
			_, err := q.planQuery(t.Context(), ask, q.anyServer())
			must.OK(t, err)
			must.Equal(t, time.Since(began), want)
		}
	})
}
