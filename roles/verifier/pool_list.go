package verifier

import (
	"cmp"
	"crypto/sha256"
	"maps"
	"slices"
	"strings"
	"time"

	"statnet/chain/record"
)

// Limits of one proposal.
const (
	maxRefusals  = 500 // they are in the BATCH itself, which must fit into a leaf
	leafOverhead = 5   // bytes that a list adds to each SAMPLE, at most
)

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

// gateways returns the gateways on whose SAMPLEs the list decides, sorted.
func (l *batchList) gateways() []string { return slices.Sorted(maps.Keys(l.newest)) }

// noteVerdict lowers l.since to the time of a verdict.
func (l *batchList) noteVerdict(at time.Time) {
	if l.since.IsZero() || at.Before(l.since) {
		l.since = at
	}
}

// keyList returns the validated key shares in ledger order.
func (p *pool) keyList() (l batchList) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, leaf := range slices.Sorted(maps.Keys(p.keys)) {
		if e := p.keys[leaf]; e.code != 0 {
			l.noteVerdict(e.validatedAt)
			l.keys = append(l.keys, record.KeyDecision{Leaf: leaf, Code: e.code})
		}
	}
	return l
}

// judgedBranch returns the branch that ends in the newest candidate with a verdict. An honest gateway
// signs in epoch order, so it has abandoned any other branch.
func (own candidates) judgedBranch() candidates {
	for _, c := range slices.Backward(own) {
		if c.code != 0 {
			return c.branch()
		}
	}
	return nil
}

// judgedGateways returns the gateways that have a candidate with a verdict.
func (p *pool) judgedGateways() map[string]bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := map[string]bool{}
	for gateway, own := range p.candidates {
		if len(own.judgedBranch()) > 0 {
			out[gateway] = true
		}
	}
	return out
}

// sampleList returns as much of one branch of each included gateway as one BATCH can decide. The
// rest waits for the next BATCH.
func (p *pool) sampleList(include func(gateway string) bool) (l batchList) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var judged []*candidate
	for gateway, own := range p.candidates {
		if include(gateway) {
			judged = append(judged, own.judgedBranch()...)
		}
	}
	l.newest = map[string]uint64{}
	for _, c := range fitting(judged) {
		l.noteVerdict(c.judgedAt)
		if l.newest[c.gateway] = c.record.Epoch; c.code.Rejects() {
			l.refused = append(l.refused, record.Refused{Gateway: c.gateway, Epoch: c.record.Epoch, Code: c.code})
		} else {
			l.leaves = append(l.leaves, c.leaf)
		}
	}
	return l
}

// fitting returns the candidates that fit into one BATCH, by gateway and epoch. Older epochs have
// precedence, so that before stays the previous gateway of a moved patient is not overtaken by the
// next one. Refusals that follow from another one come last, because they change nothing.
func fitting(judged []*candidate) (out []*candidate) {
	rank := func(c *candidate) int {
		if c.parent != nil && c.parent.code.Rejects() {
			return 1
		}
		return 0
	}
	slices.SortFunc(judged, func(a, b *candidate) int {
		return cmp.Or(rank(a)-rank(b), cmp.Compare(a.record.Epoch, b.record.Epoch), strings.Compare(a.gateway, b.gateway))
	})
	draft, accepted, size := newBatchDraft(), 0, 0
	for _, c := range judged {
		grown := size + len(c.leaf) + leafOverhead
		hasRoom := accepted < record.MaxBatch && grown <= record.MaxList
		switch {
		case c.code.Rejects() && len(out)-accepted < maxRefusals && draft.extend(c):
			out = append(out, c)
		case c.code == record.CodeValid && hasRoom && draft.accept(c):
			out, accepted, size = append(out, c), accepted+1, grown
		}
	}
	slices.SortStableFunc(out, func(a, b *candidate) int { return strings.Compare(a.gateway, b.gateway) })
	return out
}

// batchDraft holds the rules that the SAMPLEs of one BATCH must satisfy together. The commitment index
// links each accepted commitment to the patient's previous one, and the rules keep those links equal
// to what the proofs have shown.
type batchDraft struct {
	newest   map[string]*candidate // by gateway
	patients map[record.Pseudonym]patientUpdate
}

// patientUpdate is what a BATCH does to a patient's commitments.
type patientUpdate struct {
	gateway string
	reset   bool
}

func newBatchDraft() batchDraft {
	return batchDraft{newest: map[string]*candidate{}, patients: map[record.Pseudonym]patientUpdate{}}
}

// accept adds a SAMPLE and reports true if it continues its gateway's branch and fits.
//
// A second reset for a patient does not fit, even in another stay: the index names the part after a
// reset by the leaf of its BATCH, and a stay inherits that name from the one before. Nor does a
// second gateway, which before stays would continue the same chain without knowing the first.
func (d batchDraft) accept(c *candidate) bool {
	conflicts := func(x record.Commitment) bool {
		old, ok := d.patients[x.Patient]
		if !ok {
			return false
		}
		secondReset := old.reset && c.record.ResetsChain(x.Patient)
		return old.gateway != c.gateway || secondReset
	}
	if slices.ContainsFunc(c.record.Patients, conflicts) || !d.extend(c) {
		return false
	}
	for _, x := range c.record.Patients {
		d.patients[x.Patient] = patientUpdate{gateway: c.gateway, reset: d.patients[x.Patient].reset || c.record.ResetsChain(x.Patient)}
	}
	return true
}

// extend adds a SAMPLE and reports true if it continues its gateway's branch. A refusal must do so
// too, because it covers all earlier epochs that are not accepted, including those of its ancestors.
func (d batchDraft) extend(c *candidate) bool {
	if c.parent != d.newest[c.gateway] {
		return false
	}
	d.newest[c.gateway] = c
	return true
}

// matchesBatch reports whether this verifier shares the verdict of a BATCH on each of its entries,
// and whether its SAMPLEs continue one branch of each gateway.
func (p *pool) matchesBatch(leaves [][]byte, b *record.BatchBody) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	draft := newBatchDraft()
	for _, leaf := range leaves {
		if c := p.findCandidate(leaf); c == nil || c.code != record.CodeValid || !draft.accept(c) {
			return false
		}
	}
	codes := map[string]record.Code{} // of each gateway's first refusal, which the later ones inherit
	for _, r := range b.Refused {
		_, c := p.candidates[r.Gateway].search(r.Epoch)
		if c == nil || !draft.extend(c) {
			return false
		}
		if codes[r.Gateway] = cmp.Or(codes[r.Gateway], p.refusalCode(c)); !r.Code.Rejects() || r.Code != codes[r.Gateway] {
			return false
		}
	}
	return !slices.ContainsFunc(b.Keys, func(j record.KeyDecision) bool { return p.keys[j.Leaf] == nil || p.keys[j.Leaf].code != j.Code })
}

// findCandidate returns the candidate that is exactly the given signed SAMPLE, or nil. p.mu is held.
func (p *pool) findCandidate(leaf []byte) *candidate {
	e, err := record.Decode(leaf)
	rec, ok := e.Payload.(*record.Sample)
	if err != nil || !ok {
		return nil
	}
	if _, c := p.candidates[e.Signer].search(rec.Epoch); c != nil && c.digest == sha256.Sum256(leaf) {
		return c
	}
	return nil
}

// refusalCode returns the code with which a BATCH may refuse a candidate, if that code rejects. Proofs
// that are valid under former proving keys may be accepted or refused, because they are invalid for
// the verifiers that received them after the change. p.mu is held.
func (p *pool) refusalCode(c *candidate) record.Code {
	if c.code == record.CodeValid && c.entry.proofs != p.manifest {
		return record.CodeInvalid
	}
	return c.code
}
