package ward

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/roles/node/health"
	"statnet/roles/node/numbered"
	"statnet/roles/querier/report"
	"statnet/roles/querier/report/names"
)

// awayLimit is how long a link may be down before its resident has a problem of her own.
const awayLimit = 2 * time.Hour

// attentionOf returns how much a present resident needs the staff.
func attentionOf(x health.Patient, now time.Time) attention {
	switch kind := x.Patch.Kind(); {
	case x.IsRecorded() && x.HasLowBattery():
		return lowBattery
	case x.IsRecorded():
		return recorded
	case !hasFallenSilent(x, now):
		return notRecorded
	case isLinkUp(kind):
		return noHeartbeat
	case kind == health.Idle:
		return idle
	case isAway(x, now):
		return away
	}
	return notRecorded
}

func isLinkUp(k health.Kind) bool { return k == health.Running || k == health.Connected }

// hasFallenSilent reports whether heartbeats are missing for another reason than a change of strap.
func hasFallenSilent(x health.Patient, now time.Time) bool {
	switch {
	case x.Obstacle != health.NoBeatYet:
		return x.Condition == health.Silent && x.Obstacle == health.NoObstacle
	case hasBeatInStay(x): // also after a restart of her gateway
		return silenceOf(x, now) > health.Silence
	}
	hasConnected := isLinkUp(x.Patch.Kind()) || x.Patch.Kind() == health.Idle
	return hasConnected && x.At.Sub(x.Patch.LentSince) > health.Silence
}

// isAway reports whether a silent resident may only have left her room.
func isAway(x health.Patient, now time.Time) bool {
	return x.Patch.Kind() == health.Down && hasBeatInStay(x) && silenceOf(x, now) < awayLimit
}

// hasBeatInStay reports whether the last heartbeat is from her present stay at this gateway.
func hasBeatInStay(x health.Patient) bool { return x.Patch.LastBeat.After(x.Arrived) }

// silenceOf returns the age of the last heartbeat, by this computer's clock or the gateway's.
func silenceOf(x health.Patient, now time.Time) time.Duration {
	return max(now.Sub(x.Patch.LastBeat), x.At.Sub(x.Patch.LastBeat))
}

// nameStrap names a resident's strap as a notice does: "gw-1 strap 7".
func nameStrap(x health.Patient) string {
	if x.Wears() != numbered.None {
		return x.Gateway + " " + x.Wears().ForStaff()
	}
	return strings.TrimSpace(x.Gateway + " " + x.Patch.Patch)
}

// addAway adds one problem for all residents who are away, with a line for each. The longest absence comes first.
func (p *wardPage) addAway(all []health.Patient, known names.Persons, now time.Time) {
	if len(all) == 0 {
		return
	}
	slices.SortStableFunc(all, func(a, b health.Patient) int { return cmp.Compare(silenceOf(b, now), silenceOf(a, now)) })
	var lines []string
	for _, x := range all {
		who := known.Of(x.ID)
		whom := nameResident(x.ID, who)
		if who.Name == "" && who.Place != "" {
			whom = report.Capitalise(nameRoom(who.Place)) + " (" + x.ID + ")"
		}
		lines = append(lines, fmt.Sprintf("%s, %s, for %d min", whom, nameStrap(x), silenceOf(x, now)/time.Minute))
	}
	p.Needs = append(p.Needs, need{"No connection: check anyone who should be in her room.", strings.Join(lines, "\n")})
}
