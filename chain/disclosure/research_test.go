package disclosure

import (
	"bytes"
	"slices"
	"testing"

	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
)

func TestResearchHasNoResultWithoutAGateway(t *testing.T) {
	const care = ", {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [all], min_cohort: 10, purpose: clinical}"
	replies := map[string]record.AnswerOutcome{"offline": record.Answered, "early": record.DeclinedImporting,
		"a short window": record.DeclinedWindow, "no budget": record.DeclinedBudget, "no data": record.DeclinedNoData}
	for name, reply := range level.Cases(t, replies, "offline") {
		inBothModes(t, name, func(t *testing.T, proofs bool) {
			c := newStudy(t, proofs, care, func(int) []int { return []int{4, 3, 2} })
			outcomeOf := func(spec stat.Spec, purpose string, hour int) record.Outcome {
				want := c.recordOf(studyQuery{doctor, spec, "all", hour, hour - 1})
				want.Purpose = purpose
				q, err := c.register(doctor, want, nil)
				must.OK(t, err)
				answers, last := map[string]*record.Answer{}, q.Asked[2]
				for _, g := range q.Asked[:2] {
					answers[g] = c.AnswerRecord(q.ID, g)
				}
				if reply != record.Answered {
					answers[last] = &record.Answer{QueryID: q.ID, Outcome: reply, HomeServer: q.HomeServer(last)}
				}
				return c.decideList(q, nil, c.RepliesOf(q.ID, answers)).Outcome
			}
			want := record.OutcomeNoAnswers
			if reply == record.DeclinedNoData {
				want = record.OutcomePartial
			}
			must.Equal(t, outcomeOf(mean(), "research", 4), want)
			must.Equal(t, outcomeOf(mean(), "clinical", 2), record.OutcomePartial)
			if reply != record.DeclinedNoData {
				whole, _ := c.askHonestly(studyQuery{doctor, mean(), "all", 4, 3})
				must.Equal(t, len(c.epochsIn(whole)), studySize)
			}
		})
	}
}

func TestResearchHasNoResultWithoutASuspendedGateway(t *testing.T) {
	c := newStudy(t, false, "", func(int) []int { return []int{2} })
	earlier, err := c.register(doctor, c.recordOf(studyQuery{doctor, mean(), "all", 3, 2}), nil)
	must.OK(t, err)
	declining := func(o record.AnswerOutcome) []byte {
		return c.Seal("gateway/gw-1", &record.Answer{QueryID: earlier.ID, Outcome: o, HomeServer: earlier.HomeServer("gateway/gw-1")})
	}
	both := [][]byte{declining(record.DeclinedPolicy), declining(record.DeclinedBudget)}
	slices.SortFunc(both, bytes.Compare)
	c.Must(c.Verifiers[0], &record.Evidence{Kind: record.EvidenceTwoRecords, Accused: "gateway/gw-1", First: both[0], Second: both[1]})
	for _, spec := range []stat.Spec{perPatient(), mean()} {
		_, refusal := c.askHonestly(studyQuery{doctor, spec, "all", 2, 1})
		must.Contains(t, refusal, "these are suspended: gateway/gw-1")
		_, refusal = c.askUnplanned(studyQuery{doctor, spec, "all", 2, 1})
		must.Equal(t, refusal, record.OutcomeNoAnswers.String())
	}
}

func TestGapsInResearchDoNotSurviveAChangeOfThePolicy(t *testing.T) {
	c := newStudy(t, false, "", func(int) []int { return []int{2} })
	want := c.recordOf(studyQuery{doctor, mean(), "all", 2, 1})
	want.Without = []record.Gap{{Patient: c.pseudonymOf(1), From: want.From, To: want.To}}
	res, err := c.Post(doctor, want)
	must.OK(t, err)
	c.policy(studySize, "")
	must.Equal(t, c.asPlanned(c.Query(res.Query), nil), false)
}
