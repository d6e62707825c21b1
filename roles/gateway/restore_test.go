package gateway

import (
	"context"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

func TestAStoreThatHasNeverHeldAnythingCountsAsAbsent(t *testing.T) {
	opened := func(use func(*store.Store) error) func(*testing.T, string) {
		return func(t *testing.T, file string) {
			st, err := store.Open(file, store.Options{})
			must.OK(t, err)
			must.OK(t, use(st))
			must.OK(t, st.Close())
		}
	}
	for name, c := range map[string]struct {
		write func(t *testing.T, file string)
		want  bool
	}{
		"absent":         {func(*testing.T, string) {}, true},
		"without bytes":  {func(t *testing.T, file string) { testkit.Write(t, file, "") }, true},
		"only opened":    {opened(func(*store.Store) error { return nil }), true},
		"with a patient": {opened(func(st *store.Store) error { return st.DropCommitments("p-0001", store.Run{From: 1, To: 2}) }), false},
		"with deposits":  {opened(depositState{Claimed: 1}.save), false},
		"damaged":        {func(t *testing.T, file string) { testkit.Write(t, file, "recordings") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			n := &config.Node{Role: config.RoleGateway, Dir: t.TempDir(), DataDir: t.TempDir()}
			c.write(t, filepath.Join(n.DataDir, StoreFile))
			must.Equal(t, AwaitsRestore(n), false)
			must.OK(t, backup.NewKey().Save(DepositKeyFile(n)))
			must.Equal(t, AwaitsRestore(n), c.want)
		})
	}
}

func TestOnlyAnotherKeyIsCalledSo(t *testing.T) {
	level.SkipIfQuick(t)
	onCardWard(t, func(w *cardWard, g *simGateway) {
		t, ctx, other := w.t, w.t.Context(), w.gateways[1].folder
		must.OK(t, CheckDepositKey(ctx, g.folder, &g.folder.key))
		must.Is(t, CheckDepositKey(ctx, g.folder, nil), ErrOtherKey)
		w.loseCard(g)
		r := w.restorerOf(g)
		r.key = other.key
		_, err := r.run(ctx)
		must.Is(t, r.explain(ctx, &config.Node{}, err), ErrOtherKey)

		testkit.Write(t, g.folder.file(t, 0), testkit.Read(t, other.file(t, 0)))
		r = w.restorerOf(g)
		_, err = r.run(ctx)
		must.Equal(t, cli.CodeOf(r.explain(ctx, &config.Node{}, err)), cli.VerificationFailed)
	})
}

func TestARestoreNamesThePatientsWhoseErasureItMayUndo(t *testing.T) {
	level.SkipIfQuick(t)
	onCardWard(t, func(w *cardWard, g *simGateway) {
		patient := g.assignedIDs()[0]
		w.discharge(patient)
		for range 3 {
			w.runEpoch(false)
		}
		erase := func() {
			_, err := g.erasePatient(w.t.Context(), patient)
			must.OK(w.t, err)
		}
		erase() // no deposit follows
		w.loseCard(g)
		r := w.restoreCard(g)
		must.Equal(w.t, r.Departed, []string{patient})
		must.Contains(w.t, strings.Join(r.Notes(), "\n"), patient+". If the erasure")
		erase()
		w.deposit(g)
		w.loseCard(g)
		r = w.restoreCard(g)
		must.Equal(w.t, len(r.Departed), 0)
		must.Equal(w.t, r.Erased, []string{patient})
	})
}

// heldLedger stands still until it is released.
type heldLedger struct {
	Ledger
	state    *fsm.State
	released chan struct{}
}

func (l heldLedger) View(use func(*fsm.State)) { use(l.state) }

func (l heldLedger) Until(ctx context.Context, _ func(*fsm.State) bool) error {
	select {
	case <-l.released:
	case <-ctx.Done():
	}
	return ctx.Err()
}

func TestTheLostTimeEndsWhenTheVerifiersAgreeWithTheClock(t *testing.T) {
	level.SkipIfQuick(t)
	for name, doAgree := range map[string]bool{"a day has passed": true, "the clock is a day ahead": false} {
		t.Run(name, func(t *testing.T) {
			onCardWard(t, func(w *cardWard, g *simGateway) {
				w.loseCard(g)
				died, later := w.epoch(), w.now().Add(24*time.Hour)
				r, ledger := w.restorerOf(g), heldLedger{state: w.State, released: make(chan struct{})}
				r.now = func() time.Time { return later }
				awaitLedgerTime(w.t.Context(), ledger, r.now, func(context.Context) error {
					if doAgree {
						w.advance(died+epochsPerDay, 80*time.Second)
						close(ledger.released)
					}
					return nil
				})
				got, err := r.run(w.t.Context())
				must.OK(w.t, err)
				must.Equal(w.t, got.To.After(later), doAgree)
				must.Equal(w.t, got.To.Before(endOf(died+2)), !doAgree)
				must.ContainsIf(w.t, strings.Join(got.Notes(), "\n"), "the time until then is lost too", !doAgree)
			})
		})
	}
}

// oneDeposit is an issuer with one deposit.
type oneDeposit struct {
	wire.DepositHandler
	write func(io.Writer) error
}

func (oneDeposit) Deposits(context.Context) (wire.Deposits, error) {
	return wire.Deposits{Series: 1, Count: 1}, nil
}

func (d oneDeposit) GetDeposit(_ context.Context, _, _ uint64, w io.Writer) error { return d.write(w) }

// besideDeposit returns a gateway with the list before the swap, whose issuer has the head of one deposit.
func besideDeposit(t *testing.T, deposited func() *Assignments) (*node.Node, *nodeconfig.Setup) {
	listener := testkit.Listen(t)
	w := wardtest.Write(t, provision.Spec{Gateways: 1, Servers: 1, Verifiers: 1, Issuer: true, Adjust: func(_ *config.Cluster, nodes map[string]*config.Node) {
		nodes["gateway/gw-1"].Renew.Address, nodes["gateway/gw-1"].Patches = listener.Addr().String(), beforeSwap
	}})
	n, key := wardtest.Open(t, w, "gw-1"), backup.NewKey()
	issuer := wire.NewServer(wardtest.Open(t, w, "op-1").Credentials, slog.New(slog.DiscardHandler), func(string) bool { return true })
	issuer.RegisterDeposits(oneDeposit{write: func(out io.Writer) error {
		return key.Seal(out, func(plain io.Writer) error {
			return depositHead{assignments: deposited()}.write(plain, depositID{n.Origin, n.Config.Path(), 1, 0})
		})
	}})
	wardtest.Serve(t, issuer, listener)
	must.OK(t, key.Save(DepositKeyFile(n.Config)))
	setup, err := nodeconfig.LoadFile(n.Config.File, &pflag.FlagSet{}, config.RoleGateway)
	must.OK(t, err)
	return n, setup
}

func TestAGatewayDoesNotStartWithTheListOfAnUnfinishedRestore(t *testing.T) {
	for name, c := range level.Cases(t, map[string]struct {
		deposited *Assignments
		mayStart  bool
	}{
		"the deposit's is newer":     {&Assignments{Patches: afterSwap, Revision: 6}, false},
		"the deposit's is empty":     {&Assignments{Revision: 6}, false},
		"the deposit's is the same":  {&Assignments{Patches: beforeSwap, Revision: 7}, true},
		"the deposit's is older":     {&Assignments{Patches: afterSwap, Revision: 4}, true},
		"the deposit is of d9791532": {nil, true},
	}, "the deposit's is newer") {
		t.Run(name, func(t *testing.T) {
			n, setup := besideDeposit(t, func() *Assignments { return c.deposited })
			must.OK(t, BeginAssignments(n.Config.DataDir, Assignments{Patches: beforeSwap, Revision: 5}))
			testkit.Write(t, filepath.Join(n.Config.DataDir, StoreFile), "no deposit is loaded")
			before := testkit.Read(t, n.Config.File)

			err := restoreAtStart(t.Context(), n, setup)
			if c.mayStart {
				must.OK(t, err)
			} else {
				must.Equal(t, cli.CodeOf(err), cli.Usage)
			}
			must.Equal(t, AwaitsAssignments(n.Config), !c.mayStart)
			must.Equal(t, testkit.Read(t, n.Config.File), before)
		})
	}
}

func TestARestoredStudyStartsWithTheLateFilesOfItsDeposits(t *testing.T) {
	level.SkipIfQuick(t)
	late := []config.Patch{{ID: "late", Patient: "p-0001", Source: config.Source{Kind: config.SourceRR, File: "/recordings/p1.txt"}}}
	n, setup := besideDeposit(t, func() *Assignments { return &Assignments{Patches: late, Revision: 6} })
	testkit.Write(t, filepath.Join(n.Config.Dir, "..", nodeconfig.ResearchMark), "")
	_, err := nodeconfig.EditPatches(n.Config.File, "", func([]config.Patch) ([]config.Patch, error) { return nil, nil })
	must.OK(t, err)
	must.OK(t, BeginAssignments(n.Config.DataDir, Assignments{Revision: 5}))
	testkit.Write(t, filepath.Join(n.Config.DataDir, StoreFile), "no deposit is loaded")
	must.OK(t, restoreAtStart(t.Context(), n, setup))
	must.Equal(t, AwaitsAssignments(n.Config), false)
	must.Equal(t, config.FormatPatches(n.Config.Patches), config.FormatPatches(late))
}

func TestAStartStoresNewerAssignmentsBeforeItFetchesTheStore(t *testing.T) {
	level.SkipIfQuick(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var fetches atomic.Int32
	n, setup := besideDeposit(t, func() *Assignments {
		if fetches.Add(1) > 1 { // the power fails while the store is fetched
			cancel()
		}
		return &Assignments{Patches: afterSwap, Revision: 6}
	})
	before := testkit.Read(t, n.Config.File)
	must.Equal(t, restoreAtStart(ctx, n, setup) != nil, true)
	must.Equal(t, HasOutdatedAssignments(n.Config), true)
	must.Equal(t, testkit.Read(t, n.Config.File), before)
}

func TestAGatewayThatUpRunsTakesTheNewerFilesOfItsDeposits(t *testing.T) {
	level.SkipIfQuick(t)
	files := []config.Patch{{ID: "later", Patient: "p-0001", Source: config.Source{Kind: config.SourceRR, File: "/recordings/p1.txt"}}}
	deposited := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		isRunByUp bool
		edited    time.Duration // node.yaml, after the deposit
		patches   []config.Patch
		isTaken   bool
	}{
		"an older node.yaml":        {true, -time.Hour, files, true},
		"a later edit":              {true, time.Hour, files, false},
		"a gateway of its own":      {false, -time.Hour, files, false},
		"straps, which need a look": {true, -time.Hour, afterSwap, false},
	} {
		t.Run(name, func(t *testing.T) {
			n, setup := besideDeposit(t, func() *Assignments { return &Assignments{Patches: c.patches, Revision: 6, At: deposited} })
			_, err := nodeconfig.EditPatches(n.Config.File, "", func([]config.Patch) ([]config.Patch, error) { return nil, nil })
			must.OK(t, err)
			must.OK(t, os.Chtimes(n.Config.File, deposited, deposited.Add(c.edited)))
			if c.isRunByUp {
				testkit.Write(t, filepath.Join(n.Config.Dir, "..", nodeconfig.ResearchMark), "")
			}
			rereadPatches(n, setup)
			must.OK(t, fetchNewerAssignments(t.Context(), n))
			rereadPatches(n, setup)
			must.Equal(t, len(n.Config.Patches) > 0, c.isTaken)
			must.Equal(t, HasOutdatedAssignments(n.Config), !c.isTaken)
		})
	}
}
