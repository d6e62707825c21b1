package patch

import (
	"slices"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/health"
	"statnet/roles/node/strap"
)

// gatewayStates is what the running gateway reports, and nil while it is stopped. The commands have no
// other knowledge of the policy.
type gatewayStates []health.PatchState

// find returns the first state that matches, or the zero state.
func (g gatewayStates) find(matches func(health.PatchState) bool) health.PatchState {
	if i := slices.IndexFunc(g, matches); i >= 0 {
		return g[i]
	}
	return health.PatchState{}
}

func (g gatewayStates) of(patient string) health.PatchState {
	return g.find(func(s health.PatchState) bool { return s.Patient == patient })
}

// stockStrap returns the strap for which the patient of an entry stands, or None if that is a patient.
func (g gatewayStates) stockStrap(patient string) strap.Number {
	if s := g.of(patient); s.Patient != "" && !s.Waits() { // she is admitted, and her pseudonym looks like a label
		return strap.None
	}
	n, _ := strap.FromLabel(patient)
	return n
}

// wearer returns the patient for whom the gateway records a stock strap, or "".
func (g gatewayStates) wearer(n strap.Number) string {
	if n == strap.None {
		return ""
	}
	return g.find(func(s health.PatchState) bool { return s.Strap == n && !s.IsFreeStrap() }).Patient
}

// isUnused reports whether a stock strap records nobody, and no withheld loan can be about it.
func (g gatewayStates) isUnused(n strap.Number) bool {
	return g.of(n.Label()).Waits() && !slices.ContainsFunc(g, func(s health.PatchState) bool { return s.Withheld != "" })
}

// hasStock reports whether one of the entries is a stock strap.
func (g gatewayStates) hasStock(patches []config.Patch) bool {
	return slices.ContainsFunc(patches, func(p config.Patch) bool { return g.stockStrap(p.Patient) != strap.None })
}

// newID returns the id of a new entry. A stock strap gets its label, so that logs and metrics name the number.
func (a *assignment) newID(patches []config.Patch) string {
	isTaken := slices.ContainsFunc(patches, func(p config.Patch) bool { return p.ID == a.patient })
	if a.states.stockStrap(a.patient) == strap.None || isTaken {
		return config.UnusedPatchID(patches)
	}
	return a.patient
}

// refuseStockDevice returns the error for a device that is a stock strap. Even a free one may be lent by its number at any time.
func (a *assignment) refuseStockDevice(other config.Patch, n strap.Number) error {
	cause := "staff hand it out by that number, so the heartbeats of its wearer could be stored as those of another patient"
	if wearer := a.states.wearer(n); wearer != "" {
		cause = wearer + " wears it"
	}
	return &cli.Error{Code: cli.Refused, What: "assign " + other.Address + " to " + a.patient + ": it is " + n.String() + " of the stock", Cause: cause,
		Next: "lend it on the page Ward, or with statnet patient admit --strap; to end its use as " + n.String() + ", take that number off it and repeat the command with --reassign"}
}

// checkReplacement refuses to give a stock strap's number to another device while a patient may wear the former one.
func (a *assignment) checkReplacement() error {
	n := a.states.stockStrap(a.patient)
	if n == strap.None || a.states.isUnused(n) {
		return nil
	}
	if a.reassign || a.synthetic {
		return nil
	}
	what := "the gateway is stopped or withholds a loan, so a patient may wear it"
	if wearer := a.states.wearer(n); wearer != "" {
		what = wearer + " wears it"
	}
	return &cli.Error{Code: cli.Refused, What: "give " + n.String() + " another address: " + what,
		Cause: "the heartbeats from " + a.address.String() + " would be stored as those of the wearer of " + n.String(),
		Next:  "give the new strap a number of its own, and swap on the page Ward; if that wearer has the new strap on, or there is none, repeat the command with --reassign"}
}

// checkNewNumber refuses to add a stock strap whose number is lent already, as it is after the gateway's replacement or
// the removal of a broken strap. The operator who wears the strap for pairing would be recorded under the borrower's name.
func (a *assignment) checkNewNumber() error {
	n := a.states.stockStrap(a.patient)
	if n == strap.None || a.reassign {
		return nil
	}
	borrower := a.states.find(func(s health.PatchState) bool { return s.Withheld == health.WithheldAsMissing(n) }).Patient
	if borrower == "" {
		return nil
	}
	return &cli.Error{Code: cli.Refused, What: "add " + n.String() + ": the policy lends that number to " + borrower,
		Cause: "the heartbeats from this strap would at once be stored as those of " + borrower,
		Next:  "if " + borrower + " has this strap on, repeat the command with --reassign; otherwise give it another number, and swap on the page Ward"}
}

// noteStock adds to a result what the assignment does to the stock and the loans that the gateway had before it.
func (a *assignment) noteStock(r *Assigned) {
	r.Strap, r.takenStrap = a.states.stockStrap(a.patient), a.states.stockStrap(r.TakenFrom)
	r.formerWearer = a.states.wearer(r.takenStrap)
	if r.Strap == strap.None {
		r.Overrides, r.mayOverride = a.states.of(a.patient).Strap, a.states.hasStock(a.node.Patches)
		return
	}
	r.DeletesSynthetic = !a.synthetic && a.states.of(a.states.wearer(r.Strap)).MadeUp
}

// stockNotes returns the notes on a stock strap that has been assigned.
func (r *Assigned) stockNotes() (notes []string) {
	if r.Replaced != "" {
		notes = append(notes, r.Replaced+" is no longer used; take the number off that strap")
	}
	if r.DeletesSynthetic {
		notes = append(notes, "the synthetic data of its wearer is deleted when this strap starts")
	}
	switch {
	case r.Wearer != "":
		return append(notes, "the policy lends "+r.Strap.String()+" to "+r.Wearer+", so its heartbeats are stored as those of "+r.Wearer+"; nobody else may wear it")
	case r.State == stateStopped:
		notes = append(notes, "take the strap off before the gateway starts, because the policy may already lend "+r.Strap.String()+" to a patient")
	}
	return append(notes, r.Strap.String()+" is in the stock of "+r.Gateway+"; write the number on it, and lend it on the page Ward or with statnet patient admit --strap")
}

// loanNotes returns what an assignment to a patient has to do with stock straps.
func (r *Assigned) loanNotes() (notes []string) {
	undo := "; to go back: sudo statnet patch remove " + r.Patient
	switch {
	case r.Overrides != strap.None:
		notes = append(notes, "this entry overrides the loan of "+r.Overrides.String()+", which no longer records "+r.Patient+undo)
	case r.mayOverride:
		notes = append(notes, "this entry overrides any strap that the policy lends to "+r.Patient+undo)
	}
	isAdmitted := r.State != stateStopped && !r.waits()
	if n, err := strap.Parse(r.Patient); err == nil && !isAdmitted {
		notes = append(notes, r.Patient+" counts as a patient; for a stock strap: sudo statnet patch remove "+cli.QuotePath(r.Patient)+", then assign it as "+n.Label())
	}
	return notes
}

// describeTaken says who or what had the device before.
func (r *Assigned) describeTaken() string {
	switch {
	case r.formerWearer != "" && r.formerWearer != r.Patient:
		return r.takenStrap.String() + " has left the stock, and " + r.formerWearer + ", who wore it, is no longer recorded"
	case r.takenStrap != strap.None:
		return r.takenStrap.String() + " has left the stock; take that number off it"
	}
	return r.TakenFrom + " had this patch and has none now"
}
