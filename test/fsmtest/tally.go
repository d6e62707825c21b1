package fsmtest

import (
	"crypto/sha256"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/must"
)

// Replies returns a list with the honest answers of the given gateways, or of all that were asked.
// The others do not answer.
func (l *Ledger) Replies(id record.Hash, gateways ...string) []byte {
	l.T.Helper()
	answers := map[string]*record.Answer{}
	for _, g := range l.Query(id).Asked {
		if gateways == nil || slices.Contains(gateways, g) {
			answers[g] = l.AnswerRecord(id, g)
		}
	}
	return l.RepliesOf(id, answers)
}

// RepliesOf returns a list with these answers, by gateway. The others do not answer.
func (l *Ledger) RepliesOf(id record.Hash, answers map[string]*record.Answer) []byte {
	l.T.Helper()
	var all []record.Reply
	for _, g := range l.Query(id).Asked {
		r := record.Reply{Gateway: g, Code: record.ExcludedMissing}
		if a := answers[g]; a != nil {
			r.Code, r.Answers = record.CodeValid, [][]byte{l.Seal(g, a)}
			if a.Declined() {
				r.Code = record.ExcludedDeclined + record.Code(a.Outcome)
			}
		}
		all = append(all, r)
	}
	list, err := record.EncodeReplies(all)
	must.OK(l.T, err)
	return list
}

// Taken returns a query with a list of answers loaded.
func (l *Ledger) Taken(id record.Hash, list []byte) *fsm.Query {
	l.T.Helper()
	q := l.Query(id)
	must.OK(l.T, q.LoadAnswers(list))
	return q
}

// Settle has honest verifiers decide about a list: it posts a TALLY, or the END that says
// why there is none.
func (l *Ledger) Settle(id record.Hash, list []byte) {
	l.T.Helper()
	q := l.Taken(id, list)
	b := record.EndBody{QueryID: id, List: sha256.Sum256(list)}
	if b.Outcome = q.ExpectedOutcome(); !b.Outcome.Opened() || q.Trend() {
		l.Must(l.Verifiers[0], l.EndOf(b))
		return
	}
	l.Must(l.Verifiers[0], l.TallyOf(l.tallyBody(q, list)))
}

// TallyBody returns the body for the gateways' honest answers, which the first servers decrypt.
func (l *Ledger) TallyBody(id record.Hash, gateways ...string) record.TallyBody {
	l.T.Helper()
	q, list := l.Query(id), l.Replies(id, gateways...)
	q.Tallies, q.Ending = nil, nil // allow another list to be loaded
	must.OK(l.T, q.LoadAnswers(list))
	return l.tallyBody(q, list)
}

func (l *Ledger) tallyBody(q *fsm.Query, list []byte) record.TallyBody {
	b := q.TallyBody(sha256.Sum256(list))
	b.Newest, b.Cells, b.C0, b.C1 = l.State.LastTally(), l.State.CellPatients(q), Digest("c0", q.ID), Digest("c1", q.ID)
	for i := range l.Cluster.Decryption.Threshold {
		b.Servers = append(b.Servers, byte(i+1))
	}
	return b
}

// TallyRecord is TallyBody with the approvals of the first q verifiers.
func (l *Ledger) TallyRecord(id record.Hash, gateways ...string) *record.Tally {
	l.T.Helper()
	return l.TallyOf(l.TallyBody(id, gateways...))
}

// TallyOf returns a TALLY with the approvals of the verifiers, or of the first q.
func (l *Ledger) TallyOf(b record.TallyBody, by ...string) *record.Tally {
	l.T.Helper()
	return &record.Tally{Body: b, Approvals: l.Approve(record.TypeTally, b, l.quorum(by)...)}
}

// EndOf returns an END with the approvals of the verifiers, or of the first q.
func (l *Ledger) EndOf(b record.EndBody, by ...string) *record.End {
	l.T.Helper()
	return &record.End{Body: b, Approvals: l.Approve(record.TypeEnd, b, l.quorum(by)...)}
}

func (l *Ledger) quorum(by []string) []string {
	if by == nil {
		return l.Verifiers[:l.Cluster.Q()]
	}
	return by
}

// EndRecord returns an END with the honest shares of the query's latest TALLY.
func (l *Ledger) EndRecord(id record.Hash) *record.End {
	l.T.Helper()
	q := l.Query(id)
	t := q.LatestTally()
	b := record.EndBody{QueryID: id, Tally: t.Leaf, Outcome: q.DecryptedOutcome(t.Gateways)}
	key, _ := l.State.Key(q.KeyGeneration)
	for _, s := range t.Servers {
		share := record.EndShare{Server: s, Share: Digest("share", id, s, t.Leaf)}
		if key.Proven() {
			share.Proof = Digest("share proof", id, s, t.Leaf)
		}
		b.Shares = append(b.Shares, share)
	}
	return l.EndOf(b)
}
