package gateway

import (
	"context"
	"strings"
	"sync"
	"time"

	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/clock"
	"statnet/wire"
)

// A gateway calls the verifiers of a shared computer at an interval, and more often while a call fails. They hold after an
// outage until it has called, and an old copy of their disk must learn of it before it signs anything.
const (
	witnessEvery = 10 * time.Second
	witnessRetry = time.Second
)

// witness shows the verifiers of a shared computer this machine's time and its newest checkpoint, until ctx is done. They
// have no other way to notice a wrong clock or a restored disk.
func witness(ctx context.Context, n *node.Node, checkpoint func() []byte) error {
	var calls sync.WaitGroup
	for _, path := range n.Cluster.SharedComputer {
		id, isVerifier := strings.CutPrefix(path, config.RoleVerifier+"/")
		if isVerifier {
			calls.Go(func() { witnessTo(ctx, n, id, checkpoint) })
		}
	}
	calls.Wait()
	return ctx.Err()
}

func witnessTo(ctx context.Context, n *node.Node, id string, checkpoint func() []byte) {
	for pause := time.Duration(0); clock.Sleep(ctx, pause); {
		if _, listed := n.Live().Verifier(id); !listed { // it has been replaced
			return
		}
		pause = witnessEvery
		if n.Verifier(id).Witness(ctx, wire.Witness{Time: n.Clock.Machine(), Checkpoint: checkpoint()}) != nil { // the link reports an outage
			pause = witnessRetry
		}
	}
}
