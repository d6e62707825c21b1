package doctor

import (
	"context"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/node/health"
	"statnet/roles/gateway"
)

// checkPatients presents the verdict on each patient whom the running gateway holds or has a patch for.
func (d *Doctor) checkPatients(ctx context.Context) []Line {
	if d.Node.Role != config.RoleGateway {
		return nil
	}
	states, err := gateway.ReadPatches(ctx, d.Node.DataDir)
	if err != nil {
		return []Line{{Warn, "patients", "not judged: " + err.Error(), "start the gateway, and run doctor again"}}
	}
	if _, isConflict := d.clockConflict(ctx); isConflict { // by a clock that stood still, old heartbeats look recent
		return []Line{{Warn, "patients", "not recorded while the clocks differ", "see the check of the clock"}}
	}
	return d.describePatients(states, d.now())
}

func (d *Doctor) describePatients(states []health.PatchState, now time.Time) (lines []Line) {
	for _, s := range states {
		verdict, check := health.Patch{PatchState: s, Gateway: d.Node.ID, At: now}.Judge(now), "patch "+s.Patch
		var next string
		switch kind := s.Kind(); {
		case verdict.IsRecorded():
			continue
		case kind == health.Waiting:
			next = "statnet patient list on the operator's machine shows where its patient is; if the patient has left: sudo statnet patch remove PATIENT"
		case kind == health.FileFailed:
			next = "correct the patch's source in " + d.Node.File + " and reload the gateway; after a change to the file alone, restart it"
		case kind == health.NoPatch:
			check, next = "patient "+s.Patient, "sudo statnet patch assign "+s.Patient
		case verdict.Condition == health.Silent:
			next = "check the patient first, then that the patch is worn and near this gateway"
		default:
			next = "read the gateway's log, and see docs/troubleshooting.md"
		}
		lines = append(lines, Line{Warn, check, verdict.Cause, next})
	}
	if recorded := len(states) - len(lines); recorded > 0 {
		lines = append(lines, Line{OK, "patients", "recent heartbeats from " + cli.Count(recorded, "patient"), ""})
	}
	return lines
}
