package gateway

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/clock"
	"statnet/roles/node/nodeconfig"
	"statnet/store"
)

// AwaitsRestore reports whether a gateway has a deposit key and no store, or a snapshot for its store. It must then be
// restored first, because an empty store would reset its chains.
func AwaitsRestore(n *config.Node) bool {
	if HasSnapshot(n) {
		return AcceptsSnapshot(n)
	}
	return n.Role == config.RoleGateway && HasDepositKey(n) && LacksStore(n)
}

// maxBlankStore bounds the size of a store that has never held anything. Opening a larger one could take minutes.
const maxBlankStore = 1 << 20

// LacksStore reports whether a gateway's store is absent, has no bytes, or has never had a patient or made a deposit. Every
// command that opens a file without bytes makes such a store of it.
func LacksStore(n *config.Node) bool {
	file := filepath.Join(n.DataDir, StoreFile)
	info, err := os.Stat(file)
	switch {
	case err != nil:
		return errors.Is(err, fs.ErrNotExist)
	case info.Size() == 0:
		return true
	case info.Size() > maxBlankStore:
		return false
	}
	st, err := store.Open(file, store.Options{})
	if err != nil {
		return false
	}
	defer st.Close()
	patients, errPatients := st.Patients()
	hasDeposited, _, errState := HasDeposited(st)
	return errors.Join(errPatients, errState) == nil && len(patients) == 0 && !hasDeposited
}

// restoreAtStart does what a gateway's restore has left undone, or restores a lost store. It changes the assignments
// only if it [mayAdopt] them.
func restoreAtStart(ctx context.Context, n *node.Node, setup *nodeconfig.Setup) error {
	if os.Remove(filepath.Join(n.Config.DataDir, backup.NewGatewayFile)) == nil && !HasSnapshot(n.Config) && !AwaitsAssignments(n.Config) {
		return disk.SyncDir(n.Config.DataDir)
	}
	if AwaitsRestore(n.Config) {
		releaseLedger(n)
	} else if err := os.RemoveAll(filepath.Join(n.Config.DataDir, snapshotFile)); err != nil { // no erasure would reach it
		return err
	} else if !HasDepositKey(n.Config) {
		return nil
	}
	if AwaitsAssignments(n.Config) {
		var deposited *Assignments
		err := untilAnswered(ctx, n, func() (err error) {
			deposited, err = FetchAssignments(ctx, n)
			return err
		})
		if err != nil {
			return err
		}
		rereadPatches(n, setup)
		if mayAdopt(n.Config, deposited) {
			_, err = FinishAssignments(n.Config, deposited, true)
		} else {
			err = confirmAssignments(n.Config, deposited)
		}
		if err != nil {
			return err
		}
	}
	defer rereadPatches(n, setup)
	if !AwaitsRestore(n.Config) {
		return nil
	}
	return untilAnswered(ctx, n, func() error {
		if !AwaitsRestore(n.Config) { // `statnet restore` has been faster
			return nil
		}
		if err := fetchNewerAssignments(ctx, n); err != nil { // first, because no start looks at them once it has a store
			return err
		}
		rereadPatches(n, setup)
		r, err := Restore(ctx, n)
		if err == nil && r.IsDone() {
			logRestored(n, r)
		}
		return err
	})
}

// releaseLedger closes the copy of the ledger with which the node has joined. A restore, by this process or by a command, then
// extends that copy instead of fetching a second one.
func releaseLedger(n *node.Node) {
	if f, err := n.Follower(); err == nil { // [Open] reports a faulty file
		_ = f.Close()
	}
}

// fetchNewerAssignments keeps the list of the last deposit from being replaced by that of an old node.yaml.
func fetchNewerAssignments(ctx context.Context, n *node.Node) error {
	deposited, err := FetchAssignments(ctx, n)
	if deposited == nil {
		return err
	}
	isOutdated, err := keepAssignments(n.Config, *deposited)
	if isOutdated && err == nil && adoptAssignments(n.Config, deposited) {
		n.Log.Warn("node.yaml has got the newer assignments of the deposits", "patches", len(deposited.Patches))
	} else if isOutdated {
		n.Log.Error("node.yaml is an old copy: the deposits have newer assignments, so a patch may be recorded for its former wearer",
			"next", "stop the gateway, run sudo statnet restore FILE, and start it")
	}
	return err
}

// mayAdopt reports whether a starting gateway may write the list of its deposits into node.yaml. It must be one
// that statnet up runs, and no entry may be a Bluetooth patch, whose wearer the operator must check first.
func mayAdopt(n *config.Node, deposited *Assignments) bool {
	return deposited != nil && nodeconfig.IsResearchGateway(n.Dir) && !slices.ContainsFunc(deposited.Patches, config.Patch.Radio)
}

// adoptAssignments writes the list of the deposits into an older node.yaml, such as that of a machine's
// file, and reports whether it has.
func adoptAssignments(n *config.Node, deposited *Assignments) bool {
	own, err := assignmentsIn(n)
	if err != nil || own.At.After(deposited.At) || !mayAdopt(n, deposited) {
		return false
	}
	_, err = FinishAssignments(n, deposited, true)
	return err == nil
}

// rereadPatches takes over what `statnet restore` or `patch assign` has written while the gateway waited.
func rereadPatches(n *node.Node, setup *nodeconfig.Setup) {
	if next, err := setup.Again(); err == nil { // the reload after the start reports a faulty file
		n.Config.Patches = next.Node.Patches
	}
}

// untilAnswered repeats fetch while the holder of the deposits, or a quorum of verifiers, does not answer.
func untilAnswered(ctx context.Context, n *node.Node, fetch func() error) error {
	for said := ""; ; {
		err := fetch()
		if cli.CodeOf(err) != cli.Unavailable {
			return err
		}
		if e, ok := errors.AsType[*cli.Error](err); ok && said != e.What {
			said = e.What
			n.Log.Error("nothing is recorded until the restore is finished; it is tried again", "err", err, "next", e.Next)
		}
		if !clock.Sleep(ctx, depositPoll) {
			return ctx.Err()
		}
	}
}

// logRestored names the patients as the log always does.
func logRestored(n *node.Node, r Restored) {
	for i, id := range r.Departed {
		r.Departed[i] = member{id, record.PseudonymOf(n.Cluster.Name, id)}.logName()
	}
	n.Log.Warn("gateway.db is restored", "notes", r.Notes())
}
