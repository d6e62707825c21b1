package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"statnet/chain"
	"statnet/test/level"
)

// TestUpdate installs the new build machine by machine. Until three of four run it, the older
// builds go on. Then v4 is started with its older build by mistake, and is replaced.
// In the long form every order has its turn.
func TestUpdate(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	orders := [][]string{{"v3", "v1", "v4", "v2"}}
	if level.Long {
		orders = slices.Collect(permutations([]string{"v1", "v2", "v3", "v4"}))
	}
	for _, order := range orders {
		t.Run(strings.Join(order, " "), func(t *testing.T) {
			t.Parallel()
			u := newUpdating(t)
			u.start()
			u.install(order[0])
			index := u.write(order[2], 50)
			u.cosigned(index+1, order[1:]...) // by the older builds
			new := u.node(order[0])
			if _, err := new.Claim(t.Context(), new.replica.State.LastCut()); err == nil {
				t.Error("a verifier that waits reads its clock to others")
			}
			if _, err := new.Submit(t.Context(), u.audit("gateway/gw-1", 51)); !errors.Is(err, chain.ErrUnavailable) {
				t.Errorf("a verifier that waits takes a record: %v", err)
			}
			want := fmt.Sprintf("rules 5 begin when 3 of 4 verifiers know them; too old or not running: %s", strings.Join(slices.Sorted(slices.Values(order[1:])), ", "))
			u.eventually(want, func() bool { return new.Status().UpgradeWait == want })
			want = fmt.Sprintf("the network is being updated: too old or not running: %s", strings.Join(slices.Sorted(slices.Values(order[1:])), ", "))
			if _, err := new.Submit(t.Context(), u.audit("gateway/gw-1", 51)); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("who asks it hears %v, want %q", err, want)
			}
			u.install(order[1:]...)
			u.begun(u.ids...)
			u.oldBuildAgain()
			u.join("v4", 2) // which has GENESIS only, and lists of verifiers from before
			u.begun("v1", "v2", "v3", "v5")
		})
	}
}

// oldBuildAgain checks that an older build on a marked directory names the
// build that is needed and neither votes nor signs, at every start. The new
// build then continues.
func (u *updating) oldBuildAgain() {
	u.t.Helper()
	for range 2 {
		u.stop("v4")
		u.knows.Store("v4", false)
		u.start("v4")
		n := u.node("v4")
		if s := n.Status(); !strings.Contains(s.Diverged, errApproved.Error()) || s.Raft != raft.Shutdown.String() || n.signers != nil {
			u.t.Errorf("the older build runs: raft %s, diverged %q, signer %v", s.Raft, s.Diverged, n.signers)
		}
		if _, err := n.Claim(u.t.Context(), n.replica.State.LastCut()); err == nil {
			u.t.Error("the older build reads its clock to others")
		}
	}
	if _, err := u.repairIn(u.path("v4")); err == nil {
		u.t.Error("the older build repairs the directory")
	}
	u.install("v4")
	u.begun(u.ids...)
}

func permutations(ids []string) iter.Seq[[]string] {
	return func(yield func([]string) bool) {
		if len(ids) == 0 {
			yield(nil)
		}
		for i, id := range ids {
			for rest := range permutations(slices.Concat(ids[:i], ids[i+1:])) {
				if !yield(append([]string{id}, rest...)) {
					return
				}
			}
		}
	}
}

// TestOneSignedMore has v1 sign a CUT that v2 and v3 have applied but not
// signed. If v1 takes part in the upgrade, the ledger keeps the CUT. Otherwise
// the others drop it; v1 drops it too when it returns, and does not post a
// different one.
func TestOneSignedMore(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	for _, there := range []bool{true, false} {
		t.Run(fmt.Sprintf("v1 is there: %t", there), func(t *testing.T) {
			t.Parallel()
			u := newUpdating(t)
			take := u.cutBy("v1")
			size := u.alone("v1", take)
			u.takes("v2", false, take)
			u.takes("v3", false, take)
			cut := take(nil)
			if there {
				u.install("v1", "v2", "v3")
				u.begun("v1", "v2", "v3")
			} else {
				u.install("v2", "v3", "v4")
				u.begun("v2", "v3", "v4")
				u.install("v1")
				u.begun(u.ids...)
			}
			for _, id := range []string{"v1", "v2"} {
				if leaf, err := u.node(id).Leaf(size - 1); err != nil || bytes.Equal(leaf, cut) != there {
					t.Errorf("leaf %d of %s is v1's CUT: %t, %v; want %t", size-1, id, !there, err, there)
				}
			}
			if n := u.node("v1"); !there {
				c := cutOf(cut, "verifier/v1")
				if again, err := n.loadOrSealCut(t.Context(), c.Previous, clocksWait); err != nil || !bytes.Equal(again, cut) {
					t.Errorf("v1 would post another CUT after leaf %d than before: %v", c.Previous, err)
				}
			}
		})
	}
}
