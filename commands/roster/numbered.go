package roster

import (
	"fmt"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/numbered"
)

// loan is a patch of a gateway that is to record a patient.
type loan struct {
	patch            numbered.Patch
	patient, gateway string
}

// withPatch extends an amendment so that the patient wears this patch and no other. numbered.None returns hers.
func withPatch(a amendment, patient string, n numbered.Patch) amendment {
	first := a.edit
	a.edit = func(s *fsm.State, c *config.Cluster, now time.Time) error {
		if err := first(s, c, now); err != nil {
			return err
		}
		if n == numbered.None {
			numbered.Return(c, patient)
			return nil
		}
		if err := numbered.Lend(c, n, patient); err != nil {
			refusal := &cli.Error{Code: cli.Usage, What: n.String() + " cannot be lent", Cause: err.Error(), Next: chooseAnotherPatch}
			if wearer := numbered.Wearer(c, n); wearer != "" {
				refusal.Err = &BusyPatchError{Number: n, Wearer: wearer}
			}
			return refusal
		}
		return nil
	}
	if n == numbered.None {
		a.done += ", and has no patch"
		return a
	}
	a.done += ", and wears " + n.String()
	a.lends = &loan{patch: n, patient: patient}
	return a
}

// loanIn returns the loan that the amendment asks for, at the gateway that a cluster gives its patient, or nil.
func (a amendment) loanIn(c *config.Cluster) *loan {
	if a.lends == nil {
		return nil
	}
	return &loan{a.lends.patch, a.lends.patient, gatewaysByPatient(c)[a.lends.patient]}
}

// newLoans returns the loans of next that are new to their patient or to her gateway.
func newLoans(now, next *config.Cluster) (out []loan) {
	from, to := gatewaysByPatient(now), gatewaysByPatient(next)
	for _, l := range numbered.Loans(next) {
		patient := numbered.Wearer(next, l.Number)
		if patient == "" {
			continue
		}
		hadIt := slices.Contains(numbered.Borrowers(now, l.Number), patient)
		if !hadIt || from[patient] != to[patient] {
			out = append(out, loan{l.Number, patient, to[patient]})
		}
	}
	return out
}

// endedLoans returns the loans of now that next lacks, without their gateways.
func endedLoans(now, next *config.Cluster) (out []loan) {
	for _, l := range numbered.Loans(now) {
		for _, patient := range without(l.Patients, numbered.Borrowers(next, l.Number)) {
			out = append(out, loan{patch: l.Number, patient: patient})
		}
	}
	return out
}

// loanChanges names each patch whose wearer changes.
func loanChanges(now, next *config.Cluster) (out []string) {
	for _, l := range endedLoans(now, next) {
		out = append(out, fmt.Sprintf("- %s returns %s", l.patient, l.patch))
	}
	for _, l := range numbered.Loans(next) {
		wearer := numbered.Wearer(next, l.Number)
		isUnchanged := wearer == numbered.Wearer(now, l.Number) && sameSet(l.Patients, numbered.Borrowers(now, l.Number))
		switch {
		case isUnchanged:
		case wearer == "":
			out = append(out, fmt.Sprintf("~ %s is lent to %s, and records NOBODY: %s", l.Number, enumerate(l.Patients), numbered.Doubt(next, l.Patients[0])))
		default:
			out = append(out, fmt.Sprintf("+ %s wears %s", wearer, l.Number))
		}
	}
	return out
}

// loanWarnings warns of a patient who is left without a patch, and of the changes that could put a
// heartbeat under another name. Only an edited document or a gateway's replacement makes those.
func loanWarnings(now, next *config.Cluster) (out []string) {
	for _, patient := range common(patientIDs(now), patientIDs(next)) {
		if hasLoan(now, patient) && !hasLoan(next, patient) {
			out = append(out, noPatchWarning(patient))
		}
	}
	for _, l := range newLoans(now, next) {
		former := numbered.Borrowers(now, l.patch)
		if others := without(former, []string{l.patient}); len(others) > 0 {
			out = append(out, fmt.Sprintf("! %s passes straight from %s to %s: nobody may wear it from before the signature until %s reports the change",
				l.patch, enumerate(others), l.patient, l.gateway))
		} else if len(former) > 0 {
			out = append(out, fmt.Sprintf("! %s keeps %s, but a patch belongs to one gateway: %s records it only if it is assigned there", l.patient, l.patch, l.gateway))
		}
	}
	for _, patient := range without(patientIDs(next), patientIDs(now)) {
		if n, isLabel := numbered.FromLabel(patient); isLabel {
			out = append(out, fmt.Sprintf("! the pseudonym %s is the label of a numbered patch: the wearer of %s is recorded under it", patient, n))
		}
	}
	return out
}

func noPatchWarning(patient string) string { return "! " + patient + " is left without a patch" }

func hasLoan(c *config.Cluster, patient string) bool { return len(numbered.LentTo(c, patient)) > 0 }

// loanSteps lists what staff do with the patches once next is in force.
func loanSteps(now, next *config.Cluster) (out []string) {
	for _, l := range endedLoans(now, next) {
		out = append(out, fmt.Sprintf("take %s off %s", l.patch, l.patient))
	}
	for _, l := range newLoans(now, next) {
		out = append(out, l.stepUntilConfirmed())
	}
	return out
}

func (l loan) stepUntilConfirmed() string {
	return fmt.Sprintf("put %s on %s only once %s confirms the loan: statnet status --patches", l.patch, l.patient, l.gateway)
}

func (l loan) stepOnceConfirmed() string {
	return fmt.Sprintf("%s has confirmed the loan: put %s on %s", l.gateway, l.patch, l.patient)
}
