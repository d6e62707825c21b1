package up

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/fleet"
)

// runChildren runs the ward's nodes as child processes until ctx is done. A node that fails does
// not stop the others, which tolerate its absence.
func runChildren(ctx context.Context, o options, w *ward, r *roster, c *console) error {
	f := &fleet.Fleet{Binary: o.binary, LogDir: filepath.Join(w.dir, nodeconfig.LogDir), Abort: o.abort}
	if os.Getenv("container") != "" && !cli.IsTerminal(c.err) { // its engine keeps the output, and it may have no program to read a file
		f.Echo = c.echo
	}
	if err := os.MkdirAll(f.LogDir, 0o700); err != nil {
		return err
	}
	var running sync.WaitGroup
	var starting startingNodes
	isLost := func(n localNode) bool { return n.command == config.RoleGateway && !exists(w.folder(n.id)) } // a restore lacks the gateways
	nodes, _ := r.split(slices.DeleteFunc(w.localNodes(), isLost))
	if len(nodes) == 1 {
		c.progress("starting 1 node, with its log in %s; Ctrl-C stops it", f.LogDir)
	} else {
		c.progress("starting %d nodes, with their logs in %s; Ctrl-C stops them", len(nodes), f.LogDir)
	}
	for _, n := range nodes {
		started := starting.add(n)
		listed, stop := context.WithCancel(ctx)
		running.Go(func() {
			if r.awaitRemoval(ctx, n) {
				c.print("%s has left the roster, and is stopped for good.", n.path)
				stop()
			}
		})
		running.Go(func() {
			defer stop()
			defer started()
			f.Supervise(listed, fleet.Service{
				Name: n.id, Args: []string{n.command, "--config", w.file(n.id)}, Ready: started,
				Ended: func(err error, pause time.Duration) {
					c.warn("%v\n  it starts again in %v", err, pause)
					started()
				},
			})
		})
	}
	running.Go(func() {
		if err := r.follow(ctx); err != nil {
			c.warn("the nodes keep running, but up no longer follows the roster: %v", err)
		}
	})
	stopShowing := c.showWait(ctx, func(ctx context.Context) string { return starting.describe(health.Of(ctx, r.operator)) })
	stopExplaining := starting.explainDelay(ctx, f.QuoteWarnings, c)
	starting.done.Wait()
	stopExplaining()
	stopShowing()
	announce(ctx, w, r, c)
	running.Wait()
	return nil
}
