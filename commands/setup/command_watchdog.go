package setup

import (
	"log/slog"

	"github.com/spf13/cobra"

	"statnet/ecg/ble/hcidev"
)

// WatchdogCommand returns the hidden `statnet watchdog`, which statnet-watchdog.service runs.
func WatchdogCommand() *cobra.Command {
	return &cobra.Command{
		Use: "watchdog", Short: "Reset Bluetooth controllers that hang", Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			hcidev.RunWatchdog(cmd.Context(), slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), nil)))
			return nil
		},
	}
}
