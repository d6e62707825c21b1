package explain

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
)

const (
	anotherTime     = "query another time"
	nothingRecorded = "Nothing was recorded at that time"
	nothingReadable = "No recording of that time can be read"
	noHeartbeats    = "plan the query: no heartbeats in this window"
	spareBudget     = "query other patients, or again after midnight UTC, or ask an operator for a higher budget in the policy"
	notDecrypted    = "; nothing was decrypted"
)

// aboutResult words the queries that have no result. It returns the zero value for other kinds.
func aboutResult(kind failure.Kind, cause error) wording {
	switch k := kind.(type) {
	case failure.CheckFailed:
		return checkFailed(k, cause)
	case failure.NoStays:
		reason := "no patient of the cohort was admitted at that time"
		if len(k.Patients) > 0 {
			reason = "there was no stay of " + report.ListNames(k.Patients) + " at that time"
		}
		return wording{Text{What: noHeartbeats, Cause: reason + "; " + notSent, Next: anotherTime}, Text{What: report.Capitalise(reason), Next: anotherTime}}
	case failure.NothingReadable:
		w := wording{Text{What: noHeartbeats, Cause: notSent, Next: anotherTime}, Text{What: nothingReadable, Next: anotherTime}}
		return w.withMissing(k.Missing)
	case failure.NoResult:
		return noResult(k)
	case failure.TooFewStays:
		return tooFewStays(k)
	case failure.TooFewRecorded:
		return tooFewRecorded(k)
	case failure.BeforeUpgrade:
		return beforeUpgrade(k)
	case failure.NotCounted:
		return notCounted(k)
	case failure.NotRetried:
		return wordingOf(k.Attempt, cause).advising("repeat the query: disclosure control then suppresses what it must, or says what to query instead")
	}
	return wording{}
}

func checkFailed(k failure.CheckFailed, cause error) wording {
	const next = "do not use any number; keep the files and call the operators of the verifiers"
	return wording{
		terminal: Text{What: fmt.Sprintf("VERIFICATION FAILED: %s: %s", k.Check, k.Item), Cause: fmt.Sprint(cause), Next: next},
		page:     Text{What: "A check failed, so there is no number", Next: next},
	}
}

func beforeUpgrade(k failure.BeforeUpgrade) wording {
	const before = "asked before the network was updated"
	id, outcome := shortID(k.Query.ID), k.Query.Outcome
	if k.Class() == failure.Unverified {
		return checkFailed(failure.CheckFailed{Check: outcome.String(), Item: "query " + id}, errors.New("it was "+before+notDecrypted))
	}
	return wording{
		terminal: Text{What: "query " + id + " was " + before, Cause: "it ended as " + outcome.String() + notDecrypted, Next: "repeat the query"},
		page:     Text{What: "This was " + before, Next: "repeat the query"},
	}
}

func notCounted(k failure.NotCounted) wording {
	const next = "repeat the query: it then gives the figures of accepted intervals"
	cause := "all intervals were not counted for all of the window at " + strings.Join(k.Gateways, ", ")
	return wording{
		terminal: Text{What: "the query was interrupted before its second attempt", Cause: cause, Next: next},
		page:     Text{What: "The query was interrupted before its second attempt", Next: next},
	}
}

// describeEnd names a closed query and its outcome.
func describeEnd(query *fsm.Query) string {
	return fmt.Sprintf("query %s: %s", shortID(query.ID), query.Outcome)
}

func noResult(k failure.NoResult) wording {
	if w, ok := lackingMembers(k); ok {
		return w
	}
	w, excluded := describeOutcome(k), k.Excluded
	w.terminal.What = describeEnd(k.Query)
	switch k.Query.Outcome {
	case record.OutcomeCohortTooSmall:
		w = w.withMissing(k.Missing)
	case record.OutcomeNoAnswers:
		w = w.withMissing(k.Missing)
		if record.AllDeclined(excluded, record.DeclinedNoData) { // the cause says it for all of them
			excluded = nil
		}
	case record.OutcomeCellTooSmall, record.OutcomeRosterChanged: // the gateways are not the cause
		excluded = nil
	}
	for _, e := range excluded {
		w.terminal.Cause += fmt.Sprintf("; %s: %s", strings.TrimPrefix(e.Path, record.RoleGateway+"/"), e.Code)
	}
	if k.Query.Audited() && k.Query.Released() {
		return w.tallied(k)
	}
	return w
}

// tallied says that an audited query counts as a result although it has none, and gives its repeat.
func (w wording) tallied(k failure.NoResult) wording {
	flags := k.Flags
	if hasWindow(flags) { // it may be relative to now
		flags = withWindowOf(k.Query.Record, flags)
	}
	const usedUp = "the query was tallied, so it has used up as much as a result"
	w.terminal.Cause += "; " + usedUp
	w.terminal.Next += "; its repeat uses up nothing more: " + queryCommand(flags)
	if failure.RequiresAll(k.Query.Record) {
		w.page.Cause = report.Capitalise(usedUp)
	}
	return w
}

// describeOutcome returns the cause and the advice for each outcome without a result.
func describeOutcome(k failure.NoResult) wording {
	say := func(cause, page string) wording {
		return wording{Text{Cause: cause, Next: "statnet status"}, Text{What: page, Next: checkWardPage}}
	}
	switch k.Query.Outcome {
	case record.OutcomeCohortTooSmall:
		return cohortTooSmall(k)
	case record.OutcomeNoAnswers:
		return noAnswers(k)
	case record.OutcomeTooClose:
		return say(refusedOverlap+": the result could identify a few patients"+notDecrypted, couldIdentify).advising(anotherTime)
	case record.OutcomeCellTooSmall: // before protocol version 6
		w := say("some hours of the profile have too few patients"+notDecrypted, "Some of the hours are about too few patients")
		return w.advising("repeat the query: it then suppresses those hours")
	case record.OutcomeNoVerdicts:
		return say(fmt.Sprintf("fewer than %d of %d verifiers gave a verdict", k.Quorum, k.Verifiers), "Too few verifiers checked the answers in time")
	case record.OutcomeShareMissing:
		w := say(fmt.Sprintf("one of %v stopped during threshold decryption%s", decryptionSet(k.Query), notDecrypted), "A server stopped before the result was complete")
		return w.advising("repeat the query: the other servers will decrypt")
	case record.OutcomeRosterChanged:
		w := say("the verifiers, a server or the ledger protocol version changed during the query"+notDecrypted, "The cluster changed while the query ran")
		return w.advising("repeat the query")
	}
	return say(k.Query.Outcome.String(), "The query ended without a result")
}

// decryptionSet returns the servers that the newest TALLY selects for threshold decryption. The
// ledger does not show which of them failed to deliver a share.
func decryptionSet(query *fsm.Query) (out []string) {
	for _, i := range query.LatestTally().Servers {
		out = append(out, query.Servers[i-1])
	}
	return out
}

// stillImporting names every cause of [record.DeclinedImporting], because an answer does not say which applies.
const stillImporting = "gateways are still importing their history, proving it or waiting for the trusted setup"

// awaitingImport advises waiting until the gateways are ready.
func (w wording) awaitingImport() wording {
	w.terminal.Next = "wait, and repeat the query; statnet status shows how far the gateways and the proofs are"
	w.page.Next = "wait, and repeat the query; an operator can tell how long that will take"
	return w
}

// showingPatches adds where to see why a gateway has no heartbeats. Waiting does not help, because a
// gateway that has yet to import or prove them says so.
func (w wording) showingPatches() wording {
	w.terminal.Next += "; statnet status --patches shows each patient's last heartbeat, or why a file was refused"
	return w
}

func cohortTooSmall(k failure.NoResult) wording {
	patients, minimum := k.Query.Participants(), k.Query.Minimum
	w := wording{
		terminal: Text{Cause: fmt.Sprintf("only %s accepted, policy requires %d%s", cli.Count(patients, "patient"), minimum, notDecrypted)},
		page:     Text{What: fmt.Sprintf("Too few patients are in the result: %d, and it needs %d", patients, minimum)},
	}
	if k.OwnMinimum != nil {
		w.terminal.Cause = describeMinimum(*k.OwnMinimum, patients, "accepted") + notDecrypted
	}
	absent := describeAbsent(k.Excluded)
	if absent != "" {
		w.page.What = report.Capitalise(absent) + ". " + w.page.What
	}
	switch {
	case record.AnyDeclined(k.Excluded, record.DeclinedImporting):
		w.terminal.Cause += "; " + stillImporting
		return w.awaitingImport()
	case k.OwnMinimum != nil && areGoneForGood(k):
		w = w.advising("waiting does not help, because the missing heartbeats were erased or lost")
		return w.offeringSmallerMinimum(*k.OwnMinimum, patients)
	case k.OwnMinimum != nil:
		w = w.advising("repeat the query when the missing patients can take part")
		w.terminal.Next += "; " + whyAbsent
		return w.offeringSmallerMinimum(*k.OwnMinimum, patients)
	case record.AnyDeclined(k.Excluded, record.DeclinedBudget):
		return w.advising(spareBudget)
	case absent != "":
		w.terminal.Cause = absent + ": " + w.terminal.Cause
		w.terminal.Next, w.page.Next = "repeat the query when statnet status shows that every gateway is online and well", checkWardPage
		return w
	case record.AnyDeclined(k.Excluded, record.DeclinedNoData):
		return w.advising("query more patients, or another time").showingPatches()
	}
	return w.advising("query more patients")
}

// describeAbsent names the gateways that may have heartbeats and are not in a sum, or returns "" if there are none.
func describeAbsent(excluded []record.Excluded) string {
	var sentences []string
	for _, e := range excluded {
		if e.Code != record.DeclinedNoData.Exclusion() {
			what := cmp.Or(absences[e.Code], "gave no usable answer")
			sentences = append(sentences, "gateway "+strings.TrimPrefix(e.Path, record.RoleGateway+"/")+" "+what)
		}
	}
	return report.ListNames(sentences)
}

// absences words what an excluded gateway did.
var absences = map[record.Code]string{
	record.ExcludedMissing:               "did not answer",
	record.DeclinedImporting.Exclusion(): "is still preparing its recordings",
	record.DeclinedBudget.Exclusion():    "has patients who were queried too often today",
}

// noAnswers words a query without an accepted answer. It tells unresponsive gateways from those that declined.
func noAnswers(k failure.NoResult) wording {
	noData := record.AllDeclined(k.Excluded, record.DeclinedNoData)
	unresponsive := slices.ContainsFunc(k.Excluded, func(e record.Excluded) bool { return e.Code == record.ExcludedMissing })
	w := wording{page: Text{What: describeExclusions(k.Excluded), Next: checkWardPage}}
	switch {
	case record.AnyDeclined(k.Excluded, record.DeclinedImporting):
		w.terminal.Cause = stillImporting
		w = w.awaitingImport()
	case noData && len(k.Missing) > 0:
		w.terminal.Cause = "the gateways that were asked can give no heartbeats of this window"
		w.page.What = nothingReadable
		w = w.advising(anotherTime)
	case noData:
		w.terminal.Cause = "the gateways that were asked have no heartbeats in this window"
		w = w.advising(anotherTime).showingPatches()
	case record.AnyDeclined(k.Excluded, record.DeclinedBudget):
		w.terminal.Cause = "a gateway declined, because " + report.BudgetSpent
		w = w.advising(spareBudget)
	case unresponsive:
		w.terminal.Cause = "no gateway answered in time"
		w.terminal.Next = "statnet status"
	default:
		w.terminal.Cause = "every gateway declined, or its answer did not pass the checks"
		w.terminal.Next = "statnet ledger log"
	}
	w.terminal.Cause = strings.Join(append([]string{w.terminal.Cause}, k.CatchingUp...), "; ")
	return w
}

// pageExclusions words, for the dashboard, an exclusion that all gateways have in common.
var pageExclusions = map[record.Code]string{
	record.ExcludedMissing:               "No gateway answered in time",
	record.DeclinedNoData.Exclusion():    nothingRecorded,
	record.DeclinedImporting.Exclusion(): "The gateways are still preparing their recordings",
	record.DeclinedBudget.Exclusion():    "Some of these patients were queried too often today",
	record.DeclinedPolicy.Exclusion():    "The gateways do not allow this query",
}

func describeExclusions(excluded []record.Excluded) string {
	var texts []string
	for _, e := range excluded {
		texts = append(texts, pageExclusions[e.Code])
	}
	texts = slices.Compact(texts)
	if len(texts) != 1 || texts[0] == "" {
		return "No gateway could answer"
	}
	return texts[0]
}

// withMissing adds the missing parts of a window, with their reasons.
func (w wording) withMissing(missing []report.MissingPart) wording {
	if len(missing) == 0 {
		return w
	}
	reasons := strings.Join(report.DescribeParts(missing), "; ")
	w.terminal.Cause += "; " + reasons
	w.page.What += ". " + report.Capitalise(reasons)
	isPending := func(m report.MissingPart) bool { return m.Reason == string(fsm.NotCommitted) && !m.Unprovable }
	if slices.ContainsFunc(missing, isPending) {
		w.terminal.Next = "repeat the query in some minutes; statnet status shows how far the gateways have committed"
		w.page.Next = "repeat the query in some minutes"
	}
	return w
}
