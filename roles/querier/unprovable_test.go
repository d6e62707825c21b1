package querier

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

const neverCommitted = "because gw-1 can no longer commit to that time"

// committedUntil1105 returns a ledger whose gateways have committed all but the last epoch of the hour up to 11:10.
func committedUntil1105(t *testing.T) *fsmtest.Ledger {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true})
	l.SampleBy(l.Gateways, l.LastEpoch()-1)
	l.Cut(20)
	return l
}

func uncommitted(from, to uint64) record.Omission {
	return record.Omission{Patient: pseudonymOf("p-0001"), From: from, To: to, Cause: record.CauseNotCommitted}
}

func TestAResultTellsUnprovableTimeFromADelay(t *testing.T) {
	level.SkipIfQuick(t)
	for beforeEnd, isUnprovable := range map[uint64]bool{0: false, 300: true} {
		l := committedUntil1105(t)
		rec := l.QueryRecord()
		query, _ := askAndLoad(l, rec, func(_ record.Hash, answers map[string]*record.Answer) {
			answers[gw1].Omissions = []record.Omission{uncommitted(rec.To-beforeEnd-300, rec.To-beforeEnd)}
		})
		q, a := assessed(t, l, query)
		got := q.output(a).Partial
		must.ContainsIf(t, got.Text, neverCommitted, isUnprovable)
		must.Equal(t, got.Next() != "statnet status", isUnprovable)
		must.ContainsIf(t, strings.Join(a.Report.Warnings, "\n"), "gw-1 has committed up to", !isUnprovable)
		must.Equal(t, got.Missing[0].Reason, string(fsm.NotCommitted))
		must.Equal(t, a.Partial(), false)
	}
}

func TestNoQueryAdvisesWaitingForUnprovableTime(t *testing.T) {
	level.SkipIfQuick(t)
	const day = 24 * 3600
	for name, tt := range map[string]struct {
		hasCommitted bool
		age          uint64   // of the window's end, in seconds
		beforeEnd    []uint64 // the ends of the omitted epochs
		waits        bool
	}{
		"before the newest SAMPLE":     {true, 0, []uint64{300}, false},
		"after the newest SAMPLE":      {true, 0, []uint64{0}, true},
		"with an open last epoch":      {true, 0, []uint64{900, 0}, true},
		"six days old, with no SAMPLE": {false, 6 * day, []uint64{0}, true},
		"eight days old":               {false, 8 * day, []uint64{0}, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true})
			if tt.hasCommitted {
				l = committedUntil1105(t)
			}
			rec := l.QueryRecord()
			rec.From, rec.To = rec.From-tt.age, rec.To-tt.age
			query, list := askAndLoad(l, l.ByName(rec, "p-0001"), func(id record.Hash, answers map[string]*record.Answer) {
				answers[gw1] = &record.Answer{QueryID: id, HomeServer: answers[gw1].HomeServer, Outcome: record.DeclinedNoData}
				for _, d := range tt.beforeEnd {
					answers[gw1].Omissions = append(answers[gw1].Omissions, uncommitted(rec.To-d-300, rec.To-d))
				}
			})
			w, q := fakeClusterOf(t, l)
			w.HoldBatches()
			w.Settle(query.ID, list)
			w.CatchUp(t, q.Ledger)
			err := q.noResultError(t.Context(), l.Query(query.ID))
			if tt.waits {
				lacks, _ := errors.AsType[*lackingError](err)
				must.Equal(t, lacks.missing[0].Reason, fsm.NotCommitted)
				checkError(t, err, cli.Unavailable, "had not imported or committed the recording\n", "repeat the query in some minutes")
			} else {
				checkError(t, err, cli.Unavailable, neverCommitted, "query another time")
			}
		})
	}
}

// TestRefusedTimeIsUnprovable covers the time until a BATCH accepts a later SAMPLE of the gateway.
func TestRefusedTimeIsUnprovable(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		gateway      string
		beforeLast   uint64 // epochs between the refused one and the window's last
		isAfterQuery bool
		want         string
	}{
		"all of it":       {gw1, 0, false, "missing: 15 min unprovable"},
		"its beginning":   {gw1, 2, false, "missing: 5 min unprovable 10 min not_committed"},
		"earlier time":    {gw1, 3, false, "missing: 15 min not_committed"},
		"another gateway": {"gateway/gw-2", 0, false, "missing: 15 min not_committed"},
		"after the query": {gw1, 0, true, "missing: 15 min not_committed"},
	} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true})
			l.SampleBy(l.Gateways, l.LastEpoch()-4)
			refusal := record.Refused{Gateway: tt.gateway, Epoch: l.LastEpoch() - tt.beforeLast, Code: record.CodeInvalid}
			if !tt.isAfterQuery {
				l.Refuse(refusal)
			}
			l.Cut(20)
			rec := l.QueryRecord()
			query, _ := askAndLoad(l, rec, func(_ record.Hash, answers map[string]*record.Answer) {
				answers[gw1].Omissions = []record.Omission{uncommitted(rec.To-900, rec.To)}
			})
			if tt.isAfterQuery {
				l.Refuse(refusal)
			}
			l.SampleBy(l.Gateways[2:], l.LastEpoch())
			q, a := assessed(t, l, query)
			got := "missing:"
			for _, m := range q.markUnprovable(t.Context(), query, query.Missing(nil)) {
				got += fmt.Sprintf(" %d min %s", (m.To-m.From)/60, m.Reason)
			}
			must.Equal(t, got, tt.want)
			must.ContainsIf(t, q.output(a).Partial.Text, neverCommitted, strings.Contains(tt.want, "unprovable"))
		})
	}
}
