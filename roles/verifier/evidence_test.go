package verifier

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestEvidenceIsFiledInTurn checks that each verifier waits for those before it in the roster, and
// that a Byzantine node cannot grow the queue without bound.
func TestEvidenceIsFiledInTurn(t *testing.T) {
	for _, tt := range []struct {
		id   string
		took time.Duration
	}{{"v1", 0}, {"v3", 2 * evidenceStagger}} {
		synctest.Test(t, func(t *testing.T) {
			b := newVerifierUnderTest(t)
			b.Verifier.ID = tt.id
			last := b.l.LastEpoch()
			one, two := b.l.SampleRecord(gw1, last), b.l.SampleRecord(gw1, last)
			two.Patients[0].Proof[0] ^= 1
			for range maxQueuedEvidence + 3 {
				b.reportEquivocation(b.l.Seal(gw1, one), b.l.Seal(gw1, two))
			}
			if len(b.evidenceQueue) != maxQueuedEvidence {
				t.Errorf("%d accusations wait, want %d", len(b.evidenceQueue), maxQueuedEvidence)
			}
			for len(b.evidenceQueue) > 1 {
				<-b.evidenceQueue
			}
			at := make(chan time.Time, 1)
			b.ledger.write = func() error { at <- time.Now(); return nil }
			start, stop := time.Now(), testkit.Go(t, b.fileQueuedEvidence)
			if took := (<-at).Sub(start); took != tt.took {
				t.Errorf("%s files evidence after %v, want %v", tt.id, took, tt.took)
			}
			if err := stop(); err != nil || len(b.l.State.EvidenceLog()) != 1 {
				t.Errorf("%d pieces of evidence on the ledger, %v, want one", len(b.l.State.EvidenceLog()), err)
			}
		})
	}
}

// reportingLedger is a ledger that has caught the evidence in its channel.
type reportingLedger struct {
	*memory
	caught chan *record.Evidence
}

// NextEvidence implements Ledger.
func (l reportingLedger) NextEvidence(context.Context) ([]*record.Evidence, error) {
	if e, ok := <-l.caught; ok {
		return []*record.Evidence{e}, nil
	}
	return nil, chain.ErrUnavailable
}

// TestAForkIsFiledWhileTheQueueIsFull covers a verifier that fills the queue to hide its own fork.
func TestAForkIsFiledWhileTheQueueIsFull(t *testing.T) {
	b := newVerifierUnderTest(t)
	for range maxQueuedEvidence {
		b.queueEvidence(&record.Evidence{Kind: record.EvidenceVerdict, Accused: "verifier/v2"})
	}
	var notes [][]byte
	for root := range byte(2) {
		cp := note.Checkpoint{Origin: b.Origin, Size: 5, Root: [32]byte{root}}
		notes = append(notes, note.Format(cp, []note.Line{fsmtest.Cosign("verifier/v2", cp, 1795000000)}))
	}
	slices.SortFunc(notes, bytes.Compare)
	caught := make(chan *record.Evidence, 1)
	caught <- &record.Evidence{Kind: record.EvidenceTwoRoots, Accused: "verifier/v2", First: notes[0], Second: notes[1]}
	close(caught)
	b.Ledger = reportingLedger{b.ledger, caught}
	must.OK(t, b.fileLedgerEvidence(t.Context()))
	if got := b.l.State.EvidenceLog(); len(got) != 1 || got[0].Kind != record.EvidenceTwoRoots {
		t.Errorf("evidence = %+v, want the fork", got)
	}
}

// TestARecordThatCameTooLateIsNoFailure covers a record that is refused because another verifier
// was faster or the phase has ended.
func TestARecordThatCameTooLateIsNoFailure(t *testing.T) {
	b := newVerifierUnderTest(t)
	rec := &record.End{Body: record.EndBody{QueryID: record.Hash{1}, Outcome: record.OutcomeNoVerdicts}}
	for _, tt := range []struct {
		said  error
		fails bool
	}{
		{&fsm.Refusal{Code: fsm.Late}, false},
		{&fsm.Refusal{Code: fsm.WrongPhase}, false},
		{&fsm.Refusal{Code: fsm.Conflict}, true},
		{chain.ErrUnavailable, true},
	} {
		b.ledger.write = func() error { return tt.said }
		if err := b.submitRecord(t.Context(), rec); (err != nil) != tt.fails || tt.fails && !errors.Is(err, tt.said) {
			t.Errorf("the ledger says %v: %v", tt.said, err)
		}
	}
}
