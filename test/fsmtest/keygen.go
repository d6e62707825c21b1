package fsmtest

import (
	"crypto/sha256"
	"encoding/binary"

	"statnet/chain/record"
	"statnet/crypto/he"
)

// Signed is a record with its signer.
type Signed struct {
	Path   string
	Record record.Payload
}

// Keygen runs a whole key generation and returns its number.
func (l *Ledger) Keygen() uint64 {
	l.T.Helper()
	generation, _ := l.State.NextKeyGeneration()
	for round := uint8(record.RoundCommit); round <= record.RoundConfirm; round++ {
		l.MustAll(l.KeygenRound(generation, round))
		if round == record.RoundKey && l.State.Proofs() {
			l.JudgeKeys(record.CodeValid)
		}
	}
	l.Cut(20)
	return generation
}

// MustAll posts records that have to be accepted.
func (l *Ledger) MustAll(all []Signed) {
	l.T.Helper()
	for _, r := range all {
		l.Must(r.Path, r.Record)
	}
}

// KeygenUntil posts the rounds of a key generation that precede the given one.
func (l *Ledger) KeygenUntil(generation uint64, until uint8) {
	l.T.Helper()
	for round := uint8(record.RoundCommit); round < until; round++ {
		l.MustAll(l.KeygenRound(generation, round))
	}
}

// members returns the servers of a sub-key set; the first is its dealer.
func (l *Ledger) members(set uint16) (paths []string) {
	for _, i := range he.Set(set).Members() {
		paths = append(paths, l.Servers[i-1])
	}
	return paths
}

// KeygenRound returns the records of one round.
func (l *Ledger) KeygenRound(generation uint64, round uint8) []Signed {
	var out []Signed
	if round <= record.RoundNonce {
		for i, s := range l.Servers {
			r := Digest("nonce", generation, s)
			if round == record.RoundCommit {
				r = nonceCommit(l.Cluster.Params, generation, uint64(i+1), r)
			}
			out = append(out, Signed{s, &record.KeyGen{Epoch: generation, Round: round, Digest: r}})
		}
		return out
	}
	for _, set := range l.State.SubKeySets() {
		members := l.members(set)
		if round != record.RoundConfirm {
			members = members[:1]
		}
		d := Digest("key", generation, set)
		if round == record.RoundKeyCommit {
			d = Digest("key commit", generation, set)
		}
		for _, m := range members {
			k := &record.KeyGen{Epoch: generation, Round: round, Set: set, Digest: d}
			if round == record.RoundKey && l.State.Proofs() {
				k.Proof, k.ProofSize = Digest("key proof", generation, set), record.ProofSize
			}
			out = append(out, Signed{m, k})
		}
	}
	return out
}

// nonceCommit is implemented here independently of the code under test.
func nonceCommit(params []byte, generation, i uint64, nonce record.Hash) record.Hash {
	const label = "statnet/v1/crs-commit"
	h := sha256.New()
	h.Write([]byte{byte(len(label))})
	h.Write([]byte(label))
	for _, part := range [][]byte{params, binary.BigEndian.AppendUint64(nil, generation), binary.BigEndian.AppendUint64(nil, i), nonce[:]} {
		h.Write(binary.BigEndian.AppendUint32(nil, uint32(len(part))))
		h.Write(part)
	}
	return record.Hash(h.Sum(nil))
}
