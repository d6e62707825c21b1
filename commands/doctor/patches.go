package doctor

import (
	"context"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/gateway"
)

// checkWaitingPatches warns of the patches that the running gateway does not record because of the policy,
// or because their file was not read.
func (d *Doctor) checkWaitingPatches(ctx context.Context) (lines []Line) {
	if d.Node.Role != config.RoleGateway {
		return nil
	}
	states, _ := gateway.ReadPatches(ctx, d.Node.DataDir) // a stopped gateway reports nothing
	for _, s := range states {
		if s.Waits() {
			lines = append(lines, Line{Warn, "patch " + s.Patch, s.State,
				"statnet patient list on the operator's machine shows where its patient is; if the patient has left: sudo statnet patch remove PATIENT"})
		} else if s.SourceFailed() {
			lines = append(lines, Line{Warn, "patch " + s.Patch, cli.Printable(s.State),
				"correct the patch's source in " + d.Node.File + " and reload the gateway; after a change to the file alone, restart it"})
		}
	}
	return lines
}
