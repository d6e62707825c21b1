package verifier

import (
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestABatchChoosesOneBranch gives a gateway an abandoned branch and a newer one.
func TestABatchChoosesOneBranch(t *testing.T) {
	b := batchBench(t)
	last := b.l.LastEpoch()
	old1, old2 := b.signed(t, gw1, last-3, 0, false), b.signed(t, gw1, last-2, last-3, false)
	new1, new2 := b.signed(t, gw1, last-1, 0, false), b.signed(t, gw1, last, last-1, false)
	b.offer(t, new1, old1, old2, new2)
	must.Equal(t, b.approvesList(t, old1, old2), true)
	must.Equal(t, b.approvesList(t, new1), true)
	for name, list := range map[string][][]byte{"both": {old1, new1}, "mixed": {old1, new2}, "a gap": {new2}, "reversed": {new2, new1}, "twice": {new1, new1}} {
		if b.approvesList(t, list...) {
			t.Errorf("%s: approved", name)
		}
	}
	b.nextBatch(t, new1, new2)
	b.updatePool()
	must.Equal(t, b.pool.countPending(), 0)
}

// TestARefusalCoversNoValidAncestor checks that a BATCH which refuses a SAMPLE must accept the valid ones
// before it, since the refusal would cover them.
func TestARefusalCoversNoValidAncestor(t *testing.T) {
	b := batchBench(t)
	last := b.l.LastEpoch()
	valid := b.signed(t, gw1, last-1, 0, false)
	b.offer(t, valid, b.signed(t, gw1, last, last-1, true))
	invalid := record.Refused{Gateway: gw1, Epoch: last, Code: record.CodeInvalid}
	must.Equal(t, b.approvesRefusals(t, invalid), false)
	must.Equal(t, b.pool.matchesBatch([][]byte{valid}, &record.BatchBody{Refused: []record.Refused{invalid}}), true)
}

// TestAFullAbandonedBranchGivesWay covers a gateway that has lost its disk with a day's SAMPLEs pending.
func TestAFullAbandonedBranchGivesWay(t *testing.T) {
	level.SkipIfQuick(t)
	b := batchBench(t)
	last := b.l.LastEpoch()
	for e := last - maxPending; e < last; e++ {
		b.show(t, gw1, b.l.SampleRecord(gw1, e))
	}
	fresh := b.signed(t, gw1, last, 0, false)
	b.offer(t, fresh)
	must.Equal(t, b.pool.countPending(), 1)
	b.nextBatch(t, fresh)
}

// TestAProposalFitsItsLimits checks that no backlog makes a list or a BATCH too large to be logged, and
// that the refusals of some gateways do not displace that of another.
func TestAProposalFitsItsLimits(t *testing.T) {
	b := batchBenchOf(t, fsmtest.Options{Gateways: 4})
	pend := func(gateway string, first uint64, n int, code record.Code) {
		var parent *candidate
		for i := range n {
			parent = &candidate{gateway: gateway, record: &record.Sample{Epoch: first + uint64(i)}, leaf: make([]byte, 16<<10), parent: parent, code: code, judgedAt: b.clock}
			b.pool.candidates[gateway] = append(b.pool.candidates[gateway], parent)
		}
	}
	pend(gw1, 1, maxPending, record.CodePolicy)
	pend(gw2, 1, maxPending, record.CodePolicy)
	pend(gw3, 1000, 1, record.CodeInvalid)
	pend("gateway/gw-4", 1, maxPending, record.CodeValid)
	l := b.wholeList()
	must.Equal(t, len(l.refused), maxRefusals)
	must.Equal(t, l.refused[maxRefusals-1].Gateway, gw3)
	must.Equal(t, len(l.leaves), record.MaxList/(16<<10)-1)
	b.accept(t, l)
}
