package issuer

import (
	"context"
	"maps"
	"slices"
	"time"

	"statnet/roles/node/backup"
	"statnet/roles/node/clock"
)

// listedDeposits is what the last round has seen of a gateway's deposits.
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

// runReadBacks reads each gateway's deposits back whenever that is due. That can take hours, so it is no part of a round.
func (k *keeper) runReadBacks(ctx context.Context) {
	for clock.Sleep(ctx, backupPoll) {
		k.readBackIfDue(ctx, time.Now)
	}
}

func (k *keeper) readBackIfDue(ctx context.Context, now func() time.Time) {
	listed := k.currentListing()
	for _, id := range slices.Sorted(maps.Keys(listed)) {
		own, began := listed[id].own, now()
		if listed[id].held.Series == 0 || !k.findings.isReadBackDue(own, began) {
			continue
		}
		held, err := own.ReadBack(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil && k.currentFolder().Check() != nil { // the rounds report an absent disk
			return
		}
		k.findings.noteReadBack(own, held, err, began)
		switch {
		case err != nil:
			k.node.Log.Error("a gateway's deposits cannot be read back", "gateway", id, "err", err)
		case held.HasGap():
			k.node.Log.Error("a deposit is missing or damaged, so the gateway is asked for a new series", "gateway", id, "file", backup.DepositName(held.Series, held.Intact))
		default:
			k.node.Log.Info("a gateway's deposits are read back", "gateway", id, "deposits", held.Count, "without_digest", held.Undigested)
		}
	}
}
