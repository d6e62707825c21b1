package intake

import (
	"errors"
	"log/slog"

	"statnet/config"
)

// Check returns every error for which [New] would refuse the patches of n, and an error for each
// missing file. See [Config] for inResearchFolder.
func Check(n *config.Node, inResearchFolder bool) error {
	_, err := New(Config{Patches: n.Patches, Radio: n.Radio, InResearchFolder: inResearchFolder, Log: slog.New(slog.DiscardHandler)})
	for _, p := range n.Patches {
		err = errors.Join(err, checkFileExists(p))
	}
	return err
}
