// Package setup implements the commands that set up a cluster: init, install, backup, restore,
// config, version and the help topics. None of them runs a node.
//
//	init ──▶ roles/operator/provision ──▶ DIR/*/node.yaml
//	config validate|show|schema ──▶ config, roles/node/nodeconfig ──▶ a node's effective configuration
package setup

import (
	"github.com/spf13/cobra"
)

// Commands returns every command of this package.
func Commands() []*cobra.Command {
	return []*cobra.Command{initCommand(), installCommand(), backupCommand(), restoreCommand(), configCommand(), versionCommand(), exitCodes()}
}
