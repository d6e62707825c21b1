package gateway

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"statnet/config"
	"statnet/internal/disk"
	"statnet/internal/node/clock"
)

// AssignmentsFile has the [Assignments] that a gateway last put into a deposit or a backup file. It is in the data
// directory, and in that backup file.
const AssignmentsFile = "assignments.json"

// readAssignments returns the content of the AssignmentsFile in dir, or nil if there is none.
func readAssignments(dir string) (*Assignments, error) {
	file := filepath.Join(dir, AssignmentsFile)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	a, err := decodeAssignments(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return a, nil
}

// save writes the AssignmentsFile in dir.
func (a Assignments) save(dir string) error {
	text, err := a.Encode()
	if err != nil {
		return err
	}
	file := filepath.Join(dir, AssignmentsFile)
	if err := disk.WriteFile(file, text); err != nil {
		return err
	}
	return disk.LikeFolder(file)
}

// revise returns the assignments that follow a, and reports whether they have a new revision.
func (a Assignments) revise(patches []config.Patch, c *clock.Clock) (next Assignments, isNew bool) {
	next = Assignments{Patches: patches, Revision: a.Revision, At: c.Now()}
	if isNew = a.Revision == 0 || a.IsUnconfirmed || !areSamePatches(a.Patches, patches); isNew {
		next.Revision = max(a.Revision+1, c.Ledger().Unix())
	}
	return next, isNew
}

// AssignmentsForBackup returns the assignments in a gateway's node.yaml, with their revision. It works on a card that can no
// longer be written.
func AssignmentsForBackup(n *config.Node) Assignments {
	var last Assignments
	if stored, _ := readAssignments(n.DataDir); stored != nil {
		last = *stored
	}
	if last.IsUnconfirmed && HasDepositKey(n) { // a new file must not make an old list the newest
		return Assignments{Patches: portablePatches(n), At: last.At}
	}
	next, isNew := last.revise(portablePatches(n), clock.Open(n.DataDir))
	if isNew {
		_ = next.save(n.DataDir)
	}
	return next
}

// assigned holds the patches by which a running gateway records.
type assigned struct {
	changed chan struct{} // capacity 1; asks for a deposit

	mu        sync.Mutex
	patches   []config.Patch // as in [Assignments]; guarded by mu
	deposited Assignments    // the last that were given to a deposit; guarded by mu
}

func newAssigned(patches []config.Patch) *assigned {
	return &assigned{changed: make(chan struct{}, 1), patches: patches}
}

// set replaces the patches, and asks for a deposit if they have changed.
func (a *assigned) set(patches []config.Patch) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if areSamePatches(a.patches, patches) {
		return
	}
	a.patches = patches
	select {
	case a.changed <- struct{}{}:
	default:
	}
}

// assignmentsForDeposit returns the present assignments. A failure to store their revision does not stop the deposit.
func (g *Gateway) assignmentsForDeposit() Assignments {
	a, dir := g.assigned, g.Config.Dir
	a.mu.Lock()
	defer a.mu.Unlock()
	if dir == "" {
		a.deposited, _ = a.deposited.revise(a.patches, g.Config.Clock)
		return a.deposited
	}
	stored, _ := readAssignments(dir) // `statnet backup` writes it too; a damaged one is replaced
	if stored != nil && stored.Revision >= a.deposited.Revision {
		a.deposited = *stored
	}
	a.deposited, _ = a.deposited.revise(a.patches, g.Config.Clock)
	if stored == nil || stored.Revision != a.deposited.Revision {
		if err := a.deposited.save(dir); err != nil {
			g.Config.Log.Warn("cannot store the revision of the assignments", "err", err)
		}
	}
	return a.deposited
}

// followAssignments makes a deposit after each change of the assignments. If that fails, followChanges repeats it.
func (d *depositor) followAssignments(ctx context.Context) error {
	for {
		select {
		case <-d.g.assigned.changed:
			_ = d.depositChanges(ctx, noSample)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
