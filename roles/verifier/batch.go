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

// When a BATCH is due. With all gateways alive there is one an epoch.
const (
	batchPace  = time.Second           // between two looks
	batchRetry = 50 * time.Millisecond // after a proposal that failed; doubles up to batchPace
	batchWait  = 90 * time.Second      // after an epoch's end, for gateways that are late
	batchLeast = 10 * time.Second      // between the first judged SAMPLE and a BATCH without some gateway's
	batchTurn  = 20 * time.Second      // head start of each verifier before the next: the first may leave a gateway out
	keysTurn   = approveFor            // likewise for key shares: a key waits for them
	approveFor = 5 * time.Second       // for all approvals
)

// batchAll judges SAMPLEs and key shares, and accepts them together with the other verifiers,
// until ctx ends.
func (v *Verifier) batchAll(ctx context.Context) error {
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
		} else if pause < batchPace { // the other verifiers may be about to finish judging
			again, pause = time.After(pause), 2*pause
		}
	}
}

// batchRound judges what waits and proposes what is due. It reports whether a proposal failed.
func (v *Verifier) batchRound(ctx context.Context) (failed bool) {
	if err := v.judgeRound(ctx); err != nil && ctx.Err() == nil {
		v.Log.Warn("SAMPLEs and key shares not judged", "err", err)
	}
	v.Ledger.View(v.pool.takeKeys) // others may have been faster
	for _, take := range []func() list{v.pool.keyList, v.pool.list} {
		if l := take(); l.empty() || !v.due(l) {
			continue
		}
		l, previous := v.currentList(take)
		if l.empty() {
			continue
		}
		log := v.Log.With("samples", len(l.leaves), "refused", len(l.refused), "keys", len(l.keys))
		if err := v.propose(ctx, l, previous); err == nil {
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

// due reports whether it is time for a list, and this verifier's turn to post it.
func (v *Verifier) due(l list) bool {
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
		if now.Before(end.Add(batchWait)) || waited < batchLeast {
			return false
		}
		waited -= batchLeast
	}
	return waited >= time.Duration(turn)*batchTurn
}

// currentList takes a list from the pool as it stands after the BATCH at leaf previous, the newest.
// The list is empty until the index has that BATCH: the pool may still hold SAMPLEs that it accepted,
// and the proposer's own approval does not pass through [Verifier.approveBatch].
func (v *Verifier) currentList(take func() list) (l list, previous uint64) {
	v.Ledger.View(func(s *fsm.State) {
		if v.caughtUp(s) {
			v.pool.settle(s)
			l, previous = take(), s.LastBatch()
		}
	})
	return l, previous
}

// propose collects the approvals of a quorum and posts the BATCH that follows the one at leaf previous.
func (v *Verifier) propose(ctx context.Context, l list, previous uint64) error {
	data, err := record.EncodeList(l.leaves)
	if err != nil {
		return err
	}
	body := record.BatchBody{List: sha256.Sum256(data), Count: uint64(len(l.leaves)), Refused: l.refused, Keys: l.keys, Previous: previous}
	v.proposed.Store(&proposal{digest: body.List, data: data})
	return v.agree(ctx, approveFor, body, func(a []record.Approval) record.Payload { return &record.Batch{Body: body, Approvals: a} })
}

// proposal is a list that other verifiers may ask for before it is accepted.
type proposal struct {
	digest record.Hash
	data   []byte
}

// listOf is a list by its digest, proposed or accepted, nil if it is not here.
func (v *Verifier) listOf(digest record.Hash) []byte {
	if p := v.proposed.Load(); p != nil && p.digest == digest {
		return p.data
	}
	return v.Index.List(digest)
}

// approveBatch holds the BATCH of another verifier to what this one has judged; nil if it may
// be signed.
func (v *Verifier) approveBatch(ctx context.Context, by string, body *record.BatchBody) error {
	fresh := false
	v.Ledger.View(func(s *fsm.State) {
		if fresh = v.caughtUp(s) && s.LastBatch() == body.Previous; fresh {
			v.pool.settle(s) // catchUp may not have come to it yet
		}
	})
	if !fresh {
		return wire.NewError(wire.CodeStale, "this verifier has another last BATCH")
	}
	list, err := v.find(ctx, body.List, record.MaxList, by)
	if err != nil {
		return wire.NewError(wire.CodeNotFound, "%v", err)
	}
	leaves, err := record.DecodeList(list)
	if err != nil || uint64(len(leaves)) != body.Count {
		return wire.NewError(wire.CodeMalformed, "list %x is not what the BATCH says", body.List[:8])
	}
	if !v.pool.agrees(leaves, body) {
		for _, leaf := range leaves { // the gateway may not have reached this verifier
			_, _ = v.offer(leaf)
		}
		return wire.NewError(wire.CodePhase, "this verifier has not judged all of it, or otherwise")
	}
	return nil
}

// list is what this verifier would have a BATCH say: of judged SAMPLEs, each behind its
// predecessor, or of key shares.
type list struct {
	leaves  [][]byte
	refused []record.Refused
	keys    []record.Judged
	newest  map[string]uint64 // epoch, by gateway
	since   time.Time         // when the first of them was judged
}

func (l *list) empty() bool { return l.since.IsZero() }

// has takes note of when an entry of the list was judged.
func (l *list) has(e *entry) {
	if l.since.IsZero() || e.judged.Before(l.since) {
		l.since = e.judged
	}
}

// list returns the judged SAMPLEs that one BATCH can decide. The others wait for the next BATCH.
func (p *pool) list() (l list) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l.newest = map[string]uint64{}
	fitting := p.countFitting()
	for _, gateway := range slices.Sorted(maps.Keys(p.by)) {
		for _, o := range p.by[gateway][:fitting[gateway]] {
			l.has(o)
			if l.newest[gateway] = o.sample.Epoch; o.code.Rejects() {
				l.refused = append(l.refused, record.Refused{Gateway: gateway, Epoch: o.sample.Epoch, Code: o.code})
			} else {
				l.leaves = append(l.leaves, o.leaf)
			}
		}
	}
	return l
}

func (p *pool) keyList() (l list) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, leaf := range slices.Sorted(maps.Keys(p.keys)) {
		if e := p.keys[leaf]; e.code != 0 {
			l.has(e)
			l.keys = append(l.keys, record.Judged{Leaf: leaf, Code: e.code})
		}
	}
	return l
}

// agrees reports whether this verifier has judged a list as its BATCH says.
func (p *pool) agrees(leaves [][]byte, b *record.BatchBody) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := map[string]int{} // how many of each gateway's were seen
	next := func(gateway string) *entry {
		if own := p.by[gateway]; at[gateway] < len(own) {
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
	return !slices.ContainsFunc(b.Keys, func(j record.Judged) bool { return p.keys[j.Leaf] == nil || p.keys[j.Leaf].code != j.Code })
}
