package verifier

import (
	"crypto/sha256"
	"testing"
	"time"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestClusterWithAProposerThatLies checks that honest verifiers approve neither a list that lacks
// a timely answer nor a sum that does not match its list, and that the next verifier then proposes
// the correct TALLY.
func TestClusterWithAProposerThatLies(t *testing.T) {
	all, two := []int{0, 1, 2}, []int{0, 2}
	for name, tt := range level.Cases(t, map[string]struct {
		lines func(c *cluster, l []record.Reply)
		added []int // the answers in the sum
		body  func(*record.TallyBody)
	}{
		"drops an answer": {func(c *cluster, l []record.Reply) {
			l[1] = record.Reply{Gateway: l[1].Gateway, Code: record.ExcludedMissing}
		}, two, nil},
		"calls an answer invalid": {func(c *cluster, l []record.Reply) { l[1].Code = record.CodeInvalid }, two, nil},
		"calls one answer two": {func(c *cluster, l []record.Reply) {
			l[1].Code, l[1].Answers = record.CodeMalformed, [][]byte{l[1].Answers[0], l[1].Answers[0]}
		}, two, nil},
		"drops one with its own objection": {func(c *cluster, l []record.Reply) {
			l[1].Code, l[1].Objections = record.CodeInvalid, c.objections(l[1], "verifier/v1")
		}, two, nil},
		"drops one with an objection shown twice": {func(c *cluster, l []record.Reply) {
			l[1].Code, l[1].Objections = record.CodeInvalid, c.objections(l[1], "verifier/v1", "verifier/v1")
		}, two, nil},
		"drops one with a gateway's objection": {func(c *cluster, l []record.Reply) {
			l[1].Code, l[1].Objections = record.CodeInvalid, c.objections(l[1], "verifier/v1", "gateway/gw-1")
		}, two, nil},
		"drops one with a forged objection": {func(c *cluster, l []record.Reply) {
			l[1].Code, l[1].Objections = record.CodeInvalid, c.objections(l[1], "verifier/v1", "verifier/v2", "verifier/v3", "verifier/v4")
			for _, leaf := range l[1].Objections[1:] {
				leaf[len(leaf)-1] ^= 1
			}
		}, two, nil},
		"drops one with objections to another": {func(c *cluster, l []record.Reply) {
			l[1].Code, l[1].Objections = record.CodeInvalid, c.objections(l[0], "verifier/v1", "verifier/v2")
		}, two, nil},
		"adds an answer twice":   {nil, []int{0, 1, 2, 0}, nil},
		"adds another answer":    {nil, []int{0, 1, 1}, nil},
		"names other patients":   {nil, all, func(b *record.TallyBody) { b.Patients = []byte{0b11111} }},
		"names fewer gateways":   {nil, all, func(b *record.TallyBody) { b.Gateways-- }},
		"names an earlier TALLY": {nil, all, func(b *record.TallyBody) { b.Newest = 1 }},
	}, "drops one with a forged objection", "adds an answer twice") {
		runCluster(t, name, fsmtest.Options{}, func(t *testing.T, c *cluster) {
			id, sent := c.answered(nil)
			liar := c.muted(id, 0)
			c.give(sent...)
			lines := liar.lines(id)
			if tt.lines != nil {
				tt.lines(c, lines)
			}
			var added []answers.Item
			for _, i := range tt.added {
				added = append(added, sent[i])
			}
			body := c.lie(liar, id, lines, added...)
			if tt.body != nil {
				tt.body(&body)
			}
			c.refuse(liar, record.TypeTally, body)
			c.adds(id, anyTime, sent...)
		})
	}
}

// TestClusterFilesAFalseObjection checks that a signed objection to a valid answer becomes
// evidence.
func TestClusterFilesAFalseObjection(t *testing.T) {
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		id, sent := c.answered(nil)
		liar := c.muted(id, 0)
		c.give(sent...)
		lines := liar.lines(id)
		lines[1].Code, lines[1].Objections = record.CodeInvalid, c.objections(lines[1], "verifier/"+liar.id)
		c.refuse(liar, record.TypeTally, c.lie(liar, id, lines, sent[0], sent[2]))
		time.Sleep(4 * evidenceStagger)
		var found []fsm.Evidence
		c.live.View(func(s *fsm.State) { found = s.EvidenceLog() })
		if len(found) != 1 || found[0].Accused != "verifier/"+liar.id || found[0].Kind != record.EvidenceVerdict {
			t.Errorf("evidence = %+v, want one piece against %s", found, liar.id)
		}
	})
}

// shown stores a list on a Byzantine verifier, from which the others can fetch it.
func (c *cluster) shown(liar *member, lines []record.Reply) []byte {
	list := orFatal(record.EncodeSequence(lines))(c.t) // record.EncodeReplies may refuse it
	must.OK(c.t, liar.on.Load().Ledger.PutBlob(sha256.Sum256(list), list))
	return list
}

// lie returns a TALLY of the given list with the sum of arbitrary answers.
func (c *cluster) lie(liar *member, id record.Hash, lines []record.Reply, added ...answers.Item) record.TallyBody {
	c.t.Helper()
	q, list := c.query(id), c.shown(liar, lines)
	if err := q.LoadAnswers(list); err != nil {
		c.t.Log("nobody can take the list: ", err)
	}
	b := q.TallyBody(sha256.Sum256(list))
	b.C0, b.C1 = c.add(c.t, added...)
	b.Servers = []byte{1, 2}
	return b
}

// TestClusterAddsNoInvalidAnswer covers a proposer that calls an invalid answer valid.
func TestClusterAddsNoInvalidAnswer(t *testing.T) {
	for name, tt := range level.Cases(t, map[string]struct {
		proofs bool
		item   func(c *cluster, id record.Hash, first answers.Item) answers.Item
	}{
		"without a right proof": {true, func(c *cluster, id record.Hash, _ answers.Item) answers.Item { return c.unproven(id, gw3) }},
		"with a copied ciphertext": {false, func(c *cluster, id record.Hash, first answers.Item) answers.Item {
			return c.answerWith(id, gw3, first.Blobs[0], nil)
		}},
	}, "with a copied ciphertext") {
		runCluster(t, name, fsmtest.Options{Proofs: tt.proofs}, func(t *testing.T, c *cluster) {
			id, sent := c.answered(nil)
			sent[2] = tt.item(c, id, sent[0])
			liar := c.muted(id, 0)
			for _, item := range sent {
				c.hand(item)
			}
			lines := liar.lines(id)
			if !lines[2].Code.Rejects() {
				t.Fatalf("gw-3 is %s, want a reason", lines[2].Code)
			}
			lines[2].Code, lines[2].Objections = record.CodeValid, nil
			c.refuse(liar, record.TypeTally, c.lie(liar, id, lines, sent...))
			c.adds(id, anyTime, sent[:2]...)
		})
	}
}

// objections are signed VERDICTs against the answer of a line.
func (c *cluster) objections(l record.Reply, by ...string) (out [][]byte) {
	e := orFatal(record.Decode(l.Answers[0]))(c.t)
	for _, path := range by {
		rec := record.Objection(e.QueryID(), 1, sha256.Sum256(l.Answers[0]), record.CodeInvalid, "none/1")
		out = append(out, orFatal(record.Seal(c.Origin, fsmtest.Signer(path), rec))(c.t))
	}
	return out
}

// refuse checks that no honest verifier signs a Byzantine proposal.
func (c *cluster) refuse(liar *member, kind record.Type, body any) {
	c.t.Helper()
	for _, m := range c.members {
		if m == liar {
			continue
		}
		if _, err := m.on.Load().approveRecord(c.t.Context(), liar.id, kind, orFatal(record.EncodeStrict(body))(c.t)); err == nil {
			c.t.Errorf("%s approves %s", m.id, kind)
		}
	}
}
