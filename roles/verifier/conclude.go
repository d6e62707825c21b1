package verifier

import (
	"context"
	"crypto/sha256"
	"fmt"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/validate"
	"statnet/crypto/he"
)

// conclusion is what a verifier makes of a list of answers: a TALLY that may be opened, or
// the reason why nothing is.
type conclusion struct {
	list []byte
	q    *fsm.Query // with these answers
	sum  *he.Sum    // nil of a course
	body record.TallyBody
	why  record.Outcome // opened, or the reason why not
	near record.Hash    // OutcomeTooClose: an earlier question, if it is one's fault
}

// list says what is known here of every asked gateway.
func (b *inbox) list() (list []byte, lines []record.Reply, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	seen := map[record.Hash]bool{} // ciphertexts: the second gateway with one has copied it
	for _, gateway := range b.q.Asked {
		line := record.Reply{Gateway: gateway, Code: record.ExcludedMissing}
		own := b.replies[gateway]
		for _, r := range own {
			line.Answers = append(line.Answers, r.leaf)
		}
		if len(own) == 1 {
			line.Code, line.Objections = b.code(own[0], seen)
		} else if len(own) > 1 {
			line.Code = record.CodeMalformed
		}
		lines = append(lines, line)
	}
	list, err = record.EncodeReplies(lines)
	return list, lines, err
}

// code is what a list says of a gateway's one answer. b.mu is held.
func (b *inbox) code(r *reply, seen map[record.Hash]bool) (record.Code, [][]byte) {
	against := b.objections(r.id)
	switch {
	case r.record.Declined():
		return record.ExcludedDeclined + record.Code(r.record.Outcome), nil
	case r.code != record.CodeValid:
		return r.code, against
	case b.excused(r.id, against):
		return record.CodeUnavailable, against // a quorum would not approve it
	case copied(r.record, seen):
		return record.CodeMalformed, nil
	}
	return record.CodeValid, nil
}

// conclude adds the answers that a list has in its sum and decides whether that may be opened.
func (b *inbox) conclude(ctx context.Context, list []byte, lines []record.Reply) (*conclusion, error) {
	planned, err := b.asPlanned(ctx)
	if err != nil {
		return nil, err
	}
	c, err := b.added(list, lines)
	if err != nil {
		return nil, err
	}
	err = b.v.withHistory(ctx, func(s *fsm.State) error {
		c.body.Newest, c.body.Cells = s.LastTally(), s.CellPatients(c.q)
		if c.why = c.q.OutcomeNow(); !c.why.Opened() {
			return nil
		}
		near, ok, err := b.v.planner.Stands(s, c.q, planned.first)
		if !planned.ok || !ok {
			c.why, c.near = record.OutcomeTooClose, near
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	if c.why.Opened() && c.sum != nil {
		c.body.C0, c.body.C1 = c.sum.Hashes()
	}
	return c, nil
}

// added is the sum of the answers that a list has in it, after some 60 ms for 300. All of them
// must be here and valid.
func (b *inbox) added(list []byte, lines []record.Reply) (*conclusion, error) {
	ids, err := b.accepted(lines)
	if err != nil {
		return nil, err
	}
	q := *b.q
	if err := q.Take(list); err != nil {
		return nil, err
	}
	c := &conclusion{list: list, q: &q, body: q.TallyBody(sha256.Sum256(list))}
	if q.Course() {
		return c, nil
	}
	if c.sum, err = b.v.HE.NewSum(q.KeyGeneration, fsm.K); err != nil {
		return nil, err
	}
	for _, id := range ids {
		if err := b.add(c.sum, id); err != nil {
			return nil, fmt.Errorf("add answer %x: %w", id[:8], err)
		}
	}
	return c, nil
}

// accepted lists the ids of the answers that a list has in its sum.
func (b *inbox) accepted(lines []record.Reply) (ids []record.Hash, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	seen := map[record.Hash]bool{}
	for _, line := range lines {
		if line.Code != record.CodeValid {
			continue
		}
		id := record.Hash(sha256.Sum256(line.Answers[0]))
		r := b.find(line.Gateway, id)
		if r == nil || r.code != record.CodeValid || len(b.replies[line.Gateway]) != 1 || copied(r.record, seen) {
			return nil, fmt.Errorf("answer of %s: not valid here, or not the only one", line.Gateway)
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// copied reports whether an answer has a ciphertext of one before it in the list, and takes
// note of its own.
func copied(a *record.Answer, seen map[record.Hash]bool) (yes bool) {
	for _, d := range a.Ciphertexts() {
		yes = yes || seen[d]
		seen[d] = true
	}
	return yes
}

// add adds a stored answer, which is valid.
func (b *inbox) add(sum *he.Sum, id record.Hash) error {
	item, err := b.v.Answers.Get(b.q.ID, id)
	if err != nil {
		return err
	}
	for _, data := range validate.Encoded(b.q, item.Blobs) {
		if err := sum.AddEncoded(data); err != nil {
			return err
		}
	}
	return nil
}

// keepConclusion stores what others ask for by digest: the list, and of the sum what the
// querier needs.
func (v *Verifier) keepConclusion(c *conclusion) error {
	if err := v.Ledger.PutBlob(c.body.List, c.list); err != nil || !c.why.Opened() || c.sum == nil {
		return err
	}
	c0 := c.sum.C0()
	return v.Ledger.PutBlob(sha256.Sum256(c0), c0)
}
