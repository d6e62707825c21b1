package setup

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/internal/backup"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/internal/node/nodeconfig"
	"statnet/roles/gateway"
	"statnet/wire"
)

// wardWait bounds the wait for the ward's computer before a backup is written without it.
const wardWait = 10 * time.Second

// depositPlan is what a node's backup has to do with deposits.
type depositPlan struct {
	keyFile string // "" unless the backup creates a key
	key     backup.Secret
	note    string
}

const opensRecordings = "This file now opens the gateway's recordings, which it deposits in the ward's backup. Keep it apart from that backup and from the ward's computer.\n"

// planDeposits gives a gateway a deposit key if its ward has a backup folder. Otherwise the file opens no recordings, and
// never will.
func planDeposits(ctx context.Context, s *nodeconfig.Setup) depositPlan {
	if s.Node.Role != config.RoleGateway || len(s.Cluster.SharedComputer) == 0 || !s.Node.Renew.On() {
		return depositPlan{}
	}
	file := gateway.DepositKeyFile(s.Node)
	if _, err := os.Stat(file); err == nil {
		return depositPlan{note: opensRecordings}
	}
	const lacks = "note: this gateway's recordings are in no backup, because "
	switch held, err := askForDeposits(ctx, s); {
	case err != nil:
		return depositPlan{note: fmt.Sprintf(lacks+"the ward's computer cannot be asked (%v). Repeat this command once it can.\n", err)}
	case held.AreOff:
		return depositPlan{note: lacks + "the ward has no backup folder. Run sudo statnet up --backup-to DIR on its computer, and then this command again.\n"}
	case held.Series != 0:
		return depositPlan{note: lacks + "the ward has deposits under a key that this card lacks: see docs/troubleshooting.md.\n"}
	}
	return depositPlan{keyFile: file, key: backup.NewKey(), note: opensRecordings}
}

func askForDeposits(ctx context.Context, s *nodeconfig.Setup) (wire.Deposits, error) {
	ctx, cancel := context.WithTimeout(ctx, wardWait)
	defer cancel()
	n, err := node.OpenEnrolled(ctx, s.Node, s.Cluster, s.Genesis, slog.New(slog.DiscardHandler), wardWait)
	if err != nil {
		return wire.Deposits{}, err
	}
	defer n.Close()
	return n.Issuer().Deposits(ctx)
}

func (p depositPlan) newFiles() []backup.File {
	if p.keyFile == "" {
		return nil
	}
	return []backup.File{{Name: backup.DepositKeyFile, Secret: p.key}}
}

// begin puts a new key on the card, where the running gateway finds it. The backup must be written first, because deposits
// are of no use without it.
func (p depositPlan) begin() error {
	if p.keyFile == "" {
		return nil
	}
	return p.key.Save(p.keyFile)
}

// unfinishedRestore returns the gateway that is installed at a target, if it is the one in folder and still lacks its recordings.
func unfinishedRestore(folder string, to target) *config.Node {
	n, err := config.ReadNode(filepath.Join(to.dir, "node.yaml"))
	if err != nil || !gateway.AwaitsRestore(n) {
		return nil
	}
	installed, _ := os.ReadFile(gateway.DepositKeyFile(n))
	if brought, err := os.ReadFile(filepath.Join(folder, backup.DepositKeyFile)); err != nil || !bytes.Equal(installed, brought) {
		return nil
	}
	return n
}

// restoreData fetches the recordings of a gateway that has just been installed, and returns notes on what the node has lost.
func restoreData(ctx context.Context, flags *pflag.FlagSet, progress io.Writer, installed *config.Node, to target) (notes []string, err error) {
	notes = []string{describeLoss(installed.Role)}
	if _, err := os.Stat(filepath.Join(to.dir, backup.DepositKeyFile)); err != nil {
		return notes, nil
	}
	s, err := nodeconfig.LoadFile(filepath.Join(to.dir, "node.yaml"), flags, config.RoleGateway)
	if err != nil || !gateway.AwaitsRestore(s.Node) {
		return notes, err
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
	return restored.Notes(), nil
}

// explainUnreachable names the causes that an old backup adds to those of a new gateway.
func explainUnreachable(n *config.Node, err error) error {
	if cli.CodeOf(err) != cli.NotAuthorised {
		return nodeconfig.Explain("start "+n.Path(), n.File, err)
	}
	return &cli.Error{Code: cli.Unavailable, What: "fetch the deposits of " + n.Path() + ": the ward does not answer, or no longer lists it", Cause: err.Error(),
		Next: "sudo statnet doctor; if the ward has moved since this backup, put its ward_host into " + n.File + "; then repeat this"}
}
