package health

import (
	"slices"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/strap"
)

// Obstacle says why no stock strap records a patient. [Patient.Cause] has it in words.
type Obstacle int

// The obstacles. Only a current report shows one, so a patient who is Unreported has none.
const (
	NoObstacle  Obstacle = iota // she is recorded, or her problem is one that any patch can have
	NoStrap                     // the policy lends her none, and she has no entry of her own
	InDoubt                     // the policy lends her two straps, or her strap to two patients
	Unconfirmed                 // her gateway does not follow the loan or the return yet; Patch.Strap is what it still records
	Withheld                    // her gateway refuses the loan; Patch.Withheld says why
	NotInStock                  // her gateway has no strap with that number
	NoBeatYet                   // no heartbeat has come since Patch.LentSince, which a restart of the gateway renews
)

// IsOverridden reports whether the patient's own entry records her, and not the strap that the policy lends her.
func (p Patient) IsOverridden() bool { return p.Strap != strap.None && p.Patch.HasOwnEntry() }

// Wears returns the stock strap that the patient must wear, or None if she has none or a patch of her own.
func (p Patient) Wears() strap.Number {
	if p.IsOverridden() {
		return strap.None
	}
	return p.Strap
}

// awaitsBeat reports whether a stock strap has sent no heartbeat since it was lent or its gateway started.
func (s PatchState) awaitsBeat() bool { return s.Strap != strap.None && !s.LastBeat.After(s.LentSince) }

// describeWait says that a strap has sent nothing yet. After a restart of the gateway, the age of the last
// heartbeat is what matters.
func (x Patch) describeWait(quiet string) string {
	if x.LastBeat.IsZero() {
		return "no heartbeat from " + x.Strap.String() + " yet (" + x.State + ")"
	}
	return "no heartbeat for " + quiet + ", and none from " + x.Strap.String() + " since it was lent or the gateway started (" + x.State + ")"
}

// checkLoan corrects a verdict, which rests on a report alone, by the strap that the policy lends the patient.
func (r Roster) checkLoan(x Patient, p *Patches) Patient {
	x.Strap = strap.WornBy(r.cluster, x.ID)
	if x.Condition == Unreported || x.Patch.HasOwnEntry() {
		return x
	}
	obstacle, cause := r.findObstacle(x, p)
	if obstacle == NoObstacle {
		return x
	}
	if x.Patch.Strap != strap.None {
		cause += "; " + x.Gateway + " still records " + x.Patch.Strap.String() + " for this patient"
	}
	if x.IsRecorded() { // the heartbeats may be those of another resident
		x.Condition = Unknown
	}
	x.Obstacle, x.Cause = obstacle, cli.Printable(cause)
	return x
}

// findObstacle returns NoObstacle unless the policy explains more than the patient's report does.
func (r Roster) findObstacle(x Patient, p *Patches) (o Obstacle, cause string) {
	if doubt := strap.Doubt(r.cluster, x.ID); doubt != "" {
		return InDoubt, doubt
	}
	if x.Strap == x.Patch.Strap && x.Obstacle != Withheld {
		return NoObstacle, ""
	}
	isInStock := slices.ContainsFunc(p.Patches, func(e Patch) bool { return e.Gateway == x.Gateway && e.Strap == x.Strap })
	switch {
	case x.Strap == strap.None:
		return Unconfirmed, "the return of the strap is not confirmed"
	case r.seesStock() && !isInStock:
		return NotInStock, x.Gateway + " has no " + x.Strap.String()
	case x.Obstacle == Withheld:
		return Withheld, x.Gateway + " does not record " + x.Strap.String() + ": " + x.Patch.Withheld
	}
	return Unconfirmed, "the loan of " + x.Strap.String() + " is not confirmed"
}

// seesStock reports whether the node's reports have every strap. Those of a querier have only her patients.
func (r Roster) seesStock() bool {
	return slices.ContainsFunc(r.cluster.Operators, func(o config.Operator) bool { return config.RoleOperator+"/"+o.ID == r.reader })
}
