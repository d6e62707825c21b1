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

// Reasons why a verifier is not ready for the upgrade, as the status shows
// them.
const (
	tooOld   = "too old"
	noAnswer = "no answer"
)

// probeLoop periodically finds out which verifiers are ready for the upgrade:
// those that complete this build's Raft handshake.
func (n *Node) probeLoop(ctx context.Context) error {
	for {
		unaware := map[string][]string{}
		for _, v := range n.replica.ActiveRoster().Verifiers {
			if why := n.probeVerifier(ctx, v); why != "" {
				unaware[why] = append(unaware[why], v.ID)
			}
		}
		n.upgrade.mu.Lock()
		n.upgrade.notReady = unaware
		n.upgrade.mu.Unlock()
		if !ledger.Wait(ctx, nil, time.After(probeEvery)) {
			return nil
		}
	}
}

func (n *Node) probeVerifier(ctx context.Context, v record.GenesisVerifier) (why string) {
	if v.ID == n.cfg.ID {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if conn, err := n.cfg.Dial(ctx, v.Raft); err == nil {
		_ = conn.Close() // the handshake is all that was needed
		return ""
	}
	if _, err := n.cfg.Peers.Root(ctx, v.ID, 1); err == nil {
		return tooOld
	}
	return noAnswer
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
	for _, why := range []string{tooOld, noAnswer} {
		if ids := n.notReady(why); ids != "" {
			text += "; " + why + ": " + ids
		}
	}
	return text
}

// errUpdating returns the error for calls that the node refuses while it awaits
// the upgrade.
func (n *Node) errUpdating() error {
	return fmt.Errorf("%w: %s", chain.ErrUnavailable, n.updatingText())
}

func (n *Node) updatingText() string {
	text, verb := chain.Updating, "runs"
	if old := n.notReady(tooOld); old != "" {
		if strings.Contains(old, ",") {
			verb = "run"
		}
		text += fmt.Sprintf(": %s %s an older build", old, verb)
	}
	return text
}

// notReady returns the comma-separated ids of the verifiers that are not ready
// for the reason why.
func (n *Node) notReady(why string) string {
	n.upgrade.mu.Lock()
	defer n.upgrade.mu.Unlock()
	return strings.Join(slices.Sorted(slices.Values(n.upgrade.notReady[why])), ", ")
}
