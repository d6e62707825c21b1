package server

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

// serverUnderTest is server s2 on a ledger in memory.
type serverUnderTest struct {
	*Server
	ledger *fsmtest.Ledger
	shelf  *fsmtest.Verifiers
	ticket error  // returned by CheckTicket
	fork   error  // returned by CheckNote
	broken string // the gateway whose stream breaks when it gets a task

	told    sync.Mutex
	sent    []string // gateways that got a task; guarded by told while Run runs
	evicted []string
}

// newServerUnderTest returns s2 with a collective key of which no server holds a share.
func newServerUnderTest(t *testing.T, o fsmtest.Options) *serverUnderTest {
	t.Helper()
	return worldOf(t, fsmtest.Keyed(t, o), "s2")
}

func worldOf(t *testing.T, l *fsmtest.Ledger, id string) *serverUnderTest {
	t.Helper()
	w := &serverUnderTest{ledger: l, shelf: idle(l)}
	w.Server = &Server{
		ID: id, Dir: t.TempDir(), Cluster: l.Cluster, Origin: l.State.Origin(), Signer: fsmtest.Signer("server/" + id),
		Ledger: w, Links: w, Servers: homes{}, Verifiers: w.shelf, Vault: newVault(t, t.TempDir()+"/data"), HE: fsmtest.NewHE(t), Checker: binds{}, Log: slog.New(slog.DiscardHandler),
		Decrypt: fsmtest.Signer("server/" + id).Decrypt,
		Now:     func() time.Time { return time.UnixMilli(int64(w.ledger.NowMS)) },
	}
	must.OK(t, w.init(l.State.Cluster()))
	return w
}

// newVault is open until the test ends, or closes it.
func newVault(t *testing.T, dir string) *Vault {
	t.Helper()
	v, err := OpenVault(dir)
	must.OK(t, err)
	t.Cleanup(func() { _ = v.Close() })
	return v
}

// Run implements Ledger. It hides Server.Run, which these tests do not call.
func (w *serverUnderTest) Run(ctx context.Context) error { <-ctx.Done(); return nil }

// View implements Ledger.
func (w *serverUnderTest) View(f func(*fsm.State)) { f(w.ledger.State) }

// Until implements Ledger. A condition that does not hold now never will.
func (w *serverUnderTest) Until(_ context.Context, cond func(*fsm.State) bool) error {
	if cond(w.ledger.State) {
		return nil
	}
	return errors.New("never")
}

// Ticket implements Ledger.
func (w *serverUnderTest) Ticket(id record.Hash) ([]byte, error) { return id[:], nil }

// CheckTicket implements Ledger.
func (w *serverUnderTest) CheckTicket(context.Context, []byte, time.Time) (*record.Query, uint64, error) {
	return nil, 0, w.ticket
}

// CheckNote implements Ledger: the gateways of a test have seen nothing else,
// unless fork says so.
func (w *serverUnderTest) CheckNote([]byte) error { return w.fork }

// Checkpoint implements Ledger.
func (w *serverUnderTest) Checkpoint() []byte { return w.ledger.Note(w.ledger.State.Size()) }

// Policy implements Ledger.
func (w *serverUnderTest) Policy(uint64) note.Policy { return note.Policy{} }

// Attached implements Links.
func (w *serverUnderTest) Attached() []string { return []string{"gw-1", "gw-2", "gw-3"} }

// Gateway implements Links.
func (w *serverUnderTest) Gateway(string) (wire.AttachedGateway, bool) {
	return wire.AttachedGateway{LedgerProtocol: 1}, true
}

// Rival implements Links.
func (w *serverUnderTest) Rival(gateway string) string {
	if gateway == "gw-4" {
		return "127.0.0.1:9"
	}
	return ""
}

// Evict implements Links.
func (w *serverUnderTest) Evict(gateway, _ string) { w.evicted = append(w.evicted, gateway) }

// Send implements Links.
func (w *serverUnderTest) Send(gateway string, _ wire.Task) error {
	if gateway == w.broken {
		return errors.New("stream is closed")
	}
	w.told.Lock()
	defer w.told.Unlock()
	w.sent = append(w.sent, gateway)
	return nil
}

// idle is a verifier client that records submissions and leaves the ledger unchanged.
func idle(l *fsmtest.Ledger) *fsmtest.Verifiers {
	v := l.Serve()
	v.Take = func([]byte) (uint64, error) { return 0, nil }
	return v
}

// posted returns the KEYGEN records that the verifiers received.
func posted(v *fsmtest.Verifiers) (steps []*record.KeyGen) {
	for _, leaf := range v.Submitted {
		e, _ := record.Decode(leaf)
		steps = append(steps, e.Payload.(*record.KeyGen))
	}
	return steps
}
