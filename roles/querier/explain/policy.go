package explain

import (
	"cmp"
	"fmt"
	"strings"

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
		w := policyRefusal(failure.PolicyRefusal{Refusal: k.Refusal, Allowed: k.Allowed})
		w.page.What = cmp.Or(report.Capitalise(k.Reason), w.page.What) // the verifier's text suits the dashboard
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

// aboutTrendRules words the trends that no single rule allows. It returns the zero value for other kinds.
func aboutTrendRules(kind failure.Kind) wording {
	const what = "plan the query: refused by policy"
	switch k := kind.(type) {
	case failure.OnlyFormerPatients:
		return wording{
			terminal: Text{What: what, Cause: "no rule lets " + k.Querier + " see the course of a present patient", Next: "name a discharged patient: --patient " + k.Example},
			page:     Text{What: "The policy names no present patient for you", Next: "choose a discharged patient"},
		}
	case failure.NoTrendRule:
		return wording{
			terminal: Text{What: what, Cause: "no rule lets " + k.Change.Grant.Querier + " see the course of named patients", Next: adviseChange(k.Change)},
			page:     Text{What: "The policy does not let you see the trend of any patient", Next: "An operator can propose a change of the policy"},
		}
	case failure.NoECGRule:
		cause := fmt.Sprintf("the rule that lets %s see the course of %s does not include their ECG", k.Change.Grant.Querier, report.ListNames(k.Change.Patients))
		return wording{
			terminal: Text{What: what, Cause: cause, Next: "query without --ecg, or " + adviseChange(k.Change)},
			page:     Text{What: "The policy does not let you see the ECG of these patients", Next: "An operator can propose a change of the policy"},
		}
	case failure.PatientsNotGranted:
		statistic := "course"
		if k.Grant.Spec.ECG {
			statistic = "course with ECG"
		}
		cause := fmt.Sprintf("no rule lets %s see the %s of %s", k.Grant.Querier, statistic, report.ListNames(k.Patients))
		return wording{
			terminal: Text{What: what, Cause: cause, Next: fmt.Sprintf("query %s, or %s", report.ListNames(k.Granted), adviseGrant(k.Grant))},
			page:     Text{What: pageRules["P2"], Next: chooseAnother},
		}
	case failure.SeveralRules:
		return wording{
			terminal: Text{What: what, Cause: "no single rule names all of these patients, and a query must fit one rule", Next: "query those of one rule: " + report.PatientFlags(k.Example)},
			page:     Text{What: pageRules["P2"], Next: chooseAnother},
		}
	}
	return wording{}
}

const couldIdentify = "Together with earlier results, this one could identify a few patients"

// pageRules words the refusal by each policy rule for the dashboard.
var pageRules = map[string]string{
	"P0": "This is more than one query can cover",
	"P1": "The policy does not allow you this query",
	"P2": "The policy does not allow you this query about these patients",
	"P3": "Too few patients would be in the result",
	"P4": "The policy allows results about whole hours or days only, and this time begins or ends between them",
	"P5": couldIdentify,
	"P6": "You have run the same query too often",
	"P8": "No query can run until the operators have made a new key",
	"P9": "This is about a time of which nothing is proven",
}

func policyRefusal(k failure.PolicyRefusal) wording {
	w := wording{
		terminal: Text{What: k.Operation + ": refused by policy", Cause: reasonOf(k.Refusal), Next: suggest(k.Allowed)},
		page:     Text{What: pageRules[k.Rule], Next: chooseAnother},
	}
	if k.Grant != nil {
		w.terminal.Next += "; or " + adviseGrant(*k.Grant)
	}
	if w.page.What == "" { // a newer verifier knows more rules
		w.page.What, w.page.Cause = "The policy refuses this query", w.terminal.Cause
	}
	return w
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
	operation, effect := "plan the query", "most of the data would have to be suppressed, because "
	if k.Ended != nil {
		operation, effect = describeEnd(k.Ended), ""
	}
	reason := fmt.Sprintf("%s%sthe difference from %s could identify a few patients", describeOffline(k.Offline), effect, k.Earlier)
	typed, clicked := adviseOnOverlap(k)
	return wording{
		terminal: Text{
			What:  operation + ": " + refusedOverlap + ": overlaps query " + shortID(k.EarlierID),
			Cause: reason + "; nothing was decrypted, and no budget was spent",
			Next:  typed,
		},
		page: Text{What: report.Capitalise(reason), Next: clicked},
	}
}

// adviseOnOverlap returns what the querier can do instead, in the terminal and in the dashboard: lift the
// restriction by older results, open the earlier result, query later data, or wait for absent gateways.
func adviseOnOverlap(k failure.Overlap) (typed, clicked string) {
	if k.Lift != nil {
		return k.Lift.Advice() + ": " + k.Lift.Command(), k.Lift.Advice()
	}
	later := "query from " + report.FormatDayTime(k.Until) + " on"
	others := ", or " + later
	if len(k.Offline) > 0 {
		others = ", " + later + ", or again when " + strings.Join(k.Offline, " and ") + " can answer"
	}
	if k.Earlier.Own && !k.Earlier.IsUnopened {
		return "open that one: " + reportCommand(k.EarlierID) + others, "open that one on the Results page" + others
	}
	repeat := "repeat exactly the query of " + k.Earlier.Querier + others
	return repeat, repeat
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
