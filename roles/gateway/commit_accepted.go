package gateway

import (
	"cmp"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/store"
)

// ownCommitments gives the state machine access to the accepted commitments in this gateway's store.
// The store has none from before a reset, so they all belong to the part of a chain that answers use.
type ownCommitments struct {
	g     *Gateway
	state *fsm.State // whose methods call Newest
}

// unknownLeaf stands in for the BATCH of a commitment that cannot be read.
const unknownLeaf = 1

// Newest implements [fsm.Commitments]. For a row that cannot be read it returns a link that no state
// opens. The zero link would pass for the start of the chain, and add earlier time to a sum.
func (o ownCommitments) Newest(p record.Pseudonym, epoch, leaf uint64) fsm.Link {
	id, known := o.state.PatientID(p)
	if !known || epoch == 0 {
		return fsm.Link{}
	}
	c, at, ok, err := o.g.Store.NewestAccepted(id, int64(epoch), leaf)
	l := fsm.Link{Epoch: uint64(c.Epoch), Leaf: at, Decided: at, By: o.g.path}
	if ok {
		l.Beatless, err = o.beatlessIn(c.Epoch, p)
	}
	switch {
	case err != nil:
		return fsm.Link{Epoch: cmp.Or(l.Epoch, epoch-1), Leaf: unknownLeaf}
	case !ok:
		return fsm.Link{}
	}
	l.Commitment = record.Hash(c.Value)
	return l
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
