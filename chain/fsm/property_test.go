package fsm_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/property"
)

// act posts a random record, which may or may not be valid now.
func act(l *fsmtest.Ledger, id record.Hash, r *rapid.T) (fsm.Result, error) {
	verifier := rapid.SampledFrom(l.Verifiers).Draw(r, "verifier")
	switch rapid.SampledFrom([]string{"end", "tally", "end", "cut", "resend", "another", "key", "shares"}).Draw(r, "act") {
	case "tally":
		return l.Post(verifier, randomTally(l, id, r))
	case "end":
		return l.Post(verifier, randomEnd(l, l.Query(id), r))
	case "cut":
		l.NowMS += uint64(rapid.IntRange(0, 20_000).Draw(r, "ms"))
		return l.Post(verifier, l.CutRecord())
	case "another":
		return l.Post(verifier, l.TallyRecord(l.Ask(l.QueryRecord())))
	case "key":
		key, _ := l.State.LatestKey()
		round := l.KeygenRound(key.Generation+1, uint8(rapid.IntRange(record.RoundCommit, record.RoundConfirm).Draw(r, "round")))
		next := rapid.SampledFrom(round).Draw(r, "record")
		return l.Post(next.Path, next.Record)
	case "shares":
		code := rapid.SampledFrom([]record.Code{record.CodeValid, record.CodeInvalid}).Draw(r, "code")
		leaf := rapid.Uint64Range(0, l.State.Size()).Draw(r, "leaf")
		return l.Post(verifier, judge(l, code, append(pending(l), leaf)[0]))
	}
	return l.Apply(rapid.SampledFrom(l.Leaves).Draw(r, "leaf"))
}

func randomTally(l *fsmtest.Ledger, id record.Hash, r *rapid.T) *record.Tally {
	b := l.TallyBody(id)
	if q := l.Query(id); q.LatestTally() != nil {
		b = *q.LatestTally().TallyBody
	}
	b.Attempt = uint8(rapid.IntRange(1, 2).Draw(r, "attempt"))
	b.Servers = []byte{1, byte(rapid.IntRange(2, 4).Draw(r, "second"))}
	switch rapid.IntRange(0, 9).Draw(r, "what is wrong") {
	case 0:
		b.Patients = rapid.SliceOfN(rapid.Byte(), 1, 2).Draw(r, "patients")
	case 1:
		b.Cells = rapid.SliceOfN(rapid.Uint64(), 0, 3).Draw(r, "cells")
	case 2:
		b.Newest = rapid.Uint64Range(0, l.State.Size()+1).Draw(r, "newest")
	case 3:
		b.Gateways = rapid.Uint64Min(1).Draw(r, "gateways")
	case 4:
		return l.TallyOf(b, l.Verifiers[:2]...)
	}
	return l.TallyOf(b)
}

func randomEnd(l *fsmtest.Ledger, q *fsm.Query, r *rapid.T) *record.End {
	b := record.EndBody{QueryID: q.ID, Outcome: record.Outcome(rapid.IntRange(0, int(record.OutcomeCellTooSmall)).Draw(r, "outcome"))}
	if q.LatestTally() != nil {
		b.Tally = q.LatestTally().Leaf
	}
	if rapid.IntRange(0, 3).Draw(r, "another TALLY") == 0 {
		b.Tally = rapid.Uint64Range(0, l.State.Size()+1).Draw(r, "leaf")
	}
	if b.Outcome == record.OutcomeTooClose {
		b.Near = rapid.SampledFrom([]record.Hash{q.ID, {1}}).Draw(r, "near")
	}
	if b.Outcome.Opened() || b.Outcome == record.OutcomeShareInvalid {
		b.Tally = max(b.Tally, 1)
		b.Shares = []record.EndShare{{Server: 1, Proof: record.Hash{1}}, {Server: byte(rapid.IntRange(2, 4).Draw(r, "second")), Proof: record.Hash{2}}}
	}
	return l.EndOf(b)
}

// postTallies posts a query's first n TALLYs. Random records alone rarely reach the second.
func postTallies(l *fsmtest.Ledger, id record.Hash, n int) {
	if n >= 1 {
		l.Must("verifier/v1", l.TallyRecord(id))
	}
	if n >= 2 {
		b := *l.Query(id).LatestTally().TallyBody
		b.Attempt, b.Servers = 2, []byte{1, 3}
		l.Must("verifier/v1", l.TallyOf(b))
	}
}

// TestAnyHistory checks on random sequences of records that refusals and duplicates change nothing,
// that decryptions are counted, and that applying the leaves again, with resends, gives the same
// state. The sequences must reach every phase of a query, with every possible number of TALLYs, and
// start a key generation.
func TestAnyHistory(t *testing.T) {
	level.SkipIfQuick(t)
	reached := map[string]bool{}
	begin := withProofs(t)
	id := begin.Ask(begin.QueryRecord())
	property.Check(t, func(r *rapid.T) {
		l := *begin
		l.Leaves, l.State = slices.Clone(begin.Leaves), begin.Restored()
		l.State.SetCommitments(l.Index)
		postTallies(&l, id, rapid.IntRange(0, 2).Draw(r, "TALLYs at the start"))
		digest := l.State.Digest()
		for range rapid.IntRange(8, 40).Draw(r, "steps") {
			before := digest
			res, err := act(&l, id, r)
			digest = l.State.Digest()
			same := digest == before
			if _, ok := fsm.AsRefusal(err); err != nil && (!ok || !same) {
				r.Fatalf("%v: refusal %t, state unchanged %t", err, ok, same)
			}
			if err == nil && res.Duplicate != same {
				r.Fatalf("duplicate %t, but state unchanged %t", res.Duplicate, same)
			}
			q := l.Query(id)
			checkQuery(r, &l, q)
			reached[fmt.Sprintf("%s with %d TALLYs", q.Phase, len(q.Tallies))] = true
			if key, _ := l.State.LatestKey(); key.Status == fsm.KeyRunning {
				reached["a running key generation"] = true
			}
		}
		refold(r, &l)
	})
	for _, want := range []string{
		"OPEN with 0 TALLYs", "SWITCH with 1 TALLYs", "SWITCH with 2 TALLYs",
		"CLOSED with 0 TALLYs", "CLOSED with 1 TALLYs", "CLOSED with 2 TALLYs", "a running key generation",
	} {
		if !reached[want] {
			t.Errorf("no history reached %s", want)
		}
	}
}

// checkQuery checks that a query counts as released from its TALLY on, and so do its
// decryptions.
func checkQuery(r *rapid.T, l *fsmtest.Ledger, q *fsm.Query) {
	n := len(q.Tallies)
	if q.Released() != (n > 0) || q.Phase == fsm.Switch && n == 0 || q.Phase == fsm.Open && n > 0 || n > 0 && q.Participants() < q.Minimum || n > 2 {
		r.Fatalf("%s after %d TALLYs of %d patients, spent %t", q.Phase, n, q.Participants(), q.Released())
	}
	if q.Phase == fsm.Open {
		n = 1 // promised
	}
	for _, other := range l.State.OpenQueries() {
		if other.ID != q.ID && other.KeyGeneration == q.KeyGeneration {
			n++ // each has one TALLY
		}
	}
	if key, _ := l.State.Key(q.KeyGeneration); key.Reserved != uint64(n) {
		r.Fatalf("%d openings are taken, want %d", key.Reserved, n)
	}
}

func refold(r *rapid.T, l *fsmtest.Ledger) {
	s := fsm.New(l.Cluster)
	s.AssumeCheckpointed("") // signatures were checked above
	step := func(leaf []byte) fsm.Result {
		cmd, err := record.Command(leaf)
		if err != nil {
			r.Fatal(err)
		}
		res, err := s.Step(s.Size(), cmd)
		if err != nil {
			r.Fatal(err)
		}
		return res
	}
	for i, leaf := range l.Leaves {
		step(leaf)
		if again := rapid.IntRange(0, i).Draw(r, "again"); !step(l.Leaves[again]).Duplicate {
			r.Fatalf("leaf %d again is not a duplicate", again)
		}
	}
	if s.Digest() != l.State.Digest() {
		r.Fatal("folding the leaves again gives another state")
	}
}

// TestAccessorsReturnCopies checks that modifying an accessor's result does not change the state.
func TestAccessorsReturnCopies(t *testing.T) {
	l := ledgerOf(t, fsmtest.Options{Proofs: true})
	id, _ := l.Run(l.QueryRecord())
	before := l.State.Digest()
	q := l.Query(id)
	q.Leaves[0], q.Cuts[0], q.Tallies[0] = 99, 99, nil
	q.Answers[gw1] = &fsm.Answer{}

	k, _ := l.State.CurrentKey()
	k.Leaves[0] = 99
	k.KeyProofs[3].Decision = fsm.Rejected
	clear(k.Commits)
	clear(k.Nonces)
	clear(k.KeyCommits)
	clear(k.Keys)
	clear(k.Confirms[3])
	l.State.Rosters()[0].Verifiers[0].ID = "v9"
	if l.State.Digest() != before {
		t.Error("a change of a returned value changed the state")
	}
}
