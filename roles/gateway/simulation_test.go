package gateway

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/oracle"
	"statnet/test/testkit"
)

// TestNinetyDaysOnAWard simulates a ward of three gateways and 8 to 12 patients in virtual time, with
// admissions, moves, readmissions, discharges, erasures, outages, failed patches and one lost disk. The verifiers
// are sometimes off for hours, all nodes restart from snapshots, the cohort is split and rights are revoked. Package
// oracle keeps its own history of the ward, and the test requires that:
//
//   - every result equals the sums in the clear over its window, less the parts that it names as missing;
//   - each missing part has a true reason;
//   - a repeated query has the same sums, unless its result names other missing parts;
//   - disclosure control never refuses the treating doctor and suppresses nothing for her;
//   - it refuses at most 2 % of a cohort-only querier's queries, as qualified below;
//   - no linear combination of that querier's results is about fewer than three patients.
//
// Half of the queries repeat an earlier window. Disclosure control refuses some of those whose data has since
// been erased or lost, because the difference would disclose that data. Each run must keep the bound of 2 % for
// intact windows, and the runs with one erasure a month must together keep it for all windows. With one erasure
// a week the refusals exceed it, and the test only logs them.
//
// The state machine, the index of commitments, disclosure control and [fsm.Query.Missing] are real. So are the
// gateways, each with its store and its own copy of the ledger: they commit, answer, erase and tidy with the
// product's code, which the test calls step by step.
//
// The rest is substituted. No Groth16 proof is made: [nativeProver] checks each witness, and the test checks each
// statement against the ledger. Answers are added without encryption ([clearCipher]). The test stores the
// heartbeats, for four epochs a day, and plays the querier and the honest verifiers without a network.
func TestNinetyDaysOnAWard(t *testing.T) {
	level.SkipUnlessHeavy(t, "simulates 90 days, with and without proofs")
	monthlyCounts := map[string]int{}
	for _, c := range scenarios() {
		t.Run(fmt.Sprintf("seed=%d,proofs=%t,erasure=%dd", c.seed, c.proofs, c.daysPerErasure), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSimulation(t, c)
				for day := range int64(simulatedDays) {
					s.runDay(day)
				}
				s.judge()
				if c.daysPerErasure == monthly {
					for name, n := range s.counts {
						monthlyCounts[name] += n
					}
				}
			})
		})
	}
	requireFewRefusals(t, monthlyCounts, fsmtest.Colleague)
}

type scenario struct {
	seed           uint64
	proofs         bool
	daysPerErasure int64
}

func scenarios() (out []scenario) {
	if !level.Long {
		return []scenario{{0, true, monthly}, {1, false, monthly}, {2, true, monthly}, {3, false, monthly}, {4, false, weekly}}
	}
	for seed := range uint64(8) {
		out = append(out, scenario{seed, true, monthly}, scenario{seed, false, monthly}, scenario{seed, true, weekly}, scenario{seed, false, weekly})
	}
	return out
}

const (
	simulatedDays = 90
	lostDiskDay   = 55
	roundEpochs   = 4 // patients wear their patches once a day, for so many epochs
	minCohort     = 3 // as in [fsmtest.Ward.Document]
)

// Days between erasures. A weekly one erases about a quarter of the discharged patients.
const (
	monthly = 28
	weekly  = 7
)

// simulation is a cluster with the oracle's history of its ward.
type simulation struct {
	*fsmtest.Ward
	t        *testing.T
	r        *rand.Rand
	begin    int64 // the first epoch of day 0
	gateways []*simGateway
	cipher   *clearCipher
	planner  *disclosure.Planner
	lists    map[record.Hash][]byte // of answers, by digest

	daysPerErasure int64

	truth       oracle.Ward
	discharged  []string  // in that order
	amended     time.Time // of the last POLICY
	failedPatch string    // the patient whose patch has stopped delivering

	asked    []oracle.Question // without repeats
	latest   map[oracle.Question]oracle.Result
	released []oracle.Content // to the cohort-only querier
	counts   map[string]int
}

func newSimulation(t *testing.T, c scenario) *simulation {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: c.proofs, Patients: 3})
	key, err := realKey{t}.Cipher(t.Context(), nil)
	must.OK(t, err)
	zero, err := key.EncryptProvable(make([]uint16, stat.K), false)
	must.OK(t, err)
	s := &simulation{Ward: fsmtest.NewWard(l), t: t, r: rand.New(rand.NewPCG(c.seed, simulatedDays)), cipher: &clearCipher{decoded: zero.Ciphertext},
		planner: disclosure.NewPlanner(l.Index), lists: map[record.Hash][]byte{}, latest: map[oracle.Question]oracle.Result{}, counts: map[string]int{}}
	s.daysPerErasure = c.daysPerErasure
	s.State.SetLeaves(s.LeafAt)
	s.begin = (s.epoch()/epochsPerDay + 1) * epochsPerDay
	for patient, gateway := range s.At {
		s.truth.Admit(patient, gateway, 0)
	}
	s.amend(s.now())
	for i, path := range l.Gateways {
		g := &simGateway{id: l.Cluster.Gateways[i].ID, logs: &testkit.Log{}, answers: map[record.Hash]simAnswer{},
			pool: &simPool{l: l, gateway: path, tips: map[fsm.ChainID]fsm.Link{}, offered: map[uint64][]byte{}}}
		s.newDisk(g)
		s.gateways = append(s.gateways, g)
	}
	return s
}

// runDay simulates a day: a round of recording between 9 and 18 o'clock, and the reports at 21 o'clock.
func (s *simulation) runDay(day int64) {
	midnight := s.begin + day*epochsPerDay
	s.advance(midnight+7*epochsPerHour, time.Minute)
	if isDue(day, daysPerRestore) {
		s.restoreAll()
	}
	s.startDay()
	s.maybeChange()
	round := midnight + 9*epochsPerHour + s.r.Int64N(9*epochsPerHour)
	if isDue(day, daysPerBlackout) {
		s.runRoundInBlackout(round)
	} else {
		s.runRound(round, day == lostDiskDay)
	}
	s.advance(round+roundEpochs+epochsPerHour, 90*time.Second)
	s.record(s.epoch()-1, nil)
	s.settle()
	s.advance(midnight+20*epochsPerHour, time.Minute)
	if s.maybeChange(); int64(s.counts["erasures"]) < (day+1)/s.daysPerErasure {
		s.erase()
	}
	if isDue(day, daysPerRevocation) {
		s.revokeRight()
	}
	s.advance(midnight+21*epochsPerHour, time.Minute)
	s.report(day, round)
	if isDue(day, daysPerSplit) {
		s.splitWard(day)
	}
}

// startDay ends the outages of the day before and begins new ones. The gateways apply their retention.
func (s *simulation) startDay() {
	for _, g := range s.gateways {
		if g.offline {
			s.restart(g)
		}
		if g.offline = s.oneIn(40); g.offline {
			s.counts["outages"]++
		}
		must.OK(s.t, g.tidy(s.t.Context()))
	}
	s.failedPatch = ""
	if key, _ := s.State.CurrentKey(); key.Reserved > fsm.MaxDecryptions-32 {
		s.Keygen()
	}
}

// runRound records some epochs, while patients come and go. Some queries arrive before an epoch's BATCH.
func (s *simulation) runRound(first int64, losesDisk bool) {
	unworn := pick(s, s.present())
	for k := first; k < first+roundEpochs; k++ {
		s.advance(k, 3*time.Minute)
		if losesDisk && k == first+roundEpochs/2 {
			s.loseDisk(s.gateway(s.At[pick(s, s.present())]))
		}
		before := s.present()
		s.maybeChange()
		wearing := slices.Compact(slices.Sorted(slices.Values(append(before, s.present()...))))
		wearing = slices.DeleteFunc(wearing, func(p string) bool { return p == unworn || s.oneIn(10) })
		if k == first+roundEpochs-1 && s.oneIn(8) {
			s.failedPatch = pick(s, wearing)
			s.counts["failed patches"]++
		}
		s.advance(k+1, 80*time.Second)
		if s.record(k, wearing); s.oneIn(20) {
			s.askBoth(k+1-epochsPerHour, k+1)
		}
		s.settle()
	}
}

// report asks about the last 24 hours, and sometimes about the week, a part of the round and one patient. It
// also repeats one recent query and one of any age.
func (s *simulation) report(day, round int64) {
	now := s.epoch()
	s.askBoth(now-epochsPerDay, now)
	if day%7 == 6 {
		s.askBoth(now-7*epochsPerDay, now)
	}
	if s.oneIn(3) {
		s.askBoth(round+1+s.r.Int64N(roundEpochs-1), now)
	}
	patient := pick(s, slices.Concat(s.present(), s.discharged[max(len(s.discharged)-4, 0):]))
	s.ask(oracle.Question{Doctor: true, Patient: patient, From: max(now-14*epochsPerDay, s.begin), To: now})
	for _, earlier := range [][]oracle.Question{s.asked[max(len(s.asked)-25, 0):], s.asked} {
		if q := pick(s, earlier); q.Patient == "" {
			s.askBoth(q.From, q.To)
		} else {
			s.ask(q)
		}
	}
}

func (s *simulation) askBoth(from, to int64) {
	s.ask(oracle.Question{From: from, To: to})
	s.ask(oracle.Question{Doctor: true, From: from, To: to})
}

// Parts of the names in simulation.counts.
const (
	results  = "results for "
	refusals = "refusals of "
	intact   = " about intact windows"
)

// ask runs a query and has the oracle check its result. A query without a result counts as refused, unless the
// oracle has fewer patients for it than the policy's minimum.
func (s *simulation) ask(question oracle.Question) {
	q := oracle.Query{Question: question, Now: s.epoch(), Silent: s.offline()}
	if q.Patient != "" && !s.truth.MayName(q.Patient, q.Now) {
		return
	}
	if question.Cohort == "" && !slices.Contains(s.asked, question) { // a part of the ward exists for one evening
		s.asked = append(s.asked, question)
	}
	querier, minimum := fsmtest.Colleague, minCohort
	if q.Doctor {
		querier = fsmtest.Doctor
	}
	if q.Patient != "" {
		minimum = 1
	}
	outcome := results
	switch got, err := s.run(querier, q); {
	case err == nil:
		s.check(q, got)
	case s.truth.Available(q) < minimum:
		outcome = "too few patients for "
	default:
		outcome = refusals
		s.t.Logf("%s, with %d erased or lost epochs: %v", s.describe(q), s.truth.Destroyed(question), err)
	}
	if s.truth.Destroyed(question) == 0 {
		s.counts[outcome+querier+intact]++
	}
	s.counts[outcome+querier]++
}

// run asks for the variance. Like a querier it makes a second attempt if the first is too close to an earlier
// result.
func (s *simulation) run(querier string, q oracle.Query) (oracle.Result, error) {
	var patients []string
	if q.Patient != "" {
		patients = []string{q.Patient}
	}
	var first *fsm.Query
	for {
		window := record.Span{From: uint64(q.From) * record.WindowGrain, To: uint64(q.To) * record.WindowGrain}
		want := fsmtest.Asking(s.Want(querier, window, patients...), stat.Variance, 0)
		if q.Cohort != "" {
			want.Cohort = q.Cohort
		}
		if first != nil {
			want.After = first.ID
			s.counts["second attempts"]++
		}
		switch ended, ciphertexts, err := s.attempt(querier, want, first, q.Silent); {
		case err != nil:
			return oracle.Result{}, err
		case ended.Outcome.Opened():
			return s.resultOf(ended, first, ciphertexts), nil
		case ended.Outcome != record.OutcomeTooClose || first != nil:
			return oracle.Result{}, fmt.Errorf("the query ended as %s", ended.Outcome)
		default:
			first = ended
		}
	}
}

// resultOf returns the sums of a query and what it says that it lacks.
func (s *simulation) resultOf(q, first *fsm.Query, ciphertexts [][]byte) oracle.Result {
	spec, err := stat.ParseSpec(q.Record.Statistic, q.Record.Params)
	must.OK(s.t, err)
	sums, err := stat.Decode(addClear(ciphertexts), spec.Selection())
	must.OK(s.t, err)
	got := oracle.Result{N: sums.N, S1: sums.S1, S2: sums.S2, Patients: int(q.Participants())}
	if q.Record.Cohort != "" && !spec.Undivided {
		got.Within = &sums.WRR
	}
	for _, m := range q.Missing(first) {
		patient, _ := s.State.PatientID(m.Patient)
		_, gateway, _ := record.SplitPath(m.Gateway)
		got.Missing = append(got.Missing, oracle.Part{Patient: patient, Gateway: gateway, From: epochAt(m.From), To: epochAt(m.To), Reason: string(m.Reason)})
	}
	return got
}

// check compares a result with the oracle's, and with the previous result of its question.
func (s *simulation) check(q oracle.Query, got oracle.Result) {
	content, err := s.truth.Check(q, got)
	if err != nil {
		s.t.Fatalf("%s: %v\nmissing: %+v", s.describe(q), err, got.Missing)
	}
	if !q.Doctor {
		s.released = append(s.released, content)
	}
	reasons := map[string]bool{}
	for _, part := range got.Missing {
		reasons[part.Reason] = true
	}
	for reason := range reasons {
		s.counts["results with "+reason]++
	}
	switch before, repeated := s.latest[q.Question]; {
	case !repeated:
	case before.Sums == got.Sums:
		s.counts["repeats with the same sums"]++
	case !slices.Equal(before.Missing, got.Missing):
		s.counts["repeats that name a change"]++
	default:
		s.t.Fatalf("%s: got %+v, and %+v before, with the same missing parts", s.describe(q), got.Sums, before.Sums)
	}
	s.latest[q.Question] = got
}

func (s *simulation) describe(q oracle.Query) string {
	return fmt.Sprintf("day %d, %+v", (q.Now-s.begin)/epochsPerDay, q)
}

// judge checks the refusals, runs the adversary, and requires that every kind of event has occurred.
func (s *simulation) judge() {
	t := s.t
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(s.counts)) {
		lines = append(lines, fmt.Sprintf("%6d %s", s.counts[name], name))
	}
	t.Logf("counts:\n%s", strings.Join(lines, "\n"))
	for _, name := range []string{"admissions", "moves", "readmissions", "discharges", "discharges signed late", "erasures", "lost disks",
		"blackouts", "restarts from a snapshot", "splits", "revoked rights",
		"second attempts", "repeats with the same sums", "repeats that name a change", "results with " + oracle.Silent, "results with " + oracle.Lost,
		"results with " + oracle.NotCommitted, "results with " + oracle.Erased, "results with " + oracle.Suppressed, "results with " + oracle.NoRight} {
		if s.counts[name] == 0 {
			t.Errorf("no %s occurred", name)
		}
	}
	if n := s.counts[refusals+fsmtest.Doctor]; n > 0 {
		t.Errorf("the treating doctor is refused %d times", n)
	}
	if s.daysPerErasure == weekly && s.counts["erasures at several gateways"] == 0 {
		t.Error("no erasure at several gateways occurred")
	}
	t.Logf("%s%s: %.2f %%", refusals, fsmtest.Colleague, percentRefused(s.counts, fsmtest.Colleague))
	requireFewRefusals(t, s.counts, fsmtest.Colleague+intact)
	s.attack()
}

func percentRefused(counts map[string]int, queries string) float64 {
	refused := counts[refusals+queries]
	return 100 * float64(refused) / float64(refused+counts[results+queries])
}

func requireFewRefusals(t *testing.T, counts map[string]int, queries string) {
	t.Helper()
	percent := percentRefused(counts, queries)
	if t.Logf("%s%s: %.2f %%", refusals, queries, percent); percent > 2 {
		t.Error("want at most 2 %")
	}
}

// attack runs the differencing adversary on the cohort-only querier's results. As a control, it must isolate
// patients once the suppressed recordings are put back.
func (s *simulation) attack() {
	var guarded, unguarded [][]*oracle.Recording
	covered, suppressed := 0, 0
	for _, c := range s.released {
		guarded, unguarded = append(guarded, c.Covered), append(unguarded, slices.Concat(c.Covered, c.Suppressed))
		covered, suppressed = covered+len(c.Covered), suppressed+len(c.Suppressed)
	}
	got, control := oracle.Differencing(guarded, s.r.Uint64), oracle.Differencing(unguarded, s.r.Uint64)
	s.t.Logf("%.1f %% of the epochs are suppressed; %d results of rank %d in %d unknowns isolate %d of %d patients, and %d without suppression",
		100*float64(suppressed)/float64(covered+suppressed), len(guarded), got.Rank, got.Unknowns, len(got.Isolated), got.Targets, len(control.Isolated))
	if len(got.Isolated) > 0 || len(control.Isolated) == 0 {
		s.t.Errorf("the adversary isolates %v, and %d patients without suppression; want none and some", got.Isolated, len(control.Isolated))
	}
}
