package querier

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/keys"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/internal/node/proofkeys"
	"statnet/stat"
)

// Answer is a checked and opened answer.
type Answer struct {
	Query      *fsm.Query
	Window     Window
	Ask        Ask
	Result     stat.Result
	Report     *receipt.Report
	Receipt    []byte                   // the archive that `statnet ledger verify` checks
	Timing     map[string]time.Duration // by part: register, answer, open, total
	Proven     bool                     // every number has proofs
	Insecure   bool                     // whose keys are test keys
	Hours      int                      // questions that a series took; 0 for a single one
	LeftOut    *LeftOut                 // so that nobody is given away; nil for nothing
	covered    covered
	time       timeCovered
	individual bool       // an hour of a series is individual-level data
	notAsked   []Excluded // gateways of which the question leaves out everybody
	partial    bool       // time is missing: an hour of a series, or what a gateway has yet to commit to
}

// Partial reports that a provider, or an hour of a series, is missing.
func (a *Answer) Partial() bool {
	return a.partial || slices.ContainsFunc(coursesOf(a.Result), absentee) || a.Query.Outcome == record.OutcomePartial || len(a.Query.NotAsked()) > 0
}

// open builds the receipt, checks it as an auditor would, fetches and adds the
// shares, and decrypts; it is query step Q8. No number exists before every
// check has passed.
func (q *Querier) open(ctx context.Context, r *registered, clock *stopwatch) (*Answer, error) {
	if closed := q.query(r.id); closed != nil && !closed.Outcome.Opened() {
		return nil, q.notOpened(ctx, closed)
	}
	rcpt, err := q.receipt(ctx, r.id)
	if err != nil {
		return nil, err
	}
	report, err := receipt.Check(rcpt, q.Policy)
	if f, ok := receipt.AsFailure(err); ok {
		return nil, failed(f.Check, f.Item, f.Err)
	}
	if err != nil {
		return nil, failed("receipt", "query "+short(r.id), err)
	}
	// The records are authentic; are they the answer to what was asked?
	query := report.Query
	if query.ID != r.id {
		return nil, failed("question", "query "+short(query.ID), errors.New("the receipt is of another question"))
	}
	if err := q.reverify(ctx, r.ask, rcpt, report); err != nil {
		return nil, err
	}
	result, err := q.result(ctx, r, rcpt, report)
	if err != nil {
		return nil, err
	}
	clock.lap("open")
	if !r.ask.WithBlobs {
		rcpt.Trim(report)
	}
	late := q.backlogAt(ctx, query)
	notAsked := q.notAsked(ctx, query)
	report.Warnings = slices.Concat(report.Warnings, omitted(query), importWarnings(query, notAsked), late.catchingUp, late.lagging)
	a := &Answer{Query: query, Window: r.window, Ask: r.ask, Result: result, Report: report, Proven: query.Proven(), Timing: clock.stop(), partial: len(late.catchingUp) > 0,
		LeftOut: q.leftOut(query.Record, r.covered, query.Individual), covered: r.covered, notAsked: notAsked}
	a.time = q.measureResult(a, late)
	if a.Proven {
		keys, err := q.Proofs(ctx, query.Proofs)
		switch {
		case err == nil:
			a.Insecure = keys.Insecure()
		case errors.Is(err, proofkeys.ErrTestKeys):
			a.Insecure = true
		default: // the answer has cost the patients some of their budget
			report.Warnings = append(report.Warnings, fmt.Sprintf("keys of the proofs not read, and not known whether they are test keys: %v", err))
		}
	}
	return a, q.seal(rcpt, a)
}

// result opens the answer and computes what was asked for.
func (q *Querier) result(ctx context.Context, r *registered, rcpt *receipt.Receipt, report *receipt.Report) (result stat.Result, err error) {
	if r.ask.Question.Statistic == stat.Course {
		return q.courses(ctx, r, rcpt, report)
	}
	sums, err := q.decrypt(ctx, r, report)
	if err != nil {
		return result, err
	}
	query := report.Query
	if result, err = stat.ComputeCohort(r.ask.Question, sums, query.Minimum); err != nil {
		return result, failed("sums", "the opened integers", err)
	}
	if n := query.Participants(); sums.Patients == 0 || sums.Patients > n {
		result.Patients.Count = n // no beat was accepted of hearts so slow, or so ill; or some take two places
	}
	if note := closedCells(r.ask.Question, r.window); note != "" {
		result.Notes = append(result.Notes, note)
	}
	return result, result.Date(r.window.From, r.window.To, query.CellPatients(), query.Minimum)
}

// reverify fetches what the verifiers checked and checks it here, too, if the
// asker wants that: sums, and proofs where the cluster has them.
func (q *Querier) reverify(ctx context.Context, ask Ask, rcpt *receipt.Receipt, report *receipt.Report) error {
	if !ask.Reverify && !ask.WithBlobs || ask.Question.Statistic == stat.Course {
		return nil // the receipt of a course has all that there is
	}
	handed, err := q.handedIn(ctx, report)
	if err == nil {
		err = rcpt.AddBlobs(report, func(d record.Hash) ([]byte, error) {
			if data := handed[d]; data != nil {
				return data, nil
			}
			return q.fetch(ctx, report.Query, d, maxBlob)
		})
	}
	if err != nil {
		return q.notFetched("fetch what the verifiers checked", report.Query, err)
	}
	if !ask.Reverify {
		return nil
	}
	err = rcpt.Reverify(report, q.HE, func(m record.Hash) (receipt.Checker, error) { return q.Proofs(ctx, m) })
	if f, ok := receipt.AsFailure(err); ok {
		return failed(f.Check, f.Item, f.Err)
	}
	return err
}

// maxBlob bounds any one of these in bytes; a ciphertext has 108,592.
const maxBlob = 1 << 20

// receipt collects the query's records from the followed ledger.
func (q *Querier) receipt(ctx context.Context, id record.Hash) (*receipt.Receipt, error) {
	var query *fsm.Query
	var key *fsm.Key
	q.Ledger.View(func(s *fsm.State) {
		if query, _ = s.Query(id); query != nil {
			key, _ = s.Key(query.KeyGeneration)
		}
	})
	if query == nil || key == nil {
		return nil, failed("receipt", "query "+short(id), errors.New("it is not on the co-signed ledger"))
	}
	replies, err := q.replies(ctx, query)
	if err != nil {
		return nil, err
	}
	var basis []uint64
	q.Ledger.View(func(s *fsm.State) { basis = s.Basis() })
	rcpt, err := receipt.Collect(query, key, replies, q.Cluster.Raw, q.Ledger.Checkpoint(), q.Policy, q.Ledger.Leaf, q.Ledger.Proof, basis...)
	if err != nil {
		return nil, failed("receipt", "query "+short(id), err)
	}
	return rcpt, nil
}

// older reports whether a leaf is of before rules 5. Nobody keeps a list of the answers to a
// question of then.
func older(s *fsm.State, leaf uint64) bool {
	lists := s.Rosters()
	i := slices.IndexFunc(lists, func(r fsm.Roster) bool { return r.Rules != 0 })
	return s.Rules() < fsm.TallyRules || i >= 0 && leaf < lists[i].Leaf
}

// decrypt fetches the sum and the shares by their logged digests and opens
// them. The sums must fit what the ledger says: as many gateways as were
// accepted, no more patients than took part.
func (q *Querier) decrypt(ctx context.Context, r *registered, report *receipt.Report) (stat.Sums, error) {
	var none stat.Sums
	query := report.Query
	opening := keys.OpeningOf(query)
	prefix, err := q.blob(ctx, query, opening.C0, he.KindPrefix, opening.K)
	if err != nil {
		return none, err
	}
	octx := q.HE.OpeningContext(opening)
	var shares []he.Share
	for _, s := range query.Ending.Shares {
		data, err := q.blob(ctx, query, s.Share, he.KindShare, opening.K)
		if err != nil {
			return none, err
		}
		shares = append(shares, he.Share{Server: int(s.Server), Context: octx, Digest: s.Share, Data: data})
	}
	committee := he.Committee{N: len(q.Cluster.Servers), T: q.Cluster.Opening.Threshold}
	coeffs, err := r.key.sum.Open(committee, opening, prefix, shares)
	if err != nil {
		return none, failed("shares", "query "+short(query.ID), err)
	}
	sums, err := stat.Decode(coeffs, r.ask.Question.Selection())
	if err != nil {
		return none, failed("sums", "the opened coefficients", err)
	}
	if accepted := uint64(len(query.AcceptedGateways())); sums.Providers != accepted {
		return none, failed("providers", "coefficient 0", fmt.Errorf("the sum counts %d gateways, the ledger accepted %d", sums.Providers, accepted))
	}
	places := 0 // with proofs a patient may take more than one
	for _, gateway := range query.AcceptedGateways() {
		places += len(query.Answers[gateway].Record.AllPatients())
	}
	if sums.Patients > uint64(places) {
		return none, failed("patients", "the sum", fmt.Errorf("the sum counts %d patients, the accepted answers name %d", sums.Patients, places))
	}
	return sums, nil
}

// blob fetches an object by digest. A verifier's wrong bytes are not used: the
// digest is checked on the way.
func (q *Querier) blob(ctx context.Context, query *fsm.Query, digest record.Hash, kind he.Kind, k int) ([]byte, error) {
	size, err := q.HE.Size(kind, k)
	if err != nil {
		return nil, err
	}
	data, err := q.fetch(ctx, query, digest, int64(size))
	if err != nil {
		return nil, q.notFetched("fetch what was opened", query, err)
	}
	return data, nil
}

// seal signs the receipt with the result in it, checks the archive once more as
// any reader would, and keeps it.
func (q *Querier) seal(rcpt *receipt.Receipt, a *Answer) error {
	o := q.output(a)
	o.Result = withoutECG(o.Result) // it is in what gateways have sealed, which the receipt has, too
	result, err := marshal(o)
	if err != nil {
		return err
	}
	rcpt.Result = result
	if err := rcpt.Sign(q.Origin, q.Signer); err != nil {
		return fmt.Errorf("sign the receipt: %w", err)
	}
	var archive bytes.Buffer
	if err := rcpt.Write(&archive); err != nil {
		return fmt.Errorf("write the receipt: %w", err)
	}
	a.Receipt = archive.Bytes()
	return q.keep(a.Query.ID, receiptName, a.Receipt)
}

// trimRole cuts "gateway/gw-1" to "gw-1".
func trimRole(path string) string { return path[strings.Index(path, "/")+1:] }
