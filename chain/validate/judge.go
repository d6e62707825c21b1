// Package validate says what is wrong with the bytes of answers: verifiers ask it before they
// add them, servers before they open the sum, readers of a receipt years later.
//
//	signed ANSWER + ciphertexts, proofs ─Check─▶ ciphertexts to add, or a fault each
//
// It does not check the ANSWER itself (fsm.Query.ReadAnswer does), nor whether the
// commitments that it opens were accepted: verifiers know.
package validate

import (
	"context"
	"crypto/sha256"
	"fmt"

	"statnet/chain/course"
	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/crypto/zk"
)

// Answer is one gateway's, as it was handed in.
type Answer struct {
	Gateway string // "gateway/gw-1"
	Record  *record.Answer
	Blobs   [][]byte // of each part the ciphertext and, in a question with proofs, its proof

	Ciphertexts []*he.Ciphertext // beside the parts, once Check has found nothing wrong
}

// Encoded picks the ciphertexts out of the blobs of an answer to q: with proofs one follows each.
func Encoded(q *fsm.Query, blobs [][]byte) (ciphertexts [][]byte) {
	for i, data := range blobs {
		if i%2 == 0 || !q.Proven() {
			ciphertexts = append(ciphertexts, data)
		}
	}
	return ciphertexts
}

// Fault is what is wrong with an answer.
type Fault struct {
	Code record.Code // CodeMalformed or CodeInvalid
	Text string      // names no patient
}

// Error implements error.
func (f *Fault) Error() string { return f.Text }

func fault(c record.Code, format string, args ...any) *Fault {
	return &Fault{c, fmt.Sprintf(format, args...)}
}

// Judge checks answers to one question.
type Judge struct {
	Origin string // of the ledger
	Query  *fsm.Query
	HE     *he.Context
	Key    keys.AnswerKey // of the question's key generation; for proofs only
	// Verify returns the indices of the proofs that do not show their statements under the
	// keys of a manifest. The error means that nothing was checked.
	Verify func(ctx context.Context, manifest record.Hash, items []zk.Item) (bad []int, err error)
}

// Check returns, beside answers, what is wrong with each, nil for nothing. All proofs are
// checked together. The error means that nothing may be concluded.
func (j *Judge) Check(ctx context.Context, all []*Answer) ([]*Fault, error) {
	faults := make([]*Fault, len(all))
	var items []zk.Item
	var of []int // answer of each item
	for i, a := range all {
		var own []zk.Item
		if own, faults[i] = j.read(a); faults[i] != nil {
			continue
		}
		for range own {
			of = append(of, i)
		}
		items = append(items, own...)
	}
	if len(items) == 0 {
		return faults, nil
	}
	bad, err := j.Verify(ctx, j.Query.Proofs, items)
	if err != nil {
		return nil, fmt.Errorf("check %d proofs: %w", len(items), err)
	}
	for _, n := range bad {
		faults[of[n]], all[of[n]].Ciphertexts = fault(record.CodeInvalid, "proof of the answer does not verify"), nil
	}
	return faults, nil
}

// read parses the ciphertexts of an answer and pairs each proof with its statement.
func (j *Judge) read(a *Answer) (items []zk.Item, f *Fault) {
	a.Ciphertexts = nil
	each := 1
	if j.Query.Proven() {
		each = 2
	}
	if len(a.Blobs) != each*len(a.Record.Parts) {
		return nil, fault(record.CodeMalformed, "%d blobs for %d parts", len(a.Blobs), len(a.Record.Parts))
	}
	if j.Query.Course() {
		return nil, j.sealed(a, each)
	}
	var cts []*he.Ciphertext
	opened := a.Record.Opened
	for i, part := range a.Record.Parts {
		data := a.Blobs[each*i]
		if sha256.Sum256(data) != part.Ciphertext {
			return nil, fault(record.CodeMalformed, "part %d: ciphertext has another digest", i)
		}
		ct, err := j.HE.ParseCiphertext(j.Query.KeyGeneration, data)
		if err != nil {
			return nil, fault(record.CodeMalformed, "part %d: %v", i, err)
		}
		cts = append(cts, ct)
		if each == 1 {
			continue
		}
		proof := a.Blobs[each*i+1]
		if sha256.Sum256(proof) != part.Proof {
			return nil, fault(record.CodeMalformed, "part %d: proof has another digest", i)
		}
		n := min(len(part.Patients), len(opened))
		st, err := keys.AnswerStatement(j.Origin, j.Query, a.Gateway, i, part.Patients, opened[:n], j.Key, part.Ciphertext, ct)
		if err != nil {
			return nil, fault(record.CodeMalformed, "part %d: %v", i, err)
		}
		items, opened = append(items, zk.Item{Statement: st, Proof: proof}), opened[n:]
	}
	a.Ciphertexts = cts
	return items, nil
}

// sealed checks what can be seen of a course: what is sealed of each patient is as long as of every
// other. What is in it only the querier can say.
func (j *Judge) sealed(a *Answer, each int) *Fault {
	size := course.SealedSize(j.Query.Record)
	if j.Query.Rules() < fsm.PresenceRules {
		size = course.SealedSizeV1(j.Query.Record)
	}
	for i, part := range a.Record.Parts {
		if data := a.Blobs[each*i]; len(data) != size || sha256.Sum256(data) != part.Ciphertext {
			return fault(record.CodeMalformed, "part %d: %d bytes, want %d, or another digest", i, len(data), size)
		}
		if each > 1 && sha256.Sum256(a.Blobs[each*i+1]) != part.Proof {
			return fault(record.CodeMalformed, "part %d: commitments have another digest", i)
		}
	}
	return nil
}
