package gateway

import (
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/gateway/intake"
	"statnet/test/must"
	"statnet/wire"
)

// TestHistory checks both sides of the age up to which proofs may begin by themselves.
func TestHistory(t *testing.T) {
	w := newGatewayUnderTest(t)
	limit := endOf(firstEpoch).Add(config.MaxCeremonyAge)
	for now, want := range map[time.Time]wire.History{
		endOf(firstEpoch + 3):   wire.HistoryProvable,
		limit.Add(-time.Second): wire.HistoryProvable,
		limit:                   wire.HistoryTooOld,
	} {
		w.Config.Clock = clockOf(func() time.Time { return now })
		must.Equal(t, w.history(), want)
	}
	w.Config.Clock = clockOf(func() time.Time { return endOf(firstEpoch + 3) })
	w.collector = fakeCollector{collector: w.collector, states: map[string]intake.State{"p-0001": intake.Waiting}}
	must.Equal(t, w.history(), wire.HistoryUnknown) // its source has yet to start
}

// TestHistoryFollowsTheStore checks that an erasure and an import show at once, while the clock and the ledger stand still.
func TestHistoryFollowsTheStore(t *testing.T) {
	w := newGatewayUnderTest(t)
	w.Config.Clock = clockOf(func() time.Time { return endOf(firstEpoch).Add(config.MaxCeremonyAge) })
	must.Equal(t, w.history(), wire.HistoryTooOld)
	for _, id := range w.assignedIDs() {
		must.OK(t, w.Store.Forget(id))
	}
	must.Equal(t, w.history(), wire.HistoryProvable)
	w.record(t, firstEpoch, 3, "p-0001")
	must.Equal(t, w.history(), wire.HistoryTooOld)
}

func TestHistoryFollowsTheStays(t *testing.T) {
	w := newGatewayUnderTest(t)
	w.collector = fakeCollector{collector: w.collector, states: map[string]intake.State{"p-0002": intake.Waiting}}
	must.Equal(t, w.history(), wire.HistoryUnknown)
	w.place("gw-2")
	must.Equal(t, w.history(), wire.HistoryProvable)
}
