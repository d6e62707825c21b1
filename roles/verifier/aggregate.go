package verifier

import (
	"context"
	"crypto/sha256"
	"fmt"

	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/internal/disk"
)

// aggregate is what a verifier computes from a list of answers: the TALLY of a sum that may be
// decrypted, or the reason why it may not.
type aggregate struct {
	list    []byte
	q       *fsm.Query // a copy of the query with the list applied
	sum     *he.Sum    // nil for a patient trend, which has no sum
	body    record.TallyBody
	outcome record.Outcome // complete or partial if the result may be released, otherwise the reason
	near    record.Hash    // for OutcomeTooClose, the earlier query that it overlaps, if any
}

// buildList returns this verifier's list of answers, with one line per queried gateway.
func (b *inbox) buildList() (list []byte, lines []record.Reply, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	seen := map[record.Hash]bool{} // ciphertexts so far; a gateway that repeats one counts as the copier
	for _, gateway := range b.q.Asked {
		line := record.Reply{Gateway: gateway, Code: record.ExcludedMissing}
		own := b.replies[gateway]
		for _, r := range own {
			line.Answers = append(line.Answers, r.leaf)
		}
		if len(own) == 1 {
			line.Code, line.Objections = b.classifyReply(own[0], seen)
		} else if len(own) > 1 {
			line.Code = record.CodeMalformed
		}
		lines = append(lines, line)
	}
	list, err = record.EncodeReplies(lines)
	return list, lines, err
}

// classifyReply returns the code and the objections for the line of a gateway that has signed
// exactly one answer. b.mu is held.
func (b *inbox) classifyReply(r *reply, seen map[record.Hash]bool) (record.Code, [][]byte) {
	against := b.sortedObjections(r.id)
	switch {
	case r.code != record.CodeValid:
		return r.code, against
	case b.hasEnoughObjections(r.id, against):
		return record.CodeUnavailable, against // a quorum would not approve it
	case r.record.Declined():
		return record.ExcludedDeclined + record.Code(r.record.Outcome), nil
	case noteCiphertexts(r.record, seen):
		return record.CodeMalformed, nil
	}
	return record.CodeValid, nil
}

// evaluateList sums the answers that a list includes and decides whether the result may be
// released. The query must satisfy the policy with these participants, follow its
// disclosure-control plan, and still be safe beside the results released since it was planned.
func (b *inbox) evaluateList(ctx context.Context, list []byte, lines []record.Reply) (*aggregate, error) {
	planned, err := b.checkPlan(ctx)
	if err != nil {
		return nil, err
	}
	c, err := b.sumAnswers(list, lines)
	if err != nil {
		return nil, err
	}
	err = b.v.withHistory(ctx, func(s *fsm.State) error {
		c.body.Newest, c.body.Cells = s.LastTally(), s.CellPatients(c.q)
		c.outcome = disclosure.ExpectedOutcome(c.q)
		if !c.outcome.Opened() {
			return nil
		}
		near, ok, err := b.v.planner.MayDecrypt(s, c.q, planned.first)
		if !planned.ok || !ok {
			c.outcome, c.near = record.OutcomeTooClose, near
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	if c.outcome.Opened() && c.sum != nil {
		c.body.C0, c.body.C1 = c.sum.Hashes()
	}
	return c, nil
}

// sumAnswers returns the homomorphic sum of the answers that a list includes, all of which must be
// stored here and valid.
func (b *inbox) sumAnswers(list []byte, lines []record.Reply) (*aggregate, error) {
	ids, err := b.includedIDs(lines)
	if err != nil {
		return nil, err
	}
	q := *b.q
	if err := q.LoadKnownAnswers(list, b.knownAnswers()); err != nil {
		return nil, err
	}
	c := &aggregate{list: list, q: &q, body: q.TallyBody(sha256.Sum256(list))}
	if q.Trend() {
		return c, nil
	}
	if c.sum, err = b.sumOf(ids); err != nil {
		return nil, err
	}
	return c, nil
}

// knownAnswers returns the ANSWERs whose signatures this verifier checked when they arrived.
func (b *inbox) knownAnswers() map[record.Hash]fsm.KnownAnswer {
	b.mu.Lock()
	defer b.mu.Unlock()
	known := make(map[record.Hash]fsm.KnownAnswer, len(b.replies))
	for gateway, own := range b.replies {
		for _, r := range own {
			known[r.id] = fsm.KnownAnswer{Gateway: gateway, Record: r.record}
		}
	}
	return known
}

// includedIDs returns the ids of the answers that a list includes. It fails unless each is valid
// here, is its gateway's only answer and repeats no ciphertext.
func (b *inbox) includedIDs(lines []record.Reply) (ids []record.Hash, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	seen := map[record.Hash]bool{}
	for _, line := range lines {
		if line.Code != record.CodeValid {
			continue
		}
		id := record.Hash(sha256.Sum256(line.Answers[0]))
		r := b.findReply(line.Gateway, id)
		valid := r != nil && r.code == record.CodeValid
		only := len(b.replies[line.Gateway]) == 1
		if !valid || !only || noteCiphertexts(r.record, seen) {
			return nil, fmt.Errorf("the list includes an answer of %s that is missing, invalid or not unique on this verifier", line.Gateway)
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// noteCiphertexts adds the ciphertexts of an answer to seen and reports whether any was already
// there.
func noteCiphertexts(a *record.Answer, seen map[record.Hash]bool) (duplicate bool) {
	for _, d := range a.Ciphertexts() {
		duplicate = duplicate || seen[d]
		seen[d] = true
	}
	return duplicate
}

// storeAggregate stores the blobs that other nodes fetch by digest: the list and, if the sum may be
// decrypted, its component c0, which the querier needs.
func (v *Verifier) storeAggregate(c *aggregate) error {
	putList := func() error { return v.Ledger.PutList(c.body.List, c.list) }
	if !c.outcome.Opened() || c.sum == nil {
		return putList()
	}
	c0 := c.sum.C0()
	return disk.Together(putList, func() error { return v.Ledger.PutBlob(sha256.Sum256(c0), c0) })
}
