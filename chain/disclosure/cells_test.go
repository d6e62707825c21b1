package disclosure

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/must"
)

// studyOfCohorts is [newStudy] with other cohorts. Every patient records in the same two hours.
func studyOfCohorts(t *testing.T, proofs bool, moreRules string, cohorts map[string][2]int) *cluster {
	t.Helper()
	return newStudyOf(t, proofs, moreRules, cohorts, func(int) []int { return []int{3, 2} })
}

// askWithout is an honest query in which the gateways state that some patients are erased. It returns nil without a result.
func (c *cluster) askWithout(t *testing.T, by, cohort string, erased ...int) (*fsm.Query, string) {
	t.Helper()
	q, err := c.register(by, c.recordOf(studyQuery{by, perPatient(), cohort, 3, 1}), nil)
	if err != nil {
		return nil, err.Error()
	}
	if q = c.decideList(q, nil, c.repliesWithout(q, erased...)); !q.Released() {
		return nil, q.Outcome.String()
	}
	return q, ""
}

// repliesWithout returns a list of answers that state that some patients are erased.
func (c *cluster) repliesWithout(q *fsm.Query, erased ...int) []byte {
	var lacks []record.Pseudonym
	for _, i := range erased {
		lacks = append(lacks, c.pseudonymOf(i))
	}
	answers := map[string]*record.Answer{}
	for _, g := range q.Asked {
		answers[g] = c.AnswerWithout(q.ID, g, record.CauseErased, lacks...)
	}
	return c.RepliesOf(q.ID, answers)
}

func (c *cluster) pseudonymOf(patient int) record.Pseudonym {
	return record.PseudonymOf(c.Cluster.Name, fmt.Sprintf("p-%04d", patient))
}

// smallestCellOf derives the cells from the results' patients alone.
func smallestCellOf(results []*fsm.Query) int {
	in := map[record.Pseudonym]string{}
	for i, q := range results {
		for _, p := range q.IncludedPatients() {
			in[p] += fmt.Sprint(i, " ")
		}
	}
	sizes := map[string]int{"": studySize}
	for _, cell := range in {
		sizes[cell]++
	}
	return slices.Min(slices.Collect(maps.Values(sizes)))
}

// The rule of three is for pooled means in care. No rule allows the statistic patients for fewer than ten.
func TestAClinicalRuleDoesNotLowerTheCellsOfAStudy(t *testing.T) {
	const care = ", {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [twenty], min_cohort: 3, purpose: clinical}"
	inBothModes(t, "two researchers", func(t *testing.T, proofs bool) {
		c := studyOfCohorts(t, proofs, care, map[string][2]int{"twenty": {1, 20}, "seventeen": {1, 17}})
		first, refusal := c.askWithout(t, doctor, "twenty")
		must.Equal(t, refusal, "")
		if second, _ := c.askWithout(t, colleague, "seventeen"); second != nil {
			t.Errorf("two results leave a cell of %d patients", smallestCellOf([]*fsm.Query{first, second}))
		}
	})
}

func TestAnUnusedClinicalRuleDoesNotLowerTheCellsOfPooledResearch(t *testing.T) {
	const care = ", {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [twenty], min_cohort: 3, purpose: clinical}"
	inBothModes(t, "two researchers", func(t *testing.T, proofs bool) {
		c := studyOfCohorts(t, proofs, care, map[string][2]int{"twenty": {1, 20}, "seventeen": {1, 17}})
		first, refusal := c.askHonestly(studyQuery{doctor, mean(), "twenty", 3, 1})
		must.Equal(t, refusal, "")
		if second, _ := c.askHonestly(studyQuery{colleague, mean(), "seventeen", 3, 1}); second != nil {
			must.Equal(t, smallestCellOf([]*fsm.Query{first, second}) >= 10, true)
		}
	})
}

// The querier could name nine patients until five minutes before the end of their day. All without the half are they and one stranger.
func TestAlmostKnownPatientsGiveNoCover(t *testing.T) {
	all, named := Sum{}, map[record.Pseudonym]uint64{}
	for i := range 20 {
		all.Add(patient(i), Span{100, 388})
		if i >= 11 {
			named[patient(i)] = 387
		}
	}
	h := NewHistory()
	refusalOf := func(s Sum) *fsm.Refusal {
		rec := &record.Query{Statistic: "patients", Purpose: "research", Cohort: "c", To: 1000 * record.WindowGrain}
		q := &fsm.Query{Record: rec, Querier: doctor, Minimum: 10, Apart: 10, Patients: sortedPatients(s)}
		reader := Reader{Name: doctor, K: 10, KnownBefore: func(p record.Pseudonym) uint64 { return named[p] }, Cohorts: [][]record.Pseudonym{q.Patients}}
		a := &audit{query: q, asked: s, history: h, readers: []Reader{reader}}
		defer h.addExclusive(doctor, exclusiveResultOf(q, s))
		return a.obstacleTo(s, len(s)).refusal
	}
	must.Equal(t, refusalOf(all) == nil, true)
	must.Equal(t, refusalOf(patientsIn(Span{100, 388}, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9)) == nil, false)
}

// She is committed, so only an answer shows that she is gone.
func TestAWithdrawalBeforeTheFirstResultBlocksNoSplit(t *testing.T) {
	inBothModes(t, "all, then a half", func(t *testing.T, proofs bool) {
		c := studyOfCohorts(t, proofs, "", map[string][2]int{"all": {1, 30}, "half": {1, 15}})
		for _, cohort := range []string{"all", "half"} {
			if _, refusal := c.askWithout(t, doctor, cohort, 2); refusal != "" {
				t.Errorf("%s: %s", cohort, refusal)
			}
		}
	})
}

func TestAWithdrawnPatientKeepsHerCell(t *testing.T) {
	inBothModes(t, "after the first result", func(t *testing.T, proofs bool) {
		c := studyOfCohorts(t, proofs, "", map[string][2]int{"all": {1, 24}, "women": {1, 12}, "men": {13, 24}})
		c.askWithout(t, doctor, "all")
		for _, step := range []struct {
			cohort     string
			isReleased bool
		}{{"all", false}, {"women", true}, {"men", false}} {
			q, _ := c.askWithout(t, doctor, step.cohort, 2)
			must.Equal(t, q != nil, step.isReleased)
		}
	})
}

// This states a limit: the difference describes exactly those who withdrew.
func TestTenWithdrawalsFormACell(t *testing.T) {
	c := studyOfCohorts(t, true, "", map[string][2]int{"all": {1, 30}})
	c.askWithout(t, doctor, "all")
	_, refusal := c.askWithout(t, doctor, "all", 2, 3, 4, 5, 6, 11, 12, 13, 21, 22)
	must.Equal(t, refusal, "")
}

// Without proofs only the gateway's digest shows a replaced file, and gateways of 0.11 compare within one window.
func TestOnlyProvenResultsMayHaveAnotherWindow(t *testing.T) {
	inBothModes(t, "the same epochs", func(t *testing.T, proofs bool) {
		c := studyOfCohorts(t, proofs, "", map[string][2]int{"all": {1, 30}, "half": {1, 15}})
		c.askHonestly(studyQuery{doctor, perPatient(), "all", 3, 1})
		q, _ := c.askHonestly(studyQuery{doctor, perPatient(), "half", 5, 1})
		must.Equal(t, q != nil, proofs)
		q, _ = c.askHonestly(studyQuery{doctor, perPatient(), "half", 2, 1})
		must.Equal(t, q == nil, true)
	})
}

func TestARefusalNamesTheResultAndTheCell(t *testing.T) {
	inBothModes(t, "one patient less", func(t *testing.T, proofs bool) {
		c := studyOfCohorts(t, proofs, "", map[string][2]int{"all": {1, 30}, "half": {1, 15}, "nearly": {1, 14}})
		c.askWithout(t, doctor, "all")
		half, _ := c.askWithout(t, doctor, "half")
		_, refusal := c.askHonestly(studyQuery{colleague, perPatient(), "nearly", 3, 1})
		must.Contains(t, refusal, fmt.Sprintf("%s%x) and this cohort would together leave too few patients in a cell: 1, and each needs 10", fsm.OverlapPrefix, half.ID[:8]))
	})
}

// Only the answers can show that the minimum is too high, and the querier must not be told of a cell instead.
func TestAMemberWhoWasLeftOutFormsNoCellInAPlan(t *testing.T) {
	c := studyOfCohorts(t, true, "", map[string][2]int{"all": {1, 30}, "half": {1, 15}})
	c.askWithout(t, doctor, "all", 2)
	want := c.recordOf(studyQuery{doctor, perPatient(), "half", 3, 1})
	want.MinCohort = 15
	q, err := c.register(doctor, want, nil)
	must.OK(t, err)
	must.Equal(t, c.decideList(q, nil, c.repliesWithout(q, 2)).Outcome, record.OutcomeCohortTooSmall)
}

// The ledger's rules do not know cells, so a build that approves no overlapping results still replays them.
func TestThisBuildReadsOverlappingResults(t *testing.T) {
	inBothModes(t, "all, then a part", func(t *testing.T, proofs bool) {
		c := newStudy(t, proofs, "", func(int) []int { return []int{3, 2} })
		for _, cohort := range []string{"all", "b"} {
			want := c.recordOf(studyQuery{doctor, perPatient(), cohort, 3, 1})
			want.Batch, want.Tally = c.State.LastBatch(), c.State.LastTally()
			res, err := c.Post(doctor, want)
			must.OK(t, err)
			c.Cut(20)
			list := c.Replies(res.Query)
			c.lists[sha256.Sum256(list)] = list
			c.Settle(res.Query, list)
			c.Finish(res.Query)
			must.Equal(t, c.Query(res.Query).Released(), true)
		}
		for _, x := range []studyQuery{{doctor, perPatient(), "middle", 3, 1}, {doctor, mean(), "b", 3, 1}, {doctor, mean(), "a", 3, 1}} {
			q, _ := c.askHonestly(x)
			must.Equal(t, len(c.epochsIn(q)), 0)
		}
		_, refusal := c.askHonestly(studyQuery{doctor, perPatient(), "b", 3, 1})
		must.Equal(t, refusal, "")
	})
}

// Every node applies the floor of ten when it replays a POLICY.
func TestTheLedgerRefusesAFloorOfFive(t *testing.T) {
	c := newStudy(t, false, "", func(int) []int { return []int{2} })
	_, err := c.Post("operator/op-1", c.Policy("version: 1\ncohorts: [{id: a, patients: ["+patientList(12)+"]}]\n"+
		"policy: [{querier: dr-a, statistics: [patients], signals: [rr], cohorts: [a], min_cohort: 5, purpose: research}]\n"))
	must.Contains(t, fmt.Sprint(err), "the minimum for research")
}
