package gateway

import (
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/roles/gateway/intake"
	"statnet/store"
	"statnet/wire"
)

// AcceptsSnapshot reports whether a snapshot may take the place of a stopped gateway's store. It may
// also replace the store with which the gateway has run since its loss, unless that has a SAMPLE or
// anything but imports.
func AcceptsSnapshot(n *config.Node) bool {
	if LacksStore(n) {
		return true
	}
	st, err := store.Open(filepath.Join(n.DataDir, StoreFile), store.Options{})
	if err != nil {
		return false
	}
	defer st.Close()
	last, errLast := st.LastSample()
	patients, errPatients := st.Patients()
	isLive := func(id string) bool {
		state, err := st.State(id)
		return err != nil || len(state) > 0 && !intake.FromFile(state)
	}
	hasLost := func(id string) bool {
		absent, _ := st.Absent(id)
		return len(absent.Lost) > 0
	}
	return errors.Join(errLast, errPatients) == nil && last == 0 && slices.ContainsFunc(patients, hasLost) && !slices.ContainsFunc(patients, isLive)
}

func (r restorer) snapshotFile() string { return filepath.Join(filepath.Dir(r.file), snapshotFile) }

// prefersSnapshot reports whether there is a snapshot, and it is ahead of the deposits. Their
// contents decide, because a store that has replaced a lost one makes later deposits with less in them.
func (r restorer) prefersSnapshot(ctx context.Context, held wire.Deposits) (bool, error) {
	var own, deposited store.Mark
	_, err := readSnapshot(r.snapshotFile(), func(dump io.Reader) (err error) {
		own, err = store.ReadMark(dump)
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil || held.Series == 0 {
		return err == nil, err
	}
	last := depositID{r.origin, r.path, held.Series, held.Count - 1}
	err = r.from.GetDeposit(ctx, last.series, last.number, func(in io.Reader) error {
		return r.key.Open(in, func(plain io.Reader) (err error) {
			dump := bufio.NewReader(plain)
			if _, err = readDepositHead(dump, last); err == nil {
				deposited, err = store.ReadMark(dump)
			}
			return err
		})
	})
	return own.IsAheadOf(deposited), err
}

// repeatErasures erases the patients who were erased after a snapshot was taken.
func (r restorer) repeatErasures(ctx context.Context, st *store.Store, ledger ledgerView, taken time.Time) error {
	for id, at := range r.erased {
		if !at.After(taken) {
			continue
		}
		var until int64
		for _, x := range ledger.stays {
			if x.Patient == id && !x.Lasts() {
				until = max(until, epochAt(x.To))
			}
		}
		if _, err := st.BeginErasure(id, until); err != nil {
			return err
		}
	}
	return st.FinishErasures(ctx)
}

// mayHaveErased reports whether the gateway may have erased a patient since an epoch. It erases
// only a patient who has left, but she may have returned.
func (v ledgerView) mayHaveErased(id string, since int64) bool {
	hasLeft := slices.ContainsFunc(v.stays, func(x fsm.Stay) bool { return x.Patient == id && !x.Lasts() })
	hasStayed := slices.ContainsFunc(v.stays, func(x fsm.Stay) bool {
		return x.Patient == id && x.Lasts() && (!hasLeft || epochAt(x.From) < since)
	})
	return !hasStayed
}
