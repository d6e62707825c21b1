package network

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"statnet/chain/consensus"
	"statnet/config"
	"statnet/lab/cheat/double"
	"statnet/roles/gateway"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/roles/server"
	"statnet/roles/verifier"
	"statnet/test/testkit"
)

// member is one node of the network, running or not.
type member struct {
	provision.Node
	log    *testkit.Log
	double any // of its next life; see Options

	mu      sync.Mutex
	running *running // nil if it does not run; guarded by mu
}

// running is one life of a member.
type running struct {
	cancel context.CancelFunc
	done   chan struct{}
	err    error // of Run; after done
	node   *node.Node
}

// open reads a node's files as its command does.
func (n *Net) open(ctx context.Context, m *member, patience time.Duration) (*node.Node, error) {
	cfg, err := config.ReadNode(m.File)
	if err != nil {
		return nil, err
	}
	cluster, err := config.ReadCluster(cfg.Cluster)
	if err != nil {
		return nil, err
	}
	return node.OpenEnrolled(ctx, cfg, cluster, n.written.Genesis, m.log.Logger(), patience)
}

// start opens and runs a node and returns when it is ready.
func (n *Net) start(ctx context.Context, m *member) error {
	opened, err := n.open(ctx, m, 0)
	if err != nil {
		return fmt.Errorf("open %s: %w", m.Path(), err)
	}
	ready := make(chan struct{})
	life, cancel := context.WithCancel(context.Background())
	r := &running{cancel: cancel, done: make(chan struct{}), node: opened}
	m.mu.Lock()
	m.running = r
	m.mu.Unlock()
	go func() {
		defer close(r.done)
		announce := sync.OnceFunc(func() { close(ready) })
		r.err = errors.Join(m.run(life, opened, announce), opened.Close())
		for errors.Is(r.err, consensus.ErrReturnAgain) { // as the verifier's command does
			if opened, r.err = n.open(life, m, 0); r.err == nil {
				r.err = errors.Join(m.run(life, opened, announce), opened.Close())
			}
		}
	}()
	select {
	case <-ready:
		return nil
	case <-r.done:
		return fmt.Errorf("%s ended before it was ready: %w", m.Path(), r.err)
	case <-ctx.Done():
		return fmt.Errorf("%s is not ready: %w", m.Path(), ctx.Err())
	}
}

// stop ends a node's life, if it lives, and waits.
func (m *member) stop() error {
	m.mu.Lock()
	r := m.running
	m.running = nil
	m.mu.Unlock()
	if r == nil {
		return nil
	}
	r.cancel()
	<-r.done
	return r.err
}

// run opens the role of a node, lets its double in, and runs it. A double of another role panics.
func (m *member) run(ctx context.Context, opened *node.Node, ready func()) error {
	if m.Role == config.RoleGateway {
		g, err := gateway.Open(opened)
		if err != nil {
			return err
		}
		if g.Ready = ready; m.double != nil {
			m.double.(func(*gateway.Gateway))(g)
		}
		return errors.Join(g.Run(ctx), g.Close())
	}
	api, err := net.Listen("tcp", opened.Config.Listen)
	if err != nil {
		return err
	}
	defer api.Close()
	if m.Role == config.RoleServer {
		return m.runServer(ctx, opened, api, ready)
	}
	raft, err := net.Listen("tcp", opened.Config.RaftListen)
	if err != nil {
		return err
	}
	var cheat double.Verifier
	if m.double != nil {
		cheat = m.double.(double.Verifier)
	}
	v, err := verifier.Open(opened, api, raft, cheat.Options...)
	if err != nil {
		return err
	}
	if v.Ready = ready; cheat.Opened != nil {
		cheat.Opened(v)
	}
	return v.Run(ctx)
}

func (m *member) runServer(ctx context.Context, opened *node.Node, api net.Listener, ready func()) error {
	vault, err := server.OpenVault(opened.Config.DataDir)
	if err != nil {
		return err
	}
	s, err := server.Open(opened, vault, api)
	if err != nil {
		return errors.Join(err, vault.Close())
	}
	if s.Ready = ready; m.double != nil {
		m.double.(func(*server.Server))(s)
	}
	return errors.Join(s.Run(ctx), s.Close(), vault.Close())
}
