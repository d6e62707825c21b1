package node

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node/clock"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// followed is a ledger in memory as a node follows it.
type followed struct {
	*fsmtest.Live
	l *fsmtest.Ledger
}

// LedgerTime implements clock.Ledger.
func (f followed) LedgerTime() int64 { return f.l.State.LedgerTime() }

// on is a node of a ledger in memory, with a record key of its own.
func on(t *testing.T, l *fsmtest.Ledger, role, id string) *Node {
	t.Helper()
	key, err := pki.GenerateKey(role + "/" + id)
	must.OK(t, err)
	n := &Node{Config: &config.Node{Role: role, ID: id, DataDir: t.TempDir()}, Cluster: l.Cluster, Genesis: l.Leaves[0], Origin: l.State.Origin(),
		Key: key, Clock: clock.Open(""), Log: slog.New(slog.DiscardHandler)}
	n.Dialer = wire.NewDialer(wire.DialerConfig{Addresses: addresses(l.Cluster), Log: n.Log})
	n.Verifiers = newVerifiers(n.Dialer, n.Live, n.Config.Path())
	t.Cleanup(func() { _ = n.Close() })
	return n
}

// fifth is a verifier that the ledger has not begun with.
func fifth() record.GenesisVerifier {
	return record.GenesisVerifier{ID: "v5", Address: "127.0.0.1:7105", Raft: "127.0.0.1:7205", Instance: [16]byte{5},
		RecordKey: [32]byte(fsmtest.Signer("verifier/v5").Public()), CosignKey: [32]byte(fsmtest.CosignKey("verifier/v5").Public().(ed25519.PublicKey))}
}

// relist posts another list of verifiers, of which one may lie and q must sign.
func relist(l *fsmtest.Ledger, list []record.GenesisVerifier, q uint64) {
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterVerifiers, Verifiers: list, F: new(uint64(1)), Q: &q}))
}

// TestTheRosterInForceCounts checks that once a ledger exists, it determines the set of verifiers
// and the nodes that may connect.
func TestTheRosterInForceCounts(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	n := on(t, l, "server", "s1")
	check := func(when string, known map[string]bool, raft string, verifiers int) {
		t.Helper()
		for path, want := range known {
			if got := n.Known(path); got != want {
				t.Errorf("%s: %s is known: %t, want %t", when, path, got, want)
			}
		}
		if id, ok := n.RaftID("127.0.0.1:7205"); id != raft || ok != (raft != "") {
			t.Errorf("%s: raft address of v5 is that of %q", when, id)
		}
		if id, ok := n.RaftID("127.0.0.1:7203"); id != "v3" || !ok {
			t.Errorf("%s: raft address of v3 is that of %q", when, id)
		}
		if _, has := n.Live().Gateway("gw-9"); has != known["gateway/gw-9"] {
			t.Errorf("%s: the cluster in force has gw-9: %t", when, has)
		}
		if got := n.Live().N(); got != verifiers || len(n.Verifiers.Clients()) != verifiers {
			t.Errorf("%s: %d verifiers, %d clients, want %d", when, got, len(n.Verifiers.Clients()), verifiers)
		}
	}
	check("without a ledger", map[string]bool{"gateway/gw-1": true, "gateway/gw-9": false, "verifier/v5": false}, "", 4)
	live := l.Live()
	n.Follow(followed{live, l})
	check("at the beginning", map[string]bool{"gateway/gw-1": true, "gateway/gw-9": false, "verifier/v5": false}, "", 4)
	live.Change(func(l *fsmtest.Ledger) {
		l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Added: []record.Member{fsmtest.Member("gateway/gw-9")}, Removed: []string{"gateway/gw-1"}}))
		relist(l, append(l.VerifierList(), fifth()), 4)
	})
	// The list with v5 waits for its first checkpoint: raft needs v5 already.
	check("after two changes", map[string]bool{"gateway/gw-1": false, "gateway/gw-9": true, "verifier/v5": true}, "v5", 4)
	if got := n.Verifier("v5").Path(); got != "verifier/v5" {
		t.Errorf("client of v5 is that of %s", got)
	}
}

// TestWhatIsMissing checks that errors tell the operator which setting to change.
func TestWhatIsMissing(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	gateway, replaced := on(t, l, "gateway", "gw-9"), on(t, l, "gateway", "gw-2")
	verifier := on(t, l, "verifier", "v5")
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Added: []record.Member{{Path: "gateway/gw-9", Key: [32]byte(gateway.Key.Public())}}}))
	says := func(n *Node, want string) {
		t.Helper()
		if err := n.checkEnrolled(l.State); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s misses %v, want %q", n.Config.Path(), err, want)
		}
	}
	says(gateway, "")
	says(replaced, "the roster has another record key for gateway/gw-2")
	says(on(t, l, "gateway", "gw-8"), "no ROSTER names gateway/gw-8")
	gateway.Config.Patches = []config.Patch{{ID: "patch-1", Patient: "p-0001"}}
	says(gateway, "") // the patch waits
	says(verifier, "no ROSTER names verifier/v5")
	v5 := fifth()
	v5.RecordKey = [32]byte(verifier.Key.Public())
	relist(l, append(l.VerifierList(), v5), 4)
	says(verifier, "") // its list waits for a checkpoint that it has to sign
}

// TestAForkIsKept checks that both checkpoints are stored, with a file for each verifier that
// signed both. The node reads the files again at its next start.
func TestAForkIsKept(t *testing.T) {
	one, other := fsmtest.New(t, fsmtest.Options{}), fsmtest.New(t, fsmtest.Options{})
	one.Cut(1)
	other.Cut(2)
	size := one.State.Size()
	n := on(t, one, "gateway", "gw-1")
	SaveForkEvidence(n.evidenceDir(), n.Origin, nil, n.Log, errors.New("disk full"))
	if _, err := os.Stat(n.evidenceDir()); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("another error is kept as evidence: %v", err)
	}
	fork := &chain.ForkError{First: one.Note(size, "verifier/v1", "verifier/v2", "verifier/v3"), Second: other.Note(size, "verifier/v2", "verifier/v3", "verifier/v4")}
	var log bytes.Buffer
	n.Log = slog.New(slog.NewTextHandler(&log, nil))
	ledger, err := n.follower("", true)
	must.OK(t, err)
	defer ledger.Close()
	err = n.ForkError(ledger, fmt.Errorf("follow ledger: %w", fork))
	if shown := (*cli.Error)(nil); cli.CodeOf(err) != cli.VerificationFailed || !errors.As(err, &shown) || !strings.Contains(shown.Next, n.evidenceDir()) {
		t.Errorf("message %v, want exit code %d and the directory", err, cli.VerificationFailed)
	}
	for name, want := range map[string][]byte{"fork-1.note": fork.First, "fork-2.note": fork.Second} {
		if got, err := os.ReadFile(filepath.Join(n.evidenceDir(), name)); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s holds %q, %v, want %q", name, got, err, want)
		}
		if info, err := os.Stat(filepath.Join(n.evidenceDir(), name)); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: mode %v, %v, want 0600", name, info.Mode(), err)
		}
	}
	accused := func() (out []string) {
		for _, e := range n.readEvidence() {
			out = append(out, e.Accused)
		}
		slices.Sort(out)
		return out
	}
	both := []string{"verifier/v2", "verifier/v3"}
	if got := accused(); !slices.Equal(got, both) {
		t.Errorf("evidence against %v, want %v", got, both)
	}
	for _, v := range both {
		if !strings.Contains(log.String(), v) {
			t.Errorf("the log does not name %s:\n%s", v, &log)
		}
	}
	testkit.Write(t, filepath.Join(n.evidenceDir(), "evidence-0.json"), "{")
	if got := accused(); !slices.Equal(got, both) {
		t.Errorf("beside a damaged file: evidence against %v, want %v", got, both)
	}
	n.Origin = "another.example/00"
	if got := accused(); len(got) != 0 {
		t.Errorf("evidence of another ledger counts against %v", got)
	}
}

// TestErrorsCrossTheWire with a code by which the other side decides; others stay
// in the process.
func TestErrorsCrossTheWire(t *testing.T) {
	for _, tt := range []struct {
		err  error
		code string
	}{
		{chain.ErrUnavailable, wire.CodeUnavailable}, {chain.ErrStopped, wire.CodeUnavailable}, {chain.ErrRate, wire.CodeRate},
		{chain.ErrDiskLow, wire.CodeDiskLow}, {chain.ErrNotFound, wire.CodeNotFound}, {chain.ErrNotCosigned, wire.CodeNotFound},
		{chain.ErrTicket, wire.CodeStale}, {&fsm.Refusal{Code: fsm.Conflict}, string(fsm.Conflict)},
	} {
		if got := WireError(fmt.Errorf("submit: %w", tt.err)); got == nil || got.Code != tt.code {
			t.Errorf("%v crosses as %v, want %s", tt.err, got, tt.code)
		}
	}
	if got := WireError(errors.New("open data/server.db: no space")); got != nil {
		t.Errorf("an error of this machine crosses as %v", got)
	}
}

// TestAReplacedVerifierIsNotDialled once its successor is in force, and not before.
func TestAReplacedVerifierIsNotDialled(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	n, live := on(t, l, "server", "s1"), l.Live()
	n.Follow(followed{live, l})
	check := func(when string, want map[string]bool) {
		t.Helper()
		for id, replaced := range want { // n has no certificate, so no call leaves it
			if err := n.source(id).Feed(t.Context(), 0, nil); errors.Is(err, errReplaced) != replaced {
				t.Errorf("%s: Feed of %s = %v, want it replaced: %t", when, id, err, replaced)
			}
		}
	}
	list, v5 := l.VerifierList(), fifth()
	v5.Address, v5.Raft = list[1].Address, list[1].Raft
	list[1] = v5
	live.Change(func(l *fsmtest.Ledger) { relist(l, list, 3) })
	check("while the list waits", map[string]bool{"v1": false, "v2": false, "v5": false})
	live.Change(func(l *fsmtest.Ledger) { l.Cut(1) })
	check("in force", map[string]bool{"v1": false, "v2": true, "v5": false})
}
