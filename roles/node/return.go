package node

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/config"
	"statnet/roles/node/clock"
	"statnet/wire"
)

// errNoVerifier ends one attempt of [Node.readBeforeReturn].
var errNoVerifier = errors.New("no other verifier answers")

// readBeforeReturn reads the ledger for a verifier that starts from its backup file. The return
// must ask the present verifiers, and that file names only the founders.
func (n *Node) readBeforeReturn(ctx context.Context, j joining) error {
	file := n.pathOf(j.File)
	for attempt := 0; ; attempt++ {
		err := n.readOnce(ctx, j, attempt)
		if !errors.Is(err, errNoVerifier) {
			removeCopy(file)
			return err
		}
		if attempt%20 == 0 { // about once a minute
			n.Log.Warn("returning: stage 1 of 4 waits for every other verifier: none answers, or they have removed this one from the roster")
		}
	}
}

// readOnce is one attempt. After the first, it also reads from the verifiers that a server names,
// in case that all founders have left or moved.
func (n *Node) readOnce(ctx context.Context, j joining, attempt int) error {
	named := map[string]string{}
	if servers := n.Live().Servers; attempt > 0 {
		named = n.verifiersNamedBy(ctx, servers[attempt%len(servers)].ID)
	}
	d := wire.NewDialer(wire.DialerConfig{Credentials: n.Credentials, Addresses: named, Log: n.Log, LedgerProtocol: fsm.Version, Dial: n.Dial})
	defer d.Close()
	for _, path := range slices.Sorted(maps.Keys(named)) {
		n.moreSources = append(n.moreSources, d.Verifier(strings.TrimPrefix(path, config.RoleVerifier+"/")))
	}
	f, err := n.openOrReplace(ctx, n.pathOf(j.File))
	n.moreSources = nil
	if err != nil {
		return err
	}
	defer f.Close()
	n.seen.Store(nil)
	err = f.RunDuring(ctx, func(ctx context.Context) error {
		err := n.readToPresent(ctx, f)
		c := n.Live()
		isHopeless := attempt >= len(c.Servers) && !chain.AllowsReturn(c.N(), c.F(), c.Q()) // opening the verifier says so
		switch {
		case err != nil && !(isHopeless && errors.Is(err, errNoVerifier)):
			return err
		case n.CheckListed() == nil:
			return nil
		}
		return n.awaitEnrolment(ctx, f, j)
	})
	n.useUntilFollowed(f)
	return err
}

// readToPresent blocks until the running follower f has what the verifiers of its newest roster show.
func (n *Node) readToPresent(ctx context.Context, f *chain.Follower) error {
	for {
		var sizes []uint64
		before, fetched := f.Size(), f.Fetched()
		for _, text := range n.Verifiers.Checkpoints(ctx) {
			if cp, err := note.ParseUnverified(text); err == nil {
				sizes = append(sizes, cp.Size)
			}
		}
		if len(sizes) > 0 && HonestSize(sizes, n.Live().F()) <= before {
			return nil
		}
		pause := pollEvery
		if len(sizes) == 0 {
			pause = contactTimeout
		}
		if !clock.Sleep(ctx, pause) {
			return ctx.Err()
		}
		if len(sizes) == 0 && f.Fetched() == fetched {
			return errNoVerifier
		}
	}
}

// verifiersNamedBy returns the addresses of the other verifiers by path, as a server reports them.
// They need no trust, because a follower verifies what it reads.
func (n *Node) verifiersNamedBy(ctx context.Context, server string) map[string]string {
	ctx, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	status, err := n.Server(server).Status(ctx)
	if err != nil {
		n.Log.Debug("ask a server for the verifiers", "server", server, "err", err)
	}
	named := map[string]string{}
	for key, address := range status.Detail {
		path, _ := strings.CutPrefix(key, wire.MemberPrefix)
		if strings.HasPrefix(path, config.RoleVerifier+"/") && path != n.Config.Path() && len(named) < config.MaxVerifiers {
			named[path] = address
		}
	}
	return named
}

// Rosters returns the lists of verifiers that this node has read, oldest first, or nil if it has
// read no ledger.
func (n *Node) Rosters() (lists []fsm.Roster) {
	n.view(func(s *fsm.State) { lists = s.Rosters() })
	return lists
}
