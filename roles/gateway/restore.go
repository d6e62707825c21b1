package gateway

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/backup"
	"statnet/internal/cli"
	"statnet/internal/node"
	"statnet/internal/node/clock"
	"statnet/roles/gateway/intake"
	"statnet/store"
	"statnet/wire"
)

// AwaitsRestore reports whether a gateway has a deposit key and no store. It must then ask for its deposits first, because an
// empty store would reset its chains.
func AwaitsRestore(n *config.Node) bool {
	_, keyErr := os.Stat(DepositKeyFile(n))
	_, storeErr := os.Stat(filepath.Join(n.DataDir, StoreFile))
	return n.Role == config.RoleGateway && keyErr == nil && errors.Is(storeErr, fs.ErrNotExist)
}

// Restored describes a store that was made from deposits.
type Restored struct {
	Deposits int // 0 if there were none, and no store was made
	Patients int
	From, To time.Time // what the present patients have lost
	Lags     bool      // the ledger has a later commitment, so the past of the present patients can only be exported

	Assignments *Assignments // of the last deposit; nil if d9791532 has made that
}

// Notes says what was restored and what was lost, in one sentence each.
func (r Restored) Notes() []string {
	notes := []string{fmt.Sprintf("the recordings of %s are restored from %s", cli.Count(r.Patients, "patient"), cli.Count(r.Deposits, "deposit"))}
	if r.From.Before(r.To) {
		notes = append(notes, fmt.Sprintf("the time from %s to %s is lost, and results say so", r.From.UTC().Format(time.RFC3339), r.To.UTC().Format(time.RFC3339)))
	}
	if r.Lags {
		notes = append(notes, "the deposits end before the gateway's last commitment. What they hold of its present patients is therefore in no result, and can only be exported: sudo statnet patient export PATIENT")
	}
	return notes
}

// Restore makes the store of a gateway from its deposits. It can be interrupted and repeated. Its errors have a remedy.
func Restore(ctx context.Context, n *node.Node) (out Restored, err error) {
	r := restorer{from: n.Issuer(), file: filepath.Join(n.Config.DataDir, StoreFile), origin: n.Origin, path: n.Config.Path(), now: n.Clock.Now}
	if r.key, err = backup.ReadKey(DepositKeyFile(n.Config)); err != nil {
		return out, err
	}
	r.readLedger = func(ctx context.Context, use func(*fsm.State)) (last uint64, err error) {
		err = n.Read(ctx, func(f *chain.Follower) (err error) {
			var hasProofs bool
			if f.View(func(s *fsm.State) { hasProofs = commitsEnabled(s) }); hasProofs {
				last, _, err = fetchCommitted(ctx, n, nil)
			}
			f.View(use)
			return err
		})
		return last, err
	}
	out, err = r.run(ctx)
	return out, explainRestore(ctx, n.Config, err)
}

// restoreAtStart repeats [Restore] while the ward's computer does not answer.
func restoreAtStart(ctx context.Context, n *node.Node) error {
	for said := ""; ; {
		r, err := Restore(ctx, n)
		if err == nil && r.Deposits > 0 {
			n.Log.Warn("gateway.db is restored from the deposits", "notes", r.Notes())
		}
		if cli.CodeOf(err) != cli.Unavailable {
			return err
		}
		if said != err.Error() {
			said = err.Error()
			n.Log.Error("nothing is recorded until the deposits are fetched", "err", err, "next", giveUpDeposits(n.Config))
		}
		if !clock.Sleep(ctx, depositPoll) {
			return ctx.Err()
		}
	}
}

func giveUpDeposits(n *config.Node) string {
	return "to give up the recordings and start empty, move " + cli.QuotePath(DepositKeyFile(n)) + " away"
}

func explainRestore(ctx context.Context, n *config.Node, err error) error {
	isRefused := backup.IsDamage(err) || errors.Is(err, errMisplaced) || errors.Is(err, store.ErrDump) || wire.Code(err) == wire.CodeNotFound
	switch {
	case err == nil || ctx.Err() != nil || errors.As(err, new(*cli.Error)):
		return err
	case isRefused:
		return &cli.Error{Code: cli.VerificationFailed, What: "VERIFICATION FAILED: deposit: " + n.Path() + " is not restored", Cause: err.Error(), Err: err,
			Next: "on the ward's computer, put that file back into " + backup.FolderName + "/deposits/" + n.ID + ".*/ from a snapshot, or move it and all later ones away; then repeat this"}
	case wire.Code(err) != "" || errors.Is(err, errDepositsOff):
		return &cli.Error{Code: cli.Unavailable, What: "fetch the deposits of " + n.Path(), Cause: err.Error(), Err: err,
			Next: "sudo statnet status on the ward's computer, and sudo statnet doctor here; then repeat this, or " + giveUpDeposits(n)}
	}
	return err
}

// restorer holds what a restore needs.
type restorer struct {
	from         Depository
	key          backup.Secret
	file         string
	origin, path string
	now          func() time.Time

	// readLedger calls use with the current ledger, and returns the epoch of the gateway's newest accepted SAMPLE.
	readLedger func(ctx context.Context, use func(*fsm.State)) (last uint64, err error)
}

func (r restorer) run(ctx context.Context) (out Restored, err error) {
	held, err := r.from.Deposits(ctx)
	if err == nil && held.AreOff {
		err = errDepositsOff
	}
	if err != nil || held.Series == 0 {
		return out, err
	}
	loader, err := store.NewLoader(r.file, store.Options{Cluster: r.origin})
	if err != nil {
		return out, err
	}
	defer loader.Discard()
	var last depositHead
	for number := range held.Count {
		err := r.from.GetDeposit(ctx, held.Series, number, func(in io.Reader) (err error) {
			last, err = readDeposit(in, r.key, depositID{r.origin, r.path, held.Series, number}, loader)
			return err
		})
		if err != nil {
			return out, fmt.Errorf("deposit %s: %w", backup.DepositName(held.Series, number), err)
		}
	}
	resumption, err := r.planResumption(ctx, loader, last.epoch)
	if err != nil {
		return out, err
	}
	if out, err = describeRestore(loader.Store, resumption); err != nil {
		return out, err
	}
	mark, err := loader.Finish(resumption)
	if err != nil {
		return out, err
	}
	out.Deposits, out.Assignments = int(held.Count), last.assignments
	state := depositState{Claimed: held.Series, Series: held.Series, Key: r.key.ID(), Count: held.Count, Mark: mark, HoldsErased: loader.HasDeleted(), Damage: mark.Damage}
	if err := state.save(loader.Store); err != nil {
		return out, err
	}
	return out, loader.Install(ctx)
}

// firstUnsaved returns the first epoch of which the former card may have had heartbeats that a deposit of some epoch lacks.
func firstUnsaved(m store.PatientMark, deposited int64) int64 {
	switch {
	case m.Closed >= deposited-1: // a patch was running
		return m.Closed
	case m.Pending != 0: // one had failed
		return min(m.Pending, deposited)
	}
	return deposited
}

// planResumption closes every epoch that the former card may have had. An import is exempt, because it can be repeated.
func (r restorer) planResumption(ctx context.Context, st *store.Loader, deposited int64) (plan store.Resumption, err error) {
	var stays []fsm.Stay
	var ledgerEpoch int64
	last, err := r.readLedger(ctx, func(s *fsm.State) {
		stays, ledgerEpoch, plan.Restored.Leaf = s.StaysAt(r.path), epochAt(uint64(s.LedgerTime()/1000)), s.Size()
	})
	if err != nil {
		return plan, err
	}
	now := min(r.now().Unix()/record.WindowGrain, ledgerEpoch+1) // ledger time lags by up to an epoch, and bounds a clock that is ahead
	plan.Accepted, plan.Restored.Until = int64(last), max(now, int64(last))+1
	plan.Unsaved, plan.States = map[string]store.Run{}, map[string][]byte{}
	for _, x := range stays {
		state, _ := st.State(x.Patient) // a damaged one counts as none
		lost := store.Run{From: firstUnsaved(st.MarkOf(x.Patient), deposited), To: plan.Restored.Until}
		resumed, isDated := intake.Rewound(state, now)
		if isDated && lost.From < min(lost.To, epochAt(x.To)) {
			plan.Unsaved[x.Patient] = lost
		}
		if resumed != nil {
			plan.States[x.Patient] = resumed
		}
	}
	return plan, nil
}

func describeRestore(st *store.Store, plan store.Resumption) (out Restored, err error) {
	patients, err := st.Patients()
	if err != nil {
		return out, err
	}
	for _, id := range patients {
		if _, isRecorded, _ := st.NextEpoch(id, 0); isRecorded {
			out.Patients++
		}
	}
	first := plan.Restored.Until
	for _, run := range plan.Unsaved {
		first = min(first, run.From)
	}
	out.From, out.To = endOf(first-1), endOf(plan.Restored.Until-1)
	_, hasLast, err := st.Sample(plan.Accepted)
	out.Lags = plan.Accepted != 0 && !hasLast
	return out, err
}

// awaitsFormerCard reports whether the former card of a restored store may have offered a SAMPLE of epoch k that no BATCH
// has decided yet. A second one would be evidence of equivocation.
func (c *committer) awaitsFormerCard(k int64) (bool, error) {
	restored, err := c.store.Restored()
	return k < restored.Until && c.g.Config.Clock.Now().Before(endOf(restored.Until)), err
}

// skipUnsaved returns the first epoch from k on that a restore has not closed without data. Such an epoch is lost, and not beatless.
func (g *Gateway) skipUnsaved(m member, k int64) (int64, error) {
	absent, err := g.Store.Absent(m.id)
	return pastRuns(absent.Unsaved, k), err
}

// pastRuns returns the first epoch from k on that lies in none of some ascending runs.
func pastRuns(runs []store.Run, k int64) int64 {
	for _, r := range runs {
		if r.From <= k && k < r.To {
			k = r.To
		}
	}
	return k
}
