package intake

import (
	"errors"
	"log/slog"

	"statnet/config"
	"statnet/roles/node/nodeconfig"
)

// Check returns every error for which [New] would refuse the patches of n, and an error for each
// missing file.
func Check(n *config.Node) error {
	_, err := New(Config{Patches: n.Patches, Radio: n.Radio, MayLackStart: nodeconfig.IsResearchGateway(n.Dir), Log: slog.New(slog.DiscardHandler)})
	for _, p := range n.Patches {
		err = errors.Join(err, checkFileExists(p))
	}
	return err
}
