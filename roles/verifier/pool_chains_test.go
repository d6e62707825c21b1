package verifier

import (
	"crypto/sha256"
	"slices"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// beforeStays selects the protocol version in which a patient has one chain at all her gateways, and
// verifiers refuse a SAMPLE when it arrives.
var beforeStays = fsmtest.Options{Protocol: 6}

// offerOf submits and validates a SAMPLE about one patient.
func (b *verifierUnderTest) offerOf(t *testing.T, gateway string, patient record.Pseudonym, epoch, previous uint64, reset bool) []byte {
	t.Helper()
	s := b.l.SampleOf(gateway, epoch, patient)
	if s.Previous = previous; reset {
		s.Anew = []record.Pseudonym{patient}
	}
	s.Patients[0].Proof = b.put(t, b.proof(record.EpochProofSize, byte(epoch)))
	leaf := b.l.Seal(gateway, s)
	orFatal(b.submitSample(leaf))(t)
	b.round(t)
	return leaf
}

// batchOf returns the next BATCH of these SAMPLEs, and its list.
func (b *verifierUnderTest) batchOf(t *testing.T, leaves [][]byte) (record.BatchBody, []byte) {
	t.Helper()
	data := encodeSamples(t, leaves...)
	return record.BatchBody{Previous: b.l.State.LastBatch(), List: sha256.Sum256(data), Count: uint64(len(leaves))}, data
}

// approvesList reports whether the verifier approves another verifier's BATCH of these SAMPLEs.
func (b *verifierUnderTest) approvesList(t *testing.T, leaves ...[]byte) bool {
	t.Helper()
	body, data := b.batchOf(t, leaves)
	b.peer.has[body.List] = data
	return b.approveBatch(t.Context(), "v2", &body) == nil
}

// logBatch logs and indexes a BATCH of these SAMPLEs, without notifying the pool.
func (b *verifierUnderTest) logBatch(t *testing.T, leaves ...[]byte) {
	t.Helper()
	body, data := b.batchOf(t, leaves)
	orFatal(0, b.Index.Add(b.l.Must("verifier/v2", b.l.BatchRecord(body)), body.Previous, data))(t)
}

// nextBatch checks that the verifier proposes and approves exactly these SAMPLEs, and logs them.
func (b *verifierUnderTest) nextBatch(t *testing.T, want ...[]byte) {
	t.Helper()
	b.updatePool()
	if got := b.wholeList().leaves; !slices.EqualFunc(got, want, slices.Equal) {
		t.Fatalf("the verifier proposes %d SAMPLEs, want %d others", len(got), len(want))
	}
	if !b.approvesList(t, want...) {
		t.Fatal("the verifier does not approve its own list")
	}
	b.logBatch(t, want...)
}

// moveToGateway1 logs a POLICY that gives the first patient of gw-2 to gw-1.
func (b *verifierUnderTest) moveToGateway1() {
	b.l.Must("operator/op-1", b.l.Policy(`version: 1
gateways:
  - {id: gw-1, server: s1, patients: [p-0001, p-0002, p-0003, p-0004]}
  - {id: gw-2, server: s2, patients: [p-0005]}
cohorts: [{id: ward-a, patients: [p-0001, p-0002, p-0003, p-0004]}]
policy:
  - {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}
`))
}

// TestASecondResetWaitsForTheNextBatch checks that the gateway loses nothing and delays no other
// gateway.
func TestASecondResetWaitsForTheNextBatch(t *testing.T) {
	b := batchBench(t)
	last, patient := b.l.LastEpoch(), b.l.Own(gw1)[0]
	first := b.offerOf(t, gw1, patient, last-4, 0, true)
	second := b.offerOf(t, gw1, patient, last-3, last-4, false)
	third := b.offerOf(t, gw1, patient, last-2, last-3, true)
	fourth := b.offerOf(t, gw1, patient, last-1, last-2, false)
	other := b.offerOf(t, gw2, b.l.Own(gw2)[0], last, 0, true)
	if b.approvesList(t, first, second, third) {
		t.Error("a BATCH with two resets of one chain is approved")
	}
	b.nextBatch(t, first, second, other)
	b.nextBatch(t, third, fourth)
	chainOf := func(epoch uint64) uint64 { return b.Index.Newest(patient, epoch+1, b.l.State.Size()).First }
	if got := []uint64{chainOf(last - 4), chainOf(last - 3), chainOf(last - 2), chainOf(last - 1)}; got[0] != got[1] || got[1] == got[2] || got[2] != got[3] {
		t.Errorf("the epochs are in the chains of leaves %v, want two chains of two epochs", got)
	}
}

// TestAMovedPatientHasOneGatewayInABatch checks that the previous gateway goes first, and that both
// are accepted.
func TestAMovedPatientHasOneGatewayInABatch(t *testing.T) {
	for _, reset := range []bool{false, true} {
		b := batchBenchOf(t, beforeStays)
		last, patient := b.l.LastEpoch(), b.l.Own(gw2)[0]
		before := b.offerOf(t, gw2, patient, last-2, 0, reset)
		b.moveToGateway1()
		after := b.offerOf(t, gw1, patient, last-1, 0, true)
		if b.approvesList(t, before, after) || b.approvesList(t, after, before) {
			t.Errorf("previous gateway resets: %t: a BATCH in which two gateways commit to one patient is approved", reset)
		}
		b.nextBatch(t, before)
		b.nextBatch(t, after)
	}
}

// TestAnOvertakenSampleIsNotApproved covers a proof that starts from a commitment that is no longer
// the patient's newest. The index would link the SAMPLE to a commitment from which it does not
// follow.
func TestAnOvertakenSampleIsNotApproved(t *testing.T) {
	for _, tt := range []struct {
		name  string
		age   uint64 // of the waiting SAMPLE, in epochs; the accepted one has 2
		reset bool
		want  bool
	}{
		{"a later epoch that continues the old chain", 1, false, false},
		{"a reset in the same epoch", 2, true, false},
		{"a reset in an earlier epoch", 3, true, false},
		{"a reset in a later epoch", 1, true, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			b := batchBenchOf(t, beforeStays)
			last, patient := b.l.LastEpoch(), b.l.Own(gw2)[0]
			waiting := b.offerOf(t, gw2, patient, last-tt.age, 0, tt.reset)
			b.moveToGateway1()
			b.logBatch(t, b.offerOf(t, gw1, patient, last-2, 0, false))
			if got := b.approvesList(t, waiting); got != tt.want || (len(b.wholeList().leaves) == 1) != tt.want {
				t.Errorf("approved: %t, %d SAMPLEs proposed; want approved and proposed: %t", got, len(b.wholeList().leaves), tt.want)
			}
		})
	}
}

// pass logs a CUT some epochs later.
func (b *verifierUnderTest) pass(epochs uint64) {
	b.l.Cut(epochs * record.WindowGrain * 1000)
	b.clock = time.UnixMilli(int64(b.l.NowMS))
}

// moveAndWait moves p-0004 from gw-2 to gw-1 and lets five epochs pass. It returns her pseudonym and the
// first epoch of her new stay.
func (b *verifierUnderTest) moveAndWait() (her record.Pseudonym, first uint64) {
	her = record.PseudonymOf(b.l.Cluster.Name, "p-0004")
	b.moveToGateway1()
	b.pass(5)
	return her, b.l.State.StaysOf(her)[1].From / record.WindowGrain
}

// TestTheFormerGatewayFinishesItsBacklog accepts the commitments of a patient's first stay after those
// of her second. Neither chain disturbs the other, even if the first is reset.
func TestTheFormerGatewayFinishesItsBacklog(t *testing.T) {
	for _, reset := range []bool{false, true} {
		b := batchBench(t)
		her, first := b.moveAndWait()
		b.nextBatch(t, b.offerOf(t, gw2, her, first-3, 0, false))
		b.nextBatch(t, b.offerOf(t, gw1, her, first, 0, false))
		waiting := b.offerOf(t, gw1, her, first+1, first, false)
		b.logBatch(t, b.offerOf(t, gw2, her, first-2, first-3, reset), b.offerOf(t, gw2, her, first-1, first-2, false))
		b.nextBatch(t, waiting)

		afterGap := first - 3
		if reset {
			afterGap = 0
		}
		starts := map[uint64]uint64{}
		for _, item := range b.items {
			st := item.Statement.(zk.EpochStatement)
			starts[uint64(st.Epoch)] = uint64(st.EpochOld)
		}
		must.Equal(t, starts, map[uint64]uint64{first - 3: 0, first - 2: afterGap, first - 1: first - 2, first: 0, first + 1: first})
		must.Equal(t, b.l.State.HeadAt(gw2, her).Epoch, first-1)
		must.Equal(t, b.l.State.HeadAt(gw1, her).Epoch, first+1)
		must.Equal(t, b.l.State.HeadAt(gw1, her).First, b.Index.Newest(her, first+1, b.l.State.Size()).First)
	}
}

// TestASampleOutsideTheStayIsRefusedByABatch covers both sides of a move.
func TestASampleOutsideTheStayIsRefusedByABatch(t *testing.T) {
	b := batchBench(t)
	her, first := b.moveAndWait()
	early, late := b.offerOf(t, gw1, her, first-1, 0, false), b.offerOf(t, gw2, her, first, 0, false)
	l := b.wholeList()
	must.Equal(t, l.refused, []record.Refused{{Gateway: gw1, Epoch: first - 1, Code: record.CodePolicy}, {Gateway: gw2, Epoch: first, Code: record.CodePolicy}})
	must.Equal(t, b.approvesRefusals(t, l.refused...), true)
	must.Equal(t, b.approvesList(t, early), false)
	b.l.Refuse(l.refused...)
	_, err := b.submitSample(late)
	must.Equal(t, codeOf(err), fsm.Stale)
	must.Equal(t, b.pool.countPending(), 0)
}

// TestAReadmissionStartsAChain checks that a pending commitment of an earlier stay at the same gateway is
// not the base of the next stay, and that the two stays cannot both be reset in one BATCH.
func TestAReadmissionStartsAChain(t *testing.T) {
	b := batchBench(t)
	her, before := record.PseudonymOf(b.l.Cluster.Name, "p-0002"), b.l.LastEpoch()
	b.discharge()
	b.pass(3)
	b.moveToGateway1() // lists her again
	b.pass(5)
	after := b.l.LastEpoch() - 1
	old, first := b.offerOf(t, gw1, her, before, 0, true), b.offerOf(t, gw1, her, after, before, false)
	must.Equal(t, b.items[1].Statement.(zk.EpochStatement).EpochOld, 0)
	reset := b.offerOf(t, gw1, her, after+1, after, true)
	b.nextBatch(t, old, first)
	b.nextBatch(t, reset)
}
