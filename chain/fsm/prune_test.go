package fsm_test

import (
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
)

const oneDay = 86_400_000

// TestForgottenIsRefused checks that a record is refused when it is resent after its idempotency
// key was pruned.
func TestForgottenIsRefused(t *testing.T) {
	level.SkipIfQuick(t)
	for _, proofs := range []bool{false, true} {
		l := fsmtest.Keyed(t, fsmtest.Options{Proofs: proofs, Gateways: 4})
		for range 3 {
			l.Cut(300_000)
			if proofs {
				l.Sample(l.LastEpoch())
				l.Cut(1000)
			}
			l.Run(l.QueryRecord())
		}
		l.Finish(l.Ask(l.QueryRecord())) // no gateway answers
		l.Must("verifier/v1", twoAnswers(l, l.Ask(l.QueryRecord()), gw1, 0))
		l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{"querier/dr-b"}}))
		l.Must("verifier/v1", &record.Audit{Day: l.NowMS / oneDay, Digest: fsmtest.Digest("audit")})
		l.Must("operator/op-1", l.Policy("version: 1\ncohorts:\n  - {id: ward-a, patients: [p-0001, p-0002, p-0003]}\npolicy:\n  - {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}\n"))
		l.Keygen()
		old := len(l.Leaves)
		for range 10 {
			l.Cut(oneDay)
		}
		for i, leaf := range l.Leaves[:old] {
			cmd, _ := record.Command(leaf)
			e, _ := record.Decode(leaf)
			res, err := l.State.Step(l.State.Size(), cmd)
			if _, refused := fsm.AsRefusal(err); !refused && i > 0 {
				t.Errorf("proofs %t: leaf %d, %s, again: duplicate %t, %v; want a refusal", proofs, i, e.Type, res.Duplicate, err)
			}
		}
	}
}

// TestOldQueriesStillCount checks that policy rule P6 still counts old queries.
func TestOldQueriesStillCount(t *testing.T) {
	level.SkipIfQuick(t)
	for _, proofs := range []bool{false, true} {
		l := ledgerOf(t, fsmtest.Options{Proofs: proofs})
		leaf := l.Must("operator/op-1", l.Policy(`version: 1
cohorts: [{id: ward-a, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006]}]
policy:
  - {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical, max_repeats: 2}
  - {querier: dr-b, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical, max_repeats: 2}
`))
		asked := l.QueryRecord()
		asked.PolicyLeaf = leaf
		asked.To = asked.To / 3600 * 3600 // old data is stored by the hour
		asked.From = asked.To - 3600
		again := func() *record.Query {
			q := l.QueryRecord()
			q.PolicyLeaf, q.From, q.To = leaf, asked.From, asked.To
			return q
		}
		first, _ := l.Run(asked)
		list := l.Replies(first)
		unopened := l.Ask(again())
		l.Finish(unopened)
		for range 101 {
			l.Cut(oneDay)
		}
		if _, ok := l.State.Query(unopened); ok {
			t.Errorf("proofs %t: a query that opened nothing is kept", proofs)
		}
		if err := l.Query(first).LoadAnswers(list); err != nil {
			t.Errorf("proofs %t: the answers to an old query: %v", proofs, err)
		}
		odd := again()
		odd.To -= 300
		refused(t, l, "querier/dr-a", odd, fsm.PolicyRule, "P4")
		l.Run(again())
		refused(t, l, "querier/dr-a", again(), fsm.PolicyRule, "P6")
		l.Must("querier/dr-b", again()) // each querier has a separate count
	}
}

// TestFailedKeyGenerationsAreForgotten checks that since version 6 failed generations are pruned
// after eight days. Keys that were in use stay, and so does the newest generation, which numbers
// the next one.
func TestFailedKeyGenerationsAreForgotten(t *testing.T) {
	level.SkipIfQuick(t)
	for protocol, want := range map[int][]uint64{fsm.TallyVersion: {1, 2, 3, 4, 5}, int(fsm.KeygenPruning): {1, 4, 5}} {
		l := ledgerOf(t, fsmtest.Options{Protocol: protocol})
		abort := func(generation uint64) {
			l.KeygenUntil(generation, record.RoundKey)
			l.Must("server/s2", &record.KeyGen{Epoch: generation, Round: record.RoundComplaint, Set: 3})
		}
		check := func(when string, want ...uint64) {
			var got []uint64
			for generation := range uint64(7) {
				if _, ok := l.State.Key(generation); ok {
					got = append(got, generation)
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("rules %d, %s: key generations = %v, want %v", protocol, when, got, want)
			}
		}
		abort(2)
		l.KeygenUntil(3, record.RoundNonce) // it times out
		l.Cut(fsm.KeygenTimeoutMS)
		l.Keygen()
		abort(5)
		for range 7 {
			l.Cut(oneDay)
		}
		check("after 7 days", 1, 2, 3, 4, 5)
		for range 3 {
			l.Cut(oneDay)
		}
		check("after 10 days", want...)
		for _, s := range l.KeygenRound(2, record.RoundCommit) {
			if _, err := l.Post(s.Path, s.Record); code(err) == "" {
				t.Errorf("rules %d: generation 2 begins again: %v, want a refusal", protocol, err)
			}
		}
		if k, ok := l.State.CurrentKey(); !ok || k.Generation != 4 {
			t.Errorf("rules %d: generation 4 is not the current key", protocol)
		}
		if got := l.Keygen(); got != 6 {
			t.Errorf("rules %d: next generation = %d, want 6", protocol, got)
		}
	}
}
