package explain

import (
	"cmp"
	"fmt"
	"strings"

	"statnet/config"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
)

// askOfficer is the advice about a former patient, to whom `policy grant` gives no right.
const askOfficer = "ask a data protection officer: only a signed policy document can change the right to a discharged patient"

// suggest returns advice with a command that the policy allows, or else with the command that would grant
// the querier a cohort.
func suggest(a failure.Allowed) string {
	command := fmt.Sprintf("an allowed query: statnet query --stat %s --signal %s --window 24h --purpose %s", config.Word(a.Statistic), a.Signal, a.Purpose)
	switch {
	case a.Repeats != nil:
		return otherPatients + orOpen(a.Repeats)
	case a.Cohort != "" && a.Purpose == "research": // its result restricts all later ones
		return strings.Replace(command, " --window 24h", "", 1) + " --cohort " + a.Cohort + " --dry-run"
	case a.Cohort != "":
		return command + " --cohort " + a.Cohort
	case a.Patient != "":
		return command + " --patient " + a.Patient
	}
	return "ask an operator to run: statnet policy grant " + a.Querier + " --cohort COHORT"
}

// adviseGrant returns advice with the command by which an operator can have the policy allow a query.
func adviseGrant(g failure.Grant) string {
	if g.Former {
		return askOfficer
	}
	if g.ExcludedBy != "" {
		return adviseChoice(g)
	}
	subject := "--cohort " + cmp.Or(g.Cohort, "COHORT")
	if g.ByName {
		subject = "--patient " + cmp.Or(strings.Join(g.Patients, ","), "PATIENT")
	}
	statistics := config.Word(g.Spec.Statistic)
	if g.Spec.ECG {
		statistics += "," + config.ECG
	}
	command := fmt.Sprintf("statnet policy grant %s %s --stat %s --signal %s", g.Querier, subject, statistics, g.Spec.Signal)
	if g.Research {
		command += " --purpose research"
	}
	return "ask an operator to run: " + command
}

// adviseChoice is the advice about a right that the policy cannot combine with another grant.
func adviseChoice(g failure.Grant) string {
	other := "--stat patients"
	if string(g.Spec.Statistic) == config.PerPatient {
		other = "pooled statistics"
	}
	return fmt.Sprintf("ask an operator for a cohort of other patients, or to revoke the grant of %s to %s, which excludes --stat %s on cohort %s; "+
		"revoking it frees no time that a result has already used up", other, g.ExcludedBy, g.Spec.Statistic, g.Cohort)
}

// adviseChange says how a rule that does not cover a trend could be made to.
func adviseChange(c failure.RuleChange) string {
	if c.Purpose == "" {
		return adviseGrant(c.Grant)
	}
	return fmt.Sprintf("query with --purpose %s, as the rule that names %s for %s requires", c.Purpose, report.ListNames(c.Patients), c.Grant.Querier)
}

// advising gives the terminal and the dashboard the same advice, which must not be a command.
func (w wording) advising(next string) wording {
	w.terminal.Next, w.page.Next = next, next
	return w
}
