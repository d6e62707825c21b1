package intake

import (
	"errors"
	"log/slog"

	"statnet/config"
	"statnet/roles/node/filesource"
)

// Check returns every error for which [New] would refuse the patches of n, and an error for each
// missing recording and unsafe stream. See [Config] for inResearchFolder.
func Check(n *config.Node, inResearchFolder bool) error {
	_, err := New(Config{Patches: n.Patches, Radio: n.Radio, InResearchFolder: inResearchFolder, Log: slog.New(slog.DiscardHandler)})
	for _, p := range n.Patches {
		err = errors.Join(err, checkFileExists(p))
		if !p.Source.IsStream() {
			continue
		}
		if fault := filesource.CheckStream(p, n.Patches); fault != nil {
			err = errors.Join(err, &SourceError{Patch: p.ID, Reason: p.Source.File + ": " + fault.Error()})
		}
	}
	return err
}
