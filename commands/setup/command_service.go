package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/spf13/cobra"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
)

// applyCommand is `statnet config apply`, which the package also runs at every update.
func applyCommand() *cobra.Command {
	file := filepath.Join(nodeconfig.SystemDir, "node.yaml")
	return &cobra.Command{
		Use: "apply", Short: "Adapt the gateway's service to radio.stack in node.yaml", Args: cobra.NoArgs,
		Long: `Reads ` + file + `. A gateway that uses raw HCI gets a systemd drop-in that grants it two capabilities
and keeps bluetoothd from running beside it. With radio.stack: kernel the drop-in is removed. Nothing is restarted.
install, restore, enroll and package updates do the same, so you need this command only after you change radio.stack.`,
		Example: "  sudo statnet config apply && sudo systemctl restart statnet-gateway",
		RunE: func(cmd *cobra.Command, _ []string) error {
			raw, err := systemService().apply(file)
			if errors.Is(err, fs.ErrPermission) {
				return cli.Usagef("sudo statnet config apply", "adapt the gateway's service: %v", err)
			} else if err != nil {
				return fmt.Errorf("adapt the gateway's service: %w", err)
			}
			state := "has no capabilities and runs beside bluetoothd\nnext: sudo systemctl restart statnet-gateway && sudo systemctl enable --now bluetooth"
			if raw {
				state = "may use raw HCI, by " + nodeconfig.RawHCIDropIn + "\nnext: sudo systemctl restart statnet-gateway"
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), "from its next start, statnet-gateway", state)
			return err
		},
	}
}

// unblockCommand is run as root by the gateway's unit, before the gateway starts.
func unblockCommand() *cobra.Command {
	return &cobra.Command{
		Use: "unblock-adapter FILE", Short: "Lift the rfkill soft block of the adapter that a gateway needs", Hidden: true,
		Args: cli.Exactly[*cobra.Command](1, "FILE", "statnet config unblock-adapter /etc/statnet/node.yaml"),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := config.ReadNode(args[0])
			if err != nil {
				return nodeconfig.Explain("read "+args[0], args[0], err)
			}
			adapter, err := unblockAdapter("/sys/class/bluetooth", n)
			if err != nil {
				return fmt.Errorf("unblock %s: %w", adapter, err)
			}
			if adapter != "" {
				_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s was soft-blocked (rfkill) and is now unblocked\n", adapter)
			}
			return err
		},
	}
}
