package keys

import (
	"fmt"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/stat"
)

// EpochStatement returns the public statement of the proof in entry i of a SAMPLE: its commitment
// follows from the patient's previous one.
func EpochStatement(origin string, x *fsm.Sample, i int) zk.EpochStatement {
	c := x.Record.Patients[i]
	next := fsm.Link{Epoch: x.Epoch, Commitment: record.Hash(c.Commitment)} // package fsm has checked both ranges
	return LinkStatement(origin, x.Gateway, c.Patient, x.Base[i], next)
}

// LinkStatement returns the statement that a patient's commitment next continues old.
func LinkStatement(origin, gateway string, patient record.Pseudonym, old, next fsm.Link) zk.EpochStatement {
	return zk.EpochStatement{
		Origin: origin, Gateway: gateway, Pseudonym: patient,
		ComOld: orGenesis(old.Commitment), EpochOld: uint32(old.Epoch),
		ComNew: next.Commitment, Epoch: uint32(next.Epoch),
	}
}

// orGenesis returns c, or the commitment to the empty state if c is zero.
func orGenesis(c record.Hash) [32]byte {
	if c == (record.Hash{}) {
		return zk.GenesisCommitment()
	}
	return c
}

// AnswerKey is a collective key in the form that the statements of answers need.
type AnswerKey struct {
	ID       [32]byte
	Prepared *zk.PublicKey
}

// PrepareKey converts a public key to an [AnswerKey], which serves all answers under that key.
func PrepareKey(pk *he.PublicKey) (AnswerKey, error) {
	b, a := pk.Residues()
	prepared, err := zk.NewPublicKey(zk.Residues(a), zk.Residues(b))
	if err != nil {
		return AnswerKey{}, fmt.Errorf("prepare key of generation %d: %w", pk.Generation(), err)
	}
	return AnswerKey{ID: pk.ID(), Prepared: prepared}, nil
}

// AnswerStatement returns the public statement of the proof of one part of an ANSWER to q. opened
// holds the commitments of the part's patients, in their order; see [fsm.Opened]. digest is the one
// under which the ciphertext was fetched. The gateway, the verifiers and the readers of a receipt
// each build the statement from the ledger and the ciphertext alone.
func AnswerStatement(origin string, q *fsm.Query, gateway string, part int, patients []record.Pseudonym, opened []record.Opened,
	key AnswerKey, digest record.Hash, ct *he.Ciphertext) (zk.AnswerStatement, error) {
	spec, err := stat.ParseSpec(q.Record.Statistic, q.Record.Params)
	if err != nil {
		return zk.AnswerStatement{}, err
	}
	sel := spec.Selection()
	if part > 0 {
		sel = sel.LaterPart()
	}
	c0, c1 := ct.Residues()
	if q.Truncated() {
		c0 = c0.Head(fsm.K)
	}
	st := zk.AnswerStatement{
		Origin: origin, QueryID: q.ID, Gateway: gateway, PKID: key.ID, Part: uint16(part),
		From: q.Record.From / record.WindowGrain, To: q.Record.To / record.WindowGrain, Sel: uint64(sel),
		Ciphertext: digest, C0: zk.Residues(c0), C1: zk.Residues(c1), PublicKey: key.Prepared,
	}
	if len(opened) != len(patients) {
		return zk.AnswerStatement{}, fmt.Errorf("statement of part %d: %d commitments of %d patients", part, len(opened), len(patients))
	}
	for i, p := range patients {
		st.Pseudonyms = append(st.Pseudonyms, p)
		st.Start = append(st.Start, orGenesis(opened[i].Start))
		st.End = append(st.End, orGenesis(opened[i].End))
	}
	return st, nil
}
