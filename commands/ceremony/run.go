package ceremony

import (
	"cmp"
	"context"
	"errors"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/zk/ceremony"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/contributor"
)

// coordinate runs or resumes the ceremony in dir on an operator's machine, or takes the test keys there,
// and activates the keys. Proofs begin since before now; 0 means with the next epoch.
func coordinate(ctx context.Context, n *node.Node, dir string, since time.Duration, progress func(string)) (leaf uint64, body *record.RosterBody, err error) {
	view := func(look func(*fsm.State)) error {
		return n.Read(ctx, func(f *chain.Follower) error { f.View(look); return nil })
	}
	var cluster *config.Cluster
	var writable bool
	if err := view(func(s *fsm.State) { cluster, writable = s.Cluster(), s.Has(fsm.TallyRecords) }); err != nil {
		return 0, nil, err
	}
	if !writable { // fail before the work
		return 0, nil, &cli.Error{Code: cli.Unavailable, What: "the ledger cannot accept new proof keys yet", Cause: chain.Updating, Next: "statnet status shows which verifiers to update"}
	}
	c := contributor.NewCoordinator(n, dir, progress)
	keys, err := c.TestKeys()
	if err == nil && keys == nil {
		printConsequences(progress, cluster, since)
		keys, err = c.Run(ctx, cluster)
	}
	switch {
	case errors.Is(err, contributor.ErrFolder):
		return 0, nil, cli.Usagef("statnet ceremony run NEW --config NODE.yaml", "%s: %v", dir, err)
	case errors.Is(err, ceremony.ErrTranscript):
		return 0, nil, verificationError(dir, err)
	case err != nil:
		return 0, nil, err
	}
	var refusal error
	err = view(func(s *fsm.State) {
		from := n.Clock.Now().Add(record.WindowGrain*time.Second - since).Unix()
		cluster = s.Cluster()
		body, refusal = keys.Activation(s, uint64(from)/record.WindowGrain*record.WindowGrain)
	})
	if err := cmp.Or(err, refusal); err != nil {
		return 0, nil, err
	}
	leaf, err = c.Activate(ctx, cluster, keys, body)
	return leaf, body, err
}

// printConsequences says what the keys will change, while the operator can still interrupt the ceremony.
func printConsequences(progress func(string), cluster *config.Cluster, since time.Duration) {
	progress("warning: earlier builds reject the keys of this ceremony; update every node before it ends, gateways and queriers too")
	if !cluster.Proofs.On() {
		progress("warning: data recorded more than " + config.Duration(since).String() + " before the ceremony ends can no longer be queried afterwards; see --since")
	}
}
