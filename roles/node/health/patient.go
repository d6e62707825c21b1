package health

import (
	"fmt"
	"slices"
	"time"

	"statnet/internal/cli"
	"statnet/roles/node/numbered"
)

// Silence is how old a patient's last heartbeat or a gateway's last report may be before it is
// flagged. Gateways store heartbeats once a minute and report once a minute.
const Silence = 5 * time.Minute

// maxLead is how far a heartbeat may be ahead of the report that names it, because a patch has a clock of its own.
const maxLead = time.Minute

// Condition says whether a patient is recorded.
type Condition int

// The conditions of a patient. All but Recorded are problems.
const (
	Unknown    Condition = iota // her report has a state or a time that this build cannot interpret, or another patch than the policy
	Recorded                    // a current, verified report has a recent heartbeat
	Silent                      // her gateway gets no heartbeat from her
	Omitted                     // her gateway leaves her out of every result
	Unreported                  // there is no current, verified report about her
)

var conditionNames = []string{Unknown: "unknown", Recorded: "recorded", Silent: "silent", Omitted: "omitted", Unreported: "unreported"}

// MarshalText returns the name of the condition in JSON output.
func (c Condition) MarshalText() ([]byte, error) { return []byte(conditionNames[c]), nil }

// UnmarshalText reads the name of a condition. That of a later build is Unknown.
func (c *Condition) UnmarshalText(name []byte) error {
	*c = Condition(max(slices.Index(conditionNames, string(name)), 0))
	return nil
}

// Patient is the verdict on a patient whom the ledger assigns to a gateway.
type Patient struct {
	ID        string    `json:"patient"`
	Gateway   string    `json:"gateway"`
	Condition Condition `json:"condition"`
	Cause     string    `json:"cause,omitempty"` // unless she is recorded

	// Number is the numbered patch that the policy lends her, and None if that is in doubt. See also [Patient.Wears].
	Number   numbered.Patch `json:"strap,omitempty"`
	Obstacle Obstacle       `json:"-"`

	Patch   PatchState `json:"-"` // as last reported
	At      time.Time  `json:"-"` // of that report; zero if there is none
	Arrived time.Time  `json:"-"` // at this gateway; in the distant past if that is not known
}

// IsRecorded reports whether there is evidence that the patient is recorded.
func (p Patient) IsRecorded() bool { return p.Condition == Recorded }

// HasLowBattery reports whether a current report shows that her patch needs attention the same day.
func (p Patient) HasLowBattery() bool {
	return p.Condition != Unreported && p.Patch.Battery != nil && *p.Patch.Battery <= LowBattery
}

// String names a patient who is not recorded, with the cause.
func (p Patient) String() string {
	if p.Wears() != numbered.None {
		return fmt.Sprintf("%s: patient %s (%s): %s", p.Gateway, p.ID, p.Number, p.Cause)
	}
	return fmt.Sprintf("%s: patient %s: %s", p.Gateway, p.ID, p.Cause)
}

// judge returns the verdict on a patient at a gateway.
func (p *Patches) judge(id, gateway string, now time.Time) Patient {
	if i := slices.IndexFunc(p.Patches, func(x Patch) bool { return x.Patient == id && x.Gateway == gateway }); i >= 0 {
		return p.Patches[i].Judge(now)
	}
	out := Patient{ID: id, Gateway: gateway, Condition: Unreported, Cause: "no report has come from " + gateway}
	switch {
	case slices.ContainsFunc(p.Patches, func(x Patch) bool { return x.Gateway == gateway }):
		out.Cause = "the last report of " + gateway + " lacks a patient"
	case p.unverified[gateway] != nil:
		out.Cause = "the report of " + gateway + " cannot be decrypted or verified"
	}
	return out
}

// Judge returns the verdict on the patient of a verified report. It takes the gateway's word for the patch that is hers.
func (x Patch) Judge(now time.Time) Patient {
	condition, cause := x.condition(now)
	out := Patient{ID: x.Patient, Gateway: x.Gateway, Condition: condition, Number: x.Number, Patch: x.PatchState, At: x.At}
	switch {
	case condition != Silent:
	case x.Withheld != "":
		out.Obstacle, cause = Withheld, "the gateway withholds the loan: "+x.Withheld
	case x.Kind() == NoPatch:
		out.Obstacle = NoLoan
	case x.awaitsBeat() && !x.Kind().LosesData():
		out.Obstacle = NoBeatYet
	}
	out.Cause = cli.Printable(cause)
	return out
}

func (x Patch) condition(now time.Time) (c Condition, cause string) {
	quiet := max(now.Sub(x.LastBeat), x.At.Sub(x.LastBeat))
	hasStopped := !x.LastBeat.IsZero() && quiet > Silence
	switch kind := x.Kind(); {
	case kind == Offline:
		return Unreported, x.State
	case !isCurrent(x.At, now):
		return Unreported, describeAge(x, now)
	case kind == Uncommitted && !hasStopped: // her silence is the graver problem
		return Omitted, x.State
	case kind.RecordsNothing(), kind == Postponed:
		return Silent, x.State
	case x.awaitsBeat():
		return Silent, x.describeWait(formatAge(max(quiet, 0)))
	case x.LastBeat.IsZero():
		return Silent, "no heartbeat yet (" + x.State + ")"
	case hasStopped:
		return Silent, "no heartbeat for " + formatAge(quiet) + " (" + x.State + ")"
	case x.LastBeat.Sub(x.At) > maxLead:
		return Unknown, "the last heartbeat is dated in the future"
	case kind == Running, kind == Connected, kind == Ended, kind == Down: // a link may drop for less than Silence
		return Recorded, ""
	case kind == Idle, kind == Quarantined:
		return Silent, x.State
	}
	return Unknown, fmt.Sprintf("this statnet does not know the state %q", x.State)
}

// isCurrent reports whether a report is from about now. One from the future would otherwise stay current long after
// its gateway has stopped.
func isCurrent(at, now time.Time) bool { return now.Sub(at).Abs() <= Silence }

// describeAge says why a report is not current.
func describeAge(x Patch, now time.Time) string {
	if x.At.After(now) {
		return fmt.Sprintf("the report of %s is dated %s ahead of this machine's clock", x.Gateway, formatAge(x.At.Sub(now)))
	}
	return fmt.Sprintf("the last report of %s is %s old by this machine's clock", x.Gateway, formatAge(now.Sub(x.At)))
}
