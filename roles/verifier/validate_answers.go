package verifier

import (
	"context"
	"fmt"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/validate"
)

// validateAnswer checks an answer and stores the verdict in r. An error means that there is no
// verdict: either the check could not run, or the error is a refusal of the node that delivered the
// item.
func (b *inbox) validateAnswer(ctx context.Context, gateway string, r *reply, item answers.Item) error {
	r.code = record.CodeValid
	if r.record.Declined() {
		if len(item.Blobs) > 0 {
			return refusal(fsm.Malformed, "an ANSWER that declines must not have ciphertexts")
		}
		return nil
	}
	validator, err := b.v.validatorFor(ctx, b.q)
	if err != nil {
		return err
	}
	faults, err := validator.Check(ctx, []*validate.Answer{{Gateway: gateway, Record: r.record, Blobs: item.Blobs}})
	if err != nil {
		return err
	}
	if fault := faults[0]; fault != nil {
		if item.Check() != nil { // the blobs are not those that the gateway signed, so a relay may be at fault
			return refusal(fsm.Malformed, fault.Text)
		}
		r.code, r.text = fault.Code, fault.Text
		return nil
	}
	replayed, err := b.v.isReplay(ctx, b.q, r.record)
	if err != nil {
		return err
	}
	if replayed {
		r.code, r.text = record.CodeMalformed, "the answer replays a ciphertext of an earlier answer"
		return nil
	}
	b.v.Ledger.View(func(s *fsm.State) { err = s.CheckAnswer(b.q, gateway, r.record) })
	if err != nil {
		r.code, r.text = record.CodeInvalid, err.Error()
	}
	return nil
}

// lacksCommitments reports whether the index may lack commitments that answers to q open.
func (v *Verifier) lacksCommitments(q *fsm.Query) (yes bool) {
	v.Ledger.View(func(s *fsm.State) { yes = q.Proven() && !v.caughtUp(s) })
	return yes
}

// validatorFor returns the validator for the ciphertexts and proofs of answers to q.
func (v *Verifier) validatorFor(ctx context.Context, q *fsm.Query) (*validate.Validator, error) {
	validator := &validate.Validator{Origin: v.Origin, Query: q, HE: v.HE, Verify: v.proofQueue.verify}
	if !q.Proven() {
		return validator, nil
	}
	if v.lacksCommitments(q) {
		return nil, errBehind
	}
	if q.Course() {
		return validator, nil
	}
	m, err := v.loadKeyMaterial(ctx, q.KeyGeneration)
	if err != nil {
		return nil, fmt.Errorf("key of generation %d: %w", q.KeyGeneration, err)
	}
	validator.Key = m.answer
	return validator, nil
}
