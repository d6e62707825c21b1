package gateway

import (
	"context"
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
	Pending string   // what the erasure is waiting for; empty if the patient is erased
	Found   bool     // the store had records of the patient
	Streams []string // the files of her streams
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

// erasePatient erases a patient while recording continues for the others.
func (g *Gateway) erasePatient(ctx context.Context, id string) (e Erasure, err error) {
	if err := g.catchUpBriefly(ctx); err != nil {
		return Erasure{Pending: pendingLedger + ": " + err.Error()}, nil
	}
	if own, ok := g.Config.Live().Gateway(g.Config.ID); ok && !own.Removed && slices.Contains(own.Patients, id) {
		return e, errStillHeld
	}
	m := g.memberOf(id)
	if e, err = g.beginErasure(m); e.Pending != "" || err != nil {
		return e, err
	}
	if err := g.Store.FinishErasures(ctx); err != nil {
		return e, err
	}
	g.Config.Log.Info("patient erased", "patient", m.logName())
	return e, nil
}

// beginErasure makes a patient's records unreadable, unless the source, a SAMPLE or an open query still
// needs them. Epochs that are not committed yet never will be.
func (g *Gateway) beginErasure(m member) (e Erasure, err error) {
	g.erasing.Lock()
	defer g.erasing.Unlock()
	if e.Pending, err = g.pendingWork(m); e.Pending != "" || err != nil {
		return e, err
	}
	if err := g.collector.Flush(); err != nil {
		return e, err
	}
	var until int64
	g.Ledger.View(func(s *fsm.State) { until = EndOfStays(s, g.Config.ID, m.id) })
	e.Streams = StreamsOf(g.Store, m.id)
	e.Found, err = g.Store.BeginErasure(m.id, until)
	g.committer.forgetPatient(m.id)
	return e, err
}

// StreamsOf returns the files of the streams that have recorded a patient.
func StreamsOf(st *store.Store, patient string) []string {
	state, _ := st.State(patient) // damage must not prevent an erasure
	return intake.StreamFiles(state)
}

// pendingWork describes the work that still needs a departed patient's records, or returns "".
func (g *Gateway) pendingWork(m member) (string, error) {
	if g.collector.State(m.id) == intake.Running {
		return pendingPatch, nil
	}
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

// openQueriesAbout returns the queries that ask this gateway about a segment of the patient and
// still accept answers.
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
