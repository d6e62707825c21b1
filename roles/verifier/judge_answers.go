package verifier

import (
	"context"
	"fmt"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/validate"
)

// judge finds out what is wrong with an answer. The error says that nothing is known, or is a
// refusal of who brings it.
func (b *inbox) judge(ctx context.Context, gateway string, r *reply, item answers.Item) error {
	r.code = record.CodeValid
	if r.record.Declined() {
		if len(item.Blobs) > 0 {
			return refusal(fsm.Malformed, "an ANSWER that declines has no ciphertexts")
		}
		return nil
	}
	j, err := b.v.judgeOf(ctx, b.q)
	if err != nil {
		return err
	}
	faults, err := j.Check(ctx, []*validate.Answer{{Gateway: gateway, Record: r.record, Blobs: item.Blobs}})
	if err != nil {
		return err
	}
	if fault := faults[0]; fault != nil {
		if item.Check() != nil { // whoever brought it may have changed them
			return refusal(fsm.Malformed, fault.Text)
		}
		r.code, r.text = fault.Code, fault.Text
		return nil
	}
	replayed, err := b.v.replayed(ctx, b.q, r.record)
	if err != nil {
		return err
	}
	if replayed {
		r.code, r.text = record.CodeMalformed, "a ciphertext of an earlier answer"
		return nil
	}
	b.v.Ledger.View(func(s *fsm.State) { err = s.CheckAnswer(b.q, gateway, r.record) })
	if err != nil {
		r.code, r.text = record.CodeInvalid, err.Error()
	}
	return nil
}

// behind reports whether commitments are missing here that answers to a question may open.
func (v *Verifier) behind(q *fsm.Query) (yes bool) {
	v.Ledger.View(func(s *fsm.State) { yes = q.Proven() && !v.caughtUp(s) })
	return yes
}

// judgeOf checks the bytes of answers to a question.
func (v *Verifier) judgeOf(ctx context.Context, q *fsm.Query) (*validate.Judge, error) {
	j := &validate.Judge{Origin: v.Origin, Query: q, HE: v.HE, Verify: v.prover.verify}
	if !q.Proven() {
		return j, nil
	}
	if v.behind(q) {
		return nil, errBehind
	}
	if q.Course() {
		return j, nil
	}
	m, err := v.material(ctx, q.KeyGeneration)
	if err != nil {
		return nil, fmt.Errorf("key of generation %d: %w", q.KeyGeneration, err)
	}
	j.Key = m.answer
	return j, nil
}
