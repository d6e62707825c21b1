package bench

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"statnet/config"
	"statnet/roles/gateway"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
)

// gatewaysPerProcess limits the gateways in a shared process, since each has
// about ten open files.
const gatewaysPerProcess = 250

// startsAtOnce limits the gateways that connect at the same time. The TLS
// handshakes of all would time out on shared cores, and then be repeated.
const startsAtOnce = 25

// Host runs the gateways [first, last) of the cluster in dir in this process
// until ctx ends. They share only memory: each has its own identity, keys,
// files and connections. Host calls ready once, when all are ready.
func Host(ctx context.Context, dir string, first, last int, log *slog.Logger, ready func()) error {
	cluster, err := config.ReadCluster(filepath.Join(dir, provision.ClusterFile))
	if err != nil {
		return err
	}
	genesis, err := os.ReadFile(filepath.Join(dir, provision.GenesisFile))
	if err != nil {
		return err
	}
	if first < 0 || first >= last || last > len(cluster.Gateways) {
		return fmt.Errorf("host gateways %d to %d: the cluster has %d", first, last, len(cluster.Gateways))
	}
	gateways := make([]*hosted, last-first)
	var g errgroup.Group
	g.SetLimit(runtime.NumCPU())
	for i := range gateways {
		g.Go(func() (err error) {
			gateways[i], err = openGateway(filepath.Join(dir, cluster.Gateways[first+i].ID, provision.NodeFile), cluster, genesis, log)
			return err
		})
	}
	err = g.Wait()
	defer func() {
		for _, g := range gateways {
			g.close()
		}
	}()
	if err != nil {
		return err
	}
	running, ctx := errgroup.WithContext(ctx)
	for some := range slices.Chunk(gateways, startsAtOnce) {
		for _, g := range some {
			running.Go(func() error { return g.Run(ctx) })
		}
		for _, g := range some {
			select {
			case <-g.ready:
			case <-ctx.Done():
				return running.Wait()
			}
		}
	}
	ready()
	return running.Wait()
}

// hosted is a gateway that runs in this process, with its node.
type hosted struct {
	*gateway.Gateway
	node  *node.Node
	ready chan struct{}
}

// openGateway opens a gateway as `statnet gateway` does. All gateways share
// cluster and only read it.
func openGateway(file string, cluster *config.Cluster, genesis []byte, log *slog.Logger) (*hosted, error) {
	cfg, err := config.ReadNode(file)
	if err != nil {
		return nil, err
	}
	n, err := node.Open(cfg, cluster, genesis, log.With("gateway", cfg.ID))
	if err != nil {
		return nil, err
	}
	g, err := gateway.Open(n)
	if err != nil {
		return nil, errors.Join(err, n.Close())
	}
	h := &hosted{Gateway: g, node: n, ready: make(chan struct{})}
	g.Ready = func() { close(h.ready) }
	return h, nil
}

func (h *hosted) close() {
	if h != nil { // nil if it was not opened
		_ = h.Gateway.Close()
		_ = h.node.Close()
	}
}
