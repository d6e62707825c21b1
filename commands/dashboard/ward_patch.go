package dashboard

import (
	"cmp"
	"fmt"
	"time"

	"statnet/internal/node/health"
)

// describePatch returns the row of a patch as it was reported, without a verdict.
func describePatch(s health.PatchState, who person, now time.Time) patchView {
	v := patchView{Patient: cmp.Or(who.Name, s.Patient), Place: who.Place, Patch: s.Patch, Worn: s.State, Battery: "not reported", Last: "never"}
	if !s.LastBeat.IsZero() {
		v.Last = formatDayTime(s.LastBeat, now)
	}
	if s.Battery != nil {
		v.Battery, v.Charge = fmt.Sprintf("%d %%", *s.Battery), 0.25*float64(*s.Battery)
	}
	return v
}

// patchOf returns the row of a present patient.
func patchOf(x health.Patient, who person, now time.Time) patchView {
	v := describePatch(x.Patch, who, now)
	v.Patient, v.Worn, v.Icon = cmp.Or(who.Name, x.ID), describeState(x), "look"
	v.Low, v.Silent = x.HasLowBattery(), x.Condition == health.Silent
	if x.Patch.MadeUp {
		v.Worn += ", synthetic"
	}
	switch {
	case x.IsRecorded():
		v.Icon = "ok"
	case x.At.IsZero():
		v.Worn, v.Last = "no report", "unknown"
	case x.Condition == health.Unreported:
		v.Worn = "unknown since " + formatDayTime(x.At, now)
	}
	return v
}

// describeState returns the state of a patch, but does not call a silent one running, as its source is.
func describeState(x health.Patient) string {
	if x.Condition == health.Silent && x.Patch.Kind() == health.Running {
		return "no heartbeat"
	}
	return x.Patch.State
}

// needsOf returns the problems of a present patient. The lack of a report is a problem of her gateway.
func needsOf(x health.Patient, who person, now time.Time) (needs []need) {
	whom := nameWithPlace(x.ID, who)
	switch x.Condition {
	case health.Recorded, health.Unreported:
	case health.Silent:
		title := "No heartbeat from " + whom + " yet."
		if !x.Patch.LastBeat.IsZero() {
			title = "No heartbeat from " + whom + " since " + formatDayTime(x.Patch.LastBeat, now) + "."
		}
		advice := "Check the patient first, then that the patch is worn and near its gateway."
		if x.Patch.Kind() == health.NoPatch {
			advice = "For the operator, on gateway " + x.Gateway + ": sudo statnet patch assign " + x.ID + "."
		}
		needs = append(needs, need{title, "Patch status: " + cmp.Or(describeState(x), "unknown") + ". " + advice})
	case health.Omitted:
		needs = append(needs, need{"The heartbeats of " + whom + " are missing from results.", "Patch status: " + x.Cause + ". Tell the operator."})
	default:
		needs = append(needs, need{"It is unknown whether " + whom + " is recorded.", "Check the patient, and tell the operator: " + x.Cause + "."})
	}
	if x.HasLowBattery() {
		needs = append(needs, need{fmt.Sprintf("The patch of %s has %d %% of its battery left.", whom, *x.Patch.Battery), "Charge or change it today."})
	}
	return needs
}

func nameWithPlace(id string, who person) string {
	if who.Place == "" {
		return cmp.Or(who.Name, id)
	}
	return cmp.Or(who.Name, id) + " (" + who.Place + ")"
}
