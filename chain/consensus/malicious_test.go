package consensus

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net"
	"testing"

	"github.com/hashicorp/raft"

	"statnet/chain/internal/ledgertest"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// intruder speaks Raft to the others with one verifier's identity, so TLS would admit it. Package
// wire tests connections from other identities.
type intruder struct {
	*raft.NetworkTransport
	h  *harness
	as string // the identity claimed in its headers
}

func newIntruder(h *harness, as string) *intruder {
	h.t.Helper()
	_, tr := transportOn(h.t, testkit.Listen(h.t), func(ctx context.Context, addr string) (net.Conn, error) { return h.dial(ctx, addr, false) })
	return &intruder{tr, h, as}
}

func (i *intruder) header() raft.RPCHeader {
	h := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(i.as), Addr: []byte("127.0.0.1:1")}
	if v, ok := i.h.cluster.Verifier(i.as); ok {
		h.Addr = []byte(v.Raft)
	}
	return h
}

func (i *intruder) address(id string) raft.ServerAddress {
	v, _ := i.h.cluster.Verifier(id)
	return raft.ServerAddress(v.Raft)
}

// errRefused is Raft's negative response to an intruder. Unlike an error of the transport, it shows
// that the request arrived.
var errRefused = errors.New("raft refused the request")

// send makes a call that reports whether the peer accepted a request. It returns nil if the peer
// did, errRefused if it did not, and otherwise the error of the peer or the transport.
func (i *intruder) send(call func() (accepted bool, err error)) error {
	return retryClosedConn(func() error { // the peer closes a pooled connection that is idle
		accepted, err := call()
		if err == nil && !accepted {
			return errRefused
		}
		return err
	})
}

// append sends entries after prev, as the leader of term.
func (i *intruder) append(victim string, term, prev, prevTerm, commit uint64, entries ...*raft.Log) error {
	for n, e := range entries {
		e.Index, e.Term = prev+1+uint64(n), term
	}
	return i.send(func() (bool, error) {
		var resp raft.AppendEntriesResponse
		err := i.AppendEntries(raft.ServerID(victim), i.address(victim), &raft.AppendEntriesRequest{RPCHeader: i.header(),
			Term: term, PrevLogEntry: prev, PrevLogTerm: prevTerm, LeaderCommitIndex: commit, Entries: entries}, &resp)
		return resp.Success, err
	})
}

// install sends a snapshot of raft's entry index, as the leader of term.
func (i *intruder) install(term, index uint64, data []byte) error {
	voters := raft.EncodeConfiguration(i.h.node(victim).voters())
	return i.send(func() (bool, error) {
		var resp raft.InstallSnapshotResponse
		err := i.InstallSnapshot(victim, i.address(victim), &raft.InstallSnapshotRequest{RPCHeader: i.header(), SnapshotVersion: 1, Term: term,
			LastLogIndex: index, LastLogTerm: term, Configuration: voters, ConfigurationIndex: 1, Size: int64(len(data))}, &resp, bytes.NewReader(data))
		return resp.Success, err
	})
}

// vote requests the victim's vote in term, for a log that is longer than any.
func (i *intruder) vote(header raft.RPCHeader, term uint64) error {
	return i.send(func() (bool, error) {
		var resp raft.RequestVoteResponse
		err := i.RequestVote(victim, i.address(victim), &raft.RequestVoteRequest{RPCHeader: header, Term: term,
			LastLogIndex: 1 << 40, LastLogTerm: term, LeadershipTransfer: true}, &resp)
		return resp.Granted, err
	})
}

// startElection tells the victim to stand for election at once.
func (i *intruder) startElection() error {
	return i.send(func() (bool, error) {
		return true, i.TimeoutNow(victim, i.address(victim), &raft.TimeoutNowRequest{RPCHeader: i.header()}, new(raft.TimeoutNowResponse))
	})
}

// mustArrive stops the test unless Raft accepted or refused an intruder's request.
func mustArrive(t *testing.T, err error) {
	t.Helper()
	if !errors.Is(err, errRefused) {
		must.OK(t, err)
	}
}

// mustReject stops the test unless the peer responded with an error that gives the reason. Raft's
// transport preserves only an error's text.
func mustReject(t *testing.T, err error, reason string) {
	t.Helper()
	must.Contains(t, fmt.Sprint(err), reason)
}

// signedItsOwn checks a node's journal against its ledger: sizes must grow and
// roots must match.
func (h *harness) signedItsOwn(n *Node) {
	h.t.Helper()
	const header, entry = 100, 116
	var last uint64
	for b := testkit.Read(h.t, n.journalFile("signer.journal"))[header:]; len(b) >= entry; b = b[entry:] {
		size := binary.BigEndian.Uint64(b[4:])
		if size <= last {
			h.t.Errorf("%s signed size %d after size %d", n.cfg.ID, size, last)
		}
		last = size
		if root, err := n.Root(size); err != nil || !bytes.Equal(root, b[12:44]) {
			h.t.Errorf("%s signed another root of %d leaves than its ledger has (%v)", n.cfg.ID, size, err)
		}
	}
}

// noDoubleSign checks the invariants that must survive any attack, on running
// nodes: no key signed two roots of one size or went back, every node signed
// only its own ledger, and no two nodes serve contradictory checkpoints.
func (h *harness) noDoubleSign() {
	h.t.Helper()
	heads := map[uint64]note.Signed{}
	for _, id := range h.ids {
		n := h.node(id)
		if h.signedItsOwn(n); n.Checkpoint() == nil {
			continue
		}
		s := ledgertest.Verified(h.t, n, n.Checkpoint())
		if other, ok := heads[s.Size]; ok && other.Root != s.Root {
			h.t.Errorf("two accepted checkpoints of %d leaves", s.Size)
		}
		heads[s.Size] = s
		for _, peer := range h.ids { // every peer that has reached this size has the same root
			if m := h.node(peer); m.Size() >= s.Size && m.Status().Diverged == "" && peer != victim {
				if root, err := m.Root(s.Size); err != nil || !bytes.Equal(root, s.Root[:]) {
					h.t.Errorf("%s: the checkpoint of %s (%d leaves) is not of its tree (%v)", peer, id, s.Size, err)
				}
			}
		}
	}
}

const victim = "v4"

// attacked returns a cluster with some leaves, and an intruder that
// impersonates v1. The cluster is at rest: no CUT is due, and the victim has the
// barrier that follows the last one.
func attacked(t *testing.T, edit func(*Config)) (*harness, *intruder) {
	t.Helper()
	h := started(t, fsmtest.Options{}, edit)
	last := h.writeDays("v2", 0, 8)
	h.checkAcked()
	h.cosigned(last + 1)
	h.eventually("the barrier after the CUT", func() bool { return h.entry(victim, h.lastIndex(victim)).Type != raft.LogCommand })
	return h, newIntruder(h, "v1")
}

// leavesOf returns all of a node's leaves.
func leavesOf(t *testing.T, n *Node) [][]byte {
	t.Helper()
	leaves, err := n.Entries(0, 1000)
	must.OK(t, err)
	return leaves
}

// begins reports whether a node's ledger still begins with the leaves in was.
func begins(t *testing.T, n *Node, was [][]byte) {
	t.Helper()
	now := leavesOf(t, n)
	if len(now) < len(was) {
		t.Errorf("%d leaves, had %d", len(now), len(was))
		return
	}
	for i, leaf := range was {
		if !bytes.Equal(now[i], leaf) {
			t.Errorf("leaf %d was replaced", i)
		}
	}
}

// TestIntruder uses one verifier's Raft connection for every attack that Raft's
// own checks allow. No applied leaf may change, no node may equivocate, and the
// cluster must continue. Each attack must get its response, because one that
// does not arrive changes nothing either.
func TestIntruder(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for elections after each attack")
	}
	t.Parallel()
	h, in := attacked(t, nil)
	forged := func(n byte) *raft.Log { return command(t, h.audit("gateway/gw-2", 500, n)) }
	leader := func() *intruder { return &intruder{in.NetworkTransport, h, h.leader()} }
	for i, tt := range []struct {
		name string
		do   func(n *Node, last, term uint64)
	}{
		{"rewrite from entry 4 with a higher term", func(n *Node, last, term uint64) {
			must.Is(t, in.append(victim, term+10, 3, h.entry(victim, 3).Term, last, forged(1), forged(2), forged(3)), errRefused)
			if now, err := n.store.LastIndex(); err != nil || now < last {
				t.Errorf("raft's log ends at %d, was %d", now, last)
			}
		}},
		{"the same in the leader's name", func(_ *Node, last, term uint64) {
			must.Is(t, leader().append(victim, term+10, 3, h.entry(victim, 3).Term, last, forged(4)), errRefused)
		}},
		{"entries of an old term", func(_ *Node, last, _ uint64) {
			must.Is(t, in.append(victim, 0, last, 0, last+1, forged(5)), errRefused)
		}},
		{"commit of what is not there", func(_ *Node, last, term uint64) {
			mustArrive(t, in.append(victim, term+1, last, term, math.MaxUint64))
		}},
		{"a gap", func(_ *Node, last, term uint64) {
			must.Is(t, in.append(victim, term+1, last+1000, term, last+1001, forged(6)), errRefused)
		}},
		{"entries that raft cannot read", func(_ *Node, last, term uint64) {
			for _, e := range []*raft.Log{{Type: raft.LogConfiguration, Data: []byte("junk")}, {Type: raft.LogAddPeerDeprecated, Data: []byte("junk")}, {Type: 99}} {
				mustReject(t, in.append(victim, term+1, last, term, 0, e), fmt.Sprint("entry ", last+1))
			}
		}},
		{"the largest terms, after which comes 0", func(*Node, uint64, uint64) {
			for _, term := range []uint64{math.MaxUint64, 1 << 63, math.MaxUint64 - 1} {
				mustReject(t, in.vote(in.header(), term), errTermTooHigh.Error())
				mustReject(t, in.append("v3", term, 1, 1, 1), errTermTooHigh.Error())
			}
			for _, id := range h.ids {
				if now := h.node(id).raftIfRunning().CurrentTerm(); now > 1000 {
					t.Errorf("%s is in term %d", id, now)
				}
			}
		}},
		{"a vote for a longer log that nobody has", func(_ *Node, _, term uint64) { mustArrive(t, in.vote(in.header(), term+5)) }},
		{"a vote in the name of somebody unknown", func(_ *Node, _, term uint64) {
			mallory := &intruder{in.NetworkTransport, h, "mallory"}
			must.Is(t, mallory.vote(mallory.header(), term+5), errRefused)
		}},
		{"an election now", func(*Node, uint64, uint64) { must.OK(t, in.startElection()) }},
		{"a snapshot of other leaves", func(n *Node, last, term uint64) {
			data, err := record.EncodeStrict(manifest{Applied: last + 50, Size: n.Status().Size + 40, Root: [32]byte{1}, Note: n.Checkpoint()})
			must.OK(t, err)
			mustReject(t, in.install(term+10, last+50, data), errFetching.Error())
		}},
		{"a snapshot of junk", func(_ *Node, last, term uint64) {
			mustReject(t, in.install(term+10, last+50, []byte("junk")), "read manifest")
		}},
	} {
		n := h.node(victim)
		was, signed := leavesOf(t, n), n.Status().Signed
		tt.do(n, h.lastIndex(victim), n.raftIfRunning().CurrentTerm())
		begins(t, n, was)
		if s := n.Status(); s.Diverged != "" || s.Halted != "" || s.Signed < signed {
			t.Errorf("%s: status %+v; an intruder must not stop a node", tt.name, s)
		}
		if t.Failed() {
			t.Fatalf("after: %s", tt.name)
		}
		h.write(h.leader(), uint64(100+i))
		h.checkAcked()
		h.noDoubleSign()
		if t.Failed() {
			t.Fatalf("after: %s", tt.name)
		}
	}
	h.cosigned(h.write(h.leader(), 200) + 1)
}

// TestFalseCommit has an intruder make one follower apply a record that no
// other ledger has, followed by a CUT with honest clock readings, which the
// follower signs. The others continue without it. It never signs their ledger,
// so it does not equivocate, and its own checkpoint never gets a quorum.
//
// The follower is kept from calling the others. Its Raft log is now the
// longest, so it would be elected and the records would become part of every
// ledger.
func TestFalseCommit(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for elections")
	}
	t.Parallel()
	h, in := attacked(t, func(c *Config) {
		if c.ID == victim {
			c.Dial = func(context.Context, string) (net.Conn, error) { return nil, errDown }
		}
	})
	n := h.node(victim)
	sealed, size, last := h.nextCut("v1", n), n.Size(), h.lastIndex(victim)
	entries := []*raft.Log{command(t, h.audit("gateway/gw-2", 500, 9)), command(t, sealed)}
	if err := in.append(victim, n.raftIfRunning().CurrentTerm()+10, last, h.entry(victim, last).Term, last+2, entries...); err != nil {
		t.Fatalf("the follower did not take the entries, so this test would show nothing: %v", err)
	}
	h.eventually("a signature of the follower over its own ledger", func() bool { return n.Status().Signed == size+2 })
	h.cosigned(h.writeDays("v2", 100, 110)+1, "v1", "v2", "v3")
	h.noDoubleSign()
	if s := n.Status(); s.Cosigned > size {
		t.Errorf("the follower shows a co-signed checkpoint of %d leaves over its own ledger", s.Cosigned)
	}
	// Shown the others' checkpoint of a size that it has, it stops for good.
	honest := h.node("v2")
	for size := size + 1; n.Status().Diverged == "" && size <= n.Status().Size; size++ {
		_ = n.AcceptNote(t.Context(), ledgertest.NoteBy(n.replica.Origin, size, ledgertest.RootAt(t, honest.replica.Ledger, size), "v1", "v2", "v3").Note)
	}
	if n.Status().Diverged == "" {
		t.Error("the follower does not see that a quorum signed other leaves")
	}
	h.noDoubleSign()
}

// nextCut returns the CUT that a verifier would post after n's leaves, with the
// clock readings of the first three verifiers.
func (h *harness) nextCut(id string, n *Node) []byte {
	h.t.Helper()
	c := &record.Cut{Previous: n.cutView().last}
	for _, v := range h.keys.Verifiers[:3] {
		claim, err := record.SignClaim(n.replica.Origin, fsmtest.Signer(v), c.Previous, uint64(h.now().UnixMilli()))
		must.OK(h.t, err)
		c.Claims = append(c.Claims, claim)
	}
	return h.keys.Seal("verifier/"+id, c)
}
