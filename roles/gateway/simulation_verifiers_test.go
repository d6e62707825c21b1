package gateway

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"

	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// simPool stands for all verifiers towards one gateway. It holds the gateway's SAMPLEs until a BATCH.
type simPool struct {
	l       *fsmtest.Ledger
	gateway string // path

	// early has the SAMPLEs, by epoch, that came before their epoch had ended. It is nil unless the gateway's clock may be ahead.
	early map[uint64][]byte // guarded by mu

	mu      sync.Mutex
	waiting []*record.Sample         // guarded by mu
	tips    map[fsm.ChainID]fsm.Link // of the waiting SAMPLEs; guarded by mu
	offered map[uint64][]byte        // every SAMPLE, by epoch; guarded by mu
}

func (p *simPool) PutBlob(context.Context, []byte, []byte) error { return nil }

// Submit fails the test if it would refuse a SAMPLE, because all gateways are honest.
func (p *simPool) Submit(_ context.Context, leaf []byte) (batch uint64, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	e, err := record.Decode(leaf)
	if err != nil {
		return 0, err
	}
	epoch := e.Payload.(*record.Sample).Epoch
	if bytes.Equal(p.offered[epoch], leaf) {
		batch, _, _ = p.l.Index.Accepted(p.gateway, epoch)
		return batch, nil
	}
	if first, ok := p.early[epoch]; ok && !bytes.Equal(first, leaf) {
		p.l.T.Errorf("%s has signed two SAMPLEs for epoch %d", p.gateway, epoch)
	}
	err = p.add(leaf)
	if refusal, ok := fsm.AsRefusal(err); ok && refusal.Code == fsm.WrongPhase && p.early != nil {
		p.early[epoch] = bytes.Clone(leaf)
		return 0, err
	}
	if err != nil {
		p.l.T.Errorf("SAMPLE of %s for epoch %d: %v", p.gateway, epoch, err)
	}
	p.offered[epoch] = bytes.Clone(leaf)
	return 0, nil
}

// add verifies a SAMPLE and holds it.
func (p *simPool) add(leaf []byte) error {
	x, err := p.l.State.CheckSample(leaf, p.l.NowMS, p.tip)
	if err != nil {
		return err
	}
	last := p.l.Index.Last(p.gateway)
	if n := len(p.waiting); n > 0 {
		last = p.waiting[n-1].Epoch
	}
	if x.Record.Previous != last {
		return fmt.Errorf("it follows epoch %d, want %d", x.Record.Previous, last)
	}
	for i, c := range x.Record.Patients {
		if c.Proof != blobDigest(epochProofOf(keys.EpochStatement(p.l.State.Origin(), x, i))) {
			return fmt.Errorf("entry %d proves another statement than that of the ledger", i)
		}
		p.tips[p.l.State.ChainAt(c.Patient, x.Epoch)] = fsm.Link{Epoch: x.Epoch, Commitment: record.Hash(c.Commitment), Beatless: x.Record.BeatlessAt(i)}
	}
	p.waiting = append(p.waiting, x.Record)
	return nil
}

func (p *simPool) tip(chain fsm.ChainID) fsm.Link {
	if l, ok := p.tips[chain]; ok {
		return l
	}
	return p.l.State.Head(chain)
}

// drain removes the waiting SAMPLEs.
func (p *simPool) drain() (all []*record.Sample) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all, p.waiting = p.waiting, nil
	clear(p.tips)
	return all
}

func (p *simPool) committed(_ context.Context, patients [][]byte) (last uint64, newest []Committed, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, patient := range patients {
		h := p.l.State.HeadAt(p.gateway, record.Pseudonym(patient))
		newest = append(newest, Committed{Epoch: h.Epoch, Commitment: h.Commitment[:]})
	}
	return p.l.Index.Last(p.gateway), newest, nil
}

// batch accepts all waiting SAMPLEs.
func (s *simulation) batch() {
	var by []string
	var all []*record.Sample
	for _, g := range s.gateways {
		for _, sample := range g.pool.drain() {
			by, all = append(by, g.path), append(all, sample)
		}
	}
	if s.counts["SAMPLEs"] += len(all); len(all) > 0 {
		s.Batch(by, all...)
	}
}

// attempt takes a query from its plan to its END, as honest verifiers do. It returns the query with its answers
// loaded, and the ciphertexts of its sum. The error is a refusal of the plan.
func (s *simulation) attempt(querier string, want *record.Query, first *fsm.Query, silent []string) (q *fsm.Query, ciphertexts [][]byte, refusal error) {
	s.updatePlanner()
	plan, err := s.planner.Plan(s.State, querier, want, first)
	if _, refused := fsm.AsRefusal(err); refused {
		return nil, nil, err
	}
	must.OK(s.t, err)
	res, err := s.Post(querier, plan.Query)
	must.OK(s.t, err)
	s.Cut(20)
	q = s.Query(res.Query)
	must.Equal(s.t, s.planner.MatchesPlan(s.State, q, first), true)
	answers := map[string]*record.Answer{}
	for _, g := range s.gateways {
		if slices.Contains(q.Asked, g.path) && !slices.Contains(silent, g.id) {
			must.OK(s.t, g.answer(s.t.Context(), Task{QueryID: q.ID, Ticket: q.ID[:]}))
			a, parts := s.verifyAnswer(q, g.answers[q.ID])
			answers[g.path], ciphertexts = a, append(ciphertexts, parts...)
			delete(g.answers, q.ID)
		}
	}
	list := s.RepliesOf(q.ID, answers)
	s.lists[sha256.Sum256(list)] = list
	s.decide(s.Taken(q.ID, list), first, list)
	return s.Taken(q.ID, list), ciphertexts, nil
}

// verifyAnswer requires an answer that verifiers accept, and returns it with its ciphertexts.
func (s *simulation) verifyAnswer(q *fsm.Query, handed simAnswer) (a *record.Answer, ciphertexts [][]byte) {
	gateway, a, err := q.ReadAnswer(handed.leaf)
	must.OK(s.t, err)
	must.OK(s.t, s.State.CheckAnswer(q, gateway, a))
	opened := a.Opened
	for i, part := range a.Parts {
		at := slices.IndexFunc(handed.blobs, func(b []byte) bool { return blobDigest(b) == part.Ciphertext })
		if ciphertexts = append(ciphertexts, handed.blobs[at]); !q.Proven() {
			continue
		}
		n := len(part.Patients)
		st, err := keys.AnswerStatement(s.State.Origin(), q, gateway, i, part.Patients, opened[:n], keys.AnswerKey{}, part.Ciphertext, s.cipher.decoded)
		must.OK(s.t, err)
		must.Equal(s.t, part.Proof, blobDigest(answerProofOf(st)))
		opened = opened[n:]
	}
	return a, ciphertexts
}

// decide logs the TALLY and END of a query, or only an END if its sum may not be decrypted.
func (s *simulation) decide(q, first *fsm.Query, list []byte) {
	end := record.EndBody{QueryID: q.ID, Outcome: q.ExpectedOutcome(), List: sha256.Sum256(list)}
	if end.Outcome.Opened() {
		near, ok, err := s.planner.MayDecrypt(s.State, q, first)
		if must.OK(s.t, err); ok {
			s.Settle(q.ID, list)
			s.Finish(q.ID)
			return
		}
		end.Outcome, end.Near = record.OutcomeTooClose, near
	}
	s.EndAs(end)
}

// updatePlanner gives the planner the results and lists of answers that it lacks.
func (s *simulation) updatePlanner() {
	for {
		err := s.planner.Update(s.State)
		missing, ok := errors.AsType[*disclosure.MissingLists](err)
		if !ok {
			must.OK(s.t, err)
			return
		}
		for _, digest := range missing.Digests {
			must.OK(s.t, s.planner.Load(s.lists[digest]))
		}
	}
}
