package node

import (
	"context"
	"net"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"statnet/config"
	"statnet/internal/host"
	"statnet/internal/node/metrics"
	"statnet/internal/node/nodeconfig"
)

// maintenance is what a long-running node does beside its role:
//
//	certificate ─ renewed at 2/3 of its life     node.yaml ─ read again on SIGHUP
//	last good time ─ kept on disk                figures ─ shown on loopback
type maintenance struct {
	ctx    context.Context // of every goroutine below; ends in close
	cancel context.CancelFunc
	work   sync.WaitGroup

	renewal *renewal

	reloading sync.Mutex
	setup     *nodeconfig.Setup // in force, nil without a command line; guarded by reloading
	collect   func() []metrics.Sample
	hide      func() // ends the listener for OpenMetrics; guarded by reloading, then owned by close

	reloaded atomic.Int64 // Unix seconds of the configuration in force
	reloadOK atomic.Bool  // whether the newest node.yaml is the one in force
}

// Maintain begins all maintenance until Close; collect's figures and the node's own
// are served at NODE.yaml's `metrics`. A role calls it once, after it is open.
// Collect is called from many goroutines.
func (n *Node) Maintain(collect func() []metrics.Sample) error {
	c := &maintenance{collect: collect, renewal: n.newRenewal(), setup: n.setup, hide: func() {}}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.reloaded.Store(time.Now().Unix())
	c.reloadOK.Store(true)
	n.maintenance = c
	for _, err := range host.CheckProbes(n.Config.DataDir, n.Config.Role == config.RoleGateway) {
		n.Log.Warn("a check of this machine does not work", "err", err)
	}
	if n.Config.Metrics != "" {
		lis, err := metrics.Listen(n.Config.Metrics)
		if err != nil {
			return err
		}
		n.serveMetrics(lis)
	}
	c.work.Go(func() { c.renewal.run(c.ctx) })
	c.work.Go(func() { _ = n.Clock.Run(c.ctx, n.Log) }) // it ends with the ledger
	if c.setup != nil {
		hangup := make(chan os.Signal, 1)
		signal.Notify(hangup, syscall.SIGHUP)
		c.work.Go(func() { n.reloadOn(c.ctx, hangup) })
	}
	return nil
}

// reloadOn reads node.yaml again at every signal until ctx ends.
func (n *Node) reloadOn(ctx context.Context, hangup chan os.Signal) {
	defer signal.Stop(hangup)
	for {
		select {
		case <-hangup:
			_ = n.Reload() // it logs its error
		case <-ctx.Done():
			return
		}
	}
}

func (c *maintenance) close() {
	c.cancel()
	c.work.Wait()
	c.hide()
}

// serveMetrics shows the figures on lis from now on, and nowhere else.
func (n *Node) serveMetrics(lis net.Listener) {
	c := n.maintenance
	c.hide()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		collect := func() []metrics.Sample { return append(n.samples(), c.collect()...) }
		if err := metrics.Serve(ctx, lis, n.Config.Path(), collect, n.Log); err != nil {
			n.Log.Error("metrics are not served any more", "err", err)
		}
	}()
	c.hide = func() { cancel(); <-done }
	n.Log.Info("metrics", "url", "http://"+lis.Addr().String()+"/metrics")
}

// samples are the figures that every role has.
func (n *Node) samples() []metrics.Sample {
	return []metrics.Sample{
		{Name: "certificate_expires_seconds", Help: "when this node's certificate ends, Unix time", Value: float64(n.Credentials.Expires().Unix())},
		{Name: "certificate_renew_seconds", Help: "when it should be renewed, Unix time", Value: float64(n.Credentials.RenewAt().Unix())},
		{Name: "clock_offset_seconds", Help: "how far this machine's clock is known to be ahead of the cluster's time; negative if behind", Value: n.Clock.Offset().Seconds()},
		{Name: "config_loaded_seconds", Help: "when the configuration in force was read, Unix time", Value: float64(n.maintenance.reloaded.Load())},
		{Name: "config_ok", Help: "0 if node.yaml was found wrong on the last SIGHUP: the one before is in force", Value: metrics.Bool(n.maintenance.reloadOK.Load())},
	}
}
