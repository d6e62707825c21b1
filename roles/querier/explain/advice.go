package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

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
	for _, flag := range a.Flags {
		if name := nameOf(flag); name == "--config" || name == "--data-dir" {
			command += " " + flag
		}
	}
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

// auditedCommand ends an advice with a command whose result would be audited, and warns of that.
func auditedCommand(flags failure.Flags) string {
	return " (a result restricts later ones about these patients for good, and --dry-run shows how): " + queryCommand(flags)
}

// describeFiles says why a study's recordings are not at their true time, and where they are.
func describeFiles(from, to time.Time) string {
	return "a study moves a file that is old or has no date, and these recordings lie in the period " + formatSpan(from, to)
}

// withAlternative replaces the terminal's advice by the command that has a result, or says that none has.
func (w wording) withAlternative(f *failure.Error) wording {
	a := f.Alternative
	if a == nil {
		return w
	}
	flags, advice, hasFiles := a.Flags, "query", !a.Files.From.IsZero()
	if a.Patients != nil {
		flags = append(without(flags, "--cohort"), "--patient "+strings.Join(a.Patients, ","))
		advice += " " + report.CountPatients(len(a.Patients)) + " of yours by name"
	}
	if hasFiles {
		w.terminal.Cause += "; " + describeFiles(a.Files.From, a.Files.To)
		advice += " at that time"
	} else if !a.Window.From.IsZero() {
		advice += " from the start of the proofs"
	}
	if !a.Window.From.IsZero() {
		flags = append(withoutWindow(flags), failure.WindowFlags(a.Window.From, a.Window.To)...)
	}
	if a.DropsMinimum {
		flags, advice = without(flags, "--min-cohort"), advice+", without --min-cohort"
	}
	switch _, isIsolating := f.Kind.(failure.TooFewOthers); {
	case a.IsDryRun:
		w.terminal.Next = advice + ": " + queryCommand(flags, "--dry-run")
	case a.IsAudited:
		w.terminal.Next = advice + auditedCommand(flags)
	case a.IsAllowed:
		w.terminal.Next = advice + ": " + queryCommand(flags)
	case hasFiles:
		w.terminal.Next = "the same query of all that time would be refused too; --dry-run with those times as --from and --to says why"
	case isIsolating:
		w.terminal.Next = "your rules allow no query by name of this statistic and window either; query a cohort with more patients of other doctors, or " + askForPermission
	}
	return w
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
