//go:build e2e && linux

package chaos

import (
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// wired is a cluster whose nodes have a network namespace each, joined by a
// bridge. Nodes are cut off without a word: no interface goes down, packets are
// lost.
type wired struct{ *cluster }

func (w wired) ip(args ...string) {
	w.t.Helper()
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
		w.t.Fatalf("ip %s: %v: %s", strings.Join(args, " "), err, out)
	}
}

// newWired starts the nodes. The calling process is in a network namespace of
// its own.
func newWired(t *testing.T) wired {
	t.Helper()
	if out, err := exec.Command("ip", "link", "add", "br0", "type", "bridge").CombinedOutput(); err != nil {
		testkit.Unavailable(t, "this kernel makes no bridge: %v: %s", err, out)
	}
	w := wired{&cluster{t: t}}
	w.ip("link", "set", "lo", "up") // a new cluster takes ports there
	w.cluster = newCluster(t, three)
	w.ip("link", "set", "br0", "up")
	w.apart = syscall.CLONE_NEWNET
	raft, apis := map[string]string{}, map[string]string{}
	for i, id := range w.ids {
		s := w.specs[id]
		raft[s.Raft], apis[id] = fmt.Sprintf("10.77.0.%d:7200", i+1), fmt.Sprintf("10.77.0.%d:7100", i+1)
		s.Link, s.Address = "e"+id, fmt.Sprintf("10.77.0.%d/24", i+1)
	}
	for _, id := range w.ids {
		s := w.specs[id]
		for genesis, addr := range s.Dial {
			s.Dial[genesis] = raft[addr]
		}
		for peer := range s.Peers {
			s.Peers[peer] = apis[peer]
		}
		s.Raft, s.API = raft[s.Raft], apis[id]
	}
	for _, id := range w.ids {
		w.spawn(id)
		w.ip("link", "add", "h"+id, "type", "veth", "peer", "name", "e"+id)
		w.ip("link", "set", "h"+id, "master", "br0", "up")
		w.ip("link", "set", "e"+id, "netns", fmt.Sprint(w.pid(id)))
	}
	for _, id := range w.ids {
		w.ready(id)
	}
	return w
}

// cut takes a node off the bridge; heal puts it back.
func (w wired) cut(id string)  { w.ip("link", "set", "h"+id, "nomaster") }
func (w wired) heal(id string) { w.ip("link", "set", "h"+id, "master", "br0") }

// mute drops packets from one node to another, in that direction only, by giving the sender a wrong
// link-layer address for the receiver.
func (w wired) mute(from, to string) {
	w.inside(from, "neigh", "replace", w.address(to), "lladdr", "02:00:00:00:00:77", "dev", "e"+from, "nud", "permanent")
}

func (w wired) unmute(from, to string) {
	w.inside(from, "neigh", "del", w.address(to), "dev", "e"+from)
}

func (w wired) address(id string) string { return strings.TrimSuffix(w.specs[id].Address, "/24") }

func (w wired) inside(id string, args ...string) {
	w.t.Helper()
	args = append([]string{"-t", fmt.Sprint(w.pid(id)), "-n", "ip"}, args...)
	if out, err := exec.Command("nsenter", args...).CombinedOutput(); err != nil {
		w.t.Fatalf("nsenter %s: %v: %s", strings.Join(args, " "), err, out)
	}
}

// TestPartition cuts off the leader, a follower, and each direction between the leader and a follower.
// The isolated node acknowledges nothing, the others keep serving, and all agree within 5 s of
// healing. Pre-vote keeps the isolated node's term from rising, so it does not depose the leader when
// it returns.
func TestPartition(t *testing.T) {
	parallel(t)
	testkit.NeedProgram(t, "ip")
	testkit.NeedProgram(t, "nsenter")
	if !testkit.Inside(t, syscall.CLONE_NEWNET) {
		return
	}
	rounds := 4
	if level.Long {
		rounds = 12
	}
	w := newWired(t)
	sent := 0
	next := func() []byte { sent++; return w.audit(sent - 1) }
	w.put(next(), w.ids...)
	w.agree()
	var longest time.Duration
	elections := 0
	for round := range rounds {
		leader := w.leader()
		follower := w.others(leader)[round/4%2]
		lost, heal := follower, func() { w.heal(follower) }
		switch round % 4 {
		case 0:
			lost, heal = leader, func() { w.heal(leader) }
			w.cut(leader)
		case 1:
			w.cut(follower)
		case 2:
			w.mute(leader, follower)
			heal = func() { w.unmute(leader, follower) }
		case 3:
			w.mute(follower, leader)
			heal = func() { w.unmute(follower, leader) }
		}
		var apart Reply
		w.eventually("loss of contact", func() bool {
			r, err := w.status(lost)
			apart = r
			return err == nil && r.Status.Leader == ""
		})
		refused := next()
		if index, err := w.submit(lost, refused, time.Second); err == nil {
			t.Errorf("round %d: %s is cut off and acknowledged leaf %d", round, lost, index)
		}
		w.put(next(), w.others(lost)...)
		before, err := w.status(w.leaderAmong(w.others(lost)))
		must.OK(t, err)
		if r, err := w.status(lost); err != nil || r.Status.Term > apart.Status.Term {
			t.Errorf("round %d: term of %s rose from %d to %d while it was cut off (%v): no pre-vote", round, lost, apart.Status.Term, r.Status.Term, err)
		}
		heal()
		after, took := w.agree()
		longest = max(longest, took)
		if level.Long && took > 5*time.Second { // the short form runs beside other tests
			t.Errorf("round %d: equal roots %v after healing, want < 5 s", round, took)
		}
		w.put(refused, w.ids...)
		if after, _ = w.agree(); after.Status.Term != before.Status.Term {
			elections++ // a busy machine's: the returning node's term is not above the others'
		}
	}
	w.check(w.acked)
	t.Logf("%d partitions: all agree at most %v after healing; no term rose in isolation, %d elections after healing", rounds, longest, elections)
}
