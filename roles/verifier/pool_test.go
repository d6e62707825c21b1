package verifier

import (
	"cmp"
	"crypto/sha256"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

// batchBench is verifier v1 of a cluster whose SAMPLEs are accepted by BATCHes.
func batchBench(t *testing.T) *verifierUnderTest {
	t.Helper()
	return batchBenchOf(t, fsmtest.Options{})
}

// batchBenchOf is batchBench with further options. It has two gateways by default.
func batchBenchOf(t *testing.T, o fsmtest.Options) *verifierUnderTest {
	t.Helper()
	o.Proofs, o.Gateways = true, cmp.Or(o.Gateways, 2)
	b := newVerifierOf(t, o)
	b.l.Cut(900_000)
	b.clock = time.UnixMilli(int64(b.l.NowMS))
	return b
}

// wholeList returns the list of all gateways' validated SAMPLEs.
func (b *verifierUnderTest) wholeList() batchList {
	return b.pool.sampleList(func(string) bool { return true })
}

// signed returns a SAMPLE that follows another epoch and whose proofs v1 has. Invalid proofs begin
// with x.
func (b *verifierUnderTest) signed(t *testing.T, gateway string, epoch, previous uint64, bad bool) []byte {
	t.Helper()
	s := b.l.SampleRecord(gateway, epoch)
	s.Previous = previous
	for i := range s.Patients {
		proof := b.proof(record.EpochProofSize, byte(i), byte(epoch), gateway[len(gateway)-1])
		if bad {
			proof[0] = 'x'
		}
		s.Patients[i].Proof = b.put(t, proof)
	}
	return b.l.Seal(gateway, s)
}

// encodeSamples is the list that a BATCH of these SAMPLEs names.
func encodeSamples(t *testing.T, leaves ...[]byte) []byte {
	t.Helper()
	list, err := record.EncodeList(leaves)
	must.OK(t, err)
	return list
}

// accept logs a BATCH of the records that v1 has validated. It returns the leaf and the list, which
// v1 has not indexed yet.
func (b *verifierUnderTest) accept(t *testing.T, l batchList) (leaf uint64, data []byte) {
	data = encodeSamples(t, l.leaves...)
	return b.l.Must("verifier/v2", b.l.BatchRecord(record.BatchBody{List: sha256.Sum256(data), Count: uint64(len(l.leaves)), Refused: l.refused})), data
}

func codeOf(err error) fsm.Code {
	if r, ok := fsm.AsRefusal(err); ok {
		return r.Code
	}
	return ""
}

// TestPool checks that SAMPLEs wait in chain order, are validated, and leave the pool with a
// BATCH.
func TestPool(t *testing.T) {
	b := batchBench(t)
	last := b.l.LastEpoch()
	a1, a2, a3 := b.signed(t, gw1, last-2, 0, false), b.signed(t, gw1, last-1, last-2, true), b.signed(t, gw1, last, last-1, false)
	offer := func(leaf []byte, want fsm.Code) {
		t.Helper()
		if at, err := b.submitSample(leaf); at != 0 || codeOf(err) != want {
			t.Errorf("offered: leaf %d, %v; want %q", at, err, want)
		}
	}
	offer(a2, fsm.WrongPhase) // its predecessor is not here
	offer(a1, "")
	offer(a1, "")
	offer(a2, "")
	offer(a3, "")
	offer(b.signed(t, gw1, last, last-1, true), fsm.Conflict)
	select {
	case e := <-b.evidenceQueue:
		if e.Kind != record.EvidenceTwoRecords || e.Accused != gw1 || b.l.State.CheckEvidence(e) != nil {
			t.Errorf("evidence of kind %d against %s", e.Kind, e.Accused)
		}
	default:
		t.Error("two SAMPLEs of one epoch, and no evidence")
	}
	offer(b.signed(t, gw2, last, 0, false), "")

	b.round(t)
	l := b.wholeList()
	must.Equal(t, len(l.leaves), 2)
	must.Equal(t, len(l.refused), 2) // the invalid SAMPLE and the one that builds on it
	must.Equal(t, l.refused[0].Epoch, last-1)
	must.Equal(t, l.refused[1].Epoch, last)
	agrees := func(leaves [][]byte, refused ...record.Refused) bool {
		return b.pool.matchesBatch(leaves, &record.BatchBody{Refused: refused})
	}
	if !agrees(l.leaves, l.refused...) {
		t.Error("the verifier does not agree with itself")
	}
	if agrees([][]byte{a1, a2}) || agrees([][]byte{a3}) || agrees(l.leaves, record.Refused{Gateway: gw2, Epoch: last, Code: record.CodeInvalid}) {
		t.Error("it agrees with a list that it has judged otherwise")
	}
	if !b.batchDue(l) && !b.batchDue(batchList{newest: l.newest, since: b.clock.Add(-time.Minute)}) {
		t.Error("all gateways are in, and nothing is due")
	}
	leaf, list := b.accept(t, l)
	if _, err := b.submitSample(a1); codeOf(err) != fsm.WrongPhase {
		t.Errorf("while the list is missing: %v, want %s", err, fsm.WrongPhase)
	}
	must.OK(t, b.Index.Add(leaf, 0, list))
	b.updatePool()
	if at, err := b.submitSample(a1); at != leaf || err != nil {
		t.Errorf("accepted: leaf %d, %v; want %d", at, err, leaf)
	}
	offer(a2, fsm.Stale)
	b.l.Cut(300_000)
	b.clock = time.UnixMilli(int64(b.l.NowMS))
	offer(b.signed(t, gw1, last+1, 0, false), fsm.Stale) // it follows nothing, and one was accepted
	if b.pool.countPending() != 0 {
		t.Errorf("%d SAMPLEs still wait", b.pool.countPending())
	}
}

// TestWhatRestsOnARefusedSample submits a SAMPLE while the others approve the BATCH that refuses
// its predecessor. Its proofs are valid, but start from an unproven commitment.
func TestWhatRestsOnARefusedSample(t *testing.T) {
	b := batchBench(t)
	last := b.l.LastEpoch()
	offer := func(leaf []byte) fsm.Code {
		t.Helper()
		_, err := b.submitSample(leaf)
		b.round(t)
		return codeOf(err)
	}
	bad, behind := b.signed(t, gw1, last-1, 0, true), b.signed(t, gw1, last, last-1, false)
	offer(bad)
	l := b.wholeList()
	if _, err := b.submitSample(behind); err != nil || len(l.refused) != 1 {
		t.Fatalf("offered behind an invalid one: %v, refused %v", err, l.refused)
	}
	b.l.Refuse(l.refused...)
	b.updatePool()
	if got := offer(behind); got != fsm.Stale {
		t.Errorf("offered again: %q, want %s", got, fsm.Stale)
	}
	if l := b.wholeList(); len(l.leaves) != 0 {
		t.Errorf("%d SAMPLEs are to be accepted", len(l.leaves))
	}
	if got := offer(b.signed(t, gw1, last, 0, false)); got != "" || len(b.wholeList().leaves) != 1 {
		t.Errorf("the same epoch behind the last accepted one: %q, %d to be accepted", got, len(b.wholeList().leaves))
	}
}

// TestApproval checks that a verifier approves only SAMPLEs that it has validated, and only after
// the newest BATCH that it knows.
func TestApproval(t *testing.T) {
	b := batchBench(t)
	last := b.l.LastEpoch()
	list := encodeSamples(t, b.signed(t, gw1, last, 0, false))
	body := record.BatchBody{List: sha256.Sum256(list), Count: 1}
	approve := func(body record.BatchBody, list []byte) error {
		t.Helper()
		if b.peer.has[body.List] = list; list == nil {
			delete(b.peer.has, body.List)
		}
		enc, err := record.EncodeStrict(body)
		must.OK(t, err)
		data, err := b.approveRecord(t.Context(), "v2", record.TypeBatch, enc)
		if err != nil {
			return err
		}
		var a record.Approval
		must.OK(t, record.DecodeStrict(data, &a))
		keys, _ := b.l.State.Approvers(record.TypeBatch, 0)
		if _, err := fsm.CheckApprovals(b.Origin, record.TypeBatch, body, []record.Approval{a}, keys); err != nil {
			t.Errorf("its approval: %v", err)
		}
		return nil
	}
	if approve(body, list) == nil || b.pool.countPending() != 1 {
		t.Error("a SAMPLE that it has not seen is approved, or not taken up from the list")
	}
	b.round(t)
	later, more := body, body
	later.Previous, more.Count = 5, 2
	for name, err := range map[string]error{"behind another BATCH": approve(later, list), "another number": approve(more, list),
		"no list": approve(body, nil), "another list": approve(body, append(list, list...))} {
		if err == nil {
			t.Errorf("%s: approved", name)
		}
	}
	if err := approve(body, list); err != nil {
		t.Errorf("what it has judged valid: %v", err)
	}
}

// TestApprovalOfKeyShares checks that a verifier approves only verdicts on key shares that match
// its own.
func TestApprovalOfKeyShares(t *testing.T) {
	b := newVerifierUnderTest(t)
	b.keygen(t, nil)
	first, last := b.l.State.Size()-uint64(len(b.key.Subs)), b.l.State.Size()-1
	approve := func(keys ...record.KeyDecision) error {
		body := orFatal(record.EncodeStrict(record.BatchBody{List: sha256.Sum256(nil), Keys: keys}))(t)
		_, err := b.approveRecord(t.Context(), "v2", record.TypeBatch, body)
		return err
	}
	valid := record.KeyDecision{Leaf: first, Code: record.CodeValid}
	if err := approve(valid); wire.Code(err) != wire.CodePhase {
		t.Errorf("a share that is not judged: %v, want %s", err, wire.CodePhase)
	}
	b.round(t)
	if err := approve(valid, record.KeyDecision{Leaf: last, Code: record.CodeValid}); err != nil {
		t.Errorf("two shares that are valid: %v", err)
	}
	for name, j := range map[string]record.KeyDecision{"called invalid": {Leaf: last, Code: record.CodeInvalid}, "not there": {Leaf: last + 1, Code: record.CodeValid}} {
		if err := approve(valid, j); wire.Code(err) != wire.CodePhase {
			t.Errorf("beside a share that is %s: %v, want %s", name, err, wire.CodePhase)
		}
	}
}

// TestLostCommitments checks that a lost index is rebuilt from the other verifiers' lists.
func TestLostCommitments(t *testing.T) {
	b := batchBench(t)
	l, last := b.l, b.l.LastEpoch()
	l.Sample(last - 3)
	l.Refuse(record.Refused{Gateway: gw2, Epoch: last - 2, Code: record.CodeInvalid}) // it has no list
	l.Sample(last - 1)
	b.Index = noIndex(t)
	if err := b.updateIndex(t.Context()); err == nil || b.caughtUp(l.State) {
		t.Errorf("without a list: %v, caught up %t", err, b.caughtUp(l.State))
	}
	for _, leaf := range l.Leaves {
		if batch, ok := orFatal(record.Decode(leaf))(t).Payload.(*record.Batch); ok && batch.Body.Count > 0 {
			b.peer.has[batch.Body.List] = l.Index.List(batch.Body.List)
		}
	}
	if err := b.updateIndex(t.Context()); err != nil || !b.caughtUp(l.State) {
		t.Fatalf("with all lists: %v, caught up %t", err, b.caughtUp(l.State))
	}
	for _, epoch := range []uint64{last - 2, last} {
		for _, p := range l.Own(gw1) {
			if got, want := b.Index.Newest(p, epoch, 1<<60), l.Index.Newest(p, epoch, 1<<60); got != want || got.Leaf == 0 {
				t.Errorf("epoch %d: %+v, want %+v", epoch, got, want)
			}
		}
	}
}
