// Package validate checks the ciphertexts and proofs of answers. Verifiers use it before they sum
// the answers, servers before they decrypt the sum, and the reader of a receipt at any later time.
//
//	signed ANSWER + ciphertexts, proofs ─Check─▶ ciphertexts to sum, or a fault per answer
//
// It does not check the ANSWER record itself, which [fsm.Query.ReadAnswer] does. Nor does it check
// that the commitments which an answer opens were accepted, which only verifiers can do.
package validate

import (
	"context"
	"crypto/sha256"
	"fmt"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/crypto/he"
	"statnet/crypto/zk"
)

// Answer is one gateway's answer as it was submitted.
type Answer struct {
	Gateway string // "gateway/gw-1"
	Record  *record.Answer
	Blobs   [][]byte // for each part its ciphertext and, if the query uses proofs, its proof
}

// Encoded returns the encoded ciphertexts among the blobs of an answer to q. If q uses proofs, the
// blobs alternate between ciphertexts and proofs.
func Encoded(q *fsm.Query, blobs [][]byte) (ciphertexts [][]byte) {
	for i, data := range blobs {
		if i%2 == 0 || !q.Proven() {
			ciphertexts = append(ciphertexts, data)
		}
	}
	return ciphertexts
}

// AddTo adds the ciphertexts among the blobs of a valid answer to q to sum. After an error the sum may
// have some of them.
func AddTo(sum *he.Sum, q *fsm.Query, blobs [][]byte) error {
	for _, data := range Encoded(q, blobs) {
		if err := sum.AddEncoded(data); err != nil {
			return err
		}
	}
	return nil
}

// Fault is a defect for which the signer of an answer, share or SAMPLE is responsible.
type Fault struct {
	Code record.Code // CodeMalformed or CodeInvalid
	Text string      // never names a patient
}

// Error implements error.
func (f *Fault) Error() string { return f.Text }

func fault(c record.Code, format string, args ...any) *Fault {
	return &Fault{c, fmt.Sprintf(format, args...)}
}

// Validator validates the answers to one query.
type Validator struct {
	Origin string // identifies the ledger in proof statements
	Query  *fsm.Query
	HE     *he.Context
	Key    keys.AnswerKey // of the query's key generation; needed only for proofs
	// Verify verifies items under the verifying keys of a manifest and returns the indices of the
	// invalid proofs. An error means that nothing was verified.
	Verify func(ctx context.Context, manifest record.Hash, items []zk.Item) (bad []int, err error)
}

// Check returns the fault of each answer, or nil for a valid one. It verifies all proofs in one
// batch. After an error the caller must draw no conclusion about any answer.
func (v *Validator) Check(ctx context.Context, all []*Answer) ([]*Fault, error) {
	faults := make([]*Fault, len(all))
	var items []zk.Item
	var answerOf []int // index in all, for each item
	for i, a := range all {
		var own []zk.Item
		if own, faults[i] = v.parseAnswer(a); faults[i] != nil {
			continue
		}
		for range own {
			answerOf = append(answerOf, i)
		}
		items = append(items, own...)
	}
	if len(items) == 0 {
		return faults, nil
	}
	bad, err := v.Verify(ctx, v.Query.Proofs, items)
	if err != nil {
		return nil, fmt.Errorf("check %d proofs: %w", len(items), err)
	}
	for _, n := range bad {
		faults[answerOf[n]] = fault(record.CodeInvalid, "proof of the answer does not verify")
	}
	return faults, nil
}

// parseAnswer parses the ciphertexts of an answer and pairs each proof with its statement.
func (v *Validator) parseAnswer(a *Answer) (items []zk.Item, f *Fault) {
	perPart := 1
	if v.Query.Proven() {
		perPart = 2
	}
	if len(a.Blobs) != perPart*len(a.Record.Parts) {
		return nil, fault(record.CodeMalformed, "%d blobs for %d parts", len(a.Blobs), len(a.Record.Parts))
	}
	if v.Query.Trend() {
		return nil, v.checkSealed(a, perPart)
	}
	opened := a.Record.Opened
	for i, part := range a.Record.Parts {
		data := a.Blobs[perPart*i]
		if sha256.Sum256(data) != part.Ciphertext {
			return nil, fault(record.CodeMalformed, "part %d: ciphertext has another digest", i)
		}
		ct, err := v.parseCiphertext(data)
		if err != nil {
			return nil, fault(record.CodeMalformed, "part %d: %v", i, err)
		}
		if perPart == 1 {
			continue
		}
		proof := a.Blobs[perPart*i+1]
		if sha256.Sum256(proof) != part.Proof {
			return nil, fault(record.CodeMalformed, "part %d: proof has another digest", i)
		}
		n := min(len(part.Patients), len(opened))
		st, err := keys.AnswerStatement(v.Origin, v.Query, a.Gateway, i, part.Patients, opened[:n], v.Key, part.Ciphertext, ct)
		if err != nil {
			return nil, fault(record.CodeMalformed, "part %d: %v", i, err)
		}
		items, opened = append(items, zk.Item{Statement: st, Proof: proof}), opened[n:]
	}
	return items, nil
}

// parseCiphertext accepts only the encoding that the query prescribes. It returns nil for a truncated
// ciphertext that has no proof to be paired with.
func (v *Validator) parseCiphertext(data []byte) (*he.Ciphertext, error) {
	switch {
	case !v.Query.Truncated():
		return v.HE.ParseCiphertext(v.Query.KeyGeneration, data)
	case v.Query.Proven():
		return v.HE.ParseTruncated(v.Query.KeyGeneration, fsm.K, data)
	}
	return nil, v.HE.CheckTruncated(v.Query.KeyGeneration, fsm.K, data)
}

// Protocol is a version of the ledger protocol, such as that of an [fsm.Query] or an [fsm.State].
type Protocol interface{ Has(fsm.Feature) bool }

// TrendFormat returns the format that a protocol version prescribes for patient trends.
func TrendFormat(p Protocol) trend.Format {
	switch {
	case p.Has(fsm.AllIntervals):
		return trend.AllIntervals
	case p.Has(fsm.NotesV3):
		return trend.NotesV3
	case p.Has(fsm.NotesV2):
		return trend.NotesV2
	}
	return trend.NotesV1
}

// checkSealed validates an answer for a patient trend, whose content only the querier can decrypt.
// It checks the digests, and that every patient's sealed data has the same fixed size.
func (v *Validator) checkSealed(a *Answer, perPart int) *Fault {
	size := TrendFormat(v.Query).SealedSize(v.Query.Record)
	for i, part := range a.Record.Parts {
		if data := a.Blobs[perPart*i]; len(data) != size || sha256.Sum256(data) != part.Ciphertext {
			return fault(record.CodeMalformed, "part %d: %d bytes, want %d, or another digest", i, len(data), size)
		}
		if perPart > 1 && sha256.Sum256(a.Blobs[perPart*i+1]) != part.Proof {
			return fault(record.CodeMalformed, "part %d: commitments have another digest", i)
		}
	}
	return nil
}
