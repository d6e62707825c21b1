package verifier

import (
	"bytes"
	"crypto/sha256"
	"fmt"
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

// A search for missing proofs is repeated after a tenth of the time for which they have been
// missing, within these bounds.
const (
	minProofRetry = time.Second
	maxProofRetry = 10 * time.Second
)

// pool holds the SAMPLEs that gateways have submitted and the key shares in the ledger until a
// BATCH accepts or refuses them. Each gateway has a queue in epoch order, in which every SAMPLE
// directly follows the predecessor that it names.
type pool struct {
	index  *samples.Index
	proofs epochProofs

	// complete wakes runBatches when a SAMPLE arrives and every gateway has one pending. Until then
	// SAMPLEs are validated once per batchPace, because verifying many proofs together is cheaper.
	complete chan struct{}

	mu      sync.Mutex
	queues  map[string][]*entry // SAMPLEs by gateway
	keys    map[uint64]*entry   // key shares by leaf
	settled uint64              // leaf of the BATCH against which dropOvertaken last checked
}

// entry is a well-formed SAMPLE or a key share. Its code is 0 until its proofs have been verified.
type entry struct {
	proofs record.Hash // manifest of the verifying keys
	key    uint64      // leaf of a key share
	sample *fsm.Sample // nil for a key share
	leaf   []byte      // the signed SAMPLE
	digest record.Hash // SHA-256 of leaf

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
	return fmt.Sprintf("SAMPLE of %s, epoch %d", e.sample.Gateway, e.sample.Epoch)
}

func refusal(c fsm.Code, text string) error { return &fsm.Refusal{Code: c, Text: text} }

// submitSample adds a signed SAMPLE to the pool. It returns the leaf index of the BATCH that
// accepted the SAMPLE, or 0 while it is pending, so a gateway polls by submitting it again.
func (v *Verifier) submitSample(leaf []byte) (index uint64, err error) {
	if err := v.checkActive(); err != nil {
		return 0, err
	}
	var other []byte
	v.Ledger.View(func(s *fsm.State) {
		if !v.caughtUp(s) {
			err = refusal(fsm.WrongPhase, errBehind.Error())
			return
		}
		index, other, err = v.pool.addSample(s, leaf, v.Now())
	})
	if other != nil {
		v.reportEquivocation(other, leaf)
	}
	return index, err
}

// addSample implements [Verifier.submitSample] and requires an index that is up to date. If the
// gateway has signed a different SAMPLE for the epoch, it is returned in other.
func (p *pool) addSample(s *fsm.State, leaf []byte, now time.Time) (index uint64, other []byte, err error) {
	e, err := record.Decode(leaf)
	rec, ok := e.Payload.(*record.Sample)
	if err != nil || !ok {
		return 0, nil, refusal(fsm.Malformed, "the record is not a SAMPLE")
	}
	digest := record.Hash(sha256.Sum256(leaf))
	if at, old, ok := p.index.Accepted(e.Signer, rec.Epoch); ok {
		if len(old) > 0 && !bytes.Equal(old, leaf) {
			return 0, old, refusal(fsm.Conflict, "a different SAMPLE was already accepted for this epoch")
		}
		return at, nil, nil
	}
	last := p.index.Last(e.Signer)
	if wasRefused(s, e.Signer, rec.Epoch, last) || wasRefused(s, e.Signer, rec.Previous, last) || rec.Epoch < last {
		return 0, nil, refusal(fsm.Stale, "a BATCH refused the SAMPLE or its predecessor, or accepted a later one")
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	own := p.queues[e.Signer]
	for _, o := range own {
		if o.sample.Epoch != rec.Epoch {
			continue
		}
		if o.digest == digest {
			return 0, nil, nil
		}
		return 0, o.leaf, refusal(fsm.Conflict, "a different SAMPLE is already pending for this epoch")
	}
	if len(own) > 0 {
		last = own[len(own)-1].sample.Epoch
	}
	switch {
	case rec.Previous > last || len(own) >= maxPending:
		return 0, nil, refusal(fsm.WrongPhase, "the SAMPLE's predecessor has not arrived, or the gateway has too many pending")
	case rec.Previous < last:
		return 0, nil, refusal(fsm.Stale, "SAMPLE does not follow the gateway's last one")
	}
	x, err := s.CheckSample(leaf, uint64(now.UnixMilli()), func(c fsm.ChainID) fsm.Link { return chainTip(s, own, c) })
	if err != nil {
		return 0, nil, err
	}
	p.queues[e.Signer] = append(own, &entry{proofs: x.Proofs, sample: x, leaf: bytes.Clone(leaf), digest: digest})
	if allCommitting(s, func(path string) bool { return len(p.queues[path]) > 0 }) {
		select {
		case p.complete <- struct{}{}:
		default:
		}
	}
	return 0, nil, nil
}

// chainTip returns the commitment that a patient's next one must continue: the newest in the
// gateway's queue, or else the newest accepted one.
func chainTip(s *fsm.State, own []*entry, chain fsm.ChainID) fsm.Link {
	for _, o := range slices.Backward(own) {
		for i, c := range o.sample.Record.Patients {
			if s.ChainAt(c.Patient, o.sample.Epoch) == chain {
				return fsm.Link{Epoch: o.sample.Epoch, Commitment: record.Hash(c.Commitment), Beatless: o.sample.Record.BeatlessAt(i)}
			}
		}
	}
	return s.Head(chain)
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
	for _, own := range p.queues {
		out = append(out, own...)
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

// setVerdict records the result of validating an entry. The SAMPLEs that follow a rejected one in
// its queue are rejected with it.
func (p *pool) setVerdict(e *entry, code record.Code, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if e.code, e.validatedAt = code, now; e.sample == nil {
		return
	}
	bad := record.Code(0)
	for _, o := range p.queues[e.sample.Gateway] {
		if bad != 0 && o.code != bad {
			o.code, o.validatedAt = bad, now
		} else if o.code.Rejects() {
			bad = o.code
		}
	}
}

// wasRefused reports whether a BATCH has refused a gateway's SAMPLE for an epoch. last is the epoch
// of the gateway's newest accepted SAMPLE.
func wasRefused(s *fsm.State, gateway string, epoch, last uint64) bool {
	_, refused := s.RefusedSample(gateway, epoch)
	return refused && epoch > last
}

// dropDecided removes the SAMPLEs that a BATCH has decided. It also removes those queued behind a
// refused one, because a valid proof that starts from an invalid commitment shows nothing.
func (p *pool) dropDecided(s *fsm.State) {
	p.proofs.dropExpired(time.UnixMilli(s.LedgerTime()))
	p.mu.Lock()
	defer p.mu.Unlock()
	for gateway, own := range p.queues {
		last, refused := p.index.Last(gateway), false
		p.queues[gateway] = slices.DeleteFunc(own, func(o *entry) bool {
			refused = refused || wasRefused(s, gateway, o.sample.Epoch, last)
			return refused || o.sample.Epoch <= last
		})
	}
	p.dropOvertaken()
}

// countPending returns the number of SAMPLEs that no BATCH has decided.
func (p *pool) countPending() (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, own := range p.queues {
		n += len(own)
	}
	return n
}
