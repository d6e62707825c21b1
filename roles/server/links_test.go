package server

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestAGatewayFromAnotherLedgerStopsTheServer attaches a gateway with a conflicting checkpoint. The
// gateway gets no task, and the server saves the evidence and stops.
func TestAGatewayFromAnotherLedgerStopsTheServer(t *testing.T) {
	w := newServerUnderTest(t, fsmtest.Options{})
	w.fork = &chain.ForkError{First: []byte("one"), Second: []byte("other")}
	for range 2 { // the second must not block
		if tasks := w.tasksFor("gw-1", []byte("note")); len(tasks) > 0 {
			t.Errorf("it got %d tasks", len(tasks))
		}
	}
	select {
	case err := <-w.forked:
		if !errors.Is(err, chain.ErrFork) {
			t.Errorf("the server ends with %v, want %v", err, chain.ErrFork)
		}
	default:
		t.Error("the server goes on")
	}
	for _, name := range []string{"fork-1.note", "fork-2.note"} {
		if _, err := os.Stat(filepath.Join(w.Dir, "evidence", name)); err != nil {
			t.Error(err)
		}
	}
}

// TestABadCheckpointOfAGatewayChangesNothing covers an invalid checkpoint, which a Byzantine
// verifier may have given to the gateway. The gateway's own checks report it.
func TestABadCheckpointOfAGatewayChangesNothing(t *testing.T) {
	w := newServerUnderTest(t, fsmtest.Options{})
	w.fork = errors.New("no such signature")
	w.tasksFor("gw-1", []byte("note"))
	if len(w.forked) > 0 {
		t.Error("the server ends")
	}
}

// TestAGatewayThatAttachesGetsItsTasks checks that a gateway gets the queries that address it,
// until their TALLY.
func TestAGatewayThatAttachesGetsItsTasks(t *testing.T) {
	w := newServerUnderTest(t, fsmtest.Options{})
	id, _ := asked(t, w)
	if n := len(w.tasksFor("gw-2", nil)); n != 0 {
		t.Errorf("%d tasks before the server has a ticket", n)
	}
	must.OK(t, w.prepareQuery(t.Context(), w.ledger.Query(id), w.Log))
	tasks := w.tasksFor("gw-2", nil)
	end := w.Now().Add(2 * time.Minute)
	if len(tasks) != 1 || record.Hash(tasks[0].QueryID) != id || !bytes.Equal(tasks[0].Ticket, id[:]) || !tasks[0].Deadline.Equal(end) {
		t.Errorf("tasks = %+v, want the query until %v", tasks, end)
	}
	if n := len(w.tasksFor("gw-9", nil)); n != 0 {
		t.Errorf("%d tasks for a gateway that is not asked", n)
	}
	w.ledger.Must("verifier/v1", w.ledger.TallyRecord(id, "gateway/gw-1", "gateway/gw-3"))
	if n := len(w.tasksFor("gw-2", nil)); n != 0 {
		t.Errorf("%d tasks after the TALLY", n)
	}
}
