package verifier

import (
	"bytes"
	"crypto/sha256"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// discharge logs a POLICY that leaves gw-1 only p-0001.
func (b *verifierUnderTest) discharge() {
	b.l.Must("operator/op-1", b.l.Policy(`version: 1
gateways: [{id: gw-1, server: s1, patients: [p-0001]}]
cohorts: [{id: ward-a, patients: [p-0001, p-0003, p-0004]}]
policy: [{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}]
`))
}

// changeProvingKeys logs a ROSTER with another manifest.
func (b *verifierUnderTest) changeProvingKeys() {
	b.l.Must("operator/op-1", b.l.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: bytes.Repeat([]byte{9}, 32), System: b.l.State.ProofSystem()}))
}

// approvesRefusals reports whether the verifier approves another verifier's BATCH that only refuses.
func (b *verifierUnderTest) approvesRefusals(t *testing.T, refused ...record.Refused) bool {
	t.Helper()
	return b.approveBatch(t.Context(), "v2", &record.BatchBody{Previous: b.l.State.LastBatch(), List: sha256.Sum256(nil), Refused: refused}) == nil
}

// offer submits SAMPLEs that the verifier must admit, and validates them.
func (b *verifierUnderTest) offer(t *testing.T, leaves ...[]byte) {
	t.Helper()
	for _, leaf := range leaves {
		orFatal(b.submitSample(leaf))(t)
	}
	b.round(t)
}

// TestVersion6ChecksPatientsOnlyAtArrival checks that verifiers under version 6 refuse a
// SAMPLE that arrives after a discharge, and propose one that arrived before it.
func TestVersion6ChecksPatientsOnlyAtArrival(t *testing.T) {
	b := batchBenchOf(t, beforeStays)
	last := b.l.LastEpoch()
	before, after := b.signed(t, gw1, last-1, 0, false), b.signed(t, gw1, last, last-1, false)
	b.offer(t, before)
	b.discharge()
	_, err := b.submitSample(after)
	must.Equal(t, codeOf(err), fsm.PolicyRule)
	b.pass(8 * 288)
	b.nextBatch(t, before)
}

// TestPendingSamplesAreCheckedAgain changes the ledger under two valid SAMPLEs.
func TestPendingSamplesAreCheckedAgain(t *testing.T) {
	for _, tt := range []struct {
		name    string
		o       fsmtest.Options
		change  func(*verifierUnderTest)
		refused bool
	}{
		{"a discharge", fsmtest.Options{}, (*verifierUnderTest).discharge, false},
		{"six days", fsmtest.Options{}, func(b *verifierUnderTest) { b.pass(6 * 288) }, false},
		{"eight days", fsmtest.Options{}, func(b *verifierUnderTest) { b.pass(8 * 288) }, true},
		{"the upgrade", beforeStays, (*verifierUnderTest).upgrade, false},
		{"a discharge and the upgrade", beforeStays, func(b *verifierUnderTest) { b.discharge(); b.upgrade() }, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			b := batchBenchOf(t, tt.o)
			last := b.l.LastEpoch()
			first, second := b.signed(t, gw1, last-1, 0, false), b.signed(t, gw1, last, last-1, false)
			b.offer(t, first, second)
			tt.change(b)
			refusals := []record.Refused{{Gateway: gw1, Epoch: last - 1, Code: record.CodePolicy}, {Gateway: gw1, Epoch: last, Code: record.CodePolicy}}
			must.Equal(t, b.approvesList(t, first, second), !tt.refused)
			must.Equal(t, b.approvesRefusals(t, refusals...), tt.refused)
			must.Equal(t, len(b.wholeList().refused) == 2, tt.refused)
			_, err := b.submitSample(first)
			must.OK(t, err) // it is pending until a BATCH decides
		})
	}
}

// upgrade starts this build's protocol version.
func (b *verifierUnderTest) upgrade() {
	b.l.Must("verifier/v1", b.l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.Version}))
}

// TestNewProvingKeysSplitNoVerdict checks that a verifier can join those that received a SAMPLE after the
// proving keys changed, whichever verdict they reach.
func TestNewProvingKeysSplitNoVerdict(t *testing.T) {
	b := batchBench(t)
	last := b.l.LastEpoch()
	former := b.signed(t, gw1, last, 0, false)
	b.offer(t, former, b.signed(t, gw2, last, 0, true))
	invalid := record.Refused{Gateway: gw1, Epoch: last, Code: record.CodeInvalid}
	must.Equal(t, b.approvesRefusals(t, invalid), false)
	verified := len(b.items)

	b.changeProvingKeys()
	must.Equal(t, b.approvesRefusals(t, invalid), true)
	must.Equal(t, b.approvesList(t, former), true)
	must.Equal(t, len(b.wholeList().refused), 0) // gw-2 may have used the new keys
	b.round(t)
	must.Equal(t, len(b.items), verified+len(b.l.Own(gw2)))
	must.Equal(t, b.pool.candidates[gw2][0].entry.proofs, b.l.State.Manifest())
}

// TestSamplesOfASuspendedGatewayLeave checks that SAMPLEs which no other verifier would admit are not
// proposed for ever.
func TestSamplesOfASuspendedGatewayLeave(t *testing.T) {
	b := batchBench(t)
	last := b.l.LastEpoch()
	b.offer(t, b.signed(t, gw1, last, 0, false))
	_, err := b.submitSample(b.signed(t, gw1, last, 0, true))
	must.Equal(t, codeOf(err), fsm.Conflict)
	b.l.Must("verifier/v1", <-b.evidenceQueue)
	b.updatePool()
	must.Equal(t, b.pool.countPending(), 0)
}

// TestAProofStartsFromTheAcceptedSample has a gateway sign two SAMPLEs for one epoch. This verifier has
// verified the next one against the SAMPLE that was not accepted.
func TestAProofStartsFromTheAcceptedSample(t *testing.T) {
	b := batchBench(t)
	last := b.l.LastEpoch()
	next := b.signed(t, gw1, last, last-1, false)
	b.offer(t, b.signed(t, gw1, last-1, 0, false), next)
	other := b.l.SampleRecord(gw1, last-1)
	other.Patients[0].Commitment[31] ^= 1
	b.l.Accept(gw1, other)
	must.Equal(t, b.approvesList(t, next), false)
}
