package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
)

const (
	nothingUsedUp = "; nothing was used up"
	otherPatients = "query a cohort of other patients"
	wholeWindow   = "a window that has ended and has every recording, such as the one that statnet up prints for a study"
)

// aboutPatients words the refusals that concern the statistic patients. It returns the zero value for other kinds.
func aboutPatients(kind failure.Kind, _ error) wording {
	refusal := func(r failure.Refusal, typed, clicked string) wording {
		w := policyRefusal(failure.PolicyRefusal{Refusal: r})
		w.terminal.Next, w.page.Next = typed, clicked
		return w
	}
	switch k := kind.(type) {
	case failure.UsedUp:
		return usedUp(k)
	case failure.SeveralCohorts:
		return usage("%s: required, as the policy grants you this statistic for several: %s", Arg{Name: "cohort"}, strings.Join(k.Granted, " ")).
			because("the result would use up the patients of its cohort for good; " + notSent)
	case failure.WindowWouldShrink:
		return windowWouldShrink(k)
	case failure.TooFewCounted:
		w := tooFewCounted(k)
		w.terminal.What = "plan the query: too few patients"
		return w
	case failure.TooLittleCover:
		const next = "query a window in which the patients recorded about equally long, or a cohort with more patients whom no querier may name"
		w := refusal(k.Refusal, next, next)
		w.terminal.What = k.Operation + ": " + refusedOverlap
		w.terminal.Cause += nothingUsedUp
		return w
	case failure.CountedTwice:
		const next = "query a window within one stay of each patient"
		w := refusal(k.Refusal, next+", with --from and --to", next)
		w.page.What = "A patient has two stays in this time, and would count twice"
		return w
	case failure.OldProofKeys:
		w := refusal(k.Refusal, "ask an operator to run: statnet ceremony run DIR; the new keys also cover the time that is already proven", "ask an operator for new proof keys")
		w.page.What = "The proof keys are too old for this query"
		return w
	case failure.NotIndividual:
		next := adviseGrant(k.Grant)
		if k.MayResearch {
			next = "query with --purpose research, which uses up the patients; or " + next
		}
		return refusal(k.Refusal, next, askForPermission)
	}
	return wording{}
}

func timeOf(unix uint64) time.Time { return time.Unix(int64(unix), 0).UTC() } // package record bounds the value

func windowWouldShrink(k failure.WindowWouldShrink) wording {
	w := usage("window: its end cannot be queried yet")
	if k.IsOffGrain {
		w = usage("window: would be rounded inwards")
	}
	w.terminal.Next = adviseWholeWindow(k)
	return w.because("a shortened window would use up the patients, and their recordings outside it could never be added; " + notSent)
}

func adviseWholeWindow(k failure.WindowWouldShrink) string {
	if k.UsedUp != nil {
		return adviseOnUsedUp(*k.UsedUp)
	}
	next := "query " + wholeWindow + "; if this one has them all, "
	if k.IsOffGrain {
		next += "query the enclosing window"
	} else {
		next += "repeat the query"
	}
	if !k.Ready.IsZero() {
		next += " at " + k.Ready.Local().Format(spanLayout) + " or later"
	}
	return next + ": --from " + k.From.Format(time.RFC3339) + " --to " + k.To.Format(time.RFC3339)
}

// adviseOnUsedUp replaces advice that an earlier result rules out.
func adviseOnUsedUp(k failure.UsedUp) string {
	earlier := k.Earlier.Record
	if !fsm.CountsPatients(earlier) {
		return fmt.Sprintf("%s (%s) contains time of cohort %s that the statistic patients cannot share, so %s%s",
			k.Whose, earlier.Statistic, earlier.Cohort, adviseOpening(k), adviseOtherTime(earlier))
	}
	return fmt.Sprintf("%s has used up patients of cohort %s, so %s%s", k.Whose, earlier.Cohort, adviseOpening(k), otherPatients)
}

// adviseOtherTime is the advice about a query whose time is in an earlier result. If that result is pooled, the
// query counts patients, and would use them up in any window.
func adviseOtherTime(earlier *record.Query) string {
	window := "a window outside " + report.FormatWindow(timeOf(earlier.From), timeOf(earlier.To))
	if !fsm.CountsPatients(earlier) {
		window += " that has ended and has every recording that you need"
	}
	return "query " + window + ", or other patients"
}

func usedUp(k failure.UsedUp) wording {
	operation, earlier := "plan the query", k.Earlier.Record
	if k.Ended != nil {
		operation = describeEnd(k.Ended)
	}
	next := adviseOtherTime(earlier)
	reason, typed := "", next
	switch {
	case !fsm.CountsPatients(k.Query):
		reason = fmt.Sprintf("%s has the statistic patients, and has used up this time of some of these patients for every other audited result", k.Whose)
	case !fsm.CountsPatients(earlier):
		reason = fmt.Sprintf("%s (%s) contains some of this time, and the statistic patients shares its time with no other audited result", k.Whose, earlier.Statistic)
	case k.Query.Cohort == earlier.Cohort && k.Query.Window() == earlier.Window():
		reason = fmt.Sprintf("the recordings or the members of the cohort have changed since %s, so this is no exact repeat, and a patient is in only one result of the statistic patients", k.Whose)
		next, typed = otherPatients, adviseOpening(k)+otherPatients
	default:
		reason = fmt.Sprintf("%s has counted some of these patients, and a patient is in only one result of the statistic patients, whatever the window", k.Whose)
		next, typed = otherPatients, adviseOpening(k)+otherPatients
		if k.MayRepeat {
			typed += "; or repeat that query exactly: " + repeatCommand(k.Earlier)
		}
	}
	return wording{
		terminal: Text{operation + ": " + refusedOverlap + ": overlaps query " + shortID(k.Earlier.ID), reason + notDecrypted, typed},
		page:     Text{What: report.Capitalise(reason), Next: next},
	}
}

// adviseOpening says how to get the earlier result without a query, as the first of several alternatives.
// It returns "" if the earlier query has failed after its TALLY.
func adviseOpening(k failure.UsedUp) string {
	switch {
	case !k.Earlier.Outcome.Opened():
		return ""
	case k.Whose.Own:
		return "open that result: " + reportCommand(k.Earlier.ID) + "; or "
	}
	return "ask " + k.Whose.Querier + " for that result; or "
}

// repeatCommand returns the command that repeats a released query of the statistic patients. It states
// the minimum, because the default would also require members who are not in that result.
func repeatCommand(q *fsm.Query) string {
	r := q.Record
	return fmt.Sprintf("statnet query --stat patients --cohort %s --purpose %s --from %s --to %s --min-cohort %d",
		r.Cohort, r.Purpose, timeOf(r.From).Format(time.RFC3339), timeOf(r.To).Format(time.RFC3339), q.Minimum)
}

// tooFewCounted gives the cause and the advice. The caller says what has failed.
func tooFewCounted(k failure.TooFewCounted) wording {
	state, next := "with data", "query a window that includes the recording of every member; or wait, if statnet status shows that a gateway is still importing"
	switch {
	case k.ByStays:
		state, next = "that can be queried", "query a time at which enough patients were admitted and in the cohort"
	case len(k.CatchingUp) > 0:
		next = "a gateway may still be importing, so look at statnet status and repeat the query when it is done"
	}
	cause := fmt.Sprintf("this window has only %s %s, and the query requires %d", cli.Count(int(k.Patients), "patient"), state, k.Minimum)
	policyMinimum := k.Minimum
	if k.Own != nil {
		policyMinimum = k.Own.PolicyMinimum
	}
	if k.Own != nil && len(k.Own.Absent) > 0 {
		cause += "; not included: " + report.ListNames(k.Own.Absent)
	}
	if k.Patients >= policyMinimum {
		next += fmt.Sprintf("; or give --min-cohort %d for a result without the others, who can then never be added to an audited one", k.Patients)
	} else {
		next += fmt.Sprintf("; or query a window or a cohort with more patients, because the policy's minimum of %d rules out a smaller --min-cohort", policyMinimum)
	}
	cause = strings.Join(slices.Concat([]string{cause}, report.DescribeParts(k.Missing), k.CatchingUp), "; ")
	return wording{Text{Cause: cause + nothingUsedUp, Next: next}, Text{What: pageRules["P3"], Next: chooseAnother}}
}

// noPatientsResult words a query of the statistic patients that has ended for lack of patients or of a
// gateway. It returns false for any other query or outcome.
func noPatientsResult(k failure.NoResult) (w wording, ok bool) {
	query := k.Query
	switch {
	case !fsm.CountsPatients(query.Record):
		return w, false
	case query.Outcome == record.OutcomeCohortTooSmall:
		w = tooFewCounted(failure.TooFewCounted{Patients: query.Participants(), Minimum: query.Minimum, Own: k.OwnMinimum, Missing: k.Missing})
	case query.Outcome == record.OutcomeNoAnswers && len(query.Incomplete()) > 0:
		w = incomplete(k)
	default:
		return w, false
	}
	w.terminal.What = describeEnd(query)
	return w, true
}

func incomplete(k failure.NoResult) wording {
	var states []string
	isUncommitted := false
	for _, path := range k.Query.Incomplete() {
		if a := k.Query.Answers[path]; a != nil && a.Stands() {
			isUncommitted = true
		}
		states = append(states, strings.TrimPrefix(path, record.RoleGateway+"/")+" "+describeAwaited(k.Query.Answers[path]))
	}
	cause := "the statistic patients needs all of every gateway's time, but " + report.ListNames(states)
	cause = strings.Join(slices.Concat([]string{cause}, report.DescribeParts(k.Missing), k.CatchingUp), "; ")
	w := wording{
		terminal: Text{Cause: cause + nothingUsedUp, Next: "repeat the query when statnet status shows that every gateway is online and has caught up"},
		page:     Text{What: "A gateway has not answered for all of this time", Next: checkWardPage},
	}
	switch {
	case slices.ContainsFunc(k.Missing, func(m report.MissingPart) bool { return m.Unprovable }):
		return w.advising("waiting does not help: query a window without the time that cannot be committed")
	case record.AnyDeclined(k.Excluded, record.DeclinedBudget):
		return w.advising("repeat the query after midnight UTC, or ask an operator for a higher budget in the policy")
	case record.AnyDeclined(k.Excluded, record.DeclinedPolicy):
		w.terminal.Next = adviseOnDeclined(k.Repeats)
	case isUncommitted:
		w.terminal.Next += "; if the time is then still not committed, an import has failed: the gateway's operator repairs the file and imports it again, or ends the stay"
	}
	return w
}

// adviseOnDeclined is the advice about a gateway that has declined by policy. earlier may be nil.
func adviseOnDeclined(earlier *failure.UsedUp) string {
	next := "the gateway's log says why it has declined; if an identical query is still open, repeat this one when that has ended"
	if earlier == nil {
		return next
	}
	return fmt.Sprintf("%s; if a recording was replaced or lost since %s, %s%s", next, earlier.Whose, adviseOpening(*earlier), otherPatients)
}

// describeAwaited says why a gateway's answer is not enough for the statistic patients. a may be nil.
func describeAwaited(a *fsm.Answer) string {
	switch {
	case a == nil:
		return "is silent"
	case a.Stands():
		return "has not committed to all of it"
	case a.Reason == record.DeclinedImporting.Exclusion():
		return "is still importing or proving its history"
	}
	return fmt.Sprintf("was excluded (%s)", a.Reason)
}
