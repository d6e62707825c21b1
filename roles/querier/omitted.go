package querier

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
)

// omitted warns of patients whose gateway committed to recordings of theirs in the
// window and answered without them. No check refuses that, as no
// proof says who had to be there; the answer is right, about fewer patients. A
// commitment hides whether there is a heartbeat in it, and without one the gateway
// must leave the patient out: so the warning names both.
//
// An answer says so itself, and verifiers compare it with what they keep. The warnings end with
// the gateways that are missing because of their import.
func omitted(q *fsm.Query) (warnings []string) {
	for _, path := range q.AcceptedGateways() {
		a, missing := q.Answers[path].Record, missingOf(q, path)
		warnings = append(warnings, absentees(trimRole(path), len(a.Anew), int(a.Omitted), missing...)...)
		if a.Omitted == 0 && len(missing) > 0 && len(q.Record.Pseudonyms) > 0 { // in a cohort some wear no patch
			warnings = append(warnings, fmt.Sprintf("%s has no heartbeats in this window of %d of the patients asked for%s", trimRole(path), len(missing), named(len(missing), missing)))
		}
	}
	return append(warnings, importWarnings(q)...)
}

// missingOf are the patients of an accepted answer's gateway whom the question wants in it and who
// are not. Every ANSWER names those who are.
func missingOf(q *fsm.Query, gateway string) (out []record.Pseudonym) {
	held, _ := q.Held(gateway)
	in := q.Answers[gateway].Record.AllPatients()
	for _, p := range held {
		if slices.Contains(q.Patients, p) && !slices.Contains(in, p) && len(q.Record.Spans(p)) > 0 {
			out = append(out, p)
		}
	}
	return out
}

// maxNamed is how many patients a warning lists who may not be meant.
const maxNamed = 6

// named lists n patients by pseudonym, or those among whom they are if these are few: others may
// have had no patch.
func named(n int, among []record.Pseudonym) string {
	var ids []string
	for _, p := range among {
		ids = append(ids, fmt.Sprintf("%x", p))
	}
	switch {
	case len(ids) == 0 || n < len(ids) && len(ids) > maxNamed:
		return ""
	case n < len(ids):
		return " (among " + strings.Join(ids, " ") + ")"
	}
	return " (" + strings.Join(ids, " ") + ")"
}

func absentees(gateway string, anew, omitted int, missing ...record.Pseudonym) (warnings []string) {
	if anew > 0 {
		warnings = append(warnings, fmt.Sprintf("%s began anew with %d of its patients, after a lost disk or a change of gateway or source: what was recorded of them before is missing", gateway, anew))
	}
	if omitted > 0 {
		warnings = append(warnings, fmt.Sprintf("%s left out %d of its patients%s, whom it recorded in this window: they had no usable heartbeats, it cannot read them any more, or it withholds them", gateway, omitted, named(omitted, missing)))
	}
	return warnings
}

// paceTimeout bounds the search for gateways that are catching up: nobody waits for a note.
const paceTimeout = 5 * time.Second

// unfinishedBy is unfinished as of a question on the ledger.
func (q *Querier) unfinishedBy(ctx context.Context, query *fsm.Query) []string {
	if !query.Proven() {
		return nil
	}
	w := Window{int64(query.Record.From), int64(query.Record.To)}
	return q.unfinished(ctx, query.Asked, w, query.Leaf, time.UnixMilli(int64(query.T0)))
}

// unfinished warns of gateways that a question with proofs asks although they have yet to commit
// to a part of its window. They answer about the rest, and prove that. What counts is what was
// accepted below a leaf, at that time.
func (q *Querier) unfinished(ctx context.Context, asked []string, w Window, below uint64, now time.Time) (warnings []string) {
	ctx, cancel := context.WithTimeout(ctx, paceTimeout)
	defer cancel()
	read := samples.Reader{Leaf: q.Ledger.Leaf, List: func(digest record.Hash) ([]byte, error) {
		return q.Verifiers.GetBlob(ctx, digest[:], record.MaxList)
	}}
	var batch uint64
	proven, before := false, false
	q.Ledger.View(func(s *fsm.State) {
		batch, proven = s.LastBatch(), s.Proofs() && uint64(w.From) >= s.ProofsFrom()
		before = older(s, 0)
	})
	switch {
	case !proven, batch == 0 && before: // what they committed to before the network was updated goes on
		return nil
	case batch == 0:
		return []string{"no gateway has committed to any heartbeats yet: they have only started"}
	}
	batch, err := read.Before(below, batch)
	var all map[string]samples.Pace
	if err == nil {
		all, err = read.CatchingUp(batch, now)
	}
	from, to := second(uint64(w.From)), second(uint64(w.To))
	late := slices.DeleteFunc(slices.Sorted(slices.Values(asked)), func(path string) bool {
		pace, ok := all[path]
		return !ok || !pace.Through.Before(to)
	})
	var has map[string]time.Duration
	if len(late) > 0 {
		has, err = read.Committed(batch, late, from, to)
	}
	if err != nil {
		q.Log.Debug("not known how far gateways are that are catching up", "err", err)
	}
	for _, path := range late {
		part := "a part"
		if d, ok := has[path]; ok {
			part = samples.Span(d)
		} else if err == nil {
			part = "nothing"
		}
		warnings = append(warnings, fmt.Sprintf("%s has committed %s of the %s asked for, and is catching up: %s", trimRole(path), part, samples.Span(to.Sub(from)), all[path].Rest()))
	}
	return warnings
}
