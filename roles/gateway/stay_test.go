package gateway

import (
	"crypto/sha256"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/config"
	"statnet/ecg/strip"
	"statnet/store"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// recordOpen stores the beats of an epoch without closing it, as a gateway does that then crashes.
func (w *gatewayUnderTest) recordOpen(t *testing.T, epoch int64, id string) {
	t.Helper()
	b := beatsOf(firstEpoch+epoch, 1, id)[id]
	b.Until = 0
	_, err := w.Store.Append(store.Batch{id: b})
	must.OK(t, err)
}

// TestTheFormerGatewayFinishesAStay moves a patient while the gateway is off, with her last epoch open.
func TestTheFormerGatewayFinishesAStay(t *testing.T) {
	level.SkipIfQuick(t)
	onAWard(t, func(t *testing.T, w *gatewayUnderTest) {
		w.record(t, firstEpoch+3, 1, "p-0002")
		w.skipTo(4)
		w.recordOpen(t, 4, "p-0002")
		w.place("gw-2")
		w.atRest(t)
		w.passTo(t, 8)
		w.expectOmissions(t, firstEpoch)
		w.expectBeats(t, firstEpoch+3, w.beats(t, "p-0002", 3, 5))
		if w.ledgerSatisfies(commitsEnabled) {
			must.Equal(t, w.epochsOf("p-0002"), "0 1 2 3 4")
		}
	})
}

// twoStays lets p-0002 leave in epoch 3 and return in epoch 6. The gateway records her throughout, as one
// does whose copy of the ledger is behind, except in the epochs 3 and 6.
func (w *gatewayUnderTest) twoStays(t *testing.T) {
	t.Helper()
	w.place("gw-2")
	w.record(t, firstEpoch+4, 2, "p-0002")
	w.skipTo(6)
	w.place("gw-1")
	w.record(t, firstEpoch+8, 2, "p-0002")
	w.passTo(t, 10)
}

// TestEachStayHasItsOwnChain checks that nothing is committed or summed between two stays, that the second
// starts from the zero state with a recorded epoch, and that the patient is charged once.
func TestEachStayHasItsOwnChain(t *testing.T) {
	level.SkipIfQuick(t)
	onAWard(t, func(t *testing.T, w *gatewayUnderTest) {
		w.twoStays(t)
		w.expectBeats(t, firstEpoch, w.beats(t, "p-0001", 0, 3)+w.beats(t, "p-0002", 0, 4)+w.beats(t, "p-0002", 7, 10))
		a, _, err := w.Store.Answer(w.id)
		must.OK(t, err)
		must.Equal(t, len(a.Spent), 2)
		w.expectOmissions(t, firstEpoch)
		if !w.ledgerSatisfies(commitsEnabled) {
			return
		}
		must.Equal(t, w.epochsOf("p-0002"), "0 1 2 3b 8 9")
		first, _, err := w.Store.Commitment("p-0002", firstEpoch+8)
		must.OK(t, err)
		must.Equal(t, first.Previous, 0)
	})
}

// TestTheBeatlessHourEndsWithTheStay restarts the gateway after a stay's last commitment, so that it
// searches for epochs afresh. Later epochs are closed and within the hour.
func TestTheBeatlessHourEndsWithTheStay(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.place("gw-2")
		must.OK(t, w.Store.CloseEpochs("p-0002", firstEpoch+6))
		w.passTo(t, 6)
		must.Equal(t, w.epochsOf("p-0002"), "0 1 2 3b")
		w.atRest(t)
		_, due, err := w.committer.nextEpoch()
		must.OK(t, err)
		must.Equal(t, len(due), 0)
	})
}

func TestATrendCoversOnlyTheSegments(t *testing.T) {
	level.SkipIfQuick(t)
	onAWard(t, func(t *testing.T, w *gatewayUnderTest) {
		w.twoStays(t)
		var key *trend.Key
		w.ask(firstEpoch+2, func(q *record.Query) {
			key = askTrend(w, q)
			w.ledger.l.ByName(q, "p-0002")
		})
		a, wrong := w.judged(t)
		must.OK(t, wrong)
		var parts [][]int64
		for i := range a.Parts {
			var epochs []int64
			for _, e := range w.opened(t, key, &record.Answer{Parts: a.Parts[i:]}).Epochs() {
				epochs = append(epochs, e.Number-firstEpoch)
				must.Equal(t, e.N, w.beats(t, "p-0002", e.Number-firstEpoch, e.Number-firstEpoch+1))
			}
			parts = append(parts, epochs)
		}
		want := [][]int64{{2, 3}, {8, 9}}
		if !w.ledgerSatisfies(commitsEnabled) {
			want = [][]int64{slices.Concat(want...)}
		}
		must.Equal(t, parts, want)
	})
}

// TestAResetLeavesEarlierStaysAlone removes the head of the second stay from the store.
func TestAResetLeavesEarlierStaysAlone(t *testing.T) {
	level.SkipIfQuick(t)
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.passTo(t, 3)
		w.twoStays(t)
		w.deleteCommitment(t, "p-0002", firstEpoch+9)
		w.atRest(t)
		w.expectOmissions(t, firstEpoch, "p-0002 lost 7-10")
		w.record(t, firstEpoch+10, 1, "p-0002")
		w.passTo(t, 11)
		must.Equal(t, w.epochsOf("p-0002"), "0 1 2 3b 8 9 10r")
		w.expectOmissions(t, firstEpoch, "p-0002 lost 7-10")
		w.expectBeats(t, firstEpoch, w.beats(t, "p-0001", 0, 3)+w.beats(t, "p-0002", 0, 4)+w.beats(t, "p-0002", 10, 11))
	})
}

// TestASampleHasNoMorePatientsThanFit covers a full gateway in the epoch in which one patient replaces
// another.
func TestASampleHasNoMorePatientsThanFit(t *testing.T) {
	if testing.Short() {
		t.Skip("commits to 200 patients")
	}
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		stays := w.newStays(t, firstEpoch+3, record.MaxSamples+1)
		must.OK(t, w.committer.proveEpoch(t.Context(), firstEpoch+3, stays))
		must.Equal(t, len(w.row(t, firstEpoch+3).Patients), record.MaxSamples)
		must.Equal(t, w.logs.Count(errSampleFull.Error()), 1)
	})
}

// TestThinningKeepsTheSumsAtAMove moves a patient away and back in the middle of an hour, and repeats a
// query 100 days later.
func TestThinningKeepsTheSumsAtAMove(t *testing.T) {
	const hour = (firstEpoch+3)/12*12 + 12 - firstEpoch
	onAWard(t, func(t *testing.T, w *gatewayUnderTest) {
		w.record(t, firstEpoch+hour, 12, "p-0002")
		w.skipTo(hour + 3)
		w.place("gw-2")
		w.skipTo(hour + 7)
		w.place("gw-1")
		w.passTo(t, hour+12)
		want := w.beats(t, "p-0002", hour, hour+4) + w.beats(t, "p-0002", hour+8, hour+12)
		thatHour := func(q *record.Query) { q.To = (firstEpoch + hour + 12) * record.WindowGrain }
		w.expectBeats(t, firstEpoch+hour, want, thatHour)

		w.skipTo(100 * 288)
		must.OK(t, w.tidy(t.Context()))
		must.Equal(t, w.beats(t, "p-0002", hour+1, hour+2), 0) // thinned out
		w.expectBeats(t, firstEpoch+hour, want, thatHour)
		must.Equal(t, len(w.given().Omissions), 0)
	})
}

// TestStripsOutliveAStay uses a policy that shows no patient's ECG.
func TestStripsOutliveAStay(t *testing.T) {
	for name, tt := range map[string]struct {
		gateway string
		later   int64 // epochs
		kept    bool
	}{
		"still here":       {"gw-1", 6, false},
		"moved":            {"gw-2", 6, true},
		"discharged":       {"", 6, true},
		"past keep_strips": {"", 300, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newCommitWorldOf(t, fsmtest.Keyed(t, fsmtest.Options{Patients: 2}), nil)
			w.roster = w.inForce
			w.atRest(t)
			w.Config.KeepStrips = 24 * time.Hour
			trace := strip.Trace{Epoch: firstEpoch + 3, Strip: []byte("ECG"), Notes: strip.Notes{Strip: sha256.Sum256([]byte("ECG"))}}
			_, err := w.Store.Append(store.Batch{"p-0002": {Traces: []strip.Trace{trace}}})
			must.OK(t, err)
			w.place(tt.gateway)
			w.skipTo(tt.later)
			must.OK(t, w.tidy(t.Context()))
			if got, err := w.Store.Strip("p-0002", trace.Epoch); err != nil || (got != nil) != tt.kept {
				t.Errorf("%s: strip %q, %v; want it kept: %t", name, got, err, tt.kept)
			}
		})
	}
}

func TestARightToAnEarlierAdmissionRecordsNoECG(t *testing.T) {
	rule := config.Rule{Statistics: []string{config.ECG}, Patients: []string{"p-0001"}, Former: []config.FormerPatient{{Patient: "p-0002", Admission: 1}}}
	g := &Gateway{Config: Config{Live: func() *config.Cluster { return &config.Cluster{Policy: []config.Rule{rule}} }}}
	must.Equal(t, g.recordsECG("p-0001"), true)
	must.Equal(t, g.recordsECG("p-0002"), false)
}
