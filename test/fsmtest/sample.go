package fsmtest

import (
	"crypto/sha256"
	"path/filepath"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/test/must"
)

// SampleRecord returns a gateway's honest SAMPLE of an epoch, about all its patients.
func (l *Ledger) SampleRecord(gateway string, epoch uint64) *record.Sample {
	return l.SampleOf(gateway, epoch, l.Own(gateway)...)
}

// SampleOf is SampleRecord about some sorted patients.
func (l *Ledger) SampleOf(gateway string, epoch uint64, patients ...record.Pseudonym) *record.Sample {
	s := &record.Sample{Epoch: epoch, ProofSystem: l.State.ProofSystem(), Previous: l.Index.Last(gateway)}
	for _, p := range patients {
		s.Patients = append(s.Patients, record.Commitment{Patient: p, Commitment: Commitment(p, epoch),
			Proof: Digest("epoch proof", p, epoch), ProofSize: record.EpochProofSize})
	}
	return s
}

// Commitment returns a synthetic commitment that is a valid field element.
func Commitment(p record.Pseudonym, epoch uint64) []byte {
	d := Digest("commitment", p, epoch)
	d[0] &= 0x1f
	return d[:]
}

// LastEpoch returns the newest epoch that has ended.
func (l *Ledger) LastEpoch() uint64 { return l.NowMS/1000/record.WindowGrain - 1 }

// Sample posts an honest SAMPLE of every gateway for each of the epochs and has
// them accepted.
func (l *Ledger) Sample(epochs ...uint64) {
	l.T.Helper()
	l.SampleBy(l.Gateways, epochs...)
}

// SampleBy is Sample of some gateways.
func (l *Ledger) SampleBy(gateways []string, epochs ...uint64) {
	l.T.Helper()
	for _, e := range epochs {
		var all []*record.Sample
		for _, g := range gateways {
			all = append(all, l.SampleRecord(g, e))
		}
		l.Batch(gateways, all...)
	}
}

// Show validates a SAMPLE against the accepted commitments, as a verifier would now. It does not
// verify the proofs.
func (l *Ledger) Show(gateway string, s *record.Sample) (*fsm.Sample, error) {
	l.T.Helper()
	return l.State.CheckSample(l.Seal(gateway, s), l.NowMS, l.State.Head)
}

// KeepCommitments creates the verifiers' index of commitments from the ledger's SAMPLEs.
func (l *Ledger) KeepCommitments(logged []samples.Commitment) {
	l.T.Helper()
	index, err := samples.Open(filepath.Join(l.T.TempDir(), "commitments.db"))
	if err == nil {
		l.T.Cleanup(func() { _ = index.Close() })
		err = index.Begin(logged)
	}
	must.OK(l.T, err)
	l.Index = index
	l.State.SetCommitments(index)
}

// Accept is Batch of one SAMPLE.
func (l *Ledger) Accept(gateway string, s *record.Sample) (leaf uint64) {
	l.T.Helper()
	return l.Batch([]string{gateway}, s)
}

// Batch has a quorum of verifiers accept SAMPLEs, each signed by the gateway at the same index, and
// returns the leaf index of the BATCH.
func (l *Ledger) Batch(gateways []string, all ...*record.Sample) (leaf uint64) {
	l.T.Helper()
	var leaves [][]byte
	for i, s := range all {
		leaves = append(leaves, l.Seal(gateways[i], s))
	}
	return l.batch(leaves)
}

// Refuse has a quorum of verifiers refuse SAMPLEs.
func (l *Ledger) Refuse(refused ...record.Refused) (leaf uint64) {
	l.T.Helper()
	return l.batch(nil, refused...)
}

func (l *Ledger) batch(leaves [][]byte, refused ...record.Refused) (leaf uint64) {
	l.T.Helper()
	list, err := record.EncodeList(leaves)
	must.OK(l.T, err)
	body := record.BatchBody{Previous: l.State.LastBatch(), List: sha256.Sum256(list), Count: uint64(len(leaves)), Refused: refused}
	leaf = l.Must(l.Verifiers[0], l.BatchRecord(body))
	must.OK(l.T, l.Index.Add(leaf, body.Previous, list))
	return leaf
}

// BatchRecord returns a BATCH with the approvals of the verifiers, or of the first q.
func (l *Ledger) BatchRecord(body record.BatchBody, by ...string) *record.Batch {
	l.T.Helper()
	return &record.Batch{Body: body, Approvals: l.Approve(record.TypeBatch, body, l.quorum(by)...)}
}

// JudgeKeys has a quorum of verifiers give one code to the pending key shares.
func (l *Ledger) JudgeKeys(code record.Code) (leaf uint64) {
	l.T.Helper()
	body := record.BatchBody{Previous: l.State.LastBatch(), List: sha256.Sum256(nil)}
	_, shares := l.State.PendingKeys()
	for _, k := range shares {
		body.Keys = append(body.Keys, record.KeyDecision{Leaf: k.Leaf, Code: code})
	}
	leaf = l.Must(l.Verifiers[0], l.BatchRecord(body))
	must.OK(l.T, l.Index.Add(leaf, body.Previous, nil))
	return leaf
}

// Beatless flags the i-th patient of a SAMPLE as beatless for the given number of epochs.
func Beatless(s *record.Sample, i int, epochs uint8) *record.Sample {
	if s.Beatless == nil {
		s.Beatless = make([]byte, len(s.Patients))
	}
	s.Beatless[i] = epochs
	return s
}

// EveryEpoch is an index in which every patient has committed to every epoch. It saves a long simulation the time of a real one.
type EveryEpoch struct{}

// Newest implements [fsm.Commitments].
func (EveryEpoch) Newest(p record.Pseudonym, epoch, _ uint64) fsm.Link {
	return fsm.Link{Epoch: epoch - 1, Leaf: 1, Commitment: record.Hash(Commitment(p, epoch-1))}
}
