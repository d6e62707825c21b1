package verifier

import (
	"bytes"
	"context"
	"path/filepath"
	"slices"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/node/clock"
)

// evidenceStagger separates the verifiers' turns to file evidence, in roster order. One record
// against a node is enough.
const evidenceStagger = 500 * time.Millisecond

// maxQueuedEvidence bounds the evidence that waits to be filed.
const maxQueuedEvidence = 64

// fileLedgerEvidence files the equivocation that the ledger detects: two records under one
// idempotency key, or conflicting checkpoints. It bypasses the queue, which a Byzantine verifier
// could fill with false objections to hide its fork.
func (v *Verifier) fileLedgerEvidence(ctx context.Context) error {
	for {
		es, err := v.Ledger.NextEvidence(ctx)
		if err != nil {
			// A halted ledger still serves reads, so this must not stop the verifier.
			if ctx.Err() == nil {
				v.Log.Debug("stopped watching the ledger for evidence", "err", err)
			}
			return nil
		}
		for _, e := range es {
			v.fileEvidence(ctx, e)
		}
	}
}

// queueEvidence queues evidence for filing. If the queue is full it drops the evidence, since the
// faulty node is known by then.
func (v *Verifier) queueEvidence(e *record.Evidence) {
	select {
	case v.evidenceQueue <- e:
	default:
		v.Log.Warn("evidence dropped", "accused", e.Accused, "kind", e.Kind)
	}
}

// fileQueuedEvidence files the queued evidence in the background, so that queries do not wait for
// it.
func (v *Verifier) fileQueuedEvidence(ctx context.Context) error {
	for {
		select {
		case e := <-v.evidenceQueue:
			v.fileEvidence(ctx, e)
		case <-ctx.Done():
			return nil
		}
	}
}

// fileEvidence writes evidence to the data directory and submits it to the ledger, unless another
// verifier was faster.
func (v *Verifier) fileEvidence(ctx context.Context, e *record.Evidence) {
	log := v.Log.With("accused", e.Accused, "kind", e.Kind)
	path, err := chain.WriteEvidence(filepath.Join(v.Dir, "evidence"), v.Origin, e)
	if err != nil {
		log.Error("cannot write the evidence file", "err", err)
	}
	log.Error("a node contradicts itself", "file", path)
	place := slices.Index(v.roster(), v.ID)
	if !clock.Sleep(ctx, time.Duration(max(place, 0))*evidenceStagger) {
		return
	}
	if err := v.submitRecord(ctx, e); err != nil {
		log.Warn("evidence not filed", "err", err)
	}
}

// reportEquivocation queues evidence of two conflicting records, if both carry a valid signature.
func (v *Verifier) reportEquivocation(a, b []byte) {
	if bytes.Compare(a, b) > 0 {
		a, b = b, a
	}
	e, err := record.Decode(a)
	if err != nil {
		return
	}
	two := &record.Evidence{Kind: record.EvidenceTwoRecords, Accused: e.Signer, First: a, Second: b}
	v.Ledger.View(func(s *fsm.State) { err = s.CheckEvidence(two) })
	if err == nil {
		v.queueEvidence(two)
	}
}
