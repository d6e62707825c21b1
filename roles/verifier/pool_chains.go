package verifier

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// The commitment index links each accepted commitment to the patient's previous one, and names a
// chain by the leaf of the BATCH that reset it. This file keeps those links equal to what the
// proofs have shown.

// batchChains records what one BATCH does to each patient's commitment chain.
type batchChains map[record.Pseudonym]chainUpdate

type chainUpdate struct {
	gateway string
	reset   bool
}

// add records a SAMPLE and reports whether it fits into the BATCH. A second reset of a chain does
// not fit, because both parts would get the same name. Nor does a commitment by a second gateway,
// because its proof was checked without the commitments of the first.
func (c batchChains) add(s *fsm.Sample) bool {
	for _, x := range s.Record.Patients {
		if old, ok := c[x.Patient]; ok && (old.gateway != s.Gateway || old.reset && s.Record.ResetsChain(x.Patient)) {
			return false
		}
	}
	for _, x := range s.Record.Patients {
		c[x.Patient] = chainUpdate{gateway: s.Gateway, reset: c[x.Patient].reset || s.Record.ResetsChain(x.Patient)}
	}
	return true
}

// countFitting returns how many SAMPLEs from the front of each gateway's queue fit into one BATCH.
// Older epochs go first, so that the previous gateway of a moved patient is not overtaken by the
// next one. p.mu is held.
func (p *pool) countFitting() map[string]int {
	var validated []*entry
	for _, own := range p.queues {
		if i := slices.IndexFunc(own, func(o *entry) bool { return o.code == 0 }); i >= 0 {
			own = own[:i]
		}
		validated = append(validated, own...)
	}
	slices.SortFunc(validated, func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.sample.Epoch, b.sample.Epoch), strings.Compare(a.sample.Gateway, b.sample.Gateway))
	})
	count, chains, total := map[string]int{}, batchChains{}, 0
	for _, o := range validated {
		gateway := o.sample.Gateway
		next := p.queues[gateway][count[gateway]] == o
		if next && total < record.MaxBatch && (o.code.Rejects() || chains.add(o.sample)) {
			count[gateway]++
			total++
		}
	}
	return count
}

// dropOvertaken removes each SAMPLE that no longer continues the accepted chain of one of its
// patients, and the SAMPLEs behind it: a BATCH has accepted another gateway's commitment since it
// was checked. If its gateway submits it again, it is checked against that commitment. p.mu is held.
func (p *pool) dropOvertaken() {
	at, _ := p.index.At()
	if at == p.settled {
		return
	}
	p.settled = at
	for gateway, own := range p.queues {
		checked := map[record.Pseudonym]bool{}
		if i := slices.IndexFunc(own, func(o *entry) bool { return !p.continuesChains(o.sample, checked) }); i >= 0 {
			p.queues[gateway] = slices.Delete(own, i, len(own))
		}
	}
}

// continuesChains reports whether a SAMPLE follows the newest accepted commitment of each of its
// patients. It skips the patients in checked, who are in an earlier SAMPLE of the queue, and adds
// the others.
func (p *pool) continuesChains(s *fsm.Sample, checked map[record.Pseudonym]bool) bool {
	for i, x := range s.Record.Patients {
		if checked[x.Patient] {
			continue
		}
		checked[x.Patient] = true
		head, base := p.index.Newest(x.Patient, math.MaxUint32, math.MaxUint64), s.Base[i]
		follows := base.Epoch == head.Epoch && base.Commitment == head.Commitment
		if s.Epoch <= head.Epoch || !follows && !s.Record.ResetsChain(x.Patient) {
			return false
		}
	}
	return true
}
