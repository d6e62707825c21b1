package double

import (
	"context"
	"crypto/sha256"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/verifier"
	"statnet/wire"
)

// install routes the verifier's calls to its peers through p.
func (p *proposer) install(v *verifier.Verifier) {
	p.Peers, p.v, p.tried = v.Peers, v, map[record.Hash]bool{}
	v.Peers = p
}

// ApprovesAll returns a verifier that signs every TALLY and END that another proposes. It also
// proposes a sum that includes the invalid answers, on its turn or as soon as another verifier asks
// for its approval.
func ApprovesAll() Verifier {
	p := &proposer{what: "a sum of all answers, whatever is wrong with them", line: func(_ *proposer, _ *fsm.Query, _ int, r *record.Reply) {
		if len(r.Answers) == 1 && r.Code.Rejects() {
			r.Code, r.Objections = record.CodeValid, nil
		}
	}}
	return Verifier{Opened: p.install, Options: []verifier.Option{withApprover(func(ctx context.Context, by string, t record.Type, body []byte) ([]byte, error) {
		var b record.TallyBody
		sign := signUnchecked[record.EndBody]
		if t == record.TypeTally {
			sign = signUnchecked[record.TallyBody]
			if record.DecodeStrict(body, &b) == nil && b.Attempt == record.AttemptTotal {
				p.falsifyTally(ctx, by, b)
			}
		}
		approval, err := sign(p.v, t, body)
		logAttempt(p.v.Log, "to approve the "+t.String()+" of another verifier without a look at it", err)
		return approval, err
	})}}
}

// signUnchecked returns an approval of a body without checking it.
func signUnchecked[B any](v *verifier.Verifier, t record.Type, data []byte) ([]byte, error) {
	var body B
	if err := record.DecodeStrict(data, &body); err != nil {
		return nil, err
	}
	a, err := record.Approve(v.Origin, v.Signer, t, body)
	if err != nil {
		return nil, err
	}
	return record.EncodeStrict(a)
}

// RejectsAll returns a verifier that approves no TALLY or END. As soon as a query has an answer, it
// signs an objection to every answer and proposes to end the query without a result.
func RejectsAll() Verifier {
	p := &proposer{what: "no valid answer, and an objection to each that is there", line: func(p *proposer, q *fsm.Query, i int, r *record.Reply) {
		if r.Code != record.CodeValid {
			return
		}
		objection := record.Objection(q.ID, i, sha256.Sum256(r.Answers[0]), record.CodeInvalid, "zk/1")
		if leaf, err := record.Seal(p.v.Origin, p.v.Signer, objection); err == nil {
			r.Code, r.Objections = record.CodeInvalid, [][]byte{leaf}
		}
	}}
	return Verifier{Opened: func(v *verifier.Verifier) {
		p.install(v)
		v.Ledger = eager{v.Ledger, p}
	}, Options: []verifier.Option{withApprover(func(context.Context, string, record.Type, []byte) ([]byte, error) { return nil, errDouble })}}
}

// eager is the ledger of a verifier that proposes before all answers have arrived.
type eager struct {
	verifier.Ledger
	p *proposer
}

// Run implements verifier.Ledger.
func (e eager) Run(ctx context.Context) error {
	return runWithQueries(ctx, e.Ledger, func(ctx context.Context, q *fsm.Query) {
		var lines []record.Reply
		if err := pollUntilTally(ctx, e.Ledger, q, func() (any bool) {
			lines, any = e.p.currentAnswers(ctx, q)
			return any
		}); err != nil {
			logAttempt(e.p.v.Log, "to object to an answer before the TALLY", err)
			return
		}
		e.p.proposeOnce(ctx, q, lines, record.TallyBody{})
	})
}

// Submit implements verifier.Ledger. The rest of this verifier is honest and would file evidence against itself.
func (e eager) Submit(ctx context.Context, leaf []byte) (uint64, error) {
	if r, err := record.Decode(leaf); err == nil && r.Type == record.TypeEvidence {
		return 0, errDouble
	}
	return e.Ledger.Submit(ctx, leaf)
}

// currentAnswers returns a list of the answers that the verifiers have so far.
func (p *proposer) currentAnswers(ctx context.Context, q *fsm.Query) (lines []record.Reply, any bool) {
	for _, path := range q.Asked {
		lines = append(lines, record.Reply{Gateway: path, Code: record.ExcludedMissing})
	}
	for _, other := range p.v.Cluster.Verifiers {
		ids, err := p.Peers.Handed(ctx, other.ID, q.ID)
		if err != nil || len(ids) == 0 {
			continue
		}
		_ = p.Peers.GetHanded(ctx, other.ID, q.ID, ids, func(item wire.Item) error { // the next poll retries
			path, a, err := q.ReadAnswer(item.Leaf)
			if err == nil && !a.Declined() {
				i, _ := slices.BinarySearch(q.Asked, path)
				lines[i].Code, lines[i].Answers, any = record.CodeValid, [][]byte{item.Leaf}, true
			}
			return nil
		})
	}
	return lines, any
}
