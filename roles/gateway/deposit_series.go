package gateway

import (
	"context"
	"errors"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/store"
	"statnet/wire"
)

// A new series deletes the one that the folder holds, so [depositor.judgeSeries] alone decides whether one may begin.

const (
	seriesEpochs = 7 * 24 * 12
	// damageEpochs is how long a series outlasts damage to the store. It keeps expired recordings for as long.
	damageEpochs = 30 * 24 * 12
)

var errNewDamage = errors.New("gateway.db has a damaged row that the deposits have intact, so they are not replaced")

// verdict says whether the series that the folder holds is to be replaced.
type verdict int

const (
	keepSeries      verdict = iota
	replaceIfIntact         // by a dump without new damage
	replaceAnyway
)

// judgeSeries returns the verdict on what the folder holds, or why the gateway must leave that alone.
func (d *depositor) judgeSeries(s depositState, held wire.Deposits, key backup.Secret) (verdict, error) {
	lost, _, errLoss := d.g.Store.Loss()
	holdsErased, errMark := s.holdsErased(d.g.Store)
	age := d.epoch() - s.Began
	switch {
	case held.AreOff:
		return keepSeries, errDepositsOff
	case errLoss != nil, errMark != nil:
		return keepSeries, errors.Join(errLoss, errMark)
	case s.isBehind(held, lost):
		return keepSeries, errNewerHeld
	case holdsErased, !s.isHeld(held), s.Key != key.ID():
		return replaceAnyway, nil
	case s.DamagedSince != 0 && d.ledgerEpoch()-s.DamagedSince >= damageEpochs:
		return replaceAnyway, nil
	case s.DamagedSince != 0:
		return keepSeries, nil
	case !s.isOnlySeries(), max(age, -age) >= seriesEpochs, d.g.IsMoving != nil && d.g.IsMoving():
		return replaceIfIntact, nil
	}
	return keepSeries, nil
}

// ledgerEpoch returns the epoch of ledger time, which no wrong clock of this machine moves.
func (d *depositor) ledgerEpoch() (k int64) {
	d.g.Ledger.View(func(s *fsm.State) { k = epochAt(uint64(s.LedgerTime() / 1000)) })
	return k
}

// followSeries replaces the series whenever that is due.
func (d *depositor) followSeries(ctx context.Context) error {
	for failures := 0; ; {
		hasUploaded, err := d.replaceIfDue(ctx)
		d.mu.Lock()
		d.logFault(ctx, d.seriesFault, err)
		d.seriesFault = err
		d.mu.Unlock()
		d.isStarting.Store(false)
		pause, wake := heldEvery, d.wake
		switch {
		case err == nil:
			failures = 0
		case hasUploaded: // it may fail each time after a gigabyte, as on a full disk
			pause, wake = min(depositRetry<<min(failures, 10), wholeRetry), nil
			failures++
		case errors.Is(err, errNoDepositKey), errors.Is(err, errOptedOut):
			pause = depositPoll
		default:
			pause, wake = depositRetry, nil
		}
		select {
		case <-time.After(pause):
		case <-wake:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// replaceIfDue begins a new series if [depositor.judgeSeries] says so.
func (d *depositor) replaceIfDue(ctx context.Context) (hasUploaded bool, err error) {
	key, err := d.key()
	if err != nil {
		return false, err
	}
	var v verdict
	var isResumed bool
	var before seriesState
	var series uint64
	err = d.inTurn(ctx, func(s *depositState) error {
		held, err := d.g.Depository.Deposits(ctx)
		if err != nil {
			return err
		}
		if held.Series != 0 {
			d.noteHolder(s)
		}
		isResumed = s.resumeLeft(held)
		if v, err = d.judgeSeries(*s, held, key); v != keepSeries {
			before = s.seriesState
			series = s.claim(d.epoch(), held)
		}
		return err
	})
	if err == nil && isResumed { // the changes do not wait for a whole dump
		_ = d.depositChanges(ctx, noSample)
	}
	if err != nil || v == keepSeries {
		return false, err
	}
	began := d.epoch()
	mark, err := d.put(ctx, key, series, 0, store.Mark{}, func(next store.Mark) error {
		if v == replaceIfIntact && next.Damage.Exceeds(before.Damage) {
			return errNewDamage
		}
		return nil
	})
	if errors.Is(err, errNewDamage) {
		return true, d.inTurn(ctx, func(s *depositState) error {
			s.Claimed = before.Claimed // the holder has stored nothing
			d.noteDamage(s)
			return nil
		})
	}
	if errors.Is(err, node.ErrNoRoomToMove) {
		d.g.Config.Log.Warn("the deposits stay with the issuer, whose machine must therefore keep running", "err", err)
		if err := d.inTurn(ctx, func(s *depositState) error { s.Claimed = before.Claimed; return nil }); err != nil {
			return true, err
		}
		return d.replaceIfDue(ctx)
	}
	if err != nil {
		return true, err
	}
	next := seriesState{Claimed: series, Series: series, Key: key.ID(), Began: began, Count: 1, Mark: mark, Damage: mark.Damage}
	if err := d.inTurn(ctx, func(s *depositState) error { s.goOn(next); d.noteHolder(s); return nil }); err != nil {
		return true, err
	}
	d.g.Config.Log.Info("the store is deposited", "series", series)
	if len(mark.Damage) > 0 {
		d.g.Config.Log.Warn("the deposits have damaged rows of gateway.db, which no restore cures", "rows", len(mark.Damage))
	}
	return true, d.depositChanges(ctx, noSample) // only this removes the former series
}

// noteHolder makes the chosen holder the last of those that have had deposits.
func (d *depositor) noteHolder(s *depositState) {
	if d.g.Holder != nil {
		holder, _ := d.g.Holder()
		s.Copies.Holders = append(slices.DeleteFunc(s.Copies.Holders, func(h string) bool { return h == holder }), holder)
	}
}

// noteDamage keeps the series from now on, because the store has a damaged row that the series may have intact.
func (d *depositor) noteDamage(s *depositState) {
	if s.DamagedSince == 0 {
		s.DamagedSince = max(d.ledgerEpoch(), d.epoch()) // the copy of the ledger may still be catching up
		d.g.Config.Log.Error("gateway.db is damaged: restore it from its deposits, which are kept for that", "until", endOf(s.DamagedSince+damageEpochs-1).UTC())
	}
}

// needsRestore reports whether the deposits have shown damage in the store that they may cure.
func (d *depositor) needsRestore() bool {
	if d.g.Depository == nil {
		return false
	}
	s, err := readDepositState(d.g.Store)
	d.mu.Lock()
	defer d.mu.Unlock()
	isUnreadable := errors.Is(errors.Join(d.changesFault, d.seriesFault), store.ErrDamaged)
	return errors.Is(err, store.ErrDamaged) || s.DamagedSince != 0 || isUnreadable && s.Series != 0
}

// replacement returns how far the deposits are free of erased recordings, and has them replaced unless they are.
func (d *depositor) replacement() (Replacement, error) {
	r, err := ReplacementOf(d.g.Store)
	if err != nil || r.IsDone {
		return r, err
	}
	d.askForCheck()
	d.mu.Lock()
	defer d.mu.Unlock()
	r.IsOff = d.g.Depository == nil || errors.Is(d.seriesFault, errDepositsOff) || errors.Is(d.seriesFault, errOptedOut)
	switch {
	case d.seriesFault != nil:
		r.Fault = d.seriesFault.Error()
	case !d.g.Link.Attached():
		r.Fault = "the gateway is not attached to its server"
	}
	return r, nil
}
