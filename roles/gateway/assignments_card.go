package gateway

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"statnet/config"
	"statnet/internal/disk"
	"statnet/roles/node/clock"
)

// AssignmentsFile has the [Assignments] that a gateway last put into an acknowledged deposit or a backup file. It is in
// the data directory, and in that backup file.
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

// follow returns a with the changes in a card's node.yaml, under the same revision. An outdated node.yaml contributes only
// its changes, until it agrees with the list.
func (a Assignments) follow(present []config.Patch) Assignments {
	next := Assignments{Patches: present, Revision: a.Revision, Draft: a.Draft, At: a.At}
	if areSamePatches(a.base(), a.Patches) {
		return next
	}
	if merged := rebasePatches(a.base(), present, a.Patches); !areSameButForIDs(merged, present) {
		next.Patches, next.IsOutdated, next.Installed = merged, true, present
	}
	return next
}

// revise returns the assignments for a deposit that follows a.
func (a Assignments) revise(present []config.Patch, c *clock.Clock) Assignments {
	next := a.follow(present)
	isDeposited := a.Revision != 0 && a.Draft == 0 && !a.IsUnconfirmed
	isChanged := !areSamePatches(a.Patches, next.Patches)
	if isChanged || !isDeposited {
		next.Revision, next.Draft = max(a.Revision+1, c.Ledger().Unix()), 0
	}
	if isChanged || !next.IsOutdated {
		next.At = c.Now()
	}
	return next
}

// AssignmentsForBackup returns the assignments in a gateway's node.yaml, with their revision. It works on a card that can no
// longer be written.
func AssignmentsForBackup(n *config.Node) Assignments {
	var last Assignments
	if stored, _ := readAssignments(n.DataDir); stored != nil {
		last = *stored
	}
	present := portablePatches(n)
	next := last.follow(present)
	if next.IsOutdated || last.IsUnconfirmed && HasDepositKey(n) { // a new file must not make an old list the newest
		return Assignments{Patches: present, At: last.At}
	}
	next.At = clock.Open(n.DataDir).Now()
	if last.compareRevision(Assignments{}) == 0 || last.IsUnconfirmed || !areSamePatches(last.Patches, present) {
		next.Draft++
		_ = next.save(n.DataDir)
	}
	return next
}

// assigned holds the patches by which a running gateway records.
type assigned struct {
	changed chan struct{} // capacity 1; asks for a deposit

	mu      sync.Mutex
	patches []config.Patch // as in [Assignments]; guarded by mu
	offered Assignments    // the last that were given to a deposit, or a later AssignmentsFile; guarded by mu
	isRead  bool           // the AssignmentsFile has been read; guarded by mu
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

// read takes over the AssignmentsFile in dir if that is later, because `statnet backup` and `restore` write it too. A damaged
// one counts as none. The caller holds mu.
func (a *assigned) read(dir string) {
	a.isRead = true
	if dir == "" {
		return
	}
	stored, _ := readAssignments(dir)
	if stored == nil || stored.compareRevision(a.offered) <= 0 {
		return
	}
	if a.offered.IsOutdated { // a restore does not change the patches of a running gateway
		stored.IsOutdated, stored.Installed = true, a.offered.Installed
	}
	a.offered = *stored
}

// hasOutdatedAssignments reports whether the gateway records by an older list than its deposits have.
func (g *Gateway) hasOutdatedAssignments() bool {
	a := g.assigned
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.isRead {
		a.read(g.Config.Dir)
	}
	return a.offered.IsOutdated && a.offered.follow(a.patches).IsOutdated
}

// isReplacedInDeposits reports whether node.yaml is outdated, and the newer list lacks one of its Bluetooth entries.
func (g *Gateway) isReplacedInDeposits(p config.Patch) bool {
	if !p.Radio() || !g.hasOutdatedAssignments() {
		return false
	}
	a := g.assigned
	a.mu.Lock()
	defer a.mu.Unlock()
	return !slices.ContainsFunc(a.offered.follow(a.patches).Patches, func(q config.Patch) bool { return q.Patient == p.Patient && isSameDevice(p, q) })
}

// depositAssignments calls upload with the newest assignments, and stores their revision if that succeeds. A failure to store
// it is only logged.
func (g *Gateway) depositAssignments(upload func(Assignments) error) error {
	a, dir := g.assigned, g.Config.Dir
	a.mu.Lock()
	a.read(dir)
	a.offered = a.offered.revise(a.patches, g.Config.Clock)
	offered := a.offered
	a.mu.Unlock()
	if err := upload(Assignments{Patches: offered.Patches, Revision: offered.Revision, At: offered.At}); err != nil || dir == "" {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if stored, _ := readAssignments(dir); stored != nil && !offered.supersedes(*stored) {
		return nil
	}
	if err := offered.save(dir); err != nil {
		g.Config.Log.Warn("cannot store the revision of the assignments", "err", err)
	}
	return nil
}

// supersedes reports whether an acknowledged list must replace the stored one. Uploads can end in any order.
func (a Assignments) supersedes(stored Assignments) bool {
	if order := a.compareRevision(stored); order != 0 {
		return order > 0
	}
	return stored.IsOutdated && !areSamePatches(a.base(), stored.base())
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
