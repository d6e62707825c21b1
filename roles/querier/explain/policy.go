package explain

import (
	"cmp"
	"fmt"
	"strings"

	"statnet/chain/record"
	"statnet/roles/node"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
)

// aboutPolicy words the refusals by the roster, the policy and disclosure control. It returns the zero value
// for other kinds.
func aboutPolicy(kind failure.Kind, _ error) wording {
	switch k := kind.(type) {
	case failure.NotEnrolled:
		return wording{
			terminal: Text{What: k.Operation + ": not authorised", Cause: reasonOf(k.Refusal), Next: "ask an operator of the cluster to enrol querier " + k.Querier},
			page:     Text{What: "The cluster does not know this computer as " + k.Querier, Next: "ask an operator to enrol it"},
		}
	case failure.KeyReplaced:
		e := node.ReplacedKeyError(k.Path)
		return wording{Text{What: e.What, Cause: e.Cause, Next: e.Next}, Text{What: "Your access has moved to another computer", Next: "use that computer, or ask an operator to enrol this one again"}}
	case failure.Removed:
		e := node.RemovedError(k.Path)
		return wording{Text{What: e.What, Cause: e.Cause, Next: e.Next}, Text{What: "Your access was removed", Next: askForPermission}}
	case failure.NoRule:
		return wording{
			terminal: Text{What: "plan the query: " + k.Grant.Querier + " may run no query", Cause: "the policy in force has no rule for this querier", Next: adviseGrant(k.Grant)},
			page:     Text{What: "The policy does not allow you any query", Next: askForPermission},
		}
	case failure.PolicyRefusal:
		return policyRefusal(k)
	case failure.TooFewOthers:
		w := policyRefusal(failure.PolicyRefusal{Refusal: k.Refusal})
		cause, advice := k.CauseAndAdvice()
		w.page.What, w.page.Cause = cmp.Or(report.Capitalise(toQuerier.Replace(cause)), w.page.What), ""
		if advice != "" {
			return w.advising(toQuerier.Replace(advice))
		}
		if k.Minimum > 1 {
			w.page.Cause = report.Capitalise(describeDominance(k.Minimum))
			w.terminal.Cause += "; " + describeDominance(k.Minimum)
		}
		return w
	case failure.StaysRefused:
		w := policyRefusal(failure.PolicyRefusal{Refusal: k.Refusal})
		return w.advising(anotherTime).withMissing(k.Missing)
	case failure.FormerPatient:
		return formerPatient(k)
	case failure.Overlap:
		return overlap(k)
	}
	return aboutTrendRules(kind)
}

// toQuerier addresses the verifiers' refusal of a cohort with few unnamed patients to the querier.
var toQuerier = strings.NewReplacer(
	"that the querier may not query by name", "whom you may not query by name",
	"query the others by name", "query your own patients by name, or a cohort with more patients of other doctors",
)

// aboutTrendRules words the trends that no single rule allows. It returns the zero value for other kinds.
func aboutTrendRules(kind failure.Kind) wording {
	const what = "plan the query: refused by policy"
	switch k := kind.(type) {
	case failure.OnlyFormerPatients:
		return wording{
			terminal: Text{What: what, Cause: "no rule lets " + k.Querier + " see the trend of a present patient", Next: "name a discharged patient: --patient " + k.Example},
			page:     Text{What: "The policy names no present patient for you", Next: "choose a discharged patient"},
		}
	case failure.NoTrendRule:
		return wording{
			terminal: Text{What: what, Cause: "no rule lets " + k.Change.Grant.Querier + " see the trend of named patients", Next: adviseChange(k.Change)},
			page:     Text{What: "The policy does not let you see the trend of any patient", Next: "An operator can propose a change of the policy"},
		}
	case failure.NoECGRule:
		cause := fmt.Sprintf("the rule that lets %s see the trend of %s does not include their ECG", k.Change.Grant.Querier, report.ListNames(k.Change.Patients))
		return wording{
			terminal: Text{What: what, Cause: cause, Next: "query without --ecg, or " + adviseChange(k.Change)},
			page:     Text{What: "The policy does not let you see the ECG of these patients", Next: "An operator can propose a change of the policy"},
		}
	case failure.PatientsNotGranted:
		statistic := "trend"
		if k.Grant.Spec.ECG {
			statistic = "trend with ECG"
		}
		cause := fmt.Sprintf("no rule lets %s see the %s of %s", k.Grant.Querier, statistic, report.ListNames(k.Patients))
		return wording{
			terminal: Text{What: what, Cause: cause, Next: fmt.Sprintf("query %s, or %s", report.ListNames(k.Granted), adviseGrant(k.Grant))},
			page:     pageRules["P2"],
		}
	case failure.SeveralRules:
		return wording{
			terminal: Text{What: what, Cause: "no single rule names all of these patients, and a query must fit one rule", Next: "query those of one rule: " + report.PatientFlags(k.Example)},
			page:     pageRules["P2"],
		}
	}
	return wording{}
}

const couldIdentify = "Together with earlier results, this one could identify a few patients"

// pageRules words the refusal by each policy rule for the dashboard.
var pageRules = map[string]Text{
	"P0": {What: "This is more than one query can cover", Next: "choose a shorter period or fewer patients"},
	"P1": {What: "The policy does not allow you this query", Next: chooseAllowed},
	"P2": {What: "The policy does not allow you this query about these patients", Next: chooseAllowed},
	"P3": {What: "Too few patients would be in the result", Next: chooseMore},
	"P4": {What: "The policy allows results about whole hours or days only, and this time begins or ends between them", Next: "enter a period of whole hours or days"},
	"P5": {What: couldIdentify, Next: anotherTime},
	"P6": {What: "You have run this query for these patients and this period as often as the policy allows", Next: "query another period"},
	"P8": {What: "No query can run until the servers have made a new key", Next: "repeat the query in a minute; if it is refused again, tell the operator"},
	"P9": {What: "This is about a time of which nothing is proven", Next: "query a later time"},
}

func policyRefusal(k failure.PolicyRefusal) wording {
	page, isKnown := pageRules[k.Rule]
	w := wording{Text{What: k.Operation + ": refused by policy", Cause: reasonOf(k.Refusal), Next: page.Next}, page}
	switch lacksRule := k.Rule == "P1" || k.Rule == "P2"; {
	case k.IsPolicyEnded():
		w.page.What = "The access policy has expired"
		w = w.advising("ask an operator to have the policy renewed")
	case lacksRule && k.Grant != nil:
		w.terminal.Next = suggest(k.Allowed) + "; or " + adviseGrant(*k.Grant)
		w.page.Cause = fmt.Sprintf("No rule gives you “%s” of %s", report.NameOf(k.Grant.Spec.Statistic, k.Grant.Spec.Signal), describeGranted(*k.Grant))
	case lacksRule:
		w.terminal.Next = suggest(k.Allowed)
	case k.Allowed.Repeats != nil: // in research, another time may cut the recordings
		w = w.openingOr(k.Stored, otherPatients)
		w.terminal.Next = suggest(k.Allowed)
	case k.Rule == "P6" && k.Stored == record.Hash{}: // such as a day of a week
		w.page.Next = "look for your earlier result on the Results page, or " + page.Next
	case k.Rule == "P6":
		w = w.openingOr(k.Stored, page.Next)
	case k.Rule == "P3":
		w.terminal.Next = "query more patients or another time; statnet status shows whether every gateway is online"
		fallthrough
	case k.Rule == "P0", k.Rule == "P9":
		w.page.Cause = report.Capitalise(toQuerier.Replace(k.WithoutCommand()))
	case !isKnown: // a newer verifier knows more rules
		w.terminal.Next = suggest(k.Allowed)
		w.page = Text{What: "The policy refuses this query", Cause: w.terminal.Cause, Next: askForPermission}
	}
	return w
}

// describeDominance states the rule by which a cohort with enough patients can have too few who recorded enough.
func describeDominance(k uint64) string {
	return fmt.Sprintf("a very short recording does not count, so each of exactly %d patients needs 1/%d of their recorded time", k, 4*k)
}

// describeGranted names the patients of a right.
func describeGranted(g failure.Grant) string {
	if g.Cohort != "" {
		return "cohort " + g.Cohort
	}
	return cmp.Or(report.ListNames(g.Patients), "these patients")
}

// reasonOf returns the text of a refusal after its policy code.
func reasonOf(r failure.Refusal) string {
	if r.Rule == "" {
		return r.Reason
	}
	return r.Rule + ": " + r.Reason
}

func formerPatient(k failure.FormerPatient) wording {
	cause := "the policy keeps no right for " + k.Querier + " to the discharged patient " + k.Patient
	if !k.Expired.IsZero() {
		cause = fmt.Sprintf("the right of %s to the past admission of %s expired on %s", k.Querier, k.Patient, k.Expired.Local().Format("2 Jan 2006, 15:04 MST"))
	}
	return wording{
		terminal: Text{What: "plan the query: refused by policy", Cause: cause, Next: askOfficer},
		page:     Text{What: report.Capitalise(cause), Next: askOfficer},
	}
}

// refusedOverlap is how an error names a refusal by disclosure control.
const refusedOverlap = "refused by disclosure control"

func overlap(k failure.Overlap) wording {
	operation, effect := "plan the query", "too much of the data would have to be suppressed, because "
	if k.Ended != nil {
		operation, effect = describeEnd(k.Ended), ""
	}
	reason := fmt.Sprintf("%s%sthe difference from %s could identify a few patients", describeOffline(k.Offline), effect, k.Earlier)
	w := wording{
		terminal: Text{What: operation + ": " + refusedOverlap + ": overlaps query " + shortID(k.EarlierID), Cause: reason + "; nothing was decrypted, and no budget was spent"},
		page:     Text{What: report.Capitalise(reason)},
	}
	if k.Lift != nil {
		w = w.advising(k.Lift.Advice())
		w.terminal.Next += ": " + k.Lift.Command()
		return w
	}
	var ways []string
	if len(k.Offline) > 0 {
		ways = append(ways, "repeat the query when "+strings.Join(k.Offline, " and ")+" can answer")
	}
	return w.advisingInstead(k.Instead, k.Earlier, ways...)
}

// advisingInstead lists some ways to a result, and then those that an earlier result leaves open.
func (w wording) advisingInstead(i failure.Instead, earlier report.EarlierResult, ways ...string) wording {
	if r := i.Repeat; r != nil {
		ways = append(ways, fmt.Sprintf("query cohort %s from %s to %s", r.Cohort, report.FormatDayTime(timeOf(r.From)), report.FormatDayTime(timeOf(r.To))))
	}
	later := fmt.Sprintf("query cohort %s from %s on", i.Cohort, report.FormatDayTime(i.From))
	switch {
	case i.From.IsZero():
		later = otherPatients
	case !i.Ready.IsZero():
		later = "wait until " + report.FormatDayTime(i.Ready) + ", and then " + later
	}
	ways = append(ways, later)
	if i.Repeat == nil && !earlier.Own && !earlier.IsUnopened {
		ways = append(ways, "ask "+earlier.Querier+" for that result")
	}
	return w.openingOr(i.Stored, strings.Join(ways, "; or "))
}

func describeOffline(gateways []string) string {
	switch len(gateways) {
	case 0:
		return ""
	case 1:
		return "gateway " + gateways[0] + " is offline now, and "
	}
	return "gateways " + strings.Join(gateways, " and ") + " are offline now, and "
}
