package verifier

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"log/slog"
	"slices"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
)

// maxPending limits the undecided SAMPLEs of one gateway to a day's worth, because verifiers keep
// polling for the proofs of each.
const maxPending = 24 * 3600 / record.WindowGrain

// pool holds the SAMPLEs that gateways have submitted and the key shares in the ledger until a
// BATCH accepts or refuses them.
//
// A pending SAMPLE excludes no SAMPLE of another epoch. Verifiers receive SAMPLEs in different
// orders and at different leaves, so any choice between them here could leave every list without a
// quorum. The candidates of a gateway therefore form a tree, and a BATCH chooses the branch:
//
//	last accepted ─▶ epoch 5 ─▶ epoch 6    abandoned by the gateway
//	      └────────▶ epoch 7 ─▶ epoch 8
type pool struct {
	index  *samples.Index
	log    *slog.Logger
	proofs epochProofs

	// complete wakes runBatches when a SAMPLE arrives and every gateway has one pending. Until then
	// SAMPLEs are validated once per batchPace, because verifying many proofs together is cheaper.
	complete chan struct{}

	mu         sync.Mutex
	candidates map[string]candidates // by gateway
	keys       map[uint64]*entry     // key shares by leaf
	checkedAt  uint64                // size of the ledger against which the candidates were last checked
	manifest   record.Hash           // of the proving keys at checkedAt
}

// candidates are the pending SAMPLEs of one gateway in epoch order, at most one per epoch.
type candidates []*candidate

// search returns the position that the candidate of an epoch has or would have, and the candidate
// or nil.
func (own candidates) search(epoch uint64) (int, *candidate) {
	i, ok := slices.BinarySearchFunc(own, epoch, func(c *candidate, epoch uint64) int { return cmp.Compare(c.record.Epoch, epoch) })
	if !ok {
		return i, nil
	}
	return i, own[i]
}

func refusal(c fsm.Code, text string) error { return &fsm.Refusal{Code: c, Text: text} }

// viewPool calls f with the ledger's state, after it has checked the pool against that state. It
// reports false, and does neither, while the index lacks the newest BATCH. It also reports false if
// f has met a damaged page of the index.
func (v *Verifier) viewPool(f func(*fsm.State)) (ok bool) {
	v.Ledger.View(func(s *fsm.State) {
		if ok = v.caughtUp(s); ok {
			v.pool.recheck(s, v.Now())
			f(s)
		}
	})
	return ok && v.Index.Damage() == nil
}

// updatePool checks the pool against the ledger, unless the index is behind.
func (v *Verifier) updatePool() { v.viewPool(func(*fsm.State) {}) }

// submitSample adds a signed SAMPLE to the pool. It returns the leaf index of the BATCH that
// accepted the SAMPLE, or 0 while it is pending, so a gateway polls by submitting it again.
func (v *Verifier) submitSample(leaf []byte) (index uint64, err error) {
	if err := v.checkActive(); err != nil {
		return 0, err
	}
	var other []byte
	if !v.viewPool(func(s *fsm.State) { index, other, err = v.pool.addSample(s, leaf, v.Now()) }) {
		return 0, refusal(fsm.WrongPhase, errBehind.Error())
	}
	if other != nil {
		v.reportEquivocation(other, leaf)
	}
	return index, err
}

// addSample implements [Verifier.submitSample] within [Verifier.viewPool]. If the gateway has signed
// a different SAMPLE for the epoch, it is returned in other.
func (p *pool) addSample(s *fsm.State, leaf []byte, now time.Time) (index uint64, other []byte, err error) {
	e, err := record.Decode(leaf)
	rec, ok := e.Payload.(*record.Sample)
	if err != nil || !ok {
		return 0, nil, refusal(fsm.Malformed, "the record is not a SAMPLE")
	}
	if at, old, ok := p.index.Accepted(e.Signer, rec.Epoch); ok {
		if len(old) > 0 && !bytes.Equal(old, leaf) {
			return 0, old, refusal(fsm.Conflict, "a different SAMPLE was already accepted for this epoch")
		}
		return at, nil, nil
	}
	last := p.index.Last(e.Signer)
	if err := checkUndecided(s, e.Signer, rec, last); err != nil {
		return 0, nil, err
	}
	c := &candidate{gateway: e.Signer, record: rec, leaf: bytes.Clone(leaf), digest: sha256.Sum256(leaf)}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch _, old := p.candidates[c.gateway].search(rec.Epoch); {
	case old == nil:
		return 0, nil, p.admit(s, c, last, now)
	case old.digest != c.digest:
		return 0, old.leaf, refusal(fsm.Conflict, "a different SAMPLE is already pending for this epoch")
	}
	return 0, nil, nil
}

// checkUndecided returns a refusal if the ledger shows that no BATCH can accept a SAMPLE any more.
// last is the epoch of the gateway's newest accepted SAMPLE.
func checkUndecided(s *fsm.State, gateway string, rec *record.Sample, last uint64) error {
	refused := func(epoch uint64) bool {
		_, yes := s.RefusedSample(gateway, epoch)
		return yes && epoch > last
	}
	switch {
	case refused(rec.Epoch) || refused(rec.Previous) || rec.Epoch <= last:
		return refusal(fsm.Stale, "a BATCH refused the SAMPLE or its predecessor, or accepted a later one")
	case rec.Previous < last:
		return refusal(fsm.Stale, "SAMPLE does not follow the gateway's last one")
	}
	return nil
}

// admit checks a new candidate and adds it to its gateway's tree. p.mu is held.
func (p *pool) admit(s *fsm.State, c *candidate, last uint64, now time.Time) error {
	own := p.candidates[c.gateway]
	linked := c.link(own, last)
	if len(own) >= maxPending && c.record.Epoch > own[len(own)-1].record.Epoch {
		own = c.parent.branch() // abandoned branches must not keep the gateway's newest SAMPLE out
	}
	if !linked || len(own) >= maxPending {
		return refusal(fsm.WrongPhase, "the SAMPLE's predecessor has not arrived, or the gateway has too many pending")
	}
	x, err := s.CheckSample(c.leaf, uint64(now.UnixMilli()), c.tips(s))
	if err := p.noteCheck(c, x, err, now); err != nil {
		return err
	}
	c.key, _ = s.RecordKey(c.gateway)
	i, _ := own.search(c.record.Epoch)
	p.candidates[c.gateway] = slices.Insert(own, i, c)
	if allCommitting(s, func(path string) bool { return len(p.candidates[path]) > 0 }) {
		select {
		case p.complete <- struct{}{}:
		default:
		}
	}
	return nil
}

// recheck checks all candidates again if the ledger has grown, so that a verdict does not depend on
// when a SAMPLE arrived. It removes those that a BATCH has decided, and those that continue one
// which was not accepted: a valid proof that starts from an invalid commitment shows nothing.
func (p *pool) recheck(s *fsm.State, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.checkedAt == s.Size() {
		return
	}
	p.checkedAt, p.manifest = s.Size(), s.Manifest()
	p.proofs.dropExpired(time.UnixMilli(s.LedgerTime()))
	for gateway, own := range p.candidates {
		last := p.index.Last(gateway)
		var kept candidates
		for _, c := range own {
			if checkUndecided(s, gateway, c.record, last) == nil && c.link(kept, last) && p.recheckCandidate(s, c, now) {
				kept = append(kept, c)
			}
		}
		if p.candidates[gateway] = kept; kept == nil {
			delete(p.candidates, gateway)
		}
	}
}

// countPending returns the number of SAMPLEs that no BATCH has decided.
func (p *pool) countPending() (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, own := range p.candidates {
		n += len(own)
	}
	return n
}
