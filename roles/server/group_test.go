package server

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/crypto/zk"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/wire"
)

// serverGroup is all servers of a cluster around one ledger, without a network.
type serverGroup struct {
	*fsmtest.Verifiers
	ledger  *fsmtest.Ledger
	servers []*serverUnderTest
	mute    string   // this server's seeds are never delivered
	dealt   [][]byte // every seed as it was sent
}

// neighbour is how one server of a ward reaches the others.
type neighbour struct {
	w    *serverGroup
	self string
}

func (n neighbour) find(id string) *serverUnderTest {
	return n.w.servers[slices.IndexFunc(n.w.servers, func(s *serverUnderTest) bool { return s.ID == id })]
}

// Deal implements Servers.
func (n neighbour) Deal(_ context.Context, id string, generation uint64, set uint16, seed []byte) error {
	if n.self == n.w.mute {
		return nil
	}
	n.w.dealt = append(n.w.dealt, seed)
	return n.find(id).ReceiveSeed(n.self, generation, set, seed)
}

func newServerGroup(t *testing.T, o fsmtest.Options) *serverGroup {
	t.Helper()
	l := fsmtest.New(t, o)
	w := &serverGroup{Verifiers: l.Serve(), ledger: l}
	for _, s := range l.Cluster.Servers {
		one := worldOf(t, l, s.ID)
		one.Verifiers, one.shelf, one.Servers = w.Verifiers, w.Verifiers, neighbour{w, s.ID}
		w.servers = append(w.servers, one)
	}
	return w
}

// makeKey lets the servers take their steps of a key generation, as many as each
// has when the ledger changes n times.
func (w *serverGroup) makeKey(t *testing.T, n int) {
	t.Helper()
	for range n {
		for _, s := range w.servers {
			_ = s.runKeygen(t.Context()) // one step: this ledger does not grow by itself
		}
		if _, shares := w.ledger.State.PendingKeys(); len(shares) > 0 {
			w.ledger.JudgeKeys(record.CodeValid)
		}
	}
	w.ledger.Cut(20)
}

// proves is a prover whose proofs have the right size and show nothing.
type proves struct {
	keys, shares int // proofs made
}

func (p *proves) ProveKeyShare(context.Context, record.Hash, zk.KeyShareStatement, zk.KeyShareWitness) (zk.Proof, error) {
	p.keys++
	return bytes.Repeat([]byte{byte(p.keys)}, record.ProofSize), nil
}

func (p *proves) ProveKeySwitch(_ context.Context, _ record.Hash, st zk.KeySwitchStatement, _ zk.KeySwitchWitness) (zk.Proof, error) {
	p.shares++
	return bytes.Repeat([]byte{0xff}, record.ProofSize), nil
}

// TestNoSubKeyThatNoVerifierHas checks that a sub-key is not logged unless the verifiers have
// stored it.
func TestNoSubKeyThatNoVerifierHas(t *testing.T) {
	level.SkipIfQuick(t)
	w := newServerGroup(t, fsmtest.Options{})
	w.Fail(errors.New("disk full"), "PutBlob")
	w.makeKey(t, 12)
	if k, _ := w.ledger.State.LatestKey(); len(k.KeyCommits) != 3 || len(k.Keys) != 0 {
		t.Errorf("%d commitments, %d sub-keys, want 3 and none", len(k.KeyCommits), len(k.Keys))
	}
	w.Fail(nil)
	w.makeKey(t, 12)
	if _, ok := w.ledger.State.CurrentKey(); !ok {
		t.Error("no key once verifiers take blobs")
	}
}

// TestAMissingSeedIsComplainedAbout checks that a member complains, but only after half a minute,
// because the seed may still be on its way.
func TestAMissingSeedIsComplainedAbout(t *testing.T) {
	w := newServerGroup(t, fsmtest.Options{})
	w.mute = "s1" // dealer of the sets {1,2} and {1,3}
	w.makeKey(t, 12)
	if k, _ := w.ledger.State.LatestKey(); k.Status != fsm.KeyRunning || len(k.Keys) != 3 {
		t.Fatalf("key generation: status %d, %d sub-keys; want it to wait for confirmations", k.Status, len(k.Keys))
	}
	g := &generator{s: w.servers[1].Server, revealedAt: map[uint64]time.Time{}}
	for _, after := range []struct {
		ms   uint64
		said bool
	}{{0, false}, {29_999, false}, {30_000, true}} {
		w.Submitted = nil
		w.ledger.NowMS += after.ms
		latest, _ := w.ledger.State.LatestKey()
		err := g.advance(t.Context(), latest, 2, false, record.Hash{})
		w.ledger.NowMS -= after.ms
		if (err != nil) == after.said || (len(w.Submitted) > 0) != after.said {
			t.Errorf("after %d ms: %d records, %v; want a complaint: %v", after.ms, len(w.Submitted), err, after.said)
		}
	}
	if r := posted(w.Verifiers)[0]; r.Round != record.RoundComplaint || r.Set != 0b011 {
		t.Errorf("posted %+v, want a complaint about {1,2}", r)
	}
}

// TestAStepThatCameTooLateIsNoFailure covers a step that the ledger already has, or has moved past.
func TestAStepThatCameTooLateIsNoFailure(t *testing.T) {
	w := newServerUnderTest(t, fsmtest.Options{})
	g := &generator{s: w.Server}
	for _, tt := range []struct {
		said  error
		fails bool
	}{
		{nil, false},
		{&fsm.Refusal{Code: fsm.Late}, false},
		{&fsm.Refusal{Code: fsm.WrongPhase}, false},
		{&fsm.Refusal{Code: fsm.Stale}, false},
		{&fsm.Refusal{Code: fsm.Malformed}, true},
		{errors.New("no leader"), true},
	} {
		w.shelf.Fail(tt.said, "Submit")
		if err := g.commitNonce(t.Context(), 2); (err != nil) != tt.fails {
			t.Errorf("the ledger says %v: %v", tt.said, err)
		}
	}
}

// TestTheNextKeyIsMadeInTime checks that key generation starts when 32 decryptions are left, and
// after a failed one.
func TestTheNextKeyIsMadeInTime(t *testing.T) {
	w := newServerUnderTest(t, fsmtest.Options{})
	for _, tt := range []struct {
		name   string
		latest *fsm.Key
		free   bool
		begins bool
	}{
		{"the first", nil, true, true},
		{"33 openings left", &fsm.Key{Generation: 1, StartedMS: w.ledger.NowMS, Status: fsm.KeyActive, Reserved: he.MaxDecryptions - 33}, true, false},
		{"32 openings left", &fsm.Key{Generation: 1, StartedMS: w.ledger.NowMS, Status: fsm.KeyActive, Reserved: he.MaxDecryptions - 32}, true, true},
		{"given up", &fsm.Key{Status: fsm.KeyAborted}, true, true},
		{"running for too long", &fsm.Key{Status: fsm.KeyRunning}, true, true},
	} {
		w.shelf.Submitted = nil
		g := &generator{s: w.Server}
		must.OK(t, g.advance(t.Context(), tt.latest, 2, tt.free, record.Hash{}))
		if r := posted(w.shelf); (len(r) == 1 && r[0].Epoch == 2) != tt.begins {
			t.Errorf("%s: %d steps, want it to begin the next key: %v", tt.name, len(r), tt.begins)
		}
	}
}

// TestDealt checks that a seed is accepted only from the dealer of a set, by its members, and once.
func TestDealt(t *testing.T) {
	w := newServerUnderTest(t, fsmtest.Options{}) // server s2, key generation 1
	size, err := w.HE.Size(he.KindSeed, 0)
	must.OK(t, err)
	set12, set13, set23 := uint16(0b011), uint16(0b101), uint16(0b110)
	deal := func(from string, generation uint64, set uint16, seed []byte) error {
		dealer, _ := w.ledger.Cluster.Server(from)
		message, err := delivery{w.Origin, generation, he.Set(set), *dealer, w.ledger.Cluster.Servers[1]}.seal(fsmtest.Signer("server/"+from), seed)
		must.OK(t, err)
		return w.ReceiveSeed(from, generation, set, message)
	}
	for _, tt := range []struct {
		name       string
		from       string
		generation uint64
		set        uint16
		size       int
		want       string
	}{
		{"dealer of a set of ours", "s1", 2, set12, size, ""},
		{"the generation that is running", "s1", 1, set12, size, ""},
		{"member that is not the dealer", "s3", 2, set23, size, "not its dealer"},
		{"set without us", "s1", 2, set13, size, "not a member"},
		{"empty set", "s1", 2, 0, size, "not its dealer"},
		{"set of servers that do not exist", "s1", 2, 1 << 9, size, "not its dealer"},
		{"one byte short", "s1", 2, set12, size - 1, "bytes, want"},
		{"old generation", "s1", 0, set12, size, "the ledger is at 1"},
		{"generation far ahead", "s1", 3, set12, size, "the ledger is at 1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			err := deal(tt.from, tt.generation, tt.set, make([]byte, tt.size))
			if got := err != nil; got != (tt.want != "") || got && !strings.Contains(err.Error(), tt.want) {
				t.Errorf("Dealt = %v, want %q", err, tt.want)
			}
		})
	}
	other := bytes.Repeat([]byte{1}, size)
	must.OK(t, deal("s1", 2, set12, other))
	if kept, _ := w.Vault.get(bucketSeed, setKey(2, he.Set(set12))); bytes.Equal(kept, other) {
		t.Error("the second seed of a set replaced the first")
	}
}

// Status implements Servers.
func (neighbour) Status(context.Context, string) (wire.NodeStatus, error) {
	return wire.NodeStatus{}, nil
}
