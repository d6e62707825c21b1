package gateway

import (
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/store"
)

// ownCommitments gives the state machine access to this gateway's accepted commitments.
type ownCommitments struct{ g *Gateway }

// Newest implements [fsm.Commitments]. A commitment that cannot be read counts as absent, so no
// answer uses it. For a patient with a foreign head, only that head and later commitments are
// known; answers use none before it.
func (o ownCommitments) Newest(p record.Pseudonym, epoch, leaf uint64) fsm.Link {
	id, ok := o.g.own.find(p)
	if !ok {
		return fsm.Link{}
	}
	c, at, ok, err := o.g.Store.NewestAccepted(id, int64(min(epoch, 1<<40)), leaf)
	if other := o.g.committer.foreignHead(id); other.Epoch != 0 && (!ok || uint64(c.Epoch) <= other.Epoch) {
		if o.erasedHere(id, other) { // verifiers count the patient as omitted until the new chain begins
			return o.newestInSamples(id, p, epoch, leaf)
		}
		if other.Epoch < epoch {
			return other
		}
		return fsm.Link{}
	}
	l := fsm.Link{Epoch: uint64(c.Epoch), Leaf: at, Decided: at, By: o.g.path}
	if err == nil && ok {
		l.Commitment = record.Hash(c.Value)
		l.First, err = o.resetLeaf(id, p)
	}
	if err == nil && ok {
		l.Beatless, err = o.beatlessIn(c.Epoch, p)
	}
	switch {
	case store.IsUnreadable(err):
		return o.newestInSamples(id, p, epoch, leaf)
	case err != nil || !ok:
		return fsm.Link{}
	}
	return l
}

// sampled caches one patient's links as read from the accepted SAMPLEs, as of one BATCH.
type sampled struct {
	batch uint64
	links []fsm.Link
}

// newestInSamples is Newest for a patient whose own rows are damaged or erased. None of these
// commitments can be opened, but answers must declare the patient omitted wherever one exists.
func (o ownCommitments) newestInSamples(id string, p record.Pseudonym, epoch, leaf uint64) fsm.Link {
	c := o.g.committer
	c.mu.Lock()
	defer c.mu.Unlock()
	if batch := c.syncedBatch.Load(); c.sampled[id].batch != batch || c.sampled[id].links == nil {
		c.sampled[id] = sampled{batch, o.readSamples(id, p)}
	}
	for _, l := range slices.Backward(c.sampled[id].links) {
		if l.Epoch < epoch && l.Decided < leaf {
			return l
		}
	}
	return fsm.Link{}
}

func (o ownCommitments) readSamples(id string, p record.Pseudonym) (links []fsm.Link) {
	first := uint64(0)
	_ = o.g.Store.Samples(0, func(k int64, sm store.Sample) error {
		s := recordOf(sm)
		if sm.Status != store.SampleAccepted || s == nil {
			return nil
		}
		for i, c := range s.Patients {
			if c.Patient == p {
				if s.ResetsChain(p) {
					first = sm.Index
				}
				links = append(links, fsm.Link{Epoch: uint64(k), Leaf: sm.Index, Decided: sm.Index, Commitment: record.Hash(c.Commitment), First: first, By: o.g.path, Beatless: s.BeatlessAt(i)})
			}
		}
		return nil
	}) // unreadable SAMPLEs count as absent
	return links
}

// resetLeaf returns the leaf of the BATCH that accepted the patient's first commitment in this
// store if that commitment reset the chain, and otherwise 0.
func (o ownCommitments) resetLeaf(id string, p record.Pseudonym) (uint64, error) {
	first, ok, err := o.g.Store.FirstCommitment(id)
	if err != nil || !ok {
		return 0, err
	}
	sm, _, err := o.g.Store.Sample(first)
	if s := recordOf(sm); s != nil && s.ResetsChain(p) {
		return sm.Index, err
	}
	return 0, err
}

// beatlessIn returns the patient's beatless count in the SAMPLE of epoch k; see
// [record.Sample.Beatless].
func (o ownCommitments) beatlessIn(k int64, p record.Pseudonym) (uint8, error) {
	sm, _, err := o.g.Store.Sample(k)
	if s := recordOf(sm); s != nil {
		if i := slices.IndexFunc(s.Patients, func(c record.Commitment) bool { return c.Patient == p }); i >= 0 {
			return s.BeatlessAt(i), err
		}
	}
	return 0, err
}

// recordOf decodes the signed record of sm. It returns nil if there is none or it is unreadable.
func recordOf(sm store.Sample) *record.Sample {
	e, err := record.Decode(sm.Leaf)
	if s, ok := e.Payload.(*record.Sample); err == nil && ok {
		return s
	}
	return nil
}
