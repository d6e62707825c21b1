package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"statnet/chain"
	"statnet/config"
	"statnet/internal/disk"
	"statnet/roles/node/clock"
)

// Nodes keep the copy of the ledger that their commands read, so a command fetches only what is new.
// One command at a time has the file open, and the others wait for it.

const (
	progressEvery = 10 * time.Second // between log lines while a command waits
	stallTimeout  = 5 * time.Minute  // without a new leaf, after which a command gives up
)

var errStalled = fmt.Errorf("no record has arrived for %s", stallTimeout)

// copyOpener opens a copy of the ledger, and may wait for it until its context is done.
type copyOpener func(context.Context) (*chain.Follower, error)

// openCopyForCommand opens the copy that [Node.Read] uses. It leaves ledger.db to the node's service or
// its queries, which could not start without it.
func (n *Node) openCopyForCommand(ctx context.Context) (*chain.Follower, error) {
	return n.openOrReplace(ctx, n.commandFile())
}

func (n *Node) commandFile() string {
	if n.commandCopy != "" {
		return n.commandCopy
	}
	if n.Config.Role == config.RoleOperator { // its services have files of their own
		return n.pathOf(LedgerFile)
	}
	return n.pathOf(CommandsFile)
}

// ShareCopyOf makes [Node.Read] use the copy of another node of the cluster. It is for a command that
// holds the keys of both, and would otherwise read the whole ledger once for each.
func (n *Node) ShareCopyOf(other *Node) { n.commandCopy = other.commandFile() }

// openRoleCopy opens the ledger.db of a gateway or a querier if that is free, and otherwise the copy for
// commands. A verifier's ledger.db is never used, because only Raft may extend it.
func (n *Node) openRoleCopy(ctx context.Context) (*chain.Follower, error) {
	if n.Config.Role == config.RoleGateway || n.Config.Role == config.RoleQuerier {
		if f, err := n.follower(n.pathOf(LedgerFile), true); err == nil {
			return f, nil
		}
	}
	return n.openCopyForCommand(ctx)
}

// openWithin waits at most limit for open. It then opens commands.db if that is free, or else a temporary copy.
func (n *Node) openWithin(ctx context.Context, limit time.Duration, open copyOpener) (*chain.Follower, error) {
	waiting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	f, err := open(waiting)
	if err == nil || ctx.Err() != nil {
		return f, err
	}
	if f, err := n.openAlone(n.pathOf(CommandsFile)); err == nil {
		return f, nil
	}
	return n.follower("", true)
}

// openOrReplace waits for a copy that only commands use. It opens a temporary one if the file cannot be used.
func (n *Node) openOrReplace(ctx context.Context, file string) (*chain.Follower, error) {
	f, err := n.openWhenFree(ctx, file)
	if err == nil || ctx.Err() != nil {
		return f, err
	}
	n.Log.Warn("cannot use the stored copy of the ledger; reading all records again", "err", err)
	return n.follower("", true)
}

// openStoredCopy opens the copy that [Node.ReadStored] uses. Only an operator waits for it, because
// on other nodes a running process may never release it.
func (n *Node) openStoredCopy(ctx context.Context) (*chain.Follower, error) {
	if n.Config.Role == config.RoleOperator {
		return n.openWhenFree(ctx, n.pathOf(LedgerFile))
	}
	return n.follower(n.pathOf(LedgerFile), true)
}

// openWhenFree opens a copy of the ledger as soon as no other command has it open.
func (n *Node) openWhenFree(ctx context.Context, file string) (*chain.Follower, error) {
	for reported := time.Now(); ; {
		f, err := n.openAlone(file)
		if !errors.Is(err, disk.ErrLocked) {
			return f, err
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if time.Since(reported) >= progressEvery {
			n.Log.Info("waiting for another statnet command that is reading the ledger", "file", file)
			reported = time.Now()
		}
	}
}

// openAlone opens a copy of the ledger unless another command has it open or is opening it. Opening begins
// with a check of the file under a shared lock, which takes seconds after some years. Without a lock of their
// own, several commands would check it in turn for ever, and none would get the exclusive lock that follows.
func (n *Node) openAlone(file string) (*chain.Follower, error) {
	defer keepOwnerOfNew(file + ".lock")()
	unlock, err := disk.Lock(file + ".lock")
	if err != nil {
		return nil, err
	}
	defer unlock()
	return n.follower(file, true)
}

// awaitStall returns errStalled once fetched has not grown for stallTimeout, and nil if ctx ends first.
func awaitStall(ctx context.Context, fetched func() uint64) error {
	last, idle := fetched(), time.Duration(0)
	for idle < stallTimeout {
		if !clock.Sleep(ctx, progressEvery) {
			return nil
		}
		now := fetched()
		if idle += progressEvery; now > last {
			last, idle = now, 0
		}
	}
	return errStalled
}
