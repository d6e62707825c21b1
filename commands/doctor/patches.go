package doctor

import (
	"context"
	"slices"
	"strings"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/gateway"
	"statnet/roles/node/health"
	"statnet/roles/node/numbered"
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
	var stock []string
	for _, s := range states {
		if s.IsFreePatch() {
			stock = append(stock, s.Number.String())
			continue
		}
		verdict, check := health.Patch{PatchState: s, Gateway: d.Node.ID, At: now}.Judge(now), "patch "+s.Patch
		var next string
		switch kind := s.Kind(); {
		case verdict.IsRecorded():
			continue
		case verdict.Obstacle == health.Withheld:
			check, next = "patient "+s.Patient, "if this lasts, run statnet status on the operator's machine; to change the loan: "+d.lendRemedy(s.Patient)
		case verdict.Obstacle == health.NoLoan && d.hasStock():
			check, next = "patient "+s.Patient, "lend a patch: "+d.lendRemedy(s.Patient)
		case kind == health.Waiting:
			next = "statnet patient list on the operator's machine shows where its patient is; if the patient has left: sudo statnet patch remove PATIENT"
		case kind == health.FileFailed:
			next = "unless that line names another remedy, correct the patch's source in " + d.Node.File + " and reload the gateway; after a change to the file alone, restart it"
		case kind == health.NoPatch && d.hasStream(s.Patient):
			check, next = "patient "+s.Patient, "reload or restart the gateway, so that it reads her entry in "+d.Node.File
		case kind == health.NoPatch:
			check, next = "patient "+s.Patient, "sudo statnet patch assign "+s.Patient
		case verdict.Condition == health.Silent && d.hasStream(s.Patient):
			next = `check the patient first, then that her stream's writer runs and flushes each line, in the format of "Streams" in docs/reference/patches.md`
		case verdict.Condition == health.Silent:
			next = "check the patient first, then that the patch is worn and near this gateway"
		default:
			next = `read the gateway's log, and see "A patient is not recorded" in docs/troubleshooting.md`
		}
		lines = append(lines, Line{Warn, check, verdict.Cause, next})
	}
	if recorded := len(states) - len(stock) - len(lines); recorded > 0 {
		lines = append(lines, Line{OK, "patients", "recent heartbeats from " + cli.Count(recorded, "patient"), ""})
	}
	if stock != nil {
		lines = append(lines, Line{OK, "stock", "recorded for nobody: " + strings.Join(stock, ", "), ""})
	}
	return lines
}

func (d *Doctor) lendRemedy(patient string) string {
	return "the page Ward, or on the operator's machine statnet patient admit " + patient + " --gateway " + d.Node.ID + " --strap NUMBER"
}

func (d *Doctor) hasStock() bool { return slices.ContainsFunc(d.Node.Patches, isStock) }

func isStock(p config.Patch) bool {
	_, isLabel := numbered.FromLabel(p.Patient)
	return isLabel
}

// nameEntry returns the name by which reports know the entry of node.yaml with this id. That of a numbered patch is its label.
func (d *Doctor) nameEntry(id string) string {
	if i := slices.IndexFunc(d.Node.Patches, func(p config.Patch) bool { return p.ID == id && isStock(p) }); i >= 0 {
		return d.Node.Patches[i].Patient
	}
	return id
}
