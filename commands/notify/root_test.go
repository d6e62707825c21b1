package notify

import (
	"context"
	"strings"
	"testing"
	"time"

	"statnet/roles/node/health"
	"statnet/test/must"
)

func TestOnlyTheSummaryWarnsOfTheRootsExpiry(t *testing.T) {
	now := time.Date(2036, 1, 1, 8, 0, 0, 0, time.UTC)
	for _, expires := range []time.Time{{}, now.AddDate(0, 5, 0)} {
		d := &devices{examine: func(context.Context) *health.Cluster { return &health.Cluster{RootExpires: expires} }}
		var s state
		round, err := d.observe(t.Context(), &s, now)
		must.OK(t, err)
		must.Equal(t, len(round.sentences), 0)
		summary := d.summarise(&s, now).sentences
		must.ContainsIf(t, strings.Join(summary, " "), "root certificate", !expires.IsZero())
	}
}
