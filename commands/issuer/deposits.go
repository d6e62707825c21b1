package issuer

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"time"

	"statnet/config"
	"statnet/internal/backup"
	"statnet/wire"
)

// upload identifies the deposits of which one at a time may arrive.
type upload struct {
	gateway string
	isWhole bool
}

var errNoFolder = wire.NewError(wire.CodeNotAllowed, "the ward has no backup folder")

// depositsOf returns the deposits of the gateway that has made a call.
func (k *keeper) depositsOf(ctx context.Context) (backup.Deposits, error) {
	k.mu.Lock()
	folder := k.folder
	k.mu.Unlock()
	if folder.Dir == "" {
		return backup.Deposits{}, errNoFolder
	}
	caller := wire.PeerFrom(ctx)
	key, isListed := k.node.Live().RecordKey(caller.Path())
	if !isListed {
		return backup.Deposits{}, wire.NewError(wire.CodeUnknownSigner, "the roster does not list %s", caller.Path())
	}
	return folder.DepositsOf(caller.ID, key), nil
}

// Deposits implements [wire.DepositHandler].
func (k *keeper) Deposits(ctx context.Context) (wire.Deposits, error) {
	own, err := k.depositsOf(ctx)
	if errors.Is(err, errNoFolder) {
		return wire.Deposits{AreOff: true}, nil
	}
	if err != nil {
		return wire.Deposits{}, err
	}
	held, err := own.Held()
	return wire.Deposits{Series: held.Series, Count: held.Count, HasGap: held.Files < held.Count}, explainToGateway(err)
}

// PutDeposit implements [wire.DepositHandler].
func (k *keeper) PutDeposit(ctx context.Context, series, number uint64, r io.Reader) error {
	own, err := k.depositsOf(ctx)
	if err != nil {
		return err
	}
	u := upload{wire.PeerFrom(ctx).ID, number == 0}
	if !k.beginUpload(u) {
		return wire.NewError(wire.CodeRate, "another deposit of this gateway is still arriving")
	}
	err = own.Put(series, number, r)
	k.endUpload(u, err == nil)
	return explainToGateway(err)
}

func (k *keeper) beginUpload(u upload) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	wasRunning := k.uploads[u]
	k.uploads[u] = true
	return !wasRunning
}

func (k *keeper) endUpload(u upload, isStored bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.uploads, u)
	if _, isKnown := k.report.Deposits[u.gateway]; isKnown && isStored {
		k.report.Deposits[u.gateway] = time.Now()
	}
}

// GetDeposit implements [wire.DepositHandler].
func (k *keeper) GetDeposit(ctx context.Context, series, number uint64, w io.Writer) error {
	own, err := k.depositsOf(ctx)
	if err != nil {
		return err
	}
	f, err := own.Open(series, number)
	if errors.Is(err, fs.ErrNotExist) {
		return wire.NewError(wire.CodeNotFound, "the backup folder lacks it")
	}
	if err != nil {
		return explainToGateway(err)
	}
	defer f.Close()
	_, err = io.Copy(w, f)
	return err
}

// explainToGateway gives an error of the folder its code. The gateway's log and its commands show the text.
func explainToGateway(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, backup.ErrOutOfOrder):
		return wire.NewError(wire.CodeConflict, "%v", err)
	case errors.Is(err, backup.ErrFull):
		return wire.NewError(wire.CodeDiskLow, "%v", err)
	}
	return wire.NewError(wire.CodeUnavailable, "the backup folder: %v", err)
}

// keepDeposits deletes the deposits of the gateways that a roster lacks, and looks up those of the gateways that are new to the report.
func (k *keeper) keepDeposits(folder backup.Folder, roster *config.Cluster) error {
	var kept []backup.Deposits
	known, found := k.currentReport().Deposits, map[string]time.Time{}
	for _, m := range roster.Members() {
		if m.Role != config.RoleGateway {
			continue
		}
		own := folder.DepositsOf(m.ID, m.RecordKey)
		kept, found[m.ID] = append(kept, own), known[m.ID]
		if !known[m.ID].IsZero() && roster == k.roster {
			continue
		}
		held, err := own.Held()
		if err != nil {
			return err
		}
		found[m.ID] = held.Newest
	}
	k.setDeposits(found, known)
	k.roster = roster
	return folder.KeepDeposits(kept)
}

// setDeposits replaces the report's deposits, except for those that have arrived since it had the ones before.
func (k *keeper) setDeposits(found, before map[string]time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for id := range found {
		if now := k.report.Deposits[id]; !now.Equal(before[id]) {
			found[id] = now
		}
	}
	k.report.Deposits = found
}
