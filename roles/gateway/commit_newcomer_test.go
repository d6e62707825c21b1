package gateway

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"statnet/chain/record"
	"statnet/store"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestAPatientWhoNeverHadABeatIsInNoSample checks that she costs the gateway's other patient no epoch:
// verifiers refuse the whole SAMPLE if one of its chains begins with a beatless commitment.
func TestAPatientWhoNeverHadABeatIsInNoSample(t *testing.T) {
	level.SkipIfQuick(t)
	for _, cause := range causes {
		t.Run(cause, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := worldOf(t, fsmtest.Keyed(t, fsmtest.Options{Proofs: true}))
				w.roster = w.inForce
				w.fill(t, firstEpoch, 3, "p-0002")
				st := w.openStore(t)
				_, err := st.Append(store.Batch{patient: withoutBeats(cause, firstEpoch, firstEpoch+3)})
				must.OK(t, errors.Join(err, st.Close()))
				w.atRest(t)
				w.commitAll(t)
				must.Equal(t, w.epochsOf(patient), "")
				must.Equal(t, w.epochsOf("p-0002"), "0 1 2")

				w.ask(firstEpoch)
				a, wrong := w.judged(t)
				must.OK(t, wrong)
				must.Equal(t, a.Patients(), 1)
				must.Equal(t, slices.Contains(a.AllPatients(), record.PseudonymOf(w.ledger.l.Cluster.Name, patient)), false)
			})
		})
	}
}
