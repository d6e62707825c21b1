package node

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/host"
)

// A node that joined a running cluster stands in no cluster.yaml: the file is
// what GENESIS pins and never changes. The ledger says who takes part, so such a
// node reads it before it is anything.
//
//	key in cluster.yaml? ── yes ─▶ runs
//	        │ no
//	own copy of the ledger ──┐
//	verifiers, as a reader ──┴─▶ a ROSTER names this key? ── yes ─▶ runs
//	                                  │ no: wait, say so, ask again
//
// Verifiers let it in by TLS only once they have the ROSTER, so until then it
// reads nothing. What it reads is checked as by any reader: GENESIS is pinned,
// every list of verifiers is approved by the one before.
const (
	// listedWait is for what is more likely a slip than a change on its way: a
	// node that cluster.yaml lists, with another key.
	listedWait  = 10 * time.Second
	userWait    = 10 * time.Second // for a command that somebody waits for
	reportFirst = 3 * time.Second  // before the first line of a waiting process
	reportAgain = 10 * time.Second // between two
)

// NotListedError reports a node whose record key cluster.yaml does not list.
type NotListedError struct {
	Path string // "gateway/gw-9"
	Key  []byte // its record key
	File string // the secret key's
	Has  []byte // the key that is listed; nil for none
}

// Error implements error.
func (e *NotListedError) Error() string {
	if e.Has == nil {
		return "cluster.yaml does not list " + e.Path
	}
	return fmt.Sprintf("%s is not the record key that cluster.yaml lists for %s", e.File, e.Path)
}

// OpenEnrolled is Open, also for a node that is not in cluster.yaml, or not as it
// is now: it waits until the ledger has it. Limit 0 waits until ctx ends; after
// any other the error has exit code 4.
func OpenEnrolled(ctx context.Context, cfg *config.Node, cluster *config.Cluster, genesis []byte, log *slog.Logger, limit time.Duration) (*Node, error) {
	n, err := open(cfg, cluster, genesis, log)
	if err != nil {
		return nil, err
	}
	if err = n.Listed(); err == nil {
		return n, nil
	}
	var missing *NotListedError
	if errors.As(err, &missing) && cfg.Role == config.RoleServer && missing.Has != nil {
		return nil, errors.Join(err, n.Close()) // no ROSTER changes a server's key: a replacement has a new id
	}
	if missing == nil || missing.Has != nil {
		limit = min(cmp.Or(limit, listedWait), listedWait)
	}
	if err := n.join(ctx, limit); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

// join ends when the ledger has this node.
func (n *Node) join(ctx context.Context, limit time.Duration) error {
	if n.joinFromDisk() {
		return nil
	}
	f, err := n.follower("")
	if err != nil {
		return err
	}
	defer f.Close()
	ran, err := during(ctx, f, func(ctx context.Context) error { return n.await(ctx, f, limit) })
	if err := errors.Join(ran, err); err != nil {
		return err
	}
	n.useUntilFollowed(f)
	return nil
}

// await says, every while, what is missing.
func (n *Node) await(ctx context.Context, f *chain.Follower, limit time.Duration) error {
	began := time.Now()
	if limit == 0 {
		host.Serving() // an approval may take days
	}
	for wait := reportFirst; ; wait = reportAgain {
		if limit > 0 {
			wait = min(wait, max(limit-time.Since(began), 0))
		}
		look, cancel := context.WithTimeout(ctx, wait)
		err := f.Until(look, func(s *fsm.State) bool { return n.missing(s) == nil })
		cancel()
		if ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		var why error
		f.View(func(s *fsm.State) { why = n.missing(s) })
		if f.Checkpoint() == nil {
			why = fmt.Errorf("no verifier of cluster.yaml lets this node in, or none can be reached (%w)", why)
		}
		if limit > 0 && time.Since(began) >= limit {
			return n.notEnrolled(why)
		}
		n.Log.Warn("not enrolled yet, waiting", "node", n.Config.Path(), "record_key", hex.EncodeToString(n.Key.Public()), "why", why)
	}
}

// missing says what the ledger lacks for this node to take part, nil if nothing.
func (n *Node) missing(s *fsm.State) error {
	path := n.Config.Path()
	key, ok := s.RecordKey(path)
	if n.Config.Role == config.RoleVerifier && !ok {
		// A list that waits for its first checkpoint counts: it may need this node's
		// signature there.
		key, ok = keyIn(s.Rosters(), n.Config.ID)
	}
	switch {
	case !ok:
		return fmt.Errorf("no ROSTER names %s", path)
	case !bytes.Equal(key[:], n.Key.Public()):
		return fmt.Errorf("the roster has another record key for %s, %x…", path, key[:8])
	}
	return nil
}

func keyIn(lists []fsm.Roster, id string) (key [32]byte, ok bool) {
	for _, v := range lists[len(lists)-1].Verifiers {
		if v.ID == id {
			return v.RecordKey, true
		}
	}
	return key, false
}

// joinFromDisk looks into the own copy of the ledger: a whole cluster that lost
// its power must be able to start without anybody to ask. A copy that cannot be
// read is reported where it is opened for good.
func (n *Node) joinFromDisk() bool {
	file := n.ledgerFile()
	if _, err := os.Stat(file); err != nil {
		return false
	}
	f, err := n.follower(file)
	if err != nil {
		return false
	}
	defer f.Close()
	f.View(func(s *fsm.State) { err = n.missing(s) })
	if err != nil {
		return false
	}
	n.useUntilFollowed(f)
	return true
}

// useUntilFollowed keeps what was read until this node's own ledger has as much: a roster
// that it does not know yet decides whom it must let in and whom it dials.
func (n *Node) useUntilFollowed(f *chain.Follower) {
	var size uint64
	f.View(func(s *fsm.State) {
		size = s.Size()
		for _, r := range s.Rosters() {
			for _, v := range r.Verifiers {
				if n.entry == nil && v.ID == n.Config.ID && n.Config.Role == config.RoleVerifier {
					n.entry = &v
				}
			}
		}
	})
	n.seen.Store(&view{f, size})
	n.live.Store(nil) // f is about to be closed
	n.Clock.Follow(nil)
	n.Log.Info("enrolled by the ledger", "node", n.Config.Path(), "leaves", size)
}

// Entry is the entry with which a ROSTER let this verifier in; nil for one of
// cluster.yaml's.
func (n *Node) Entry() *record.GenesisVerifier { return n.entry }

func (n *Node) notEnrolled(why error) error {
	return &cli.Error{Code: cli.NotAuthorised, What: "not enrolled: " + n.Config.Path(), Cause: why.Error(), Err: why,
		Next: WhereLetIn(n.Config.Role) + ": sudo statnet roster approve " + n.Config.ID + " --yes"}
}

// WhereLetIn says where the request of a newcomer is approved: no operator admits a verifier,
// and none admits a server alone.
func WhereLetIn(role string) string {
	if role == config.RoleServer {
		return "on the operator's machine with the officers' keys, and on the surviving servers' machines, until enough have signed"
	}
	if role == config.RoleVerifier {
		return "on one verifier's machine after another, until enough have signed"
	}
	return "on the operator's machine"
}
