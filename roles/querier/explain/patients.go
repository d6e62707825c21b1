package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
)

const (
	nothingUsedUp = "; nothing was used up"
	otherPatients = "query a cohort of other patients"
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
			because("a result restricts for good which other cohorts can be queried; " + notSent)
	case failure.WindowWouldShrink:
		return windowWouldShrink(k)
	case failure.TooFewCounted:
		w := tooFewCounted(k)
		w.terminal.What = "plan the query: too few patients"
		return w
	case failure.TooLittleCover:
		const next = "query a cohort with more patients whom no querier may name"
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
	next := "in a study of files, leave out the window; otherwise "
	if k.IsOffGrain {
		next += "query the enclosing window"
	} else {
		next += "repeat the query"
	}
	if !k.Ready.IsZero() {
		next += " at " + k.Ready.Local().Format(spanLayout) + " or later"
	}
	return next + ": " + strings.Join(failure.WindowFlags(k.From, k.To), " ")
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
	case !fsm.CountsPatients(k.Query) && fsm.CountsPatients(earlier):
		reason = fmt.Sprintf("%s has the statistic patients, and has used up this time of some of these patients for every other audited result", k.Whose)
	case fsm.CountsPatients(k.Query) && !fsm.CountsPatients(earlier):
		reason = fmt.Sprintf("%s (%s) contains some of this time, and the statistic patients shares its time with no other audited result", k.Whose, earlier.Statistic)
	default:
		reason = fmt.Sprintf("%s %s", k.Whose, cmp.Or(k.Why, "has counted some of these patients with other recordings, or would leave too few in a cell"))
		next = "query a cohort that splits none of the earlier results into small groups"
		typed = next + orOpen(&k)
		if k.Why != "" && !k.IsSmallCell {
			next, typed = otherPatients, otherPatients+orOpen(&k)
			if k.Query.Window() != earlier.Window() && hasWindow(k.Flags) {
				typed = "query the window of that result: " + queryCommand(withWindowOf(earlier, k.Flags))
			}
		}
	}
	w := wording{
		terminal: Text{What: operation + ": " + refusedOverlap + ": overlaps query " + shortID(k.Earlier.ID), Cause: reason + notDecrypted, Next: typed},
		page:     Text{What: report.Capitalise(reason), Next: next},
	}
	if k.Instead != nil {
		return w.advisingInstead(*k.Instead, k.Whose)
	}
	return w
}

// orOpen returns the alternative of getting the earlier result. One that was tallied but not decrypted needs a repeat.
func orOpen(k *failure.UsedUp) string {
	switch r := k.Earlier.Record; {
	case k.Whose.IsUnopened:
		return "; or repeat that query: " + queryCommand(withWindowOf(r, k.Flags), "--stat "+r.Statistic, "--cohort "+r.Cohort, minCohortFlag(k.Earlier.Minimum))
	case k.Whose.Own:
		return "; or open that result: " + reportCommand(k.Earlier.ID)
	}
	return "; or ask " + k.Whose.Querier + " for that result"
}
