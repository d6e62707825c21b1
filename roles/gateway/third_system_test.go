package gateway

import (
	"bytes"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/crypto/zk"
	"statnet/test/level"
	"statnet/test/must"
)

// upgradeTo8 raises the ledger from protocol version 7 to 8. The proof keys stay.
func (w *gatewayUnderTest) upgradeTo8() {
	w.ledger.change(func() {
		l := w.ledger.l
		l.Must(l.Verifiers[0], l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: 8}))
	})
}

// activateThirdSystem replaces the proof keys by those of /3.
func (w *gatewayUnderTest) activateThirdSystem() {
	w.ledger.change(func() {
		l, manifest := w.ledger.l, bytes.Repeat([]byte{3}, 32)
		l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: manifest, System: record.ProofAllIntervals}))
	})
}

// storedStates returns the first patient's committed states, from firstEpoch on.
func (w *gatewayUnderTest) storedStates(t *testing.T, epochs int64) (states []zk.State) {
	t.Helper()
	for k := range epochs {
		c, ok, err := w.Store.Commitment(patient, firstEpoch+k)
		must.OK(t, err)
		must.Equal(t, ok, true)
		s, err := openState(c)
		must.OK(t, err)
		states = append(states, s)
	}
	return states
}

// expectTrend requires a trend from an epoch on that opens the accepted commitments, and returns it.
func (w *gatewayUnderTest) expectTrend(t *testing.T, from int64) trend.Trend {
	t.Helper()
	var key *trend.Key
	w.ask(from, func(q *record.Query) { key = askTrend(w, q) })
	a, err := w.judged(t)
	must.OK(t, err)
	c := w.opened(t, key, a)
	must.Equal(t, c.Chain().Digest(), a.Parts[0].Proof)
	return c
}

// When the keys change, the first epoch is accepted, the second waits for a BATCH, and the third is
// proven but not signed.
func TestNoEpochIsLostWhenTheKeysChangeToTheThirdSystem(t *testing.T) {
	level.SkipIfQuick(t)
	for _, how := range []string{"it keeps running", "it is restarted", "it catches up while it seals"} {
		t.Run(how, func(t *testing.T) {
			restingUnder(t, 7, func(t *testing.T, w *gatewayUnderTest) {
				w.accept(t, 1)
				w.upgradeTo8()
				w.commit(t)
				w.prove(t)
				must.Equal(t, w.storedStates(t, 3)[2].All, zk.Moments{})
				w.activateThirdSystem()
				switch how {
				case "it is restarted":
					w.atRest(t)
				case "it catches up while it seals":
					_, err := w.committer.post(t.Context(), w.row(t, firstEpoch+2))
					must.OK(t, err)
				}
				w.at(firstEpoch+3, 0)
				for range 2 {
					w.stepUntilIdle(t)
					w.vote(t, record.CodeValid)
				}
				must.OK(t, w.committer.syncDecisions(t.Context()))
				w.expectStatus(t, firstEpoch, "accepted", "accepted", "accepted")

				states := w.storedStates(t, 3)
				must.Equal(t, states[1].All, zk.Moments{})
				must.Equal(t, states[2].All.N, states[2].N-states[1].N)
				must.Equal(t, states[2].All.N > 0, true)
				must.Equal(t, slices.ContainsFunc(w.samples(), func(s *record.Sample) bool { return len(s.Anew) > 0 }), false)

				w.expectAnswer(t, 2, 0, 0)
				points := w.expectTrend(t, firstEpoch).Points
				must.Equal(t, len(points), 4)
				must.Equal(t, points[3].State, states[2])
			})
		})
	}
}

func TestOldKeysKeepTheirEncodingsUnderVersion8(t *testing.T) {
	restingUnder(t, 7, func(t *testing.T, w *gatewayUnderTest) {
		w.accept(t, 2)
		w.upgradeTo8()
		w.accept(t, 1)
		must.Equal(t, w.storedStates(t, 3)[2].All, zk.Moments{})
		must.Equal(t, len(w.expectTrend(t, firstEpoch).Points), 4)
		must.Equal(t, w.sizeOfAnswer(t), 108_592)
	})
}

func TestAnAnswerOfTheThirdSystemIsTruncated(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.accept(t, 3)
		must.Equal(t, w.sizeOfAnswer(t), 57_712)
		must.Equal(t, len(w.rec.answers[0].C0.Q0), fsm.K)
	})
}

// sizeOfAnswer answers a query, and returns the size of the ciphertext that both the record and the
// proof name.
func (w *gatewayUnderTest) sizeOfAnswer(t *testing.T) int {
	t.Helper()
	w.ask(firstEpoch)
	a, err := w.judged(t)
	must.OK(t, err)
	data := w.ledger.Handed[len(w.ledger.Handed)-1].Blobs[0]
	must.Equal(t, a.Parts[0].Ciphertext, blobDigest(data))
	must.Equal(t, w.rec.answers[len(w.rec.answers)-1].Ciphertext, [32]byte(blobDigest(data)))
	return len(data)
}
