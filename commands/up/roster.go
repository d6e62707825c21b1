package up

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/clock"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
)

const pollInterval = 250 * time.Millisecond // between requests for the verifiers' status

// roster follows the ledger as the ward's operator. The copy is stored, so up knows which nodes
// have been replaced before it starts any.
type roster struct {
	operator *node.Node
	ledger   *chain.Follower

	stopWatch func() // ends [watchHold]; may be called repeatedly
}

func openRoster(w *ward) (*roster, error) {
	file := w.operatorFile()
	operator, err := node.OpenFile(file)
	if err != nil {
		return nil, nodeconfig.Explain("open the ward's operator", file, err)
	}
	ledger, err := operator.FollowerIn(node.UpFile)
	if err != nil && os.Remove(filepath.Join(operator.Config.DataDir, node.UpFile)) == nil { // the verifiers have all of it
		ledger, err = operator.FollowerIn(node.UpFile)
	}
	if err != nil {
		return nil, errors.Join(operator.Explain(err), operator.Close())
	}
	return &roster{operator: operator, ledger: ledger, stopWatch: func() {}}, nil
}

func (r *roster) close() {
	_ = r.ledger.Close()
	_ = r.operator.Close()
}

// follow keeps the copy current until ctx is done or the ledger cannot be trusted.
func (r *roster) follow(ctx context.Context) error {
	if err := r.ledger.Run(ctx); err != nil && ctx.Err() == nil {
		return r.operator.Explain(err)
	}
	return nil
}

// cluster returns the roster and the policy as the copy has them.
func (r *roster) cluster() (c *config.Cluster) {
	r.ledger.View(func(s *fsm.State) { c = s.Cluster() })
	return c
}

// split returns the nodes that the roster lists, and the others.
func (r *roster) split(nodes []localNode) (listed, left []localNode) {
	r.ledger.View(func(s *fsm.State) {
		for _, n := range nodes {
			if lists(s, n) {
				listed = append(listed, n)
			} else {
				left = append(left, n)
			}
		}
	})
	return listed, left
}

func lists(s *fsm.State, n localNode) bool {
	return slices.ContainsFunc(s.Cluster().Members(), func(m config.Member) bool { return m.Path() == n.path })
}

// awaitRemoval reports whether n left the roster before ctx was done.
func (r *roster) awaitRemoval(ctx context.Context, n localNode) bool {
	return r.ledger.Until(ctx, func(s *fsm.State) bool { return !lists(s, n) }) == nil
}

// awaitReady returns once the verifiers have elected a leader and the ledger has a collective key.
func (r *roster) awaitReady(ctx context.Context, w *ward, c *console) error {
	defer r.stopWatch()
	if err := c.await(ctx, "the verifiers to elect a leader", func() error { return r.awaitLeader(ctx) }); err != nil {
		return err
	}
	if err := r.catchUp(ctx, c); err != nil {
		return err
	}
	if w.IsFounding() {
		if err := r.awaitQuorums(ctx, c); err != nil {
			return err
		}
	}
	r.ledger.View(func(s *fsm.State) {
		if !hasKey(s) {
			c.progress("the servers are generating the collective key")
		}
	})
	return c.await(ctx, "the collective key, which needs every server", func() error {
		if err := r.ledger.Until(ctx, hasKey); err != nil || !w.isRestored {
			return err
		}
		return r.awaitShares(ctx, c)
	})
}

func (r *roster) catchUp(ctx context.Context, c *console) error {
	defer c.showWait(ctx, func(context.Context) string { return describeReading(r.ledger.Progress()) })()
	return r.operator.MustCatchUp(ctx, r.ledger)
}

func (r *roster) awaitLeader(ctx context.Context) error {
	for !health.Of(ctx, r.operator).HasLeader() {
		if !clock.Sleep(ctx, pollInterval) {
			return ctx.Err()
		}
	}
	return nil
}

// holdGrace is the time in which a running gateway ends the hold of verifiers that have just started.
const holdGrace = 20 * time.Second

// awaitShares returns once every server has a share of the collective key, or when they cannot generate one: the verifiers
// hold, the proof keys are lost, or a server on another machine does not answer.
func (r *roster) awaitShares(ctx context.Context, c *console) error {
	for began, isFirst := time.Now(), true; ; isFirst = false {
		now := health.Of(ctx, r.operator)
		if _, holds := now.Holding(); holds && time.Since(began) > holdGrace {
			return nil
		}
		lacking := now.ServersWithoutShare()
		if _, needsCeremony := now.WithoutProofKeys(); needsCeremony || len(lacking) == 0 {
			return nil
		}
		if i := slices.IndexFunc(lacking, r.isAbsentElsewhere); i >= 0 {
			c.warn("no query is answered until %s has taken part in a new collective key\n  %s", lacking[i].Path, lacking[i].Remedy)
			return nil
		}
		if isFirst {
			c.progress("the servers are generating a new collective key")
		}
		if !clock.Sleep(ctx, pollInterval) {
			return ctx.Err()
		}
	}
}

func (r *roster) isAbsentElsewhere(n health.Node) bool {
	return n.IsUnreachable() && !slices.Contains(r.operator.Cluster.SharedComputer, n.Path)
}

func hasKey(s *fsm.State) bool {
	_, ok := s.CurrentKey()
	return ok
}
