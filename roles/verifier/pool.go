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

// maxWaiting is how many SAMPLEs of one gateway may wait, those of a day: verifiers look for
// the proofs of each again and again.
const maxWaiting = 24 * 3600 / record.WindowGrain

// How long missing proofs are not looked for again: a tenth of the time that they are missing.
const (
	missingSoon = time.Second
	missingLate = 10 * time.Second
)

// pool holds the SAMPLEs that gateways have offered and the key shares of the ledger, until a
// BATCH judges them. Of each gateway SAMPLEs are in the order of their epochs, each behind the
// one that it names.
type pool struct {
	index  *samples.Index
	proofs epochProofs

	// complete wakes batchAll when a new SAMPLE has come and every gateway has one waiting. Until
	// then SAMPLEs are judged once in batchPace, many at a time, which is cheaper.
	complete chan struct{}

	mu      sync.Mutex
	by      map[string][]*entry // SAMPLEs by gateway
	keys    map[uint64]*entry   // key shares by leaf
	settled uint64              // leaf of the BATCH against which dropOvertaken last checked
}

// entry is a SAMPLE whose form is right, or a key share. Its code is 0 until its proofs are
// judged.
type entry struct {
	proofs record.Hash // manifest of the keys that check them
	key    uint64      // leaf of a key share
	sample *fsm.Sample // nil for a key share
	leaf   []byte      // of a SAMPLE, signed
	digest record.Hash // of leaf

	// Guarded by the pool's mu.
	code    record.Code
	judged  time.Time
	missing time.Time // since when its proofs are looked for
	again   time.Time // when to look the next time
}

// String names it for logs.
func (e *entry) String() string {
	if e.sample == nil {
		return fmt.Sprintf("key share of leaf %d", e.key)
	}
	return fmt.Sprintf("SAMPLE of %s, epoch %d", e.sample.Gateway, e.sample.Epoch)
}

func refusal(c fsm.Code, text string) error { return &fsm.Refusal{Code: c, Text: text} }

// offer takes a signed SAMPLE, and returns the leaf that accepted it once there is one.
func (v *Verifier) offer(leaf []byte) (index uint64, err error) {
	if err := v.updating(); err != nil {
		return 0, err
	}
	var other []byte
	v.Ledger.View(func(s *fsm.State) {
		if !v.caughtUp(s) {
			err = refusal(fsm.WrongPhase, errBehind.Error())
			return
		}
		index, other, err = v.pool.offer(s, leaf, v.Now())
	})
	if other != nil {
		v.accuseOfTwo(other, leaf)
	}
	return index, err
}

// offer is that of a verifier who has caught up. other is another SAMPLE of the epoch, if there
// is one.
func (p *pool) offer(s *fsm.State, leaf []byte, now time.Time) (index uint64, other []byte, err error) {
	e, err := record.Decode(leaf)
	rec, ok := e.Payload.(*record.Sample)
	if err != nil || !ok {
		return 0, nil, refusal(fsm.Malformed, "no SAMPLE")
	}
	digest := record.Hash(sha256.Sum256(leaf))
	if at, old, ok := p.index.Accepted(e.Signer, rec.Epoch); ok {
		if len(old) > 0 && !bytes.Equal(old, leaf) {
			return 0, old, refusal(fsm.Conflict, "another SAMPLE of the epoch was accepted")
		}
		return at, nil, nil
	}
	last := p.index.Last(e.Signer)
	if fell(s, e.Signer, rec.Epoch, last) || fell(s, e.Signer, rec.Previous, last) || rec.Epoch < last {
		return 0, nil, refusal(fsm.Stale, "a BATCH refused the SAMPLE or the one before it, or accepted a later one")
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	own := p.by[e.Signer]
	for _, o := range own {
		if o.sample.Epoch != rec.Epoch {
			continue
		}
		if o.digest == digest {
			return 0, nil, nil
		}
		return 0, o.leaf, refusal(fsm.Conflict, "another SAMPLE of the epoch is here")
	}
	if len(own) > 0 {
		last = own[len(own)-1].sample.Epoch
	}
	switch {
	case rec.Previous > last || len(own) >= maxWaiting:
		return 0, nil, refusal(fsm.WrongPhase, "the SAMPLE before it is not here, or too many wait")
	case rec.Previous < last:
		return 0, nil, refusal(fsm.Stale, "SAMPLE does not follow the gateway's last one")
	}
	x, err := s.CheckSample(leaf, uint64(now.UnixMilli()), func(ps record.Pseudonym) fsm.Link { return tip(s, own, ps) })
	if err != nil {
		return 0, nil, err
	}
	p.by[e.Signer] = append(own, &entry{proofs: x.Proofs, sample: x, leaf: bytes.Clone(leaf), digest: digest})
	if allCommitting(s, func(path string) bool { return len(p.by[path]) > 0 }) {
		select {
		case p.complete <- struct{}{}:
		default:
		}
	}
	return 0, nil, nil
}

// tip is what a patient's next commitment must continue: one that waits, or the newest
// accepted one.
func tip(s *fsm.State, own []*entry, ps record.Pseudonym) fsm.Link {
	for _, o := range slices.Backward(own) {
		for i, c := range o.sample.Record.Patients {
			if c.Patient == ps {
				return fsm.Link{Epoch: o.sample.Epoch, Commitment: record.Hash(c.Commitment), Beatless: o.sample.Record.BeatlessAt(i)}
			}
		}
	}
	return s.Head(ps)
}

// takeKeys looks which key shares wait.
func (p *pool) takeKeys(s *fsm.State) {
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

// due lists what is to be judged now: key shares first, there are few and a key waits for
// them; then new SAMPLEs; then those whose proofs were missing, the longest due before the
// others: who withholds proofs holds up nobody else.
func (p *pool) due(now time.Time) (out []*entry) {
	p.mu.Lock()
	defer p.mu.Unlock()
	out = slices.Collect(maps.Values(p.keys))
	for _, own := range p.by {
		out = append(out, own...)
	}
	out = slices.DeleteFunc(out, func(e *entry) bool { return e.code != 0 || now.Before(e.again) })
	slices.SortStableFunc(out, func(a, b *entry) int { return a.again.Compare(b.again) })
	return out
}

// miss notes that nobody has a proof of an entry yet.
func (p *pool) miss(e *entry, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if e.missing.IsZero() {
		e.missing = now
	}
	e.again = now.Add(min(max(missingSoon, now.Sub(e.missing)/10), missingLate))
}

// judge notes what is known of an entry. What rests on an invalid SAMPLE falls with it.
func (p *pool) judge(e *entry, code record.Code, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if e.code, e.judged = code, now; e.sample == nil {
		return
	}
	bad := record.Code(0)
	for _, o := range p.by[e.sample.Gateway] {
		if bad != 0 && o.code != bad {
			o.code, o.judged = bad, now
		} else if o.code.Rejects() {
			bad = o.code
		}
	}
}

// fell reports whether a BATCH has refused a gateway's SAMPLE of an epoch. last is that of its
// newest accepted one.
func fell(s *fsm.State, gateway string, epoch, last uint64) bool {
	_, refused := s.RefusedSample(gateway, epoch)
	return refused && epoch > last
}

// settle forgets what a BATCH has decided, and what was offered meanwhile behind a refused
// SAMPLE: valid proofs that start from an invalid one show nothing.
func (p *pool) settle(s *fsm.State) {
	p.proofs.sweep(time.UnixMilli(s.LedgerTime()))
	p.mu.Lock()
	defer p.mu.Unlock()
	for gateway, own := range p.by {
		last, refused := p.index.Last(gateway), false
		p.by[gateway] = slices.DeleteFunc(own, func(o *entry) bool {
			refused = refused || fell(s, gateway, o.sample.Epoch, last)
			return refused || o.sample.Epoch <= last
		})
	}
	p.dropOvertaken()
}

// waiting counts the SAMPLEs that no BATCH has decided.
func (p *pool) waiting() (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, own := range p.by {
		n += len(own)
	}
	return n
}
