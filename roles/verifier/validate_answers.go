package verifier

import (
	"context"
	"fmt"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/validate"
)

// validateAnswer checks an answer and stores the verdict in r: query step Q5. An error means that
// there is no verdict: either the check could not run, or the error is a refusal of the node that
// delivered the item.
func (b *inbox) validateAnswer(ctx context.Context, gateway string, r *reply, item answers.Item) error {
	r.code = record.CodeValid
	if r.record.Declined() {
		return b.validateDeclined(gateway, r, item)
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
	b.checkCommitments(gateway, r)
	return nil
}

// validateDeclined is [inbox.validateAnswer] for an answer that declines.
func (b *inbox) validateDeclined(gateway string, r *reply, item answers.Item) error {
	switch {
	case len(item.Blobs) > 0:
		return refusal(fsm.Malformed, "an ANSWER that declines must not have ciphertexts")
	case !b.mustStateOmissions(r.record.Outcome):
		return nil
	case b.v.lacksCommitments(b.q):
		return errBehind
	}
	b.checkCommitments(gateway, r)
	return nil
}

// mustStateOmissions reports whether an answer that declines with an outcome is checked against the
// commitments. A gateway could otherwise hide committed time by claiming to have no data, and the
// result would not say that it lacks any.
func (b *inbox) mustStateOmissions(o record.AnswerOutcome) bool {
	return o == record.DeclinedNoData && b.q.Proven() && b.q.Has(fsm.Stays)
}

// checkCommitments rejects an answer that does not account for the accepted commitments.
func (b *inbox) checkCommitments(gateway string, r *reply) {
	b.v.Ledger.View(func(s *fsm.State) {
		if err := s.CheckAnswer(b.q, gateway, r.record); err != nil {
			r.code, r.text = record.CodeInvalid, err.Error()
		}
	})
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
	if q.Trend() {
		return validator, nil
	}
	m, err := v.loadKeyMaterial(ctx, q.KeyGeneration)
	if err != nil {
		return nil, fmt.Errorf("key of generation %d: %w", q.KeyGeneration, err)
	}
	validator.Key = m.answer
	return validator, nil
}
