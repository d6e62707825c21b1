package patch

import (
	"slices"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/health"
	"statnet/roles/node/numbered"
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

// stockPatch returns the patch for which the patient of an entry stands, or None if that is a patient.
func (g gatewayStates) stockPatch(patient string) numbered.Patch {
	if s := g.of(patient); s.Patient != "" && !s.Waits() { // she is admitted, and her pseudonym looks like a label
		return numbered.None
	}
	n, _ := numbered.FromLabel(patient)
	return n
}

// wearer returns the patient for whom the gateway records a numbered patch, or "".
func (g gatewayStates) wearer(n numbered.Patch) string {
	if n == numbered.None {
		return ""
	}
	return g.find(func(s health.PatchState) bool { return s.Number == n && !s.IsFreePatch() }).Patient
}

// isUnused reports whether a numbered patch records nobody, and no withheld loan can be about it.
func (g gatewayStates) isUnused(n numbered.Patch) bool {
	return g.of(n.Label()).Waits() && !slices.ContainsFunc(g, func(s health.PatchState) bool { return s.Withheld != "" })
}

// hasStock reports whether one of the entries is a numbered patch.
func (g gatewayStates) hasStock(patches []config.Patch) bool {
	return slices.ContainsFunc(patches, func(p config.Patch) bool { return g.stockPatch(p.Patient) != numbered.None })
}

// newID returns the id of a new entry. A numbered patch gets its label, so that logs and metrics name the number.
func (a *assignment) newID(patches []config.Patch) string {
	isTaken := slices.ContainsFunc(patches, func(p config.Patch) bool { return p.ID == a.patient })
	if a.states.stockPatch(a.patient) == numbered.None || isTaken {
		return config.UnusedPatchID(patches)
	}
	return a.patient
}

// refuseStockDevice returns the error for a device that is a numbered patch. Even a free one may be lent by its number at any time.
func (a *assignment) refuseStockDevice(other config.Patch, n numbered.Patch) error {
	cause := "staff hand it out by that number, so the heartbeats of its wearer could be stored as those of another patient"
	if wearer := a.states.wearer(n); wearer != "" {
		cause = wearer + " wears it"
	}
	return &cli.Error{Code: cli.Refused, What: "assign " + other.Address + " to " + a.patient + ": it is " + n.String() + " of the stock", Cause: cause,
		Next: "lend it on the page Ward, or with statnet patient admit --strap; to end its use as " + n.String() + ", take that number off it and repeat the command with --reassign"}
}

// checkReplacement refuses to give a numbered patch's number to another device while a patient may wear the former one.
func (a *assignment) checkReplacement() error {
	n := a.states.stockPatch(a.patient)
	if n == numbered.None || a.states.isUnused(n) {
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
		Next:  "give the new patch a number of its own, and swap on the page Ward; if that wearer has the new patch on, or there is none, repeat the command with --reassign"}
}

// checkNewNumber refuses to add a numbered patch whose number is lent already, as it is after the gateway's replacement or
// the removal of a broken patch. The operator who wears the patch for pairing would be recorded under the borrower's name.
func (a *assignment) checkNewNumber() error {
	n := a.states.stockPatch(a.patient)
	if n == numbered.None || a.reassign {
		return nil
	}
	borrower := a.states.find(func(s health.PatchState) bool { return s.Lacks(n) }).Patient
	if borrower == "" {
		return nil
	}
	return &cli.Error{Code: cli.Refused, What: "add " + n.String() + ": the policy lends that number to " + borrower,
		Cause: "the heartbeats from this patch would at once be stored as those of " + borrower,
		Next:  "if " + borrower + " has this patch on, repeat the command with --reassign; otherwise give it another number, and swap on the page Ward"}
}

// noteStock adds to a result what the assignment does to the stock and the loans that the gateway had before it.
func (a *assignment) noteStock(r *Assigned) {
	r.Number, r.takenPatch = a.states.stockPatch(a.patient), a.states.stockPatch(r.TakenFrom)
	r.formerWearer = a.states.wearer(r.takenPatch)
	if r.Number == numbered.None {
		r.Overrides, r.mayOverride = a.states.of(a.patient).Number, a.states.hasStock(a.node.Patches)
		return
	}
	r.DeletesSynthetic = !a.synthetic && a.states.of(a.states.wearer(r.Number)).MadeUp
}

// stockNotes returns the notes on a numbered patch that has been assigned.
func (r *Assigned) stockNotes() (notes []string) {
	if r.Replaced != "" {
		notes = append(notes, r.Replaced+" is no longer used; take the number off that patch")
	}
	if r.DeletesSynthetic {
		notes = append(notes, "the synthetic data of its wearer is deleted when this patch starts")
	}
	switch {
	case r.Wearer != "":
		return append(notes, "the policy lends "+r.Number.String()+" to "+r.Wearer+", so its heartbeats are stored as those of "+r.Wearer+"; nobody else may wear it")
	case r.State == stateStopped:
		notes = append(notes, "take the patch off before the gateway starts, because the policy may already lend "+r.Number.String()+" to a patient")
	}
	return append(notes, r.Number.String()+" is in the stock of "+r.Gateway+"; write the number on it, and lend it on the page Ward or with statnet patient admit --strap")
}

// loanNotes returns what an assignment to a patient has to do with numbered patches.
func (r *Assigned) loanNotes() (notes []string) {
	undo := "; to go back: sudo statnet patch remove " + r.Patient
	switch {
	case r.Overrides != numbered.None:
		notes = append(notes, "this entry overrides the loan of "+r.Overrides.String()+", which no longer records "+r.Patient+undo)
	case r.mayOverride:
		notes = append(notes, "this entry overrides any patch that the policy lends to "+r.Patient+undo)
	}
	isAdmitted := r.State != stateStopped && !r.waits()
	if n, err := numbered.Parse(r.Patient); err == nil && !isAdmitted {
		notes = append(notes, r.Patient+" counts as a patient; for a numbered patch: sudo statnet patch remove "+cli.QuotePath(r.Patient)+", then assign it as "+n.Label())
	}
	return notes
}

// describeTaken says who or what had the device before.
func (r *Assigned) describeTaken() string {
	switch {
	case r.formerWearer != "" && r.formerWearer != r.Patient:
		return r.takenPatch.String() + " has left the stock, and " + r.formerWearer + ", who wore it, is no longer recorded"
	case r.takenPatch != numbered.None:
		return r.takenPatch.String() + " has left the stock; take that number off it"
	}
	return r.TakenFrom + " had this patch and has none now"
}
