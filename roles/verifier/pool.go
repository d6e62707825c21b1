package verifier

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"maps"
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

// candidate is an authentic SAMPLE that no BATCH has decided.
type candidate struct {
	gateway string
	record  *record.Sample
	leaf    []byte      // the signed SAMPLE
	digest  record.Hash // SHA-256 of leaf
	key     [32]byte    // that signed it

	// Guarded by the pool's mu.
	parent   *candidate  // nil if it follows the gateway's last accepted SAMPLE
	fault    record.Code // why the ledger's state rules out this SAMPLE or an ancestor, or 0
	entry    *entry      // its proofs; nil if it has a fault
	code     record.Code // the verdict; 0 until it and all its ancestors have one
	judgedAt time.Time   // when code was set
}

// link sets the candidate's parent, and reports whether its predecessor is in own or is the last
// accepted SAMPLE.
func (c *candidate) link(own candidates, last uint64) bool {
	_, c.parent = own.search(c.record.Previous)
	return c.parent != nil || c.record.Previous == last
}

// branch returns the candidate's ancestors and itself, oldest first. It is empty for nil.
func (c *candidate) branch() (out candidates) {
	for ; c != nil; c = c.parent {
		out = append(out, c)
	}
	slices.Reverse(out)
	return out
}

// tips returns a function that finds the commitment of a chain which the candidate must continue:
// the newest among its ancestors, or else the newest accepted one.
func (c *candidate) tips(s *fsm.State) func(fsm.ChainID) fsm.Link {
	byPatient := func(x record.Commitment, p record.Pseudonym) int { return bytes.Compare(x.Patient[:], p[:]) }
	return func(chain fsm.ChainID) fsm.Link {
		for a := c.parent; a != nil; a = a.parent {
			i, ok := slices.BinarySearchFunc(a.record.Patients, chain.Patient, byPatient)
			if ok && s.ChainAt(chain.Patient, a.record.Epoch) == chain {
				tip := fsm.Link{Epoch: a.record.Epoch, Beatless: a.record.BeatlessAt(i)}
				copy(tip.Commitment[:], a.record.Patients[i].Commitment) // of any length if the ancestor has a fault
				return tip
			}
		}
		return s.Head(chain)
	}
}

// judge derives the candidate's verdict. The SAMPLEs that continue a rejected one are rejected with
// its code.
func (c *candidate) judge(now time.Time) {
	code := c.fault
	switch {
	case c.parent != nil && c.parent.code != record.CodeValid:
		code = c.parent.code
	case c.entry != nil:
		code = c.entry.code
	}
	if code != c.code {
		c.code, c.judgedAt = code, now
	}
}

// noteCheck records the result of checking a candidate against the ledger's state. It returns err
// unless that is a fault for a BATCH to refuse. p.mu is held.
func (p *pool) noteCheck(c *candidate, x *fsm.Sample, err error, now time.Time) error {
	fault, isFault := errors.AsType[*fsm.SampleFault](err)
	switch {
	case err != nil && !isFault:
		return err
	case c.parent != nil && c.parent.fault != 0:
		c.fault, c.entry = c.parent.fault, nil
	case isFault:
		if c.fault != fault.Code {
			p.log.Warn("SAMPLE or key share rejected", "record", describeSample(c.gateway, c.record.Epoch), "code", fault.Code.String(), "reason", fault.Error())
		}
		c.fault, c.entry = fault.Code, nil
	case c.entry == nil, c.entry.code.Rejects() && c.entry.proofs != x.Proofs: // the gateway may have had the new keys first
		c.fault, c.entry = 0, &entry{proofs: x.Proofs, sample: x}
	}
	c.judge(now)
	return nil
}

// recheckCandidate checks a candidate against a newer state and reports whether it remains one. If
// it does not and its gateway submits it again, it is treated as new. p.mu is held.
func (p *pool) recheckCandidate(s *fsm.State, c *candidate, now time.Time) bool {
	key, _ := s.RecordKey(c.gateway)
	_, suspended := s.Suspended(c.gateway)
	barred := suspended || key != c.key
	if s.Has(fsm.BatchRefusals) && barred {
		return false // no other verifier would admit it now
	}
	x, err := s.RecheckSample(c.gateway, c.record, uint64(now.UnixMilli()), c.tips(s))
	if err == nil && c.entry != nil && !slices.EqualFunc(x.Base, c.entry.sample.Base, sameCommitment) {
		return false // the index would link it to commitments from which its proofs do not start
	}
	return p.noteCheck(c, x, err, now) == nil
}

func sameCommitment(a, b fsm.Link) bool { return a.Epoch == b.Epoch && a.Commitment == b.Commitment }

// A search for missing proofs is repeated after a tenth of the time for which they have been
// missing, within these bounds.
const (
	minProofRetry = time.Second
	maxProofRetry = 10 * time.Second
)

// entry is the verification of the proofs of a SAMPLE or a key share. Its code is 0 until they have
// been verified.
type entry struct {
	proofs record.Hash // manifest of the verifying keys
	key    uint64      // leaf of a key share
	sample *fsm.Sample // nil for a key share

	// pack has the SAMPLE's proofs, because [epochProofs] may drop them during an outage. It is
	// written only before the verdict, and read only after it.
	pack []byte

	// Guarded by the pool's mu.
	code         record.Code
	validatedAt  time.Time
	missingSince time.Time // when its proofs were first found missing
	retryAt      time.Time // when to look for them again
}

// String describes the entry for log messages.
func (e *entry) String() string {
	if e.sample == nil {
		return fmt.Sprintf("key share of leaf %d", e.key)
	}
	return describeSample(e.sample.Gateway, e.sample.Epoch)
}

func describeSample(gateway string, epoch uint64) string {
	return fmt.Sprintf("SAMPLE of %s, epoch %d", gateway, epoch)
}

// refreshKeyShares makes the pool's key shares match those that are pending in the ledger.
func (p *pool) refreshKeyShares(s *fsm.State) {
	generation, shares := s.PendingKeys()
	k, _ := s.Key(generation)
	p.mu.Lock()
	defer p.mu.Unlock()
	all := map[uint64]*entry{}
	for _, x := range shares {
		if all[x.Leaf] = p.keys[x.Leaf]; all[x.Leaf] == nil {
			all[x.Leaf] = &entry{key: x.Leaf, proofs: k.Proofs}
		}
	}
	p.keys = all
}

// dueEntries returns the entries to validate now. Key shares come first, because they are few and a
// key generation waits for them. New SAMPLEs follow, and then entries whose proofs were missing,
// the most overdue first. A gateway that withholds proofs therefore delays no other gateway.
func (p *pool) dueEntries(now time.Time) (out []*entry) {
	p.mu.Lock()
	defer p.mu.Unlock()
	out = slices.Collect(maps.Values(p.keys))
	for _, own := range p.candidates {
		for _, c := range own {
			if c.code == 0 && c.entry != nil {
				out = append(out, c.entry)
			}
		}
	}
	out = slices.DeleteFunc(out, func(e *entry) bool { return e.code != 0 || now.Before(e.retryAt) })
	slices.SortStableFunc(out, func(a, b *entry) int { return a.retryAt.Compare(b.retryAt) })
	return out
}

// deferEntry schedules another attempt for an entry with a proof that no verifier has yet.
func (p *pool) deferEntry(e *entry, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if e.missingSince.IsZero() {
		e.missingSince = now
	}
	e.retryAt = now.Add(min(max(minProofRetry, now.Sub(e.missingSince)/10), maxProofRetry))
}

// setVerdict records the result of verifying an entry.
func (p *pool) setVerdict(e *entry, code record.Code, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if e.code, e.validatedAt = code, now; e.sample == nil {
		return
	}
	for _, c := range p.candidates[e.sample.Gateway] {
		c.judge(now)
	}
}
