package querier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/internal/disk"
	"statnet/roles/node"
	"statnet/roles/node/health"
	"statnet/roles/node/numbered"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/wire"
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
	mayBeRedated, countedFrom := q.findRedated(ctx), q.allCountedFrom(checked.Query.Record)
	all, err := packTrends(rcpt, checked, func(c *stat.PatientTrend) error {
		q.addElsewhere(checked.Query, c)
		q.addAdmission(checked.Query, c)
		markFileEnd(c, ends, periodOf(checked.Query.Record))
		c.MarkUncountedBefore(countedFrom)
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

// allCountedFrom returns the time from which gateways count all intervals, or the end of the query's
// window if they do not yet.
func (q *Querier) allCountedFrom(rec *record.Query) time.Time {
	from := rec.To
	q.Ledger.View(func(s *fsm.State) {
		if s.CountsAll() {
			from = s.AllFrom()
		}
	})
	return unixTime(from)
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

// TrendTimeout returns the default time limit for a trend of the given length. It is short, because a
// trend is not aggregated and should not wait for an unresponsive gateway.
func TrendTimeout(length time.Duration) time.Duration {
	const perDay = 20 * time.Second
	days := length.Round(24*time.Hour) / (24 * time.Hour)
	return perDay * min(max(days, 1), 7)
}

// recentAdmission is how long after a window's end an admission is stated by its time of day.
const recentAdmission = time.Hour

// addAdmission explains an empty trend by the patient's admission, if that left her gateway no time to record.
func (q *Querier) addAdmission(query *fsm.Query, c *stat.PatientTrend) {
	q.Ledger.View(func(s *fsm.State) {
		markAdmission(c, s.StaysOf(record.PseudonymOf(q.Cluster.Name, c.Patient)), query.Record.Window())
	})
}

func markAdmission(c *stat.PatientTrend, stays []fsm.Stay, window record.Span) {
	isEmpty := strings.HasSuffix(c.Missing, receipt.MissingData) || c.Missing == stat.NotAdmitted
	first := slices.IndexFunc(stays, func(x fsm.Stay) bool { return x.Ended > window.From })
	if !isEmpty || first < 0 {
		return
	}
	began := unixTime(stays[first].Began)
	switch after := began.Sub(unixTime(window.To)); {
	case after > recentAdmission:
		c.Missing = stat.NotAdmitted
	case after > -stat.EpochSeconds*time.Second:
		c.Admitted = &began
	}
}

// trendCommands returns the commands that query the trends of a pooled result's present patients over its window, as far
// as the policy allows. A query must fit one rule, so each rule needs one. A trend has at most the window's last week.
func (q *Querier) trendCommands(a *Result) (commands []string) {
	isAbsent := func(p string) bool { return !slices.Contains(a.Query.Patients, record.PseudonymOf(q.Cluster.Name, p)) }
	groups := DividePatients(q.Cluster, q.ID, false)
	for _, g := range groups {
		from := max(a.Window.From, a.Window.To-stat.MaxTrend*record.WindowGrain)
		ask := Request{Spec: g.Spec, Patients: slices.DeleteFunc(slices.Clone(g.Patients), isAbsent), From: time.Unix(from, 0), To: time.Unix(a.Window.To, 0)}
		if len(ask.Patients) == 0 {
			continue
		}
		if _, err := q.newDraft(ask, q.anyServer()); err != nil {
			continue
		}
		command := "statnet query --stat trend"
		if isDefault := len(groups) == 1 && len(ask.Patients) == len(g.Patients); !isDefault {
			command += " --patient " + strings.Join(ask.Patients, ",")
		}
		commands = append(commands, command+" "+strings.Join(failure.WindowFlags(ask.From, ask.To), " "))
	}
	return commands
}

// cohortsByPatient returns the cohorts to which each patient belonged at some time in a window, in
// the order of the present policy.
func (q *Querier) cohortsByPatient(window record.Span) map[record.Pseudonym][]string {
	cohorts := map[record.Pseudonym][]string{}
	q.Ledger.View(func(s *fsm.State) {
		for _, c := range numbered.Cohorts(s.Cluster()) {
			for _, m := range s.Memberships(c.ID, window) {
				if !slices.Contains(cohorts[m.Patient], c.ID) { // she may have left it and returned
					cohorts[m.Patient] = append(cohorts[m.Patient], c.ID)
				}
			}
		}
	})
	return cohorts
}

// cutFrom returns the parts of the typed window that a query leaves out: by rounding to epochs,
// because they are too recent, or at the limits of [Request.Widen]. Time that had not passed when
// the query was planned does not count.
func (a Request) cutFrom(rec *record.Query) []stat.Period {
	typed := stat.Period{From: a.From.UTC(), To: a.To.UTC()}
	if a.typed.Length() > 0 {
		typed = a.typed
	}
	return typed.Before(askedAt(rec).Truncate(time.Second)).Outside(periodOf(rec))
}

func periodOf(rec *record.Query) stat.Period {
	return stat.Period{From: unixTime(rec.From), To: unixTime(rec.To)}
}

// addElsewhere marks the earlier stays in a trend of a query from before [fsm.Stays], which only a
// patient's gateway at that time answered. A later query states such stays, and its receipt marks them.
func (q *Querier) addElsewhere(query *fsm.Query, c *stat.PatientTrend) {
	if query.Has(fsm.Stays) {
		return
	}
	q.Ledger.View(func(s *fsm.State) {
		for _, p := range periodsElsewhere(s.StaysOf(record.PseudonymOf(q.Cluster.Name, c.Patient)), c.Gateway, query) {
			c.AddElsewhere(p)
		}
	})
}

// periodsElsewhere returns the periods of the window whose data the answering gateway could not give. With
// proofs that includes its own periods before another gateway's, because a move reset the patient's chain.
func periodsElsewhere(stays []fsm.Stay, gateway string, query *fsm.Query) (out []stat.Elsewhere) {
	window, chainReset := query.Record.Window(), false
	for _, x := range slices.Backward(stays) {
		if x.Leaf > query.Leaf || trimRole(x.Gateway) == gateway && !chainReset {
			continue
		}
		chainReset = query.Proven()
		if in := window.Intersect(record.Span{From: x.Began, To: x.Ended}); !in.Empty() {
			out = append(out, stat.Elsewhere{Gateway: trimRole(x.Gateway), From: unixTime(in.From), To: unixTime(in.To), BeganEarlier: in.From == window.From})
		}
	}
	slices.Reverse(out)
	return out
}

// longestInterval is how long after its last heartbeat a file may end without a pause.
const longestInterval = 3 * time.Second

// readFileEnds returns no ends if their file is damaged, so that every trend keeps its warning.
func (q *Querier) readFileEnds() node.FileEnds {
	ends, err := node.ReadFileEnds(q.Dir)
	if err != nil {
		q.Log.Warn("the end of a recording counts as lost signal until statnet up has replaced the file", "err", err)
	}
	return ends
}

// markFileEnd sets c.AfterFile if the patient's file ends before the window does, and the trend agrees with that.
func markFileEnd(c *stat.PatientTrend, ends node.FileEnds, window stat.Period) {
	file, isImported := ends[c.Patient]
	after := stat.Period{From: file.End, To: window.To}
	beatsAfterwards := func(f stat.FiveMinutes) bool { return f.Beats > 0 && !f.From.Before(file.End) }
	switch {
	case !isImported, after.Length() == 0:
	case c.Gateway != file.Gateway, slices.ContainsFunc(c.FiveMinutes, beatsAfterwards): // she has another source now
	case c.Missing == "":
		c.AfterFile = &after
	case !strings.HasSuffix(c.Missing, receipt.MissingData): // the gateway has not said what it holds
	case file.End.Sub(window.From) <= longestInterval: // a longer part of the file without a heartbeat may be an arrest
		c.AfterFile = &after
	}
}

// findRedated returns whether a study's gateway may have given a patient's file another date. Her patch's report says so. If there
// is none, or one from during the import, only a live patch shows that the gateway is no study's.
func (q *Querier) findRedated(ctx context.Context) func(*stat.PatientTrend) bool {
	if q.Patches == nil || !q.hasResearchRule() {
		return func(*stat.PatientTrend) bool { return false }
	}
	reports, detail := q.Patches(ctx), q.serverDetails(ctx)
	return func(c *stat.PatientTrend) bool {
		i := slices.IndexFunc(reports, func(p health.Patch) bool { return p.Patient == c.Patient && p.Gateway == c.Gateway })
		isUnknown := i < 0 || reports[i].Kind() == health.Running
		return i >= 0 && reports[i].Redated || isUnknown && c.Missing == "" && detail[wire.LivePrefix+c.Gateway] == ""
	}
}

// Widen returns the request of a trend with its window extended to whole epochs, so that [Snap] drops nothing.
// The window ends no later than the newest epoch that can be queried at time now, and loses its
// first minutes if it would become too long or too old; the result then says so. A window that is too long or too recent in
// any case is unchanged, so that its error names the times that the user gave.
func (a Request) Widen(now time.Time) Request {
	const epoch = record.WindowGrain * time.Second
	roundUp := func(t time.Time) time.Time { return t.Add(epoch - 1).Truncate(epoch) }
	const longest = stat.MaxTrend * epoch
	end := a.To
	if _, newest := WindowEndingNow(0, now); end.After(newest) {
		end = newest
	}
	isTooRecent := !a.From.Before(end)
	isTooLong := end.Truncate(epoch).Sub(roundUp(a.From)) > longest
	if isTooRecent || isTooLong {
		return a
	}
	typed := stat.Period{From: a.From.UTC(), To: a.To.UTC()}
	a.To = roundUp(end)
	if start := a.From.Truncate(epoch); !start.Before(hourlyBefore(now)) {
		a.From = start
	}
	if a.To.Sub(a.From) > longest {
		a.From = a.To.Add(-longest)
	}
	if a.From.After(typed.From) || a.To.Before(typed.To) {
		a.typed = typed
	}
	return a
}

// hourlyBefore returns the time before which a query that is planned now may find only hourly sums.
func hourlyBefore(now time.Time) time.Time {
	return unixTime(fsm.HourlyBefore(&record.Query{NotAfter: uint64(now.Add(maxAhead).UnixMilli())}))
}
