package doctor

import (
	"context"

	"statnet/config"
	"statnet/roles/gateway"
)

// waitingPatches warns of the patches that the running gateway does not record because of the policy.
func (d *Doctor) waitingPatches(ctx context.Context) (lines []Line) {
	if d.Node.Role != config.RoleGateway {
		return nil
	}
	states, _ := gateway.ReadPatches(ctx, d.Node.DataDir) // a stopped gateway says nothing
	for _, s := range states {
		if s.Waits() {
			lines = append(lines, Line{Warn, "patch " + s.Patch, s.State,
				"statnet patient list on the operator's machine shows where its patient is; if she has left: sudo statnet patch remove PATIENT"})
		}
	}
	return lines
}
