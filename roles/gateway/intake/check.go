package intake

import (
	"errors"
	"log/slog"

	"statnet/config"
)

// Check returns every error for which [New] would refuse the patches of n, and an error for each
// missing file. See [Config] for mayLackStart.
func Check(n *config.Node, mayLackStart bool) error {
	_, err := New(Config{Patches: n.Patches, Radio: n.Radio, MayLackStart: mayLackStart, Log: slog.New(slog.DiscardHandler)})
	for _, p := range n.Patches {
		err = errors.Join(err, checkFileExists(p))
	}
	return err
}
