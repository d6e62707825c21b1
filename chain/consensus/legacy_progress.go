package consensus

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/record"
)

const (
	probeEvery   = 2 * time.Second // between two rounds of probing the other verifiers
	probeTimeout = time.Second
)

// probeLoop periodically finds out which verifiers are ready for the upgrade:
// those that complete this build's Raft handshake.
func (n *Node) probeLoop(ctx context.Context) error {
	for {
		var notReady []string
		for _, v := range n.replica.ActiveRoster().Verifiers {
			if !n.isReady(ctx, v) {
				notReady = append(notReady, v.ID)
			}
		}
		n.upgrade.mu.Lock()
		n.upgrade.notReady = notReady
		n.upgrade.mu.Unlock()
		if !ledger.Wait(ctx, nil, time.After(probeEvery)) {
			return nil
		}
	}
}

func (n *Node) isReady(ctx context.Context, v record.GenesisVerifier) bool {
	if v.ID == n.cfg.ID {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	conn, err := n.cfg.Dial(ctx, v.Raft)
	if err == nil {
		_ = conn.Close() // the handshake is all that was needed
	}
	return err == nil
}

// reportUpgrade adds to the status of a running node what a pending upgrade
// waits for.
func (n *Node) reportUpgrade(s *Status) {
	if n.upgrade.pending && s.Raft != raft.Shutdown.String() {
		s.Raft, s.Leader = "Waiting", "" // this Raft only decides the upgrade, so the ledger has no leader
		s.UpgradeWait, s.Updating = n.upgradeProgress(), n.updatingText()
	}
}

// upgradeProgress describes what the upgrade is waiting for, for status pages.
func (n *Node) upgradeProgress() string {
	list, newest := n.replica.ActiveRoster(), n.replica.NewestRoster()
	if newest.From == fsm.Pending {
		return fmt.Sprintf("rules %d begin when the verifiers of leaf %d have taken over: until then start the older build", fsm.TallyVersion, newest.Leaf)
	}
	text := fmt.Sprintf("rules %d begin when %d of %d verifiers know them", fsm.TallyVersion, list.Q, len(list.Verifiers))
	return text + n.describeNotReady("; ")
}

// errUpdating returns the error for calls that the node refuses while it awaits
// the upgrade.
func (n *Node) errUpdating() error {
	return fmt.Errorf("%w: %s", chain.ErrUnavailable, n.updatingText())
}

func (n *Node) updatingText() string { return chain.Updating + n.describeNotReady(": ") }

// describeNotReady returns the separator and a clause that names the verifiers that are not ready,
// or "" if all are.
func (n *Node) describeNotReady(separator string) string {
	n.upgrade.mu.Lock()
	defer n.upgrade.mu.Unlock()
	if len(n.upgrade.notReady) == 0 {
		return ""
	}
	return separator + "too old or not running: " + strings.Join(slices.Sorted(slices.Values(n.upgrade.notReady)), ", ")
}
