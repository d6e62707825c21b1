package patient

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"slices"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/ecg"
	"statnet/ecg/strip"
	"statnet/internal/cli"
	"statnet/roles/gateway"
	"statnet/roles/gateway/control"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
	"statnet/store"
)

// catchUpTimeout bounds how long an export from a stopped gateway waits for the verifiers. Reading the ledger does not count.
const catchUpTimeout = 5 * time.Second

// records reads patients' rows from a [store.Store], or from [gateway.Records] of a running
// gateway.
type records interface {
	EachBeat(id string, f func(ecg.Beat) error) error
	EachSum(id string, f func(store.Sum) error) error
	EachNote(id string, f func(store.EpochNotes) error) error
	EachGap(id string, f func(store.Gap) error) error
	EachStrip(id string, f func(strip.Strip) error) error
}

// localGateway is this machine's gateway, running or stopped, with what it knows about one patient.
type localGateway struct {
	records
	gateway.PatientInfo
	running bool
	erase   func(id string) (gateway.Erasure, error)
	replace func() (gateway.Replacement, error) // its deposits, after an erasure
	close   func() error
}

// ledgerReader calls use with a copy of the ledger. stale says why that copy may be behind.
type ledgerReader func(use func(*chain.Follower) error) (stale string, err error)

// connect reaches the gateway through its control socket. If it is stopped, connect opens its store
// and uses read for the ledger. command names the caller in errors.
func connect(ctx context.Context, s *nodeconfig.Setup, command, id string, read ledgerReader) (*localGateway, error) {
	remote := gateway.RecordsAt(ctx, s.Node.DataDir)
	info, err := describeWhenCurrent(s.Log(), func() (gateway.PatientInfo, error) { return remote.Describe(id) })
	switch {
	case err == nil:
		return &localGateway{records: remote, PatientInfo: info, running: true, erase: remote.Erase, replace: remote.ReplaceDeposits, close: func() error { return nil }}, nil
	case errors.Is(err, fs.ErrPermission):
		return nil, &cli.Error{Code: cli.Usage, What: command + ": the gateway cannot be reached", Cause: err.Error(), Err: err, Next: "the same command with sudo"}
	case !errors.Is(err, control.ErrNotRunning):
		return nil, err
	}
	st, err := openStore(s, command)
	if err != nil {
		return nil, err
	}
	var until int64
	g := &localGateway{records: st, close: st.Close, erase: func(id string) (gateway.Erasure, error) { return eraseStopped(ctx, st, id, until) }}
	g.replace = func() (gateway.Replacement, error) { return gateway.ReplacementOf(st) }
	if g.Stored, err = st.Patients(); err == nil {
		g.Misdated, err = st.HasMisdated(id)
	}
	if err == nil {
		g.Deposited, g.Files, err = gateway.HasDeposited(st)
	}
	if err == nil {
		g.Stale, err = read(func(f *chain.Follower) error {
			f.View(func(state *fsm.State) {
				g.Holdings, until = state.Holdings(id), gateway.EndOfStays(state, s.Node.ID, id)
				g.FormerKeys = state.FormerKeysFor(id)
			})
			return nil
		})
	}
	if err != nil {
		return nil, errors.Join(err, st.Close())
	}
	return g, nil
}

// describeWhenCurrent repeats describe for as long as the running gateway reads the ledger. Each call waits a few seconds.
func describeWhenCurrent(log *slog.Logger, describe func() (gateway.PatientInfo, error)) (gateway.PatientInfo, error) {
	for {
		info, err := describe()
		if err != nil || info.Unread == 0 {
			return info, err
		}
		log.Info("the gateway is reading the ledger", "records_left", info.Unread)
	}
}

// readCurrent reads the ledger to its end, or fails.
func readCurrent(ctx context.Context, openNode func() (*node.Node, error)) ledgerReader {
	return func(use func(*chain.Follower) error) (string, error) {
		n, err := openNode()
		if err != nil {
			return "", err
		}
		defer n.Close()
		return "", n.Read(ctx, use)
	}
}

// readAvailable reads the gateway's own copy of the ledger, and whatever the verifiers can add. It
// never fails, so that a patient can get an export even if the cluster is gone.
func readAvailable(ctx context.Context, openNode func() (*node.Node, error)) ledgerReader {
	return func(use func(*chain.Follower) error) (stale string, _ error) {
		n, err := openNode()
		if err != nil {
			return err.Error(), nil
		}
		defer n.Close()
		err = n.ReadStored(ctx, func(ctx context.Context, f *chain.Follower) error {
			if n.CatchUpWithin(ctx, f, catchUpTimeout) != nil {
				stale = "the verifiers do not answer"
			}
			return use(f)
		})
		if err != nil {
			stale = err.Error()
		}
		return stale, nil
	}
}

// eraseStopped erases a patient from the store of a stopped gateway, unless a signed SAMPLE about
// the patient is waiting for its BATCH. Verifiers may request that SAMPLE's proofs again, and it
// also holds other patients' commitments. until is the result of [gateway.EndOfStays].
func eraseStopped(ctx context.Context, st *store.Store, id string, until int64) (e gateway.Erasure, err error) {
	err = st.Samples(0, func(_ int64, sm store.Sample) error {
		if !sm.Status.Final() && sm.Status != store.SampleProven && slices.Contains(sm.Patients, id) {
			e.Pending = gateway.PendingSample
		}
		return nil
	})
	if err != nil || e.Pending != "" {
		return e, err
	}
	e.Streams = gateway.StreamsOf(st, id)
	if e.Found, err = st.BeginErasure(id, until); err != nil {
		return e, err
	}
	return e, st.FinishErasures(ctx)
}
