package holder

import (
	"context"
	"maps"
	"slices"
	"time"

	"statnet/roles/node/backup"
)

// listedDeposits is what the last listing has seen of a gateway's deposits.
type listedDeposits struct {
	own  backup.Deposits
	held backup.Held
}

// damage says why the deposits would not restore the gateway, or returns "".
func (l listedDeposits) damage(found finding) string {
	number, isBad := found.firstBad(l.held)
	switch {
	case found.WereListed && l.held.Series == 0:
		return l.own.Path() + " has lost its deposits"
	case isBad:
		return l.own.Path() + "/" + backup.DepositName(l.held.Series, number) + " is missing or damaged"
	}
	return found.ReadFault
}

func (h *Holder) readBackIfDue(ctx context.Context, now func() time.Time) {
	listed := h.currentListing()
	for _, id := range slices.Sorted(maps.Keys(listed)) {
		own, began := listed[id].own, now()
		if listed[id].held.Series == 0 || !h.findings.isReadBackDue(own, began) {
			continue
		}
		held, err := own.ReadBack(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil && h.Folder().Check() != nil { // the issuer's rounds report an absent disk
			return
		}
		h.findings.noteReadBack(own, held, err, began)
		switch {
		case err != nil:
			h.node.Log.Error("a gateway's deposits cannot be read back", "gateway", id, "err", err)
		case held.HasGap():
			h.node.Log.Error("a deposit is missing or damaged, so the gateway is asked for a new series", "gateway", id, "file", backup.DepositName(held.Series, held.Intact))
		default:
			h.node.Log.Info("a gateway's deposits are read back", "gateway", id, "deposits", held.Count, "without_digest", held.Undigested)
		}
	}
}
