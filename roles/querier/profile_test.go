package querier

import (
	"bytes"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestAWindowUnderTheFirstProofSystemHasNoRhythm replaces a cluster's proof keys two hours before it queries.
func TestAWindowUnderTheFirstProofSystemHasNoRhythm(t *testing.T) {
	level.SkipIfQuick(t)
	for first, lacksRhythm := range map[string]bool{record.ProofGroth16: true, record.ProofRhythm: false} {
		l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true, ProofSystem: first, Statistics: "burden, profile, summary"})
		l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: bytes.Repeat([]byte{7}, 32), System: record.ProofAllIntervals}))
		l.Cut(1000)
		begins := time.UnixMilli(l.State.LedgerTime()).Truncate(5 * time.Minute).Add(5 * time.Minute).UTC()
		l.Cut(2 * 3600_000)
		w, q := fakeClusterOf(t, l)
		dryRun := func(ask Request) (*Forecast, error) {
			q.Ledger = w.Follower(t)
			return q.DryRun(t.Context(), ask, false)
		}
		for from, isRefused := range map[time.Time]bool{begins.Add(-5 * time.Minute): lacksRhythm, begins: false} {
			ask := lastHour(q)
			ask.From, ask.Spec.Statistic = from, stat.Burden
			if _, err := dryRun(ask); isRefused {
				checkError(t, err, cli.Refused, "P9", "before "+begins.Format(time.RFC3339), "did not cover the rhythm")
			} else {
				must.OK(t, err)
			}

			ask.Spec.Statistic = stat.Summary // it runs without the rhythm
			p, err := dryRun(ask)
			must.OK(t, err)
			must.Equal(t, p.Draft().Spec.Rhythm, !isRefused)

			ask.Spec.Statistic = stat.Profile
			must.Equal(t, q.ChooseHourlyStatistic(ask).Spec.Statistic == stat.Series, isRefused)
		}
	}
}
