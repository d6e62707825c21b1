package querier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/internal/disk"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
	"statnet/stat"
)

// openTrends fetches and decrypts the states that gateways have sealed to the querier, and
// compares each with the commitment that the verifiers accepted before the query. A patient whose
// states do not match is reported as missing. If that leaves no patient, verification fails.
func (q *Querier) openTrends(ctx context.Context, r *registeredQuery, rcpt *receipt.Receipt, checked *receipt.Report, spool *disk.Spool) (result stat.Result, err error) {
	sealed, err := q.spoolSealed(ctx, checked, spool)
	if err != nil {
		return result, err
	}
	if err := rcpt.AddTrend(checked, r.key.trend, sealed); err != nil {
		return result, verificationError("trends", "query "+shortID(r.id), err)
	}
	cohorts := q.cohortsByPatient(checked.Query.Record.Window())
	cut, ends := r.ask.cutFrom(checked.Query.Record), q.readFileEnds()
	mayBeRedated := q.findRedated(ctx)
	all, err := packTrends(rcpt, checked, func(c *stat.PatientTrend) error {
		q.addElsewhere(checked.Query, c)
		q.addAdmission(checked.Query, c)
		markFileEnd(c, ends, periodOf(checked.Query.Record))
		c.Cut, c.Redated = cut, mayBeRedated(c)
		c.Cohorts = cohorts[record.PseudonymOf(q.Cluster.Name, c.Patient)]
		return ctx.Err()
	})
	if err != nil {
		return result, fmt.Errorf("open the trends of query %s: %w", shortID(r.id), err)
	}
	result = report.TrendResult(all)
	wrong := failedTrends(all)
	if len(wrong) > 0 && result.Patients.Count == 0 {
		return result, verificationError("trend of "+strings.Join(wrong, ", "), "query "+shortID(r.id), errors.New(strings.Join(checked.Warnings, "; ")))
	}
	return result, nil
}

// packTrends returns the trends of a receipt, sorted by patient, after amend has seen each.
func packTrends(rcpt *receipt.Receipt, checked *receipt.Report, amend func(*stat.PatientTrend) error) (all report.Trends, err error) {
	err = rcpt.OpenTrends(checked, func(c stat.PatientTrend) error {
		if err := amend(&c); err != nil {
			return err
		}
		packed, err := report.PackTrend(c, windowLength(checked.Query.Record))
		all = append(all, packed)
		return err
	})
	slices.SortFunc(all, func(a, b report.Trend) int { return cmp.Compare(a.Summary.Patient, b.Summary.Patient) })
	return all, err
}

// failedTrends names the patients whose states failed verification, with their gateways.
func failedTrends(all report.Trends) (failed []string) {
	for _, c := range all.Summaries() {
		if c.Missing == receipt.MissingCheck {
			failed = append(failed, c.Patient+" by "+c.Gateway)
		}
	}
	return failed
}

// nameOtherPatients adds to o the patients whom a trend has left out, with the queries that the present policy
// allows for them. Those keep the window, and the ECG where it is granted.
func (q *Querier) nameOtherPatients(o *report.Output, ask Request) {
	if len(ask.otherPatients) == 0 {
		return
	}
	omitted := report.Omitted{Patients: ask.otherPatients}
	window := strings.Join(failure.WindowFlags(o.Window.From, o.Window.To), " ")
	for _, g := range DividePatients(q.Cluster, q.ID, ask.Spec.ECG) {
		patients := slices.DeleteFunc(g.Patients, func(p string) bool { return !slices.Contains(omitted.Patients, p) })
		if len(patients) == 0 {
			continue
		}
		command := "statnet query --stat trend"
		if g.Spec.ECG {
			command += " --ecg"
		}
		omitted.Commands = append(omitted.Commands, command+" "+report.PatientFlags(patients)+" "+window)
	}
	o.Omit(omitted)
}

// spoolSealed fetches the sealed states into spool, and returns them by digest.
func (q *Querier) spoolSealed(ctx context.Context, checked *receipt.Report, spool *disk.Spool) (map[record.Hash]receipt.Content, error) {
	sealed := map[record.Hash]receipt.Content{}
	var diskErr error
	err := q.fetchEachBlob(ctx, checked, func(digest record.Hash, data []byte) {
		if diskErr == nil && sealed[digest] == nil {
			sealed[digest], diskErr = spool.Append(writing(data))
		}
	})
	if diskErr != nil {
		return nil, q.storageError(checked.Query.ID, diskErr)
	}
	if err != nil {
		return nil, q.fetchError("the sealed answers", checked.Query, err)
	}
	return sealed, nil
}

func windowLength(r *record.Query) time.Duration { return unixTime(r.To).Sub(unixTime(r.From)) }
