package chain

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

const (
	knowEvery = 2 * time.Second // between two looks at who else waits
	knowCall  = time.Second
)

// Why a verifier does not wait for rules 5.
const (
	tooOld   = "too old"
	isSilent = "no answer"
)

// knowLoop finds out which verifiers know rules 5: those that speak the raft of this one.
func (n *Node) knowLoop(ctx context.Context) error {
	for {
		unaware := map[string][]string{}
		for _, v := range n.inForce().Verifiers {
			if why := n.know(ctx, v); why != "" {
				unaware[why] = append(unaware[why], v.ID)
			}
		}
		n.update.mu.Lock()
		n.update.unaware = unaware
		n.update.mu.Unlock()
		if !wait(ctx, nil, time.After(knowEvery)) {
			return nil
		}
	}
}

func (n *Node) know(ctx context.Context, v record.GenesisVerifier) (why string) {
	if v.ID == n.cfg.ID {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, knowCall)
	defer cancel()
	if conn, err := n.cfg.Dial(ctx, v.Raft); err == nil {
		_ = conn.Close() // the handshake said it
		return ""
	}
	if _, err := n.cfg.Peers.Root(ctx, v.ID, 1); err == nil {
		return tooOld
	}
	return isSilent
}

// progress says, for status pages, what a verifier waits for.
func (n *Node) progress() string {
	list, newest := n.inForce(), n.newestList()
	if newest.From == fsm.Pending {
		return fmt.Sprintf("rules %d begin when the verifiers of leaf %d have taken over: until then start the older build", fsm.TallyRules, newest.Leaf)
	}
	text := fmt.Sprintf("rules %d begin when %d of %d verifiers know them", fsm.TallyRules, list.Q, len(list.Verifiers))
	for _, why := range []string{tooOld, isSilent} {
		if ids := n.unaware(why); ids != "" {
			text += "; " + why + ": " + ids
		}
	}
	return text
}

// errUpdating is what it tells those whom it does not serve meanwhile.
func (n *Node) errUpdating() error { return fmt.Errorf("%w: %s", ErrUnavailable, n.updating()) }

// Updating begins what a verifier that waits tells everybody. The query and status commands of
// released builds match it, so it must not change.
const Updating = "the network is being updated"

func (n *Node) updating() string {
	text, verb := Updating, "runs"
	if old := n.unaware(tooOld); old != "" {
		if strings.Contains(old, ",") {
			verb = "run"
		}
		text += fmt.Sprintf(": %s %s an older build", old, verb)
	}
	return text
}

// unaware lists the verifiers that do not wait for a reason.
func (n *Node) unaware(why string) string {
	n.update.mu.Lock()
	defer n.update.mu.Unlock()
	return strings.Join(slices.Sorted(slices.Values(n.update.unaware[why])), ", ")
}
