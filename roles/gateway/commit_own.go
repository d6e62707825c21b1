package gateway

import (
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/store"
)

// ownCommitments are those of this gateway's patients that were accepted.
type ownCommitments struct{ g *Gateway }

// Newest implements fsm.Commitments. What cannot be read is not there: then no answer is
// made of it. Of a patient whose newest commitment is not here only that one is known, and
// those behind it: answers take none from before.
func (o ownCommitments) Newest(p record.Pseudonym, epoch, leaf uint64) fsm.Link {
	id, ok := o.g.own.find(p)
	if !ok {
		return fsm.Link{}
	}
	c, at, ok, err := o.g.Store.NewestAccepted(id, int64(min(epoch, 1<<40)), leaf)
	if other := o.g.committer.elsewhere(id); other.Epoch != 0 && (!ok || uint64(c.Epoch) <= other.Epoch) {
		if o.erasedHere(id, other) { // verifiers count her as omitted until her new chain begins
			return o.inSamples(id, p, epoch, leaf)
		}
		if other.Epoch < epoch {
			return other
		}
		return fsm.Link{}
	}
	l := fsm.Link{Epoch: uint64(c.Epoch), Leaf: at, Decided: at, By: o.g.path}
	if err == nil && ok {
		l.Commitment = record.Hash(c.Value)
		l.First, err = o.beganAnew(id, p)
	}
	if err == nil && ok {
		l.Beatless, err = o.beatlessIn(c.Epoch, p)
	}
	switch {
	case store.IsUnreadable(err):
		return o.inSamples(id, p, epoch, leaf)
	case err != nil || !ok:
		return fsm.Link{}
	}
	return l
}

// sampled is what the SAMPLEs say of a patient that a BATCH had accepted.
type sampled struct {
	batch uint64
	links []fsm.Link
}

// inSamples is Newest of a patient whose own rows are damaged or erased. Nothing of her can be opened,
// and answers must say that she is missing where something is committed.
func (o ownCommitments) inSamples(id string, p record.Pseudonym, epoch, leaf uint64) fsm.Link {
	c := o.g.committer
	c.mu.Lock()
	defer c.mu.Unlock()
	if batch := c.taken.Load(); c.sampled[id].batch != batch || c.sampled[id].links == nil {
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
				if s.BeginsAnew(p) {
					first = sm.Index
				}
				links = append(links, fsm.Link{Epoch: uint64(k), Leaf: sm.Index, Decided: sm.Index, Commitment: record.Hash(c.Commitment), First: first, By: o.g.path, Beatless: s.BeatlessAt(i)})
			}
		}
		return nil
	}) // what cannot be read is not there
	return links
}

// beganAnew is the BATCH with which her commitments here begin, if the ledger had earlier ones,
// else 0.
func (o ownCommitments) beganAnew(id string, p record.Pseudonym) (uint64, error) {
	first, ok, err := o.g.Store.FirstCommitment(id)
	if err != nil || !ok {
		return 0, err
	}
	sm, _, err := o.g.Store.Sample(first)
	if s := recordOf(sm); s != nil && s.BeginsAnew(p) {
		return sm.Index, err
	}
	return 0, err
}

// beatlessIn returns what the SAMPLE of epoch k says of a patient; see [record.Sample.Beatless].
func (o ownCommitments) beatlessIn(k int64, p record.Pseudonym) (uint8, error) {
	sm, _, err := o.g.Store.Sample(k)
	if s := recordOf(sm); s != nil {
		if i := slices.IndexFunc(s.Patients, func(c record.Commitment) bool { return c.Patient == p }); i >= 0 {
			return s.BeatlessAt(i), err
		}
	}
	return 0, err
}

// recordOf is what a signed SAMPLE says, nil if it cannot be read.
func recordOf(sm store.Sample) *record.Sample {
	e, err := record.Decode(sm.Leaf)
	if s, ok := e.Payload.(*record.Sample); err == nil && ok {
		return s
	}
	return nil
}
