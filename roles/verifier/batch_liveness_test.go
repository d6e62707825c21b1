package verifier

import (
	"context"
	"fmt"
	"math/bits"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/blob"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// fourPools stands for four verifiers with one ledger and separate pools. Three are a quorum. They do
// not say which entry of a list they dispute.
type fourPools [4]*verifierUnderTest

// withFourPools runs a test in a synctest bubble, where no proposal times out.
func withFourPools(t *testing.T, name string, o fsmtest.Options, test func(*testing.T, fourPools)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			all := fourPools{batchBenchOf(t, o)}
			for i := 1; i < len(all); i++ {
				all[i] = newBenchOn(t, all[0].l)
				all[i].ID = fmt.Sprintf("v%d", i+1)
				all[i].Signer, all[i].ledger.Live = fsmtest.Signer("verifier/"+all[i].ID), all[0].ledger.Live
			}
			peers := &poolPeers{all: all}
			for _, b := range all {
				b.Peers = peers
			}
			test(t, all)
		})
	})
}

// poolPeers connects four pools. They serve their lists but no proofs.
type poolPeers struct {
	Peers
	all fourPools
}

func (p *poolPeers) find(id string) *verifierUnderTest {
	return p.all[slices.IndexFunc(p.all[:], func(b *verifierUnderTest) bool { return b.ID == id })]
}

// Blob implements Peers.
func (p *poolPeers) Blob(_ context.Context, _ string, digest []byte, _ int64) ([]byte, error) {
	for _, b := range p.all {
		if list := b.Index.List(record.Hash(digest)); list != nil {
			return list, nil
		}
	}
	return nil, blob.ErrNotFound
}

// Approve implements Peers.
func (p *poolPeers) Approve(ctx context.Context, id string, t uint16, body []byte) ([]byte, error) {
	return p.find(id).approveRecord(ctx, "v1", record.Type(t), body)
}

// sign returns a valid SAMPLE about some patients, whose proofs every verifier has.
func (all fourPools) sign(t *testing.T, gateway string, epoch, previous uint64, patients ...record.Pseudonym) []byte {
	t.Helper()
	s := all[0].l.SampleOf(gateway, epoch, patients...)
	s.Previous = previous
	for i := range s.Patients {
		proof := all[0].proof(record.EpochProofSize, byte(i), byte(epoch), gateway[len(gateway)-1])
		for _, b := range all {
			s.Patients[i].Proof = b.put(t, proof)
		}
	}
	return all[0].l.Seal(gateway, s)
}

// offerTo submits a SAMPLE to some verifiers and returns how many refuse it.
func offerTo(leaf []byte, to ...*verifierUnderTest) (refusals int) {
	for _, b := range to {
		if _, err := b.submitSample(leaf); err != nil {
			refusals++
		}
	}
	return refusals
}

// run lets some verifiers do one round a second for a while, and returns the number of BATCHes logged.
func (all fourPools) run(t *testing.T, d time.Duration, proposers ...*verifierUnderTest) (batches int) {
	t.Helper()
	for range d / batchPace {
		for _, b := range all {
			b.round(t)
		}
		for _, b := range proposers {
			before := b.l.State.LastBatch()
			b.batchRound(t.Context())
			synctest.Wait()
			if b.l.State.LastBatch() != before {
				must.OK(t, b.updateIndex(t.Context())) // they share it
				batches++
			}
		}
	}
	return batches
}

// takeTurns lets all verifiers work until each has had three turns.
func (all fourPools) takeTurns(t *testing.T) {
	t.Helper()
	all.run(t, 3*time.Duration(len(all))*batchTurn, all[:]...)
}

// TestOneGatewayCannotStopAllBatches has gw-1 show one first SAMPLE to two verifiers and another to
// the other two. They are of different epochs, so they are no evidence against gw-1.
func TestOneGatewayCannotStopAllBatches(t *testing.T) {
	level.SkipIfQuick(t)
	for name, split := range map[string]bool{"control": false, "two first SAMPLEs": true} {
		withFourPools(t, name, fsmtest.Options{}, func(t *testing.T, all fourPools) {
			l, last := all[0].l, all[0].l.LastEpoch()
			one := all.sign(t, gw1, last-1, 0, l.Own(gw1)...)
			other := one
			if split {
				other = all.sign(t, gw1, last, 0, l.Own(gw1)...)
			}
			must.Equal(t, offerTo(one, all[:2]...)+offerTo(other, all[2:]...), 0)
			must.Equal(t, offerTo(all.sign(t, gw2, last, 0, l.Own(gw2)...), all[:]...), 0)
			all.takeTurns(t)
			if all[0].Index.Last(gw2) != last {
				t.Error("no BATCH accepts the SAMPLE of gw-2, although all four verifiers have validated it")
			}
		})
	}
}

// TestADischargeDuringAnOfferCostsOneEpoch logs a discharge after a SAMPLE has reached two of four
// verifiers. Every node is honest: after two refusals, which occur only under protocol version 6, the
// gateway withdraws the SAMPLE.
func TestADischargeDuringAnOfferCostsOneEpoch(t *testing.T) {
	withFourPools(t, "version 6", beforeStays, dischargeDuringAnOffer)
	withFourPools(t, "current version", fsmtest.Options{}, dischargeDuringAnOffer)
}

func dischargeDuringAnOffer(t *testing.T, all fourPools) {
	l, last := all[0].l, all[0].l.LastEpoch()
	staying := []record.Pseudonym{record.PseudonymOf(l.Cluster.Name, "p-0001")}
	during := all.sign(t, gw1, last-1, 0, l.Own(gw1)...)
	must.Equal(t, offerTo(during, all[:2]...), 0)
	all[0].discharge()
	previous := last - 1
	if offerTo(during, all[2:]...) > 1 {
		previous = 0
	}
	offerTo(all.sign(t, gw1, last, previous, staying...), all[:]...)
	must.Equal(t, offerTo(all.sign(t, gw2, last, 0, l.Own(gw2)...), all[:]...), 0)
	all.takeTurns(t)
	for _, gateway := range []string{gw1, gw2} {
		if all[0].Index.Last(gateway) != last {
			t.Errorf("no BATCH accepts the SAMPLE of %s for the epoch after the discharge", gateway)
		}
	}
}

// TestADisputedGatewayGetsItsTurnAgain has gw-1 show its proofs to two verifiers, and to a third after
// an epoch. Only v1 proposes.
func TestADisputedGatewayGetsItsTurnAgain(t *testing.T) {
	withFourPools(t, "late proofs", fsmtest.Options{}, func(t *testing.T, all fourPools) {
		l, last := all[0].l, all[0].l.LastEpoch()
		s, proof := l.SampleOf(gw1, last, l.Own(gw1)[0]), all[0].proof(record.EpochProofSize, 1)
		s.Patients[0].Proof = all[0].put(t, proof)
		all[1].put(t, proof)
		must.Equal(t, offerTo(l.Seal(gw1, s), all[:]...)+offerTo(all.sign(t, gw2, last, 0, l.Own(gw2)...), all[:]...), 0)
		must.Equal(t, all.run(t, record.WindowGrain*time.Second, all[0]), 1)
		must.Equal(t, []uint64{l.Index.Last(gw1), l.Index.Last(gw2)}, []uint64{0, last})

		all[2].put(t, proof)
		all.run(t, maxProofRetry+disputeRetry, all[0])
		must.Equal(t, l.Index.Last(gw1), last)
		must.Equal(t, all[0].disputes.isSuspect(gw1), false)
	})
}

// TestEquivocatorsAmongManyGateways has three gateways show different SAMPLEs of one epoch to two halves
// of the verifiers, which file no evidence here. Only v1 proposes. The others' next epoch takes one BATCH.
func TestEquivocatorsAmongManyGateways(t *testing.T) {
	level.SkipIfQuick(t)
	n := 1000
	if testing.Short() {
		n = 24
	}
	withFourPools(t, fmt.Sprint(n), fsmtest.Options{Gateways: n, Patients: 1}, func(t *testing.T, all fourPools) {
		l, last := all[0].l, all[0].l.LastEpoch()
		faulty := []string{l.Gateways[0], l.Gateways[n/2], l.Gateways[n-1]}
		honest := slices.DeleteFunc(slices.Clone(l.Gateways), func(g string) bool { return slices.Contains(faulty, g) })
		for _, g := range faulty {
			offerTo(all.sign(t, g, last-1, 0, l.Own(g)...), all[:2]...)
			offerTo(all[2].signed(t, g, last-1, 0, true), all[2:]...)
		}
		commit := func(epoch uint64) (batches int) {
			for _, g := range honest {
				must.Equal(t, offerTo(all.sign(t, g, epoch, l.Index.Last(g), l.Own(g)...), all[:]...), 0)
			}
			batches = all.run(t, 150*time.Second, all[0])
			for _, g := range honest {
				must.Equal(t, l.Index.Last(g), epoch)
			}
			return batches
		}
		if batches, most := commit(last-1), len(faulty)*bits.Len(uint(n)); batches > most {
			t.Errorf("the search took %d BATCHes, want at most %d", batches, most)
		}
		must.Equal(t, commit(last), 1)
	})
}

// TestAnOutageMakesNoSuspects checks that a list stays whole while the other verifiers are unreachable.
func TestAnOutageMakesNoSuspects(t *testing.T) {
	withFourPools(t, "a minute", fsmtest.Options{}, func(t *testing.T, all fourPools) {
		l, peers := all[0].l, all[0].Peers
		for _, g := range l.Gateways {
			offerTo(all.sign(t, g, l.LastEpoch(), 0, l.Own(g)...), all[:]...)
		}
		all[0].Peers = &unconvinced{Peers: peers}
		must.Equal(t, all.run(t, time.Minute, all[0]), 0)
		all[0].Peers = peers
		must.Equal(t, all.run(t, batchPace, all[0]), 1)
		must.Equal(t, []uint64{l.Index.Last(gw1), l.Index.Last(gw2)}, []uint64{l.LastEpoch(), l.LastEpoch()})
	})
}
