package disclosure

import (
	"fmt"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestAPlanFitsItsAnswers passes 100 patients an hour through one gateway. A query that the gateway
// could not answer is refused when it is planned.
func TestAPlanFitsItsAnswers(t *testing.T) {
	level.SkipIfQuick(t)
	const beds, hours = 100, fsm.MaxOpened/100 + 1
	w := fsmtest.NewWard(fsmtest.Keyed(t, fsmtest.Options{Proofs: true, Gateways: 1, Patients: 3}))
	w.Cut(3600_000 - w.NowMS%3600_000)
	for hour := range hours {
		clear(w.At)
		var patients []record.Pseudonym
		for bed := range beds {
			id := fmt.Sprintf("p-%d-%d", hour, bed)
			w.At[id], patients = "gw-1", append(patients, w.Pseudonym(id))
		}
		w.Amend()
		w.Cut(3600_000)
		w.Accept(w.Gateways[0], w.SampleOf(w.Gateways[0], w.LastEpoch(), record.SortPseudonyms(patients)...))
	}
	plan := func(hours uint64) error {
		now := w.NowMS / 1000
		_, err := NewPlanner(w.Index).Plan(w.State, colleague, w.Want(colleague, record.Span{From: now - hours*3600, To: now}), nil)
		return err
	}
	must.OK(t, plan(hours-1))
	refusal, refused := fsm.AsRefusal(plan(hours))
	must.Equal(t, refused, true)
	must.Equal(t, refusal.Text, "gateway/gw-1 has 700 stays in this window, at most 600 fit an answer: query a shorter window")
}
