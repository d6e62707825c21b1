package disclosure

import (
	"testing"

	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestOneQueryLiftsTheRestriction follows a cohort-only querier after the upgrade to version 6. A day
// that was released without proofs cannot be divided until a new result has contained all of it.
func TestOneQueryLiftsTheRestriction(t *testing.T) {
	level.SkipIfQuick(t)
	for _, lift := range []bool{false, true} {
		w := newSlidingCluster(t, fsmtest.Options{Gateways: 3, Patients: 3, Protocol: 5}, "", 1)
		w.record(24)
		old := w.releaseBlind(w.want(24, 0, variance()))
		x := outcomes{released: sumsOf(old.Record, old.IncludedPatients())}
		w.upgrade()
		w.record(1)
		window, restricts := w.State.BlindWindow(w.want(24, 0, mean()))
		if !restricts {
			t.Fatal("the blind result restricts nothing")
		}
		if lift {
			all := w.want(24, 0, mean())
			all.From, all.To = window.From, window.To
			w.count(&x, doctor, all, w.Gateways...)
			if _, restricts := w.State.BlindWindow(w.want(24, 0, mean())); restricts {
				t.Error("the blind result still restricts after a result that covers it")
			}
		}
		for range 24 {
			w.put(&x, doctor, 24, 0, variance())
			w.record(1)
		}
		if isolated := w.isolated(x.released, 0); isolated > 0 || (x.refused == 0) != lift {
			t.Errorf("lifted: %t; %v; %d patients isolated", lift, &x, isolated)
		}
	}
}

// TestABlindResultIsTakenWhole checks second queries beside an unproven result of version 5 about the
// hours 3 and 2 before now.
func TestABlindResultIsTakenWhole(t *testing.T) {
	usual := []int{5, 4, 3, 2, 1}
	for name, tt := range map[string]struct {
		hers       []int // the fourth patient's recorded epochs at the second query
		from, to   int
		suppressed int // epochs
	}{
		"a window around it":                  {usual, 5, 0, 0},
		"a window that divides it":            {usual, 2, 0, 6},
		"she has moved, and her data has not": {[]int{1}, 5, 0, 10},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, fsmtest.Options{Gateways: 3, Patients: 2, Protocol: 5})
			c.wear(usual, usual, usual, usual, usual, usual)
			c.releaseBlind(c.want(3, 1, mean()))
			c.upgrade()
			c.wear(usual, usual, usual, tt.hers, usual, usual)
			q, err := c.ask(doctor, c.want(tt.from, tt.to, mean()), c.Gateways...)
			if err != nil || !q.Outcome.Opened() {
				t.Fatalf("got %v, %v; want a result", q, err)
			}
			if got := c.suppressedEpochs(q); got != tt.suppressed {
				t.Errorf("%d epochs are suppressed, want %d", got, tt.suppressed)
			}
		})
	}
}

// TestNoSquaresBesideBlindSquares checks that a variance is not divided into its parts where a blind
// result has shown them.
func TestNoSquaresBesideBlindSquares(t *testing.T) {
	for first, wantUndivided := range map[stat.Spec]bool{mean(): false, variance(): true} {
		c := newCluster(t, fsmtest.Options{Gateways: 3, Patients: 2, Protocol: 5})
		c.releaseBlind(c.want(3, 1, first))
		c.upgrade()
		q, err := c.ask(doctor, c.want(4, 0, variance()), c.Gateways...)
		must.OK(t, err)
		must.Equal(t, q.Outcome.Opened(), true)
		if got := releasesSquares(q.Record); got == wantUndivided {
			t.Errorf("after a blind %s: releases squares: %t, want %t", first.Statistic, got, !wantUndivided)
		}
	}
}

// TestOneHistoryWithAndWithoutProofs checks that a cluster that starts proofs later suppresses the
// same data as one that always or never had them: the last hour of one patient.
func TestOneHistoryWithAndWithoutProofs(t *testing.T) {
	for _, protocol := range []int{5, 6} {
		c := newCluster(t, fsmtest.Options{Gateways: 3, Patients: 2, Protocol: protocol})
		others, hers := []int{4, 3, 2, 0}, []int{4, 3, 2, 1, 0}
		c.Cut(3600_000 - c.NowMS%3600_000 + 600_000)
		c.wear(others, others, others, hers, others, others)
		if protocol == 5 {
			c.releaseBlind(c.want(4, 1, mean()))
		} else if _, err := c.ask(doctor, c.want(4, 1, mean()), c.Gateways...); err != nil {
			t.Fatal(err)
		}
		c.upgrade()
		keys := fsmtest.Digest("keys of the proofs")
		c.Must("operator/op-1", c.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: keys[:], System: record.ProofRhythm,
			From: c.NowMS/1000/3600*3600 - 24*3600}))
		c.KeepCommitments(nil)
		c.planner = NewPlanner(c.Index)
		c.Keygen()
		c.wear(others, others, others, hers, others, others)
		c.Sample(c.NowMS / 3600_000 * hour) // so that the chains are conclusive about the window
		q, err := c.ask(doctor, c.want(4, 0, mean()), c.Gateways...)
		must.OK(t, err)
		must.Equal(t, q.Proven(), true)
		must.Equal(t, q.Outcome.Opened(), true)
		if got := c.suppressedEpochs(q); got != 1 {
			t.Errorf("first result under version %d: %d epochs suppressed, want 1", protocol, got)
		}
	}
}
