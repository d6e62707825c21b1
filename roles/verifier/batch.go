package verifier

import (
	"context"
	"crypto/sha256"
	"maps"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/wire"
)

// Timing of BATCHes. While all gateways are online there is one BATCH per epoch.
const (
	batchPace      = time.Second           // between two rounds
	batchRetry     = 50 * time.Millisecond // after a proposal that failed; doubles up to batchPace
	batchWait      = 90 * time.Second      // after an epoch's end, for late gateways
	batchMinDelay  = 10 * time.Second      // from the first validated SAMPLE to a BATCH that lacks a gateway
	batchTurn      = 20 * time.Second      // between the verifiers' turns; the next steps in if one omits a gateway
	keysTurn       = approveTimeout        // the same for key shares, which a key generation waits for
	approveTimeout = 5 * time.Second       // to collect all approvals
)

// runBatches validates SAMPLEs and key shares and proposes BATCHes until ctx is done.
func (v *Verifier) runBatches(ctx context.Context) error {
	tick := time.NewTicker(batchPace)
	defer tick.Stop()
	var again <-chan time.Time
	for pause := batchRetry; ; {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		case <-again:
		case <-v.pool.complete:
		}
		if !v.batchRound(ctx) {
			pause = batchRetry
		} else if pause < batchPace { // the other verifiers may be about to finish validating
			again, pause = time.After(pause), 2*pause
		}
	}
}

// batchRound validates the pending entries and proposes the BATCHes that are due. It reports
// whether a proposal failed.
func (v *Verifier) batchRound(ctx context.Context) (failed bool) {
	if err := v.validatePending(ctx); err != nil && ctx.Err() == nil {
		v.Log.Warn("cannot validate SAMPLEs and key shares", "err", err)
	}
	v.Ledger.View(v.pool.refreshKeyShares) // another verifier may have logged a BATCH meanwhile
	for _, take := range []func() batchList{v.pool.keyList, v.pool.sampleList} {
		if l := take(); l.empty() || !v.batchDue(l) {
			continue
		}
		l, previous := v.currentList(take)
		if l.empty() {
			continue
		}
		log := v.Log.With("samples", len(l.leaves), "refused", len(l.refused), "keys", len(l.keys))
		if err := v.proposeBatch(ctx, l, previous); err == nil {
			log.Info("SAMPLEs and key shares accepted")
		} else if ctx.Err() == nil {
			log.Info("SAMPLEs and key shares not accepted yet", "err", err)
			failed = true
		}
	}
	return failed
}

// allCommitting reports whether cond holds for the path of every gateway that a BATCH waits for.
func allCommitting(s *fsm.State, cond func(path string) bool) bool {
	for _, g := range s.Cluster().Gateways {
		path := record.RoleGateway + "/" + g.ID
		if _, suspended := s.Suspended(path); !g.Removed && !suspended && len(g.Patients) > 0 && !cond(path) {
			return false
		}
	}
	return true
}

// batchDue reports whether a BATCH for l is due and it is this verifier's turn to propose it. A
// BATCH is due once every gateway has reached the newest epoch in l, or batchWait after that
// epoch's end. The order of turns rotates with the leaf index of the last BATCH.
func (v *Verifier) batchDue(l batchList) bool {
	now, newest := v.Now(), uint64(0)
	for _, epoch := range l.newest {
		newest = max(newest, epoch)
	}
	all, turn := true, 0
	v.Ledger.View(func(s *fsm.State) {
		all = allCommitting(s, func(path string) bool { return max(l.newest[path], v.Index.Last(path)) >= newest })
		place, n := slices.Index(s.Verifiers(), record.RoleVerifier+"/"+v.ID), len(s.Verifiers())
		turn = (place + n - int(s.LastBatch()%uint64(n))) % n
	})
	waited := now.Sub(l.since)
	if len(l.keys) > 0 {
		return waited >= time.Duration(turn)*keysTurn
	}
	if !all {
		end := time.Unix(int64(newest+1)*record.WindowGrain, 0)
		if now.Before(end.Add(batchWait)) || waited < batchMinDelay {
			return false
		}
		waited -= batchMinDelay
	}
	return waited >= time.Duration(turn)*batchTurn
}

// currentList takes a list from the pool as it stands after the BATCH at leaf previous, the newest.
// The list is empty until the index has that BATCH: the pool may still hold SAMPLEs that it accepted,
// and the proposer's own approval does not pass through [Verifier.approveBatch].
func (v *Verifier) currentList(take func() batchList) (l batchList, previous uint64) {
	v.Ledger.View(func(s *fsm.State) {
		if v.caughtUp(s) {
			v.pool.dropDecided(s)
			l, previous = take(), s.LastBatch()
		}
	})
	return l, previous
}

// proposeBatch collects a quorum of approvals and submits the BATCH that follows the one at leaf
// previous.
func (v *Verifier) proposeBatch(ctx context.Context, l batchList, previous uint64) error {
	data, err := record.EncodeList(l.leaves)
	if err != nil {
		return err
	}
	body := record.BatchBody{List: sha256.Sum256(data), Count: uint64(len(l.leaves)), Refused: l.refused, Keys: l.keys, Previous: previous}
	v.proposed.Store(&proposal{digest: body.List, data: data})
	return v.approveAndSubmit(ctx, approveTimeout, body, func(a []record.Approval) record.Payload { return &record.Batch{Body: body, Approvals: a} })
}

// proposal is the encoded list of a proposed BATCH, which approvers fetch from this verifier.
type proposal struct {
	digest record.Hash
	data   []byte
}

// findBatchList returns the proposed or accepted list with the given digest, or nil.
func (v *Verifier) findBatchList(digest record.Hash) []byte {
	if p := v.proposed.Load(); p != nil && p.digest == digest {
		return p.data
	}
	return v.Index.List(digest)
}

// approveBatch returns nil if the BATCH that verifier by proposes matches this verifier's verdicts.
func (v *Verifier) approveBatch(ctx context.Context, by string, body *record.BatchBody) error {
	fresh := false
	v.Ledger.View(func(s *fsm.State) {
		if fresh = v.caughtUp(s) && s.LastBatch() == body.Previous; fresh {
			v.pool.dropDecided(s) // updateIndex may not have done so yet
		}
	})
	if !fresh {
		return wire.NewError(wire.CodeStale, "the BATCH does not follow the newest one that this verifier has indexed")
	}
	list, err := v.findBlob(ctx, body.List, record.MaxList, by)
	if err != nil {
		return wire.NewError(wire.CodeNotFound, "%v", err)
	}
	leaves, err := record.DecodeList(list)
	if err != nil || uint64(len(leaves)) != body.Count {
		return wire.NewError(wire.CodeMalformed, "list %x does not hold the number of SAMPLEs that the BATCH states", body.List[:8])
	}
	if !v.pool.matchesBatch(leaves, body) {
		for _, leaf := range leaves { // the gateway may not have reached this verifier
			_, _ = v.submitSample(leaf)
		}
		return wire.NewError(wire.CodePhase, "this verifier has not validated every entry of the BATCH, or has a different verdict")
	}
	return nil
}

// batchList is the content of a BATCH that this verifier would propose: either validated SAMPLEs,
// each after its predecessor, or validated key shares.
type batchList struct {
	leaves  [][]byte
	refused []record.Refused
	keys    []record.KeyDecision
	newest  map[string]uint64 // epoch, by gateway
	since   time.Time         // when the first entry was validated
}

func (l *batchList) empty() bool { return l.since.IsZero() }

// noteEntry lowers l.since to the time at which e was validated.
func (l *batchList) noteEntry(e *entry) {
	if l.since.IsZero() || e.validatedAt.Before(l.since) {
		l.since = e.validatedAt
	}
}

// sampleList returns the validated SAMPLEs that one BATCH can decide. The others wait for the next
// BATCH.
func (p *pool) sampleList() (l batchList) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l.newest = map[string]uint64{}
	fitting := p.countFitting()
	for _, gateway := range slices.Sorted(maps.Keys(p.queues)) {
		for _, o := range p.queues[gateway][:fitting[gateway]] {
			l.noteEntry(o)
			if l.newest[gateway] = o.sample.Epoch; o.code.Rejects() {
				l.refused = append(l.refused, record.Refused{Gateway: gateway, Epoch: o.sample.Epoch, Code: o.code})
			} else {
				l.leaves = append(l.leaves, o.leaf)
			}
		}
	}
	return l
}

// keyList returns the validated key shares in ledger order.
func (p *pool) keyList() (l batchList) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, leaf := range slices.Sorted(maps.Keys(p.keys)) {
		if e := p.keys[leaf]; e.code != 0 {
			l.noteEntry(e)
			l.keys = append(l.keys, record.KeyDecision{Leaf: leaf, Code: e.code})
		}
	}
	return l
}

// matchesBatch reports whether this verifier has reached the verdict of the BATCH on each of its
// entries, and whether its SAMPLEs are a prefix of each gateway's queue.
func (p *pool) matchesBatch(leaves [][]byte, b *record.BatchBody) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := map[string]int{} // position in each gateway's queue
	next := func(gateway string) *entry {
		if own := p.queues[gateway]; at[gateway] < len(own) {
			at[gateway]++
			return own[at[gateway]-1]
		}
		return nil
	}
	chains := batchChains{}
	for _, leaf := range leaves {
		e, err := record.Decode(leaf)
		if err != nil {
			return false
		}
		if o := next(e.Signer); o == nil || o.code != record.CodeValid || o.digest != sha256.Sum256(leaf) || !chains.add(o.sample) {
			return false
		}
	}
	for _, r := range b.Refused {
		if o := next(r.Gateway); o == nil || !o.code.Rejects() || o.sample.Epoch != r.Epoch || o.code != r.Code {
			return false
		}
	}
	return !slices.ContainsFunc(b.Keys, func(j record.KeyDecision) bool { return p.keys[j.Leaf] == nil || p.keys[j.Leaf].code != j.Code })
}
