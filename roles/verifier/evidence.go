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
	"statnet/internal/node/clock"
)

// accuseStagger is the head start that each verifier gives the one before it in
// the roster: one record against a node is enough.
const accuseStagger = 500 * time.Millisecond

// maxFound bounds the evidence that waits to be filed.
const maxFound = 64

// accuse keeps and files what the ledger catches: two records under one idem
// key, contradicting notes. It bypasses the queue, which a verifier could fill with
// false objections to hide its fork.
func (v *Verifier) accuse(ctx context.Context) error {
	for {
		es, err := v.Ledger.NextEvidence(ctx)
		if err != nil {
			// A ledger that has halted serves reads; Run ends it.
			if ctx.Err() == nil {
				v.Log.Debug("no more evidence is looked for", "err", err)
			}
			return nil
		}
		for _, e := range es {
			v.file(ctx, e)
		}
	}
}

// accusation queues evidence. A full queue drops it: the liar is known by then.
func (v *Verifier) accusation(e *record.Evidence) {
	select {
	case v.found <- e:
	default:
		v.Log.Warn("evidence dropped", "accused", e.Accused, "kind", e.Kind)
	}
}

// fileAll files evidence one by one, beside the work on queries.
func (v *Verifier) fileAll(ctx context.Context) error {
	for {
		select {
		case e := <-v.found:
			v.file(ctx, e)
		case <-ctx.Done():
			return nil
		}
	}
}

// file writes evidence into the data directory and onto the ledger, unless
// another verifier was faster.
func (v *Verifier) file(ctx context.Context, e *record.Evidence) {
	log := v.Log.With("accused", e.Accused, "kind", e.Kind)
	path, err := chain.WriteEvidence(filepath.Join(v.Dir, "evidence"), v.Origin, e)
	if err != nil {
		log.Error("evidence not kept", "err", err)
	}
	log.Error("a node contradicts itself", "file", path)
	place := slices.Index(v.roster(), v.ID)
	if !clock.Sleep(ctx, time.Duration(max(place, 0))*accuseStagger) {
		return
	}
	if err := v.submit(ctx, e); err != nil {
		log.Warn("evidence not filed", "err", err)
	}
}

// accuseOfTwo files two records of which there can be one, if both are signed.
func (v *Verifier) accuseOfTwo(a, b []byte) {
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
		v.accusation(two)
	}
}
