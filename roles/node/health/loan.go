package health

import (
	"slices"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/numbered"
)

// Obstacle says why no numbered patch records a patient. [Patient.Cause] has it in words.
type Obstacle int

// The obstacles. Only a current report shows one, so a patient who is Unreported has none.
const (
	NoObstacle  Obstacle = iota // she is recorded, or her problem is one that any patch can have
	NoLoan                      // the policy lends her none, and she has no entry of her own
	InDoubt                     // the policy lends her two patches, or her patch to two patients
	Unconfirmed                 // her gateway does not follow the loan or the return yet; Patch.Number is what it still records
	Withheld                    // her gateway refuses the loan; Patch.Withheld says why
	NotInStock                  // her gateway has no patch with that number
	NoBeatYet                   // no heartbeat has come since Patch.LentSince, which a restart of the gateway renews
)

// IsOverridden reports whether the patient's own entry records her, and not the patch that the policy lends her.
func (p Patient) IsOverridden() bool { return p.Number != numbered.None && p.Patch.HasOwnEntry() }

// Wears returns the numbered patch that the patient must wear, or None if she has none or a patch of her own.
func (p Patient) Wears() numbered.Patch {
	if p.IsOverridden() {
		return numbered.None
	}
	return p.Number
}

// awaitsBeat reports whether a numbered patch has sent no heartbeat since it was lent or its gateway started.
func (s PatchState) awaitsBeat() bool {
	return s.Number != numbered.None && !s.LastBeat.After(s.LentSince)
}

// describeWait says that a patch has sent nothing yet. After a restart of the gateway, the age of the last
// heartbeat is what matters.
func (x Patch) describeWait(quiet string) string {
	if x.LastBeat.IsZero() {
		return "no heartbeat from " + x.Number.String() + " yet (" + x.State + ")"
	}
	return "no heartbeat for " + quiet + ", and none from " + x.Number.String() + " since it was lent or the gateway started (" + x.State + ")"
}

// checkLoan corrects a verdict, which rests on a report alone, by the patch that the policy lends the patient.
func (r Roster) checkLoan(x Patient, p *Patches) Patient {
	x.Number = numbered.WornBy(r.cluster, x.ID)
	if x.Condition == Unreported || x.Patch.HasOwnEntry() {
		return x
	}
	obstacle, cause := r.findObstacle(x, p)
	if obstacle == NoObstacle {
		return x
	}
	if x.Patch.Number != numbered.None {
		cause += "; " + x.Gateway + " still records " + x.Patch.Number.String() + " for this patient"
	}
	if x.IsRecorded() { // the heartbeats may be those of another patient
		x.Condition = Unknown
	}
	x.Obstacle, x.Cause = obstacle, cli.Printable(cause)
	return x
}

// findObstacle returns NoObstacle unless the policy explains more than the patient's report does.
func (r Roster) findObstacle(x Patient, p *Patches) (o Obstacle, cause string) {
	if doubt := numbered.Doubt(r.cluster, x.ID); doubt != "" {
		return InDoubt, doubt
	}
	if x.Number == x.Patch.Number && x.Obstacle != Withheld {
		return NoObstacle, ""
	}
	isInStock := slices.ContainsFunc(p.Patches, func(e Patch) bool { return e.Gateway == x.Gateway && e.Number == x.Number })
	switch {
	case x.Number == numbered.None:
		return Unconfirmed, "the return of the patch is not confirmed"
	case r.seesStock() && !isInStock:
		return NotInStock, x.Gateway + " has no " + x.Number.String()
	case x.Obstacle == Withheld:
		return Withheld, x.Gateway + " does not record " + x.Number.String() + ": " + x.Patch.Withheld
	}
	return Unconfirmed, "the loan of " + x.Number.String() + " is not confirmed"
}

// seesStock reports whether the node's reports have every patch. Those of a querier have only her patients.
func (r Roster) seesStock() bool {
	return slices.ContainsFunc(r.cluster.Operators, func(o config.Operator) bool { return config.RoleOperator+"/"+o.ID == r.reader })
}
