package querier

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
)

// lackingError is a [failure.ErrNoResult] that knows why some of the window is missing.
type lackingError struct{ missing []fsm.Missing }

func (*lackingError) Error() string { return failure.ErrNoResult.Error() }
func (*lackingError) Unwrap() error { return failure.ErrNoResult }

// retryError is the error of an attempt that ended as too_close. A retry that names the attempt is
// planned from its answers.
type retryError struct {
	after record.Hash // the attempt
	error
}

func (e *retryError) Unwrap() error { return e.error }

// noResultError returns the error of a query that was closed without a result. It is a [*retryError] if a
// retry can help.
func (q *Querier) noResultError(ctx context.Context, query *fsm.Query) error {
	var beforeUpgrade bool
	q.Ledger.View(func(s *fsm.State) { beforeUpgrade = s.PredatesTallies(query.Leaf) })
	if beforeUpgrade {
		return failure.Wrap(failure.BeforeUpgrade{Query: query}, failure.ErrNoResult)
	}
	if query.Outcome == record.OutcomeShareInvalid {
		return q.invalidShareError(query)
	}
	replies, err := q.fetchReplies(ctx, query)
	if err != nil {
		return err
	}
	if ids := uncountedGateways(query); ids != nil {
		return failure.Wrap(failure.NotCounted{Gateways: ids}, failure.ErrNoResult)
	}
	if query.Outcome == record.OutcomeTooClose {
		if earlier := q.lookUp(query.Near); earlier != nil {
			return &retryError{query.ID, q.tooCloseError(ctx, query, earlier)}
		}
	}
	lacks := &lackingError{q.markUnprovable(ctx, query, statedReasons(query))}
	k := failure.NoResult{Query: query, Missing: q.missingParts(query.Record, lacks.missing), Verifiers: q.Cluster.N(), Quorum: q.Cluster.Q()}
	if replies != nil || query.Outcome == record.OutcomeNoAnswers {
		k.Excluded = query.Excluded()
	}
	k.Flags, k.Ready, k.Repeats = q.flagsOf(query.Record), q.nextWindowEnd(query.Record), q.repeatedResult(query.Record)
	isAboutWindow := record.AnyDeclined(k.Excluded, record.DeclinedWindow) || record.AnyDeclined(k.Excluded, record.DeclinedImporting)
	if isAboutWindow && failure.RequiresAll(query.Record) {
		k.Whole = q.wholeWindow(ctx, query.Record)
	}
	switch query.Outcome {
	case record.OutcomeCohortTooSmall:
		k.OwnMinimum, k.Cell = q.ownMinimumOf(query), q.smallCell(query.Record, query.IncludedPatients(), query.Apart)
	case record.OutcomeTooClose:
		return &retryError{query.ID, failure.Wrap(k, lacks)}
	case record.OutcomeNoAnswers:
		k.CatchingUp = q.backlogAt(ctx, query).warnings()
		nothingLacks := len(k.CatchingUp) == 0 && len(k.Missing) == 0
		if nothingLacks && record.AllDeclined(k.Excluded, record.DeclinedNoData) {
			return failure.Wrap(k, failure.ErrNoData)
		}
	}
	return failure.Wrap(k, lacks)
}

// invalidShareError names the servers whose key-switch shares the verifiers have rejected.
func (q *Querier) invalidShareError(query *fsm.Query) error {
	var servers []string
	for _, s := range query.Ending.Shares {
		servers = append(servers, query.Servers[s.Server-1])
	}
	verdict := fmt.Sprintf("rejected by %d of %d verifiers (leaf %d)", q.Cluster.Q(), q.Cluster.N(), query.CloseLeaf)
	return verificationError("share of "+strings.Join(servers, " and "), verdict, fmt.Errorf("query %s: %s; nothing was decrypted", shortID(query.ID), query.Outcome))
}

// statedReasons returns the missing parts of a query that its outcome and its excluded gateways do not
// explain: those for which the ledger or a gateway's omission gives the reason.
func statedReasons(query *fsm.Query) []fsm.Missing {
	return slices.DeleteFunc(query.Missing(nil), func(m fsm.Missing) bool {
		switch m.Reason {
		case fsm.NoRight, fsm.BeforeUpgrade:
			return false
		case fsm.Suppressed:
			return true
		}
		a := query.Answers[m.Gateway]
		return a == nil || !a.Stands()
	})
}

// missingParts returns the missing parts with the ids of their patients.
func (q *Querier) missingParts(rec *record.Query, missing []fsm.Missing) []report.MissingPart {
	return q.newCoverage(nil, missing).parts(q.isOfStudy(rec))
}

// staysError returns the error of a refused draft whose patients' stays leave too little to query. It
// returns nil for any other refusal. A window without a stay ends like one without heartbeats.
func (q *Querier) staysError(ask Request, rec *record.Query, r *fsm.Refusal) error {
	aboutPatients := r.Rule == "P2" || r.Rule == "P3"
	if !aboutPatients || len(rec.Stays) == 0 || !slices.ContainsFunc(q.rules(), ask.allowedBy) {
		return nil
	}
	draft := q.draftOf(rec)
	lacks := &lackingError{statedReasons(draft)}
	missing := q.missingParts(rec, lacks.missing)
	forbidden := slices.ContainsFunc(lacks.missing, func(m fsm.Missing) bool { return m.Reason == fsm.NoRight })
	switch {
	case len(draft.Segments()) > 0 || forbidden:
		return failure.Wrap(failure.StaysRefused{Refusal: factsOf(planning, r), Missing: missing}, lacks)
	case len(missing) > 0:
		return failure.Wrap(failure.NothingReadable{Missing: missing}, lacks)
	}
	return failure.Wrap(failure.NoStays{Patients: unique(ask.Patients)}, failure.ErrNoData)
}

// envelopeRoom is the part of a leaf that a draft must leave for its envelope and its leaf indexes, in bytes.
const envelopeRoom = 256

// checkSize refuses a query that is too large for a leaf because of its stays.
func checkSize(rec *record.Query) error {
	if len(rec.Stays) == 0 {
		return nil
	}
	if payload, err := record.Encode(rec); err != nil || len(payload)+envelopeRoom <= record.MaxLeaf {
		return err
	}
	return tooManyStaysError(rec)
}

func tooManyStaysError(rec *record.Query) error {
	return failure.Wrap(failure.TooManyStays{Stays: len(rec.Stays)}, record.ErrTooLarge)
}
