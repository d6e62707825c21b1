package disclosure

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// eachInTheLastHour makes the first patients record one epoch in the last hour.
func (c *cluster) eachInTheLastHour(patients int) {
	c.T.Helper()
	c.wear(slices.Repeat([][]int{{1}}, patients)...)
}

// TestADoctorRemembersDischargedPatients gives the doctor a result about p-0001 to p-0006. She could
// read p-0001 and p-0003 by name. These two and p-0005 are then discharged. A result about the
// other three, in the same hour, would give her the data of p-0005.
func TestADoctorRemembersDischargedPatients(t *testing.T) {
	for name, stays := range map[string]string{"control: a patient of hers stays": "p-0007", "all her patients have left": ""} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, fsmtest.Options{Proofs: true, Gateways: 4, Patients: 2})
			c.policy(8, "p-0001, p-0003, "+stays)
			c.eachInTheLastHour(6)
			first, err := c.ask(doctor, c.want(1, 0, mean()), c.Gateways[:3]...)
			must.OK(t, err)
			must.Equal(t, first.Participants(), uint64(6))
			c.Must("operator/op-1", c.Policy(fmt.Sprintf(`version: 1
gateways: [{id: gw-1, server: s1, patients: [p-0002]}, {id: gw-2, server: s2, patients: [p-0004]}, {id: gw-3, server: s3, patients: [p-0006]}]
cohorts: [{id: ward-a, patients: [p-0002, p-0004, p-0006, p-0007, p-0008]}]
policy: [{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], patients: [%s], min_cohort: 3, purpose: clinical, max_repeats: 300}]
`, stays)))
			c.Cut(20)
			if p, err := c.plan(doctor, c.want(1, 0, mean()), nil); err == nil && p.Left == 3 {
				t.Error("a result about the three who remain is allowed: the first result, less this one and her two patients, is p-0005 alone")
			}
		})
	}
}

// TestADoctorRemembersTransferredPatients moves the doctor's two patients to another ward. Only
// they and p-0003 recorded in the hour before, so a result about that hour would give her p-0003.
func TestADoctorRemembersTransferredPatients(t *testing.T) {
	for name, ward := range map[string]string{"control: they stay": patientList(6), "they are transferred": "p-0003, p-0004, p-0005, p-0006"} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, fsmtest.Options{Proofs: true, Gateways: 3, Patients: 2})
			c.policy(6, "p-0001, p-0002")
			c.eachInTheLastHour(3)
			c.wardOf([]string{ward}, "p-0001, p-0002")
			c.Cut(20)
			if q, err := c.ask(doctor, c.want(1, 0, mean()), c.Gateways[:2]...); err == nil && q.Outcome.Opened() {
				t.Errorf("a result about %d patients is released, and the doctor may read two of them by name", q.Participants())
			}
		})
	}
}

// answerWithout is like answer, but the first gateway cannot open the commitments of one patient.
func (c *cluster) answerWithout(q, first *fsm.Query, lost record.Pseudonym) *fsm.Query {
	c.T.Helper()
	answers := map[string]*record.Answer{}
	for _, g := range q.Asked {
		a := c.AnswerWithout(q.ID, g, record.CauseErased, lost)
		must.OK(c.T, c.State.CheckAnswer(q, g, a))
		answers[g] = a
	}
	list := c.RepliesOf(q.ID, answers)
	taken := c.Taken(q.ID, list)
	near, stands, err := c.planner.MayDecrypt(c.State, taken, first)
	must.OK(c.T, err)
	if stands {
		c.Settle(q.ID, list)
		c.Finish(q.ID)
	} else {
		c.Must(c.Verifiers[0], c.EndOf(record.EndBody{QueryID: q.ID, Outcome: record.OutcomeTooClose, Near: near, List: sha256.Sum256(list)}))
		c.Cut(20)
	}
	return c.Taken(q.ID, list)
}

// TestAnOmittedPatientBlocksNoQuery releases a result about twelve patients. A gateway then loses
// the data of one of them, as after an erasure, and omits her. The second attempt of a later query
// must plan around her, as it does around a gateway that is silent.
func TestAnOmittedPatientBlocksNoQuery(t *testing.T) {
	c := newCluster(t, fsmtest.Options{Proofs: true, Gateways: 3, Patients: 4})
	c.eachInTheLastHour(12)
	_, err := c.ask(colleague, c.want(1, 0, mean()), c.Gateways...)
	must.OK(t, err)
	lost := c.Own(c.Gateways[0])[0]

	q, err := c.register(colleague, c.want(2, 0, mean()), nil)
	must.OK(t, err)
	first := c.answerWithout(q, nil, lost)
	if first.Outcome.Opened() {
		return
	}
	again := c.want(2, 0, mean())
	again.After = first.ID
	q, err = c.register(colleague, again, first)
	must.OK(t, err)
	if second := c.answerWithout(q, first, lost); !second.Outcome.Opened() {
		t.Errorf("the second attempt has %d gaps and ends as %q; want a result about nine patients", len(q.Record.Without), second.Outcome)
	}
}
