package gateway

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/gateway/intake"
	"statnet/store"
)

// Erasure is the result of one attempt to erase a patient.
type Erasure struct {
	Pending string // what the erasure is waiting for; empty if the patient is erased
	Found   bool   // the store had records of the patient
}

// Values of [Erasure.Pending].
const (
	pendingLedger = "the ledger cannot be read"
	pendingPatch  = "the patient's patch is still being recorded"
	pendingQuery  = "an open query about the patient is not answered yet"

	// PendingSample lasts until the next BATCH, which comes 90 s after an epoch's end at the latest.
	PendingSample = "the ledger has not decided about the newest heartbeats yet"
)

var errStillHeld = errors.New("the policy still gives the patient to this gateway")

// erasePatient erases a patient while recording continues for the others. It first ensures that
// the source, the buffer, the committer and open queries can write no more of the patient's
// data.
func (g *Gateway) erasePatient(ctx context.Context, id string) (e Erasure, err error) {
	if err := g.catchUpBriefly(ctx); err != nil {
		return Erasure{Pending: pendingLedger + ": " + err.Error()}, nil
	}
	if own, ok := g.Config.Live().Gateway(g.Config.ID); ok && !own.Removed && slices.Contains(own.Patients, id) {
		return e, errStillHeld
	}
	pseudonym := record.PseudonymOf(g.Config.Cluster.Name, id)
	if e.Pending, err = g.pendingWork(member{id, pseudonym}); e.Pending != "" || err != nil {
		return e, err
	}
	if err := g.collector.Flush(); err != nil {
		return e, err
	}
	if e.Found, err = g.Store.Erase(ctx, id); err != nil {
		return e, err
	}
	g.committer.forgetPatient(id)
	g.Config.Log.Info("patient erased", "patient", hex.EncodeToString(pseudonym[:]))
	return e, nil
}

// pendingWork describes the work that still needs a departed patient's records, or returns "".
func (g *Gateway) pendingWork(m member) (string, error) {
	if g.collector.State(m.id) == intake.Running {
		return pendingPatch, nil
	}
	g.committer.discardUnsaved()
	waiting, err := g.committer.undecided()
	if err != nil {
		return "", err
	}
	if slices.ContainsFunc(waiting, func(r row) bool { return slices.Contains(r.Patients, m.id) }) {
		return PendingSample, nil
	}
	for _, id := range g.openQueriesAbout(m) {
		if _, answered, err := g.Store.Answer(id); err != nil {
			return "", fmt.Errorf("read the stored answer to an open query: %w", err)
		} else if !answered {
			return pendingQuery, nil
		}
	}
	return "", nil
}

// openQueriesAbout returns the queries about the patient that were registered while this gateway
// held the patient and that still accept answers.
func (g *Gateway) openQueriesAbout(m member) (ids []record.Hash) {
	g.Ledger.View(func(s *fsm.State) {
		for _, q := range s.OpenQueries() {
			if q.Phase == fsm.Open && slices.Contains(q.Asked, g.path) && slices.ContainsFunc(q.SegmentsAt(g.path), func(x fsm.Segment) bool { return x.Patient == m.pseudonym }) {
				ids = append(ids, q.ID)
			}
		}
	})
	return ids
}

// discardUnsaved prevents the epoch that is being proven from being stored, because its patients
// may have been chosen under an earlier policy. The committer proves it again.
func (c *committer) discardUnsaved() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rewind = true
}

// erasedHere reports whether this gateway signed a commitment that its store can no longer open: the
// SAMPLE is there, and the patient's rows were erased.
func (o ownCommitments) erasedHere(id string, l fsm.Link) bool {
	sm, ok, err := o.g.Store.Sample(int64(l.Epoch))
	return err == nil && ok && sm.Status == store.SampleAccepted && slices.Contains(sm.Patients, id)
}
