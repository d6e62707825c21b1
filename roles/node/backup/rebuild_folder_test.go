package backup

import (
	"context"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/test/must"
)

func TestARebuildKnowsEachGatewaysLastCommitment(t *testing.T) {
	w := newWard(t)
	w.runEpoch()
	w.runEpoch()
	w.save()
	r, err := w.startRebuild()
	must.OK(t, err)
	must.Equal(t, r.Committed(w.Gateways[0]), time.Unix(int64(w.LastEpoch()+1)*record.WindowGrain, 0))
	must.Equal(t, r.Committed("gateway/gw-9").IsZero(), true)
	size, err := w.folder.LedgerSize()
	must.OK(t, err)
	must.Equal(t, size, w.size())
}

func TestARebuildCanBeInterrupted(t *testing.T) {
	w := newWard(t)
	w.save()
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	_, err := StartRebuild(ctx, t.TempDir(), w.folder, w.Leaves[0], w.Cluster)
	must.Is(t, err, context.Canceled)
}
