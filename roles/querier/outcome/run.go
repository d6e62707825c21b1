package outcome

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/querier"
	"statnet/roles/querier/explain"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
)

// Run is [querier.Querier.Run]. It also stores the outcome for [Load], and words an error.
func Run(ctx context.Context, q *querier.Querier, request querier.Request) (*querier.Result, error) {
	result, err := q.Run(ctx, request)
	store(q, request, result, err)
	return result, explain.Error(err)
}

// Fetch is [querier.Querier.Fetch]. It also stores the outcome for [Load], and words an error.
func Fetch(ctx context.Context, q *querier.Querier, k querier.StoredQuery, again querier.Request) (*querier.Result, error) {
	result, err := q.Fetch(ctx, k, again)
	if !k.IsPart { // the list has the joined result, which that of a part must not replace
		store(q, querier.Request{Cohort: k.Record.Cohort, From: k.From, To: k.To}, result, err)
	}
	return result, explain.Error(err)
}

// store writes a result, or an error that is final. It only logs a failure to write, because the caller
// still has the result.
func store(q *querier.Querier, request querier.Request, result *querier.Result, cause error) {
	var s Stored
	var err error
	id, class := q.LastSent(), failure.ClassOf(cause)
	if !request.HasWindow() {
		sent, _ := q.LoadQuery(id) // nothing is stored for a query that was not sent
		request.From, request.To = sent.From, sent.To
	}
	switch {
	case result != nil:
		id = result.Query.ID
		s, err = render(q, result)
		if result.Parts > 0 {
			request.From, request.To = time.Unix(result.Window.From, 0), time.Unix(result.Window.To, 0)
		}
	case id == (record.Hash{}):
		return
	case class == failure.Unverified:
		worded, _ := errors.AsType[*cli.Error](explain.Error(cause))
		s.Page = new(report.FailurePage(q.ID, request.Cohort, request.From, request.To, worded))
	case class == failure.Refused, errors.Is(cause, failure.ErrNoResult):
		s.Why = explain.Page(cause)
	default: // the result may still arrive
		return
	}
	if err == nil {
		s.From, s.To = request.From.UTC(), request.To.UTC()
		err = disk.WriteStream(q.OutcomeOf(id), s.Encode)
	}
	if err != nil {
		q.Log.Warn("cannot store the result", "query", fmt.Sprintf("%x", id[:8]), "err", err)
	}
}

func render(q *querier.Querier, result *querier.Result) (s Stored, err error) {
	in := q.ReportInput(result)
	if result.Parts == 0 { // otherwise each part has its own
		in.Output.Verification.Receipt = q.ReceiptOf(result.Query.ID)
	}
	s.Page, s.Trends = new(in.Page()), report.TrendsOf(result.Result)
	if s.Trends != nil {
		s.Bundle = new(in.BundleHeader())
		return s, nil
	}
	var sheet, bundle bytes.Buffer
	err = in.WriteCSV(&sheet)
	if in.Output.PerPatient == nil { // the statistic patients has no FHIR bundle
		err = errors.Join(err, in.WriteFHIR(&bundle, ""))
	}
	s.Sheet, s.FHIR = sheet.Bytes(), bundle.Bytes()
	return s, err
}
