package disclosure

import (
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// movedCluster returns a ward of twelve patients who have recorded one epoch before and one after p-0001 moved
// from gw-1 to gw-2, and a window with both.
func movedCluster(t *testing.T, proofs bool, named ...string) (c *cluster, w *fsmtest.Ward, window record.Span, epochs [2]uint64) {
	t.Helper()
	c = newCluster(t, fsmtest.Options{Proofs: proofs, Gateways: 3, Patients: 4})
	w = fsmtest.NewWard(c.Ledger, named...)
	for i := range epochs {
		c.Cut(3600_000)
		if epochs[i] = c.LastEpoch(); proofs {
			c.Sample(epochs[i])
		}
		w.Place("p-0001", "gw-2")
	}
	c.Worn = func(_ record.Pseudonym, e uint64) bool { return e == epochs[0] || e == epochs[1] }
	return c, w, record.Span{From: (epochs[0] - 1) * record.WindowGrain, To: (epochs[1] + 1) * record.WindowGrain}, epochs
}

func TestAMoveSuppressesNothing(t *testing.T) {
	inBothModes(t, "repeated", func(t *testing.T, proofs bool) {
		c, w, window, _ := movedCluster(t, proofs)
		for _, change := range []func(){func() {}, func() { w.Place("p-0005", "gw-3") }, func() { w.Discharge("p-0001") }} {
			change()
			q, err := c.ask(colleague, w.Want(colleague, window), c.Gateways...)
			must.OK(t, err)
			must.Equal(t, q.Outcome, record.OutcomeComplete)
			must.Equal(t, q.Participants(), uint64(12))
			must.Equal(t, len(q.Record.Without), 0)
		}
	})
}

// TestTheHistoryHoldsOnlyTheAnsweredStay has the first of a moved patient's two gateways stay silent.
func TestTheHistoryHoldsOnlyTheAnsweredStay(t *testing.T) {
	inBothModes(t, "gw-1 silent", func(t *testing.T, proofs bool) {
		c, w, window, epochs := movedCluster(t, proofs)
		q, err := c.ask(colleague, w.Want(colleague, window), c.Gateways[1:]...)
		must.OK(t, err)
		must.Equal(t, q.Outcome, record.OutcomePartial)
		released := c.State.ReleasedQueries(0)[0] // without its answers, as a verifier reads it later
		content, err := c.planner.contentOf(c.State, released, sumOf(c.Taken(q.ID, c.lists[q.ListDigest()]).Declared()))
		must.OK(t, err)
		must.Equal(t, content[w.Pseudonym("p-0001")], []Span{{epochs[1], epochs[1] + 1}})
		must.Equal(t, content.Epochs(), 8*2+1)
	})
}

// TestTheTreatingDoctorIsNeverSuppressed repeats her query after a discharge has left one patient out.
func TestTheTreatingDoctorIsNeverSuppressed(t *testing.T) {
	inBothModes(t, "no right", func(t *testing.T, proofs bool) {
		c, w, window, _ := movedCluster(t, proofs, strings.Split(patientList(12), ", ")...)
		for _, want := range []uint64{12, 11} {
			for _, by := range []string{colleague, doctor} {
				q, err := c.ask(by, w.Want(by, window), c.Gateways...)
				must.OK(t, err)
				must.Equal(t, q.Audited(), by == colleague)
				must.Equal(t, len(q.Record.Without), 0)
				must.Equal(t, q.Participants(), map[string]uint64{colleague: 12, doctor: want}[by])
			}
			w.Discharge("p-0001")
		}
	})
}

// TestADoctorRemembersErasedPatients discharges and erases three patients of a released result. The doctor
// could name two of them, so a result about the other three would give her the third.
func TestADoctorRemembersErasedPatients(t *testing.T) {
	for name, by := range map[string]string{"control: a querier who names none": colleague, "the doctor": doctor} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, fsmtest.Options{Proofs: true, Gateways: 3, Patients: 2})
			w := fsmtest.NewWard(c.Ledger, "p-0001", "p-0003")
			c.eachInTheLastHour(6)
			_, err := c.ask(by, c.want(1, 0, mean()), c.Gateways...)
			must.OK(t, err)
			var erased []record.Pseudonym
			for _, id := range []string{"p-0001", "p-0003", "p-0005"} {
				w.Discharge(id)
				erased = append(erased, w.Pseudonym(id))
			}
			q, err := c.register(by, c.want(1, 0, mean()), nil)
			must.OK(t, err)
			answers := map[string]*record.Answer{}
			for _, g := range q.Asked {
				answers[g] = c.AnswerWithout(q.ID, g, record.CauseErased, erased...)
			}
			_, released, err := c.planner.MayDecrypt(c.State, c.Taken(q.ID, c.RepliesOf(q.ID, answers)), nil)
			must.OK(t, err)
			must.Equal(t, released, by == colleague)
		})
	}
}
