package verifier

import (
	"context"
	"strings"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/wire"
)

// A build serves queries under its own rules only. While the ledger has older rules, this
// verifier plans no query, takes no answer and approves no result. It still helps to end the
// queries that older builds register, because an open query holds one of the key's openings and
// blocks a change of verifiers:
//
//	without a TALLY  END "no verdicts" at the usual deadline, which returns the opening
//	with a TALLY     the usual END: older verifiers have released the result already

// checkRules returns an error with the given wire code if queries pause for an upgrade.
func (v *Verifier) checkRules(code string) error {
	if !v.upgradeDue() {
		return nil
	}
	return wire.NewError(code, "%s", v.upgradeNotice())
}

// upgradeNotice tells a querier why queries pause. Released builds look for its beginning.
func (v *Verifier) upgradeNotice() string {
	var causes []string
	if h := v.holdouts.Load(); h != nil {
		causes = appendCause(causes, h.tooOld, "runs an older build", "run an older build")
		causes = appendCause(causes, h.silent, "does not answer", "do not answer")
	}
	if len(causes) == 0 {
		return chain.Updating
	}
	return chain.Updating + ": " + strings.Join(causes, "; ")
}

// appendCause appends a sentence about the nodes with these ids, if there are any.
func appendCause(causes, ids []string, singular, plural string) []string {
	switch len(ids) {
	case 0:
		return causes
	case 1:
		return append(causes, ids[0]+" "+singular)
	}
	return append(causes, strings.Join(ids, ", ")+" "+plural)
}

// checkSignable refuses the body of a record that judges a query's answers during an upgrade.
// It applies to this verifier's own proposals and to those of others.
func (v *Verifier) checkSignable(body any) error {
	switch b := body.(type) {
	case record.TallyBody:
		return v.checkRules(wire.CodeUnavailable)
	case record.EndBody:
		if b.Tally == 0 && b.List != (record.Hash{}) {
			return v.checkRules(wire.CodeUnavailable)
		}
	}
	return nil
}

// expire ends a query without a TALLY once its deadline has passed.
func (p *tallier) expire(ctx context.Context, q *fsm.Query) error {
	if !p.v.passed(q, tallyEnd) || !p.turn(q, at(q, tallyEnd)) {
		return nil
	}
	return p.post(ctx, q, &record.EndBody{QueryID: q.ID, Outcome: record.OutcomeNoVerdicts})
}
