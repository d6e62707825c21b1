package consensus

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"statnet/chain/fsm"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestUpdateAmongLiars has v4 claim more leaves than it serves, or serve them
// to only some peers.
func TestUpdateAmongLiars(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	more := func(body []byte, honest func() ([]byte, error)) ([]byte, error) {
		var asked, b record.RosterBody
		good, err := honest()
		if record.DecodeStrict(body, &asked) != nil || asked.Size != 0 || record.DecodeStrict(good, &b) != nil {
			return good, err
		}
		b.Size += 50
		b.Root = bytes.Repeat([]byte{7}, 32)
		return record.EncodeStrict(b)
	}
	for _, tt := range []struct {
		name string
		liar liar
		kept string // whether the entry that it alone had survives: yes, no, or "" if Raft's leader decides
	}{
		{"claims more than there is", liar{approve: more}, ""},
		{"hides its leaves from v1 and v2", liar{hides: func(a string) bool { return a < "v3" }}, "no"},
		{"hides its leaves from v1, which comes late", liar{hides: func(a string) bool { return a == "v1" }}, "yes"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			u := newUpdating(t)
			alone := u.audit("gateway/gw-2", 1)
			size := u.alone("v4", func(*Node) []byte { return alone }, u.cutBy("v4"))
			u.lies["v4"] = tt.liar
			if tt.kept == "yes" {
				u.install("v2", "v3", "v4")
				u.begun("v2", "v3", "v4")
			}
			for _, id := range u.ids {
				if u.node(id) == nil {
					u.install(id)
				}
			}
			u.begun("v1", "v2", "v3")
			leaf, err := u.node("v1").Leaf(size - 2)
			if kept := bytes.Equal(leaf, alone); err != nil || kept && tt.kept == "no" || !kept && tt.kept == "yes" {
				t.Errorf("the leaf that only v4 had is kept: %t, %v; want %s", kept, err, tt.kept)
			}
		})
	}
}

// TestBadApproval has v4 respond first, with an invalid signature, which must
// not count towards the quorum. v4 is cut off from Raft so that it never leads.
func TestBadApproval(t *testing.T) {
	t.Parallel()
	u := newUpdating(t)
	u.lies["v4"] = liar{approve: func(body []byte, honest func() ([]byte, error)) ([]byte, error) {
		var asked record.RosterBody
		if err := record.DecodeStrict(body, &asked); err != nil || asked.Size == 0 {
			return honest()
		}
		return record.EncodeStrict(record.Approval{Path: "verifier/v4"})
	}}
	edit := u.edit
	u.edit = func(c *Config) {
		if edit(c); c.ID == "v4" {
			c.Heartbeat = 20 * testHeartbeat
		}
	}
	u.install("v4")
	v4, _ := u.cluster.Verifier("v4")
	u.mu.Lock()
	u.older[v4.Raft] = true
	u.mu.Unlock()
	u.install("v1", "v2", "v3")
	u.begun("v1", "v2", "v3")
}

// TestNobodyApproves checks that no verifier approves a proposal that no honest
// leader makes, nor any while a roster change is pending.
func TestNobodyApproves(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	u := newUpdating(t)
	n := u.openNew("v1")
	good, first := proposal(t, n), ledgertest.RootAt(t, n.replica.Ledger, 2) // the first CUT
	for name, edit := range map[string]func(*record.RosterBody){
		"less than it has signed": func(b *record.RosterBody) { b.Size, b.Root = 2, first[:] },
		"another root":            func(b *record.RosterBody) { b.Root = make([]byte, 32) },
		"a short root":            func(b *record.RosterBody) { b.Root = b.Root[:5] },
		"another number":          func(b *record.RosterBody) { b.Seq = 2 },
		"something besides":       func(b *record.RosterBody) { b.Removed = []string{"gateway/gw-1"} },
		"other rules":             func(b *record.RosterBody) { b.Rules = fsm.BatchVersion },
	} {
		b := good
		edit(&b)
		if _, err := n.approveUpgrade(t.Context(), b); err == nil {
			t.Errorf("approved: %s", name)
		}
	}
	if exists(n.file(divergedFile)) {
		t.Error("the directory is marked, and nothing approved")
	}
	if _, err := n.approveUpgrade(t.Context(), good); err != nil || !exists(n.file(divergedFile)) {
		t.Errorf("approve: %v, marked %t", err, exists(n.file(divergedFile)))
	}
}

// TestChangeOfVerifiersWaits checks that the older builds must complete a
// pending roster change first.
func TestChangeOfVerifiersWaits(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	u := newUpdating(t)
	u.start()
	later := uint64(10_000)
	leaf := u.submit("v1", u.replace("v4", ledgertest.Newcomer(5), 1, func(b *record.RosterBody) { b.Effective = &later }))
	u.eventually("signature of v1", func() bool { return u.node("v1").Status().Signed > leaf })
	u.stop("v1")
	n := u.openNew("v1")
	b := proposal(t, n)
	b.Seq = 2
	if _, err := n.approveUpgrade(t.Context(), b); err == nil || !strings.Contains(err.Error(), "is not in force yet") || exists(n.file(divergedFile)) {
		t.Errorf("approve while other verifiers are about to take over: %v", err)
	}
	if want := fmt.Sprintf("the verifiers of leaf %d", leaf); !strings.Contains(n.upgradeProgress(), want) {
		t.Errorf("it waits for %q, want %q in it", n.upgradeProgress(), want)
	}
}

// TestFirstValidEntryCounts has a Byzantine Raft leader put other entries
// before and after the valid one.
func TestFirstValidEntryCounts(t *testing.T) {
	t.Parallel()
	u := newUpdating(t)
	n := u.openNew("v1")
	n.voting = raftVoters{1, n.voters().Servers}
	entry := func(approvals int, edit func(*record.RosterBody), sealed func([]byte)) *raft.Log {
		b := proposal(t, n)
		edit(&b)
		leaf := u.roster("verifier/v2", b, approvals)
		sealed(leaf)
		return command(t, leaf)
	}
	as, whole := func(*record.RosterBody) {}, func([]byte) {}
	logs := []*raft.Log{
		{Type: raft.LogCommand, Data: []byte("junk")},
		command(t, u.audit("gateway/gw-1", 70)),
		entry(2, as, whole),
		entry(2, func(b *record.RosterBody) { b.Size, b.Root = 1000, make([]byte, 32) }, whole),
		entry(3, func(b *record.RosterBody) { b.Seq = 7 }, whole),
		entry(3, as, func(leaf []byte) { leaf[len(leaf)-1] ^= 1 }),
		entry(3, as, whole), // this one
		entry(4, as, whole),
	}
	for i, l := range logs {
		l.Index = uint64(2 + i)
	}
	(*raftFSM)(n).ApplyBatch(logs)
	if err := n.offerLoop(t.Context()); !errors.Is(err, ErrUpgraded) {
		t.Fatal(err)
	}
	var b upgradePoint
	data, err := n.store.Get(keyUpgradePoint)
	if err = cmp.Or(err, record.DecodeStrict(data, &b)); err != nil || b.Applied != 8 || b.Size != n.requiredSize()+1 {
		t.Errorf("rules 5 begin with %d leaves at entry %d, %v; want %d at entry 8", b.Size, b.Applied, err, n.requiredSize()+1)
	}
}

// TestTooFewToBegin has three of five verifiers elect a leader, although four
// must approve. Only that leader's requests are approved.
func TestTooFewToBegin(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	h := newHarness(t, fsmtest.Options{Verifiers: 5, Quorum: 4, Protocol: fsm.BatchVersion}, looseState)
	h.start("v1", "v2", "v3")
	h.eventually("a leader", func() bool {
		return slices.ContainsFunc(h.running(), func(id string) bool { return h.node(id).raftIfLeader() != nil })
	})
	for _, id := range []string{"v1", "v2", "v3"} {
		n := h.node(id)
		want := "rules 5 begin when 4 of 5 verifiers know them; too old or not running: v4, v5"
		h.eventually(want, func() bool { return n.Status().UpgradeWait == want })
		body, err := n.lastSignedBody()
		must.OK(t, err)
		if _, err := n.Approve(t.Context(), "v4", body); err == nil || !strings.Contains(err.Error(), "v4 is not the leader") {
			t.Errorf("%s approves for v4, while another leads: %v", id, err)
		}
		if s := n.Status(); s.Raft != "Waiting" || s.Leader != "" {
			t.Errorf("%s says that %q leads, and of itself %s", id, s.Leader, s.Raft)
		}
		if exists(n.file(divergedFile)) {
			t.Errorf("%s has approved", id)
		}
	}
	h.start("v5")
	h.waitNoMore("v1", "v2", "v3", "v5")
	h.cosigned(h.write("v1", 1) + 1)
}
