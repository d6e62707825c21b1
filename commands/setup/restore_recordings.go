package setup

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/gateway"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
)

// restoreData fetches the recordings of a gateway that has just been installed, and returns notes on what the node has lost.
func restoreData(ctx context.Context, flags *pflag.FlagSet, progress io.Writer, installed *config.Node, to target) (notes []string, err error) {
	notes = []string{describeLoss(installed)}
	if _, err := os.Stat(filepath.Join(to.dir, backup.DepositKeyFile)); err != nil {
		return notes, nil
	}
	s, err := nodeconfig.LoadFile(filepath.Join(to.dir, "node.yaml"), flags, config.RoleGateway)
	if err != nil {
		return nil, err
	}
	if !gateway.AwaitsRestore(s.Node) {
		return []string{"the recordings in " + gateway.StoreFile + " are kept as they are"}, nil
	}
	fmt.Fprintln(progress, "fetching the ledger and the recordings from the ward's computer")
	n, err := node.OpenEnrolled(ctx, s.Node, s.Cluster, s.Genesis, s.Log(), wardWait)
	if err != nil {
		return nil, explainUnreachable(s.Node, err)
	}
	defer n.Close()
	restored, err := gateway.Restore(ctx, n)
	if err != nil || restored.Deposits == 0 {
		return notes, err
	}
	removed, err := removeErased(installed, restored)
	return append(restored.Notes(), removed...), err
}

// removeErased removes the patches of erased patients, which an old file brings back unless a deposit has a newer list.
func removeErased(n *config.Node, restored gateway.Restored) (notes []string, err error) {
	if restored.Assignments != nil {
		return nil, nil
	}
	for _, patient := range restored.Erased {
		isListed := func(p config.Patch) bool { return p.Patient == patient }
		if !slices.ContainsFunc(n.Patches, isListed) {
			continue
		}
		if _, err := nodeconfig.RemovePatches(n.File, patient); err != nil {
			return nil, err
		}
		n.Patches = slices.DeleteFunc(n.Patches, isListed)
		notes = append(notes, "the patch of "+patient+" is removed again, because that patient is erased")
	}
	return notes, nil
}

// explainUnreachable names the causes that an old backup adds to those of a new gateway.
func explainUnreachable(n *config.Node, err error) error {
	if cli.CodeOf(err) != cli.NotAuthorised {
		return nodeconfig.Explain("start "+n.Path(), n.File, err)
	}
	return &cli.Error{Code: cli.Unavailable, What: "fetch the deposits of " + n.Path() + ": the ward does not answer, or no longer lists it", Cause: err.Error(),
		Next: "sudo statnet doctor; if the ward has moved since this backup, put its ward_host into " + n.File +
			`; if the gateway has been enrolled again, see "A gateway was enrolled again by mistake" in docs/troubleshooting.md; then repeat this`}
}
