package gateway

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/config"
	"statnet/crypto/zk"
	"statnet/ecg"
	"statnet/ecg/strip"
	"statnet/stat"
	"statnet/store"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// The epoch has an accepted interval of 800 ms, a rejected one of 500 ms after it, and a pause.
func TestEachProofSystemCountsItsSums(t *testing.T) {
	e := store.Epoch{Number: 7, Observed: 10, Rejected: 2, Intervals: []store.Interval{{RR: 800, Gap: 7 * 300_000}},
		Totals: stat.Totals{N: 1, S1: 800, S2: 640_000, Pauses: 1, All: stat.Moments{N: 2, S1: 1300, S2: 890_000, M: 1, D2: 90_000}}}
	for _, tt := range []struct {
		system   string
		rhythm   bool
		pauses   uint64
		all      zk.Moments
		encoding byte
	}{
		{record.ProofGroth16, false, 0, zk.Moments{}, 1},
		{record.ProofRhythm, true, 1, zk.Moments{}, 2},
		{record.ProofAllIntervals, true, 1, zk.Moments{N: 2, S1: 1300, S2: 890_000, M: 1, D2: 90_000}, 3},
	} {
		t.Run(tt.system, func(t *testing.T) {
			in := epochInput(e, tt.system, [20]byte{1})
			must.Equal(t, in.Rhythm, tt.rhythm)
			state, err := zk.State{}.Apply(in)
			must.OK(t, err)
			must.Equal(t, state.Pauses, tt.pauses)
			must.Equal(t, state.All, tt.all)
			must.Equal(t, state.Marshal()[0], tt.encoding)

			beatless, err := state.Apply(epochInput(store.Epoch{Number: 8}, tt.system, [20]byte{2}))
			must.OK(t, err)
			must.Equal(t, haveEqualSums(store.Commitment{State: state.Marshal()}, store.Commitment{State: beatless.Marshal()}), true)
		})
	}
}

func TestAnEpochWithoutTheSumsOfAllIntervalsIsNotProvenWithTheThirdSystem(t *testing.T) {
	e := store.Epoch{Number: 7, Observed: 10, Intervals: []store.Interval{{RR: 800, Gap: 7 * 300_000}}, Totals: stat.Totals{N: 1, S1: 800, S2: 640_000}}
	_, err := zk.State{}.Apply(epochInput(e, record.ProofAllIntervals, [20]byte{1}))
	must.Is(t, err, zk.ErrWitness)
}

// causes are the ways in which a source delivers an epoch without beats.
var causes = []string{"asystole", "noise", "flat", "out of range"}

// withoutBeats returns a source's batch for the epochs [from, to) with no beats. Ventricular
// fibrillation without a beat in a good signal is "noise".
func withoutBeats(cause string, from, to int64) store.PatientBatch {
	b := store.PatientBatch{Until: to*microsPerEpoch + microsPerSecond}
	if cause == "asystole" || cause == "noise" {
		b.Segments = []store.Segment{{From: from * microsPerEpoch, To: to * microsPerEpoch}}
	}
	for k := from; k < to && cause != "out of range"; k++ {
		b.Traces = append(b.Traces, strip.Trace{Epoch: k, Strip: []byte(cause), Notes: strip.Notes{Strip: sha256.Sum256([]byte(cause))}})
		if cause == "noise" {
			b.Beats = append(b.Beats, ecg.Beat{At: k*microsPerEpoch + microsPerSecond, RR: 210, Flags: ecg.Quality})
		}
	}
	return b
}

// arrested returns a world whose first patient has beats in one epoch, followed by closed epochs
// without beats. Its gateway is not open yet.
func arrested(t *testing.T, o fsmtest.Options, cause string, recorded, beatless int64) *gatewayUnderTest {
	t.Helper()
	o.Statistics = "mean, course"
	w := worldOf(t, fsmtest.Keyed(t, o))
	w.roster = w.inForce
	w.fill(t, recorded, 1, patient)
	st := w.openStore(t)
	_, err := st.Append(store.Batch{patient: withoutBeats(cause, recorded+1, recorded+1+beatless)})
	must.OK(t, errors.Join(err, st.Close()))
	return w
}

// commitAll commits to every epoch that is due.
func (w *gatewayUnderTest) commitAll(t *testing.T) {
	t.Helper()
	for {
		_, due, err := w.committer.nextEpoch()
		must.OK(t, err)
		if len(due) == 0 {
			return
		}
		w.accept(t, 1)
	}
}

// expectFlags compares the SAMPLEs of one patient, each written as epoch:beatless, with epochs counted from base.
func (w *gatewayUnderTest) expectFlags(t *testing.T, base int64, want string) {
	t.Helper()
	var got []string
	for _, s := range w.samples() {
		if got = append(got, fmt.Sprintf("%d:%d", int64(s.Epoch)-base, s.BeatlessAt(0))); s.Idle {
			got = append(got, "idle")
		}
	}
	if got := strings.Join(got, " "); got != want {
		t.Errorf("got SAMPLEs %q, want %q", got, want)
	}
}

const wholeHour = "0:0 1:1 2:2 3:3 4:4 5:5 6:6 7:7 8:8 9:9 10:10 11:11 12:12 idle"

// TestAnHourIsCommittedWhateverTheCause uses a recording that ends in six hours without beats. The
// SAMPLEs must have the same flags and sizes for every cause, and the states the same sums.
func TestAnHourIsCommittedWhateverTheCause(t *testing.T) {
	const recorded = firstEpoch + 2 - 72
	var first []string
	for _, cause := range causes {
		synctest.Test(t, func(t *testing.T) {
			w := arrested(t, fsmtest.Options{Proofs: true}, cause, recorded, 72)
			w.atRest(t)
			w.commitAll(t)
			w.expectFlags(t, recorded, wholeHour)
			var got []string
			for k := int64(recorded); k <= recorded+record.MaxBeatless; k++ {
				com, _, err := w.Store.Commitment(patient, k)
				state, unopened := openState(com)
				must.OK(t, errors.Join(err, unopened))
				state.Rho = [20]byte{}
				got = append(got, fmt.Sprint(len(w.row(t, k).Leaf), state))
			}
			if first == nil {
				first = got
			}
			if !slices.Equal(got, first) {
				t.Errorf("%s: sizes or states differ from those of %s", cause, causes[0])
			}
		})
	}
}

// TestTheHourOfARunningPatch checks that the hour of beatless commitments survives restarts and
// starts again when beats return. The gateway is idle only at its end.
func TestTheHourOfARunningPatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const recorded = firstEpoch + 2
		w := arrested(t, fsmtest.Options{Proofs: true}, "flat", recorded, 0)
		for k := int64(recorded); k < recorded+20; k++ {
			cfg := w.config()
			cfg.Clock = clockOf(func() time.Time { return endOf(k).Add(time.Minute) })
			cfg.Patches = []config.Patch{{ID: "a", Patient: patient, Source: config.Source{Kind: config.SourceSynth, RateHz: 250, Live: true}}}
			w.build(t, cfg, w.openStore(t))
			if k == recorded+3 || k == recorded+19 {
				w.beatIn(t, k, patient)
			} else if _, err := w.Store.Append(store.Batch{patient: withoutBeats(causes[k%4], k, k+1)}); err != nil {
				t.Fatal(err)
			}
			w.cutAt(endOf(k))
			w.commitAll(t)
		}
		w.expectFlags(t, recorded, "0:0 1:1 2:2 3:0 4:1 5:2 6:3 7:4 8:5 9:6 10:7 11:8 12:9 13:10 14:11 15:12 idle 19:0")
	})
}

func TestWhereTheHourEnds(t *testing.T) {
	level.SkipIfQuick(t)
	const recorded = firstEpoch - 10
	for name, tt := range map[string]struct {
		protocol int
		beatless int64
		before   func(*testing.T, *gatewayUnderTest)
		want     string
	}{
		"a recording that ends":    {0, 0, nil, "0:0 idle"},
		"one that ends soon after": {0, 2, nil, "0:0 1:1 2:2 idle"},
		"a discharged patient under version 6": {6, 12, func(t *testing.T, w *gatewayUnderTest) {
			w.accept(t, 2)
			l := w.ledger.l
			w.ledger.change(func() {
				l.Must("operator/op-1", l.Policy(policyOf("p-0002", "p-0003, p-0004", "p-0002, p-0003, p-0004")))
			})
		}, "0:0 1:1"},
		"a refused beatless SAMPLE": {0, 3, func(t *testing.T, w *gatewayUnderTest) {
			w.accept(t, 1)
			w.commit(t)
			w.prove(t)
			w.vote(t, record.CodeInvalid)
		}, "0:0 1:1 2:2 3:3 idle"},
		"a refused SAMPLE of the only beats": {0, 3, func(t *testing.T, w *gatewayUnderTest) {
			w.commit(t)
			w.prove(t)
			w.vote(t, record.CodeInvalid)
		}, "0:0"},
		"a SAMPLE that is posted again after a restart": {0, 2, func(t *testing.T, w *gatewayUnderTest) {
			w.accept(t, 1)
			k := w.commit(t)
			w.atRest(t)
			if done, err := w.committer.post(t.Context(), w.row(t, k)); err != nil || !done {
				t.Fatal(done, err)
			}
		}, "0:0 1:1 2:2 idle"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := arrested(t, fsmtest.Options{Proofs: true, Protocol: tt.protocol}, "asystole", recorded, tt.beatless)
				if w.atRest(t); tt.before != nil {
					tt.before(t, w)
				}
				must.OK(t, w.committer.syncDecisions(t.Context()))
				w.commitAll(t)
				w.expectFlags(t, recorded, tt.want)
			})
		})
	}
}

// TestAFutureEpochDoesNotDelayTheStart covers an imported file that closes the epoch in which it
// ends, although that epoch may not be over.
func TestAFutureEpochDoesNotDelayTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := arrested(t, fsmtest.Options{Proofs: true}, "flat", firstEpoch+2, 1)
		defer w.live(t)()
		pass(time.Second)
		w.vote(t, record.CodeValid)
		if pass(time.Second); !w.isReady() {
			t.Error("the gateway is not ready")
		}
	})
}

// TestATrendOfBeatlessEpochs queries the last two epochs of the hour and the one after it.
func TestATrendOfBeatlessEpochs(t *testing.T) {
	level.SkipIfQuick(t)
	const recorded = firstEpoch - 11
	for _, proofs := range []bool{true, false} {
		for _, cause := range causes {
			synctest.Test(t, func(t *testing.T) {
				w := arrested(t, fsmtest.Options{Proofs: proofs}, cause, recorded, 13)
				if w.atRest(t); proofs {
					w.commitAll(t)
				}
				var key *trend.Key
				w.ask(firstEpoch, func(q *record.Query) { key = askTrend(w, q) })
				a, wrong := w.judged(t)
				if wrong != nil || a.Declined() {
					t.Fatalf("%s, proofs %t: outcome %d, judged %v", cause, proofs, a.Outcome, wrong)
				}
				c := w.opened(t, key, a)
				if n := len(c.Points) - 1; n < 2 || proofs && (n != 2 || c.Chain().Digest() != a.Parts[0].Proof) {
					t.Fatalf("%s, proofs %t: %d epochs, want the 2 committed ones", cause, proofs, n)
				}
				for i, e := range c.Epochs() {
					noted, want := c.Points[i+1].Notes.Notes.Strip == sha256.Sum256([]byte(cause)), i < 2 && cause != "out of range"
					if e.Number != firstEpoch+int64(i) || noted != want || proofs && e.Totals != (stat.Totals{}) {
						t.Errorf("%s, proofs %t: epoch +%d has notes: %t, want %t; %d s observed", cause, proofs, e.Number-firstEpoch, noted, want, e.OBS)
					}
				}
				w.ask(firstEpoch+2, func(q *record.Query) { askTrend(w, q) })
				if a := w.answered(t); a.Outcome != record.DeclinedNoData && a.Outcome != record.DeclinedImporting {
					t.Errorf("%s, proofs %t: outcome %d behind the hour, want no data", cause, proofs, a.Outcome)
				}
			})
		}
	}
}
