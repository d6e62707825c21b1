package numbered

import (
	"fmt"
	"slices"
	"strings"

	"statnet/config"
)

// Loan is what a policy says about one patch. An earlier release or an edited document can give it several patients.
type Loan struct {
	Number   Patch
	Patients []string
}

// Loans returns the loans of a policy, by number.
func Loans(c *config.Cluster) (out []Loan) {
	for _, h := range c.Cohorts {
		if n, ok := lentBy(c, h.ID); ok {
			out = append(out, Loan{n, h.Patients})
		}
	}
	slices.SortFunc(out, func(a, b Loan) int { return int(a.Number - b.Number) })
	return out
}

// lentBy returns the patch that a cohort with this id lends. A cohort that a rule grants keeps its meaning.
func lentBy(c *config.Cluster, cohort string) (Patch, bool) {
	n, ok := InStock(c, cohort)
	if !ok {
		return None, false
	}
	if slices.ContainsFunc(c.Policy, func(r config.Rule) bool { return slices.Contains(r.Cohorts, cohort) }) {
		return None, false
	}
	return n, true
}

// IsLoan reports whether a cohort with this id is a loan under the policy, or would be one if it were added.
func IsLoan(c *config.Cluster, cohort string) bool {
	_, ok := lentBy(c, cohort)
	return ok
}

// Cohorts returns the cohorts of a policy that are not loans, in their order.
func Cohorts(c *config.Cluster) []config.Cohort {
	return slices.DeleteFunc(slices.Clone(c.Cohorts), func(h config.Cohort) bool { return IsLoan(c, h.ID) })
}

// LentTo returns the patches that the policy lends to a patient. She is recorded only if [WornBy] agrees.
func LentTo(c *config.Cluster, patient string) (out []Patch) {
	for _, l := range Loans(c) {
		if slices.Contains(l.Patients, patient) {
			out = append(out, l.Number)
		}
	}
	return out
}

// Borrowers returns the patients to whom the policy lends a patch.
func Borrowers(c *config.Cluster, n Patch) []string {
	if h, ok := c.Cohort(n.Label()); ok && IsLoan(c, h.ID) {
		return h.Patients
	}
	return nil
}

// Doubt says why the policy leaves open which patch a patient wears. It returns "" if she has none, or one to herself.
func Doubt(c *config.Cluster, patient string) string {
	patches := LentTo(c, patient)
	if len(patches) > 1 {
		var names []string
		for _, n := range patches {
			names = append(names, n.ForStaff())
		}
		return "the policy lends this patient " + strings.Join(names, " and ")
	}
	if len(patches) == 1 && len(Borrowers(c, patches[0])) > 1 {
		return fmt.Sprintf("the policy lends %s to more than one patient", patches[0].ForStaff())
	}
	return ""
}

// WornBy returns the patch that records a patient. It returns None if she has none, or if there is a [Doubt].
func WornBy(c *config.Cluster, patient string) Patch {
	if patches := LentTo(c, patient); len(patches) == 1 && Doubt(c, patient) == "" {
		return patches[0]
	}
	return None
}

// Wearer returns the patient whom a patch records. It returns "" if the patch is not lent, or if there is a [Doubt].
func Wearer(c *config.Cluster, n Patch) string {
	if patients := Borrowers(c, n); len(patients) == 1 && WornBy(c, patients[0]) == n {
		return patients[0]
	}
	return ""
}

// Lend makes a patch the only one of a patient, or refuses and leaves c as it is. Like [Return], it replaces
// lists and never writes to them.
func Lend(c *config.Cluster, n Patch, patient string) error {
	if !IsLoan(c, n.Label()) {
		return fmt.Errorf("%s is the id of a patient or of a granted cohort, so that number cannot be used", n.Label())
	}
	if WornBy(c, patient) == n {
		return nil
	}
	if others := without(Borrowers(c, n), patient); len(others) > 0 {
		return fmt.Errorf("it is lent to %s", strings.Join(others, " and "))
	}
	Return(c, patient)
	c.Cohorts = append(c.Cohorts, config.Cohort{ID: n.Label(), Patients: []string{patient}})
	return nil
}

// Return ends every loan to a patient. It ends one that she shares for all, because nothing shows who has that patch on.
func Return(c *config.Cluster, patient string) {
	isHers := func(h config.Cohort) bool { return IsLoan(c, h.ID) && slices.Contains(h.Patients, patient) }
	c.Cohorts = slices.DeleteFunc(slices.Clone(c.Cohorts), isHers)
}

func without(patients []string, patient string) []string {
	return slices.DeleteFunc(slices.Clone(patients), func(id string) bool { return id == patient })
}
