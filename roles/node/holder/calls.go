package holder

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node/backup"
	"statnet/wire"
)

// upload identifies the deposits of which one at a time may arrive.
type upload struct {
	gateway string
	isWhole bool
}

var errNoFolder = wire.NewError(wire.CodeNotAllowed, "the ward has no backup folder")

// maxCalls bounds the running calls of one gateway. While the folder hangs none returns, and they would otherwise take
// the threads and the streams that certificates need.
const maxCalls = 8

// withDeposits calls use with the deposits of the gateway that has made a call.
func (h *Holder) withDeposits(ctx context.Context, use func(backup.Deposits) error) error {
	own, err := h.depositsOf(ctx)
	if err != nil {
		return err
	}
	gateway := wire.PeerFrom(ctx).ID
	defer h.countCall(gateway, -1)
	if h.countCall(gateway, 1) > maxCalls {
		return explainToGateway(errors.New("it does not answer"))
	}
	return use(own)
}

func (h *Holder) countCall(gateway string, change int) (running int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.calls[gateway] += change
	return h.calls[gateway]
}

// depositsOf returns the deposits of the gateway that has made a call. It refuses any enrolment but the roster's, because the
// certificate of a replaced card stays valid.
func (h *Holder) depositsOf(ctx context.Context) (backup.Deposits, error) {
	folder := h.Folder()
	if folder.Dir == "" {
		return backup.Deposits{}, errNoFolder
	}
	caller := wire.PeerFrom(ctx)
	key, isListed := h.node.Live().RecordKey(caller.Path())
	if !isListed || caller.Role != config.RoleGateway {
		return backup.Deposits{}, wire.NewError(wire.CodeUnknownSigner, "the roster does not list %s", caller.Path())
	}
	if wire.PeerNamesOtherKey(ctx, record.KeyID(key)) {
		return backup.Deposits{}, wire.NewError(wire.CodeUnknownSigner,
			"%s was enrolled again, and the roster has another card's key. A new card needs approval; "+
				`for a former card, see "A gateway was enrolled again by mistake" in docs/troubleshooting.md`, caller.Path())
	}
	return folder.DepositsOf(caller.ID, key), nil
}

// Deposits implements [wire.DepositHandler].
func (h *Holder) Deposits(ctx context.Context) (out wire.Deposits, err error) {
	err = h.withDeposits(ctx, func(own backup.Deposits) error {
		held, err := own.Held()
		_, isBad := h.findings.of(own).firstBad(held)
		out = wire.Deposits{Series: held.Series, Count: held.Count, HasGap: isBad}
		if h.Folder().IsInDataDir {
			out.Machine = h.node.Machine
		}
		return explainToGateway(err)
	})
	if errors.Is(err, errNoFolder) {
		return wire.Deposits{AreOff: true}, nil
	}
	return out, err
}

// PutDeposit implements [wire.DepositHandler].
func (h *Holder) PutDeposit(ctx context.Context, series, number uint64, r io.Reader) error {
	return h.withDeposits(ctx, func(own backup.Deposits) error {
		u := upload{wire.PeerFrom(ctx).ID, number == 0}
		if !h.beginUpload(u) {
			return wire.NewError(wire.CodeRate, "another deposit of this gateway is still arriving")
		}
		err := own.Put(series, number, r)
		if err == nil || h.isRefusal(err) {
			h.findings.noteUpload(own, u.isWhole, err, time.Now())
		}
		h.endUpload(u, err == nil)
		if err == nil && number <= 1 {
			h.isChanged.Store(true)
		}
		return explainToGateway(err)
	})
}

// isRefusal reports whether a deposit has failed because of the disk. An absent disk does not count, because the issuer's rounds
// report it, and learn of its return sooner.
func (h *Holder) isRefusal(err error) bool {
	if errors.Is(err, backup.ErrOutOfOrder) || errors.Is(err, backup.ErrIncomplete) {
		return false
	}
	return h.Folder().Check() == nil
}

func (h *Holder) beginUpload(u upload) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	wasRunning := h.uploads[u]
	h.uploads[u] = true
	return !wasRunning
}

func (h *Holder) endUpload(u upload, isStored bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.uploads, u)
	if _, isKnown := h.newest[u.gateway]; isKnown && isStored {
		h.newest[u.gateway] = time.Now()
	}
}

// GetDeposit implements [wire.DepositHandler].
func (h *Holder) GetDeposit(ctx context.Context, series, number uint64, w io.Writer) error {
	return h.withDeposits(ctx, func(own backup.Deposits) error { return sendDeposit(own, series, number, w) })
}

func sendDeposit(own backup.Deposits, series, number uint64, w io.Writer) error {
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
