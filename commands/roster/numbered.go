package roster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/health"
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

// A gateway reports within seconds of a new policy, and every minute in any case.
const (
	confirmPoll    = 2 * time.Second
	confirmTimeout = 90 * time.Second
)

const chooseAnotherPatch = "check the number on the patch; statnet status --patches lists the free ones"

// BusyPatchError is the cause of a refused loan that staff can resolve themselves. One of its last three fields is set.
type BusyPatchError struct {
	Number       numbered.Patch
	Wearer       string // to whom the policy lends it
	Gateway      string // to which it belongs, if that is not the patient's
	JustReturned bool   // its gateway still records it for its former wearer
}

// Error names the patch.
func (e *BusyPatchError) Error() string { return e.Number.String() + " is not free at this gateway" }

// ErrNeedsOperator is wrapped by a refusal whose next step only the operator can take.
var ErrNeedsOperator = errors.New("the operator must act")

// check returns why the gateways' reports forbid a loan, or nil. The policy alone cannot show that a patch is
// free, because a gateway that is offline goes on recording it for its former wearer.
func (l loan) check(reports *health.Patches, now time.Time) error {
	own := slices.DeleteFunc(slices.Clone(reports.Patches), func(x health.Patch) bool { return x.Gateway != l.gateway })
	if len(own) == 0 {
		return l.refuse(cli.Unavailable, l.gateway+" has reported no patch: it is off, has just started, or has none", "statnet status")
	}
	if slices.ContainsFunc(own, func(x health.Patch) bool { return !x.IsLive(now) }) {
		return l.refuse(cli.Unavailable, l.gateway+" is off or has sent no current report, so it may still record "+l.patch.Label()+" for another patient", "statnet status")
	}
	hers := stateOf(own, l.patient)
	if hers.HasOwnEntry() {
		return l.refuse(cli.Usage, fmt.Sprintf("%s has a patch of her own on %s, which a loan cannot override", l.patient, l.gateway),
			fmt.Sprintf("on %s: sudo statnet patch remove %s; then try again", l.gateway, l.patient), ErrNeedsOperator)
	}
	holders := slices.DeleteFunc(slices.Clone(reports.Patches), func(x health.Patch) bool { return x.Number != l.patch })
	switch {
	case len(holders) > 1:
		return l.refuse(cli.Usage, fmt.Sprintf("both %s and %s have that number", holders[0].Gateway, holders[1].Gateway),
			"on one of them: sudo statnet patch remove "+l.patch.Label()+"; then assign that patch under a new number", ErrNeedsOperator)
	case len(holders) == 0:
		return l.refuse(cli.Usage, l.gateway+" has no "+l.patch.Label(), chooseAnotherPatch)
	case holders[0].Gateway != l.gateway:
		return l.refuse(cli.Usage, fmt.Sprintf("it belongs to %s, not to %s", holders[0].Gateway, l.gateway), chooseAnotherPatch,
			&BusyPatchError{Number: l.patch, Gateway: holders[0].Gateway})
	case !holders[0].IsFreePatch() && holders[0].Patient != l.patient:
		return l.refuse(cli.Unavailable, fmt.Sprintf("%s still records it for %s", l.gateway, holders[0].Patient), "try again in a minute",
			&BusyPatchError{Number: l.patch, JustReturned: true})
	case holders[0].MadeUp && wearsRealPatch(hers):
		return l.refuse(cli.Usage, "it is synthetic, and "+l.patient+" wears a real patch", chooseAnotherPatch)
	}
	return nil
}

func (l loan) refuse(code cli.Code, cause, next string, wrapped ...error) error {
	return &cli.Error{Code: code, What: l.patch.String() + " cannot be lent", Cause: cli.Printable(cause), Next: next, Err: errors.Join(wrapped...)}
}

// stateOf returns what one gateway's report says about a patient, and the zero value if it lacks her.
func stateOf(report []health.Patch, patient string) health.PatchState {
	if i := slices.IndexFunc(report, func(x health.Patch) bool { return x.Patient == patient }); i >= 0 {
		return report[i].PatchState
	}
	return health.PatchState{}
}

func wearsRealPatch(s health.PatchState) bool { return s.Number != numbered.None && !s.MadeUp }

// loanCheck fetches the reports, and returns a function that applies [loan.check] to all loans of a change.
func (l *ledger) loanCheck(ctx context.Context) (func([]loan) error, error) {
	reports, err := l.reports(ctx)
	if err != nil {
		return nil, err
	}
	return func(loans []loan) error {
		for _, x := range loans {
			if err := x.check(reports, l.now()); err != nil {
				return err
			}
		}
		return nil
	}, nil
}

// awaitConfirmation returns nil once a current report shows a loan that is on the ledger.
func (l loan) awaitConfirmation(ctx context.Context, from *ledger) error {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	cause := "its reports do not show it"
	for {
		if reports, err := from.reports(ctx); err == nil {
			if reports.Confirms(l.gateway, l.patient, l.patch, from.now()) {
				return nil
			}
			own := slices.DeleteFunc(slices.Clone(reports.Patches), func(x health.Patch) bool { return x.Gateway != l.gateway })
			if why := stateOf(own, l.patient).Withheld; why != "" { // it may be about her former loan, so the wait goes on
				cause = cli.Printable(why)
			}
		}
		select {
		case <-ctx.Done():
			return &cli.Error{Code: cli.Unavailable, What: fmt.Sprintf("the loan is on the ledger, but %s has not confirmed it: do NOT put %s on %s yet", l.gateway, l.patch, l.patient),
				Cause: cause, Next: "statnet status --patches, or the same command again, which waits for " + l.gateway}
		case <-time.After(confirmPoll):
		}
	}
}

// confirmLoan waits for the gateway if the outcome has put a loan in force, or has found it so.
func (o *Outcome) confirmLoan(ctx context.Context, from *ledger) error {
	isInForce := o.Leaf != nil || o.Unchanged
	if o.loan == nil || !isInForce {
		return nil
	}
	if err := o.loan.awaitConfirmation(ctx, from); err != nil {
		return err
	}
	o.Next = append(without(o.Next, []string{o.loan.stepUntilConfirmed()}), o.loan.stepOnceConfirmed())
	return nil
}
