package zk

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"statnet/stat"
	"statnet/test/ecgtest"
	"statnet/test/level"
	"statnet/test/testkit"
)

// The tests below compare the circuit and State.Apply with the plain arithmetic of package stat by
// solving the constraints. Exactly the assignments that the solver accepts can be proven.

// epochTotals counts an input with package stat.
func epochTotals(old State, e EpochInput) (t stat.Totals) {
	prev := int32(old.LastRR)
	for _, b := range e.Beats {
		if b.Gap != 0 {
			prev = 0
		}
		t.Accept(int32(b.RR), prev)
		prev = int32(b.RR)
	}
	t.OBS, t.REJ = uint64(e.Observed), uint64(e.Rejected)
	if e.Rhythm {
		t.CountRhythm()
		t.Pauses = uint64(e.Pauses)
	}
	return t
}

// totalsOf are the additive fields of a state.
func totalsOf(s State) stat.Totals {
	return stat.Totals{N: s.N, S1: s.S1, S2: s.S2, M: s.M, D2: s.D2, NN50: s.NN50, NIRR: s.NIRR,
		H1: s.H1, H2: s.H2, OBS: s.OBS, REJ: s.REJ, Bins: s.Bins,
		Analysable: s.Analysable, Irregular: s.Irregular, Pauses: s.Pauses}
}

// wantEpoch requires that stat, State.Apply and the circuit agree, and returns
// the new state.
func wantEpoch(t *testing.T, sh shape, old State, e EpochInput) State {
	t.Helper()
	e.Rhythm, e.All = sh.countsRhythm(), !sh.isLegacy()
	end := applied(t, old, e)
	want := totalsOf(old)
	want.Add(epochTotals(old, e))
	if got := totalsOf(end); got != want {
		t.Errorf("sums = %+v, want %+v", got, want)
	}
	wantAll := old.All
	if e.All {
		own := epochTotals(old, e)
		wantAll = wantAll.plus(Moments{N: own.N, S1: own.S1, S2: own.S2, M: own.M, D2: own.D2}).plus(e.Added)
	}
	if end.All != wantAll {
		t.Errorf("sums of all intervals = %+v, want %+v", end.All, wantAll)
	}
	st := EpochStatement{ComOld: old.Commit(), ComNew: end.Commit(), EpochOld: old.Epoch, Epoch: e.Epoch}
	wantSolved(t, sh, st, epochAttempt(sh, EpochWitness{old, e}))
	return end
}

const someEpoch = 5984434

// fits returns an input whose beats lie inside the epoch after old. The first gap is the time until
// the epoch's start, plus lead.
func fits(old State, epoch uint32, lead uint64, beats ...Beat) EpochInput {
	e := EpochInput{Epoch: epoch, Beats: beats}
	if len(beats) > 0 {
		beats[0].Gap = epochMillis*uint64(epoch) - old.LastTS - uint64(beats[0].RR) + lead
	}
	return e
}

// randomEpoch fills most of an epoch: neighbours, gaps of 1 ms and longer ones,
// calm and wild rhythms, intervals at both ends of the range.
func randomEpoch(r *rand.Rand, old State, epoch uint32, most int) EpochInput {
	var beats []Beat
	rr, total := uint64(600+r.IntN(600)), uint64(0)
	for n := r.IntN(most + 1); len(beats) < n; {
		switch r.IntN(8) {
		case 0:
			rr = MinRR + r.Uint64N(MaxRR-MinRR+1)
		case 1:
			rr = []uint64{MinRR, MaxRR, 400, 2000}[r.IntN(4)]
		case 2:
			rr = min(max(rr+50+r.Uint64N(2), MinRR), MaxRR) // exactly 50 or 51
		case 3:
			rr = min(max(rr-rr/16+r.Uint64N(2), MinRR), MaxRR) // about a sixteenth
		}
		b := Beat{RR: uint16(rr)}
		if r.IntN(6) == 0 {
			b.Gap = []uint64{1, 2, 255, 256, 5000}[r.IntN(5)]
		}
		if total += rr + b.Gap; total > epochMillis-4*maxDelta {
			break
		}
		beats = append(beats, b)
	}
	e := fits(old, epoch, r.Uint64N(2*maxDelta), beats...)
	e.Observed, e.Rejected = uint16(r.IntN(MaxObserved+1)), uint16(r.IntN(MaxRejected+1))
	e.Rhythm, e.Pauses = true, uint8(r.IntN(min(int(e.Rejected), MaxPauses)+1))
	if len(beats) > 0 {
		e.Delta = int16(r.IntN(1281) - 640)
	}
	for i := range e.Rho {
		e.Rho[i] = byte(r.Uint32())
	}
	return e
}

func TestRandomEpochsAgreeWithStat(t *testing.T) {
	forShapes(t, toyShapes, testRandomEpochsAgreeWithStat)
}

func testRandomEpochsAgreeWithStat(t *testing.T, sh shape) {
	r := rand.New(rand.NewPCG(1, 2))
	for range level.Seeds(8) {
		var s State
		epoch := uint32(r.IntN(1 << 23))
		for range 4 {
			epoch += 1 + uint32(r.IntN(3))*uint32(r.IntN(1000))
			in := randomEpoch(r, s, epoch, sh.beats)
			if !sh.isLegacy() && int(in.Rejected)-int(in.Pauses) >= 2 {
				in.Added = prematureBeats(1)
			}
			s = wantEpoch(t, sh, s, in)
		}
	}
}

// prematureBeats returns the sums of n pairs of added intervals, of 500 and 1,100 ms.
func prematureBeats(n uint64) Moments {
	return Moments{N: 2 * n, S1: n * (500 + 1100), S2: n * (500*500 + 1100*1100), M: n, D2: n * 600 * 600}
}

func repeat(n int, b Beat) []Beat { return slices.Repeat([]Beat{b}, n) }

func TestEpochsAtTheEdges(t *testing.T) {
	level.SkipIfQuick(t)
	forShapes(t, toyShapes, testEpochsAtTheEdges)
}

func testEpochsAtTheEdges(t *testing.T, sh shape) {
	before := wantEpoch(t, sh, State{}, knownEpoch()) // ends at 1795330209582 with RR 639
	next := uint32(someEpoch + 1)
	atEnd := func(e EpochInput) EpochInput { // last beat at End-1, by a gap before it
		room := uint64(epochMillis - 1)
		for _, b := range e.Beats[1:] {
			room -= uint64(b.RR) + b.Gap
		}
		e.Beats[len(e.Beats)-1].Gap += room
		return e
	}
	for _, tt := range []struct {
		name string
		sh   shape
		old  State
		in   EpochInput
	}{
		{"no beat", sh, before, EpochInput{Epoch: next, Observed: 300, Rejected: 2047}},
		{"no beat, epochs skipped", sh, before, EpochInput{Epoch: maxEpoch}},
		{"no beat from genesis", sh, State{}, EpochInput{Epoch: 1}},
		{"one beat at the start", sh, before, fits(before, next, 0, Beat{RR: 200})},
		{"first beat 8 ms early by rounding", sh, State{}, EpochInput{Epoch: 1, Beats: []Beat{{RR: 800, Gap: 300000 - 800 - 8}}}},
		{"last beat at the last millisecond", sh, State{}, atEnd(fits(State{}, 1, 0, Beat{RR: 800}, Beat{RR: 3000}))},
		{"neighbour of the last epoch's beat", sh, State{Epoch: 1, N: 1, LastTS: 599900, LastRR: 790}, EpochInput{Epoch: 2, Beats: []Beat{{RR: 800}}}},
		{"gap of one millisecond breaks the pair", sh, State{}, fits(State{}, 1, 0, Beat{RR: 800}, Beat{RR: 900, Gap: 1})},
		{"pair of 50 ms", sh, State{}, fits(State{}, 1, 0, Beat{RR: 900}, Beat{RR: 950})},
		{"pair of 51 ms", sh, State{}, fits(State{}, 1, 0, Beat{RR: 900}, Beat{RR: 951})},
		{"exactly a sixteenth", sh, State{}, fits(State{}, 1, 0, Beat{RR: 800}, Beat{RR: 750})},
		{"above a sixteenth", sh, State{}, fits(State{}, 1, 0, Beat{RR: 800}, Beat{RR: 749})},
		{"largest difference", sh, State{}, fits(State{}, 1, 0, Beat{RR: 200}, Beat{RR: 3000}, Beat{RR: 200})},
		{"delta at both ends", sh, State{}, EpochInput{Epoch: 1, Delta: 1023, Beats: []Beat{{RR: 800, Gap: 300000}}}},
		{"delta -1024", sh, State{}, EpochInput{Epoch: 1, Delta: -1024, Beats: []Beat{{RR: 800, Gap: 300000}}}},
		{"first gap of years", sh, State{}, fits(State{}, maxEpoch, 0, Beat{RR: 800})},
		{"full toy", sh, before, fits(before, next, 0, repeat(64, Beat{RR: 1000})...)},
		{"1279 beats", fullShape.in(sh.version), State{}, fits(State{}, 1, 0, repeat(1279, Beat{RR: 230})...)},
		{"1280 beats, 250 a minute", fullShape.in(sh.version), State{}, fits(State{}, 1, 0, repeat(1280, Beat{RR: 234})...)},
	} {
		t.Run(tt.name, func(t *testing.T) { wantEpoch(t, tt.sh, tt.old, tt.in) })
	}
}

// TestRhythmsAtTheThresholds has an epoch on either side of each comparison that classifies it.
func TestRhythmsAtTheThresholds(t *testing.T) {
	level.SkipIfQuick(t)
	forShapes(t, toyShapes, testRhythmsAtTheThresholds)
}

func testRhythmsAtTheThresholds(t *testing.T, sh shape) {
	for _, tt := range []struct {
		name                  string
		pairs, irregularPairs int
		observed, rejected    uint16
		analysable, irregular uint64
	}{
		{"15 pairs", 15, 10, 300, 0, 0, 0},
		{"16 pairs", 16, 10, 300, 0, 1, 1},
		{"149 seconds", 20, 10, 149, 0, 0, 0},
		{"150 seconds", 20, 10, 150, 0, 1, 1},
		{"a third of the pairs", 18, 6, 300, 0, 1, 0},
		{"more than a third", 17, 6, 300, 0, 1, 1},
		{"as much as ectopy explains", 20, 10, 300, 10, 1, 0},
		{"more than ectopy explains", 20, 10, 300, 9, 1, 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			beats := repeat(4, Beat{RR: 800, Gap: 1}) // none of which ends a pair
			for i := range tt.pairs {
				changes := min(i+1, tt.irregularPairs)
				beats = append(beats, Beat{RR: uint16(800 + changes%2*100)})
			}
			in := fits(State{}, 1, 0, beats...)
			in.Observed, in.Rejected = tt.observed, tt.rejected
			if end := wantEpoch(t, sh, State{}, in); end.Analysable != tt.analysable || end.Irregular != tt.irregular {
				t.Errorf("analysable = %d and irregular = %d, want %d and %d", end.Analysable, end.Irregular, tt.analysable, tt.irregular)
			}
		})
	}
}

// TestGapsAtEveryPosition breaks the pair at each place in turn.
func TestGapsAtEveryPosition(t *testing.T) {
	level.SkipIfQuick(t)
	forShapes(t, toyShapes, testGapsAtEveryPosition)
}

func testGapsAtEveryPosition(t *testing.T, sh shape) {
	for i := range 12 {
		beats := repeat(12, Beat{RR: 700})
		for j := range beats {
			beats[j].RR += uint16(60 * (j % 2))
		}
		in := fits(State{}, 1, 0, beats...)
		in.Beats[i].Gap += maxGap/100 + 1
		end := wantEpoch(t, sh, State{}, in)
		want := uint64(10)
		if i == 0 {
			want = 11
		}
		if end.M != want {
			t.Errorf("gap before beat %d: %d pairs, want %d", i, end.M, want)
		}
	}
}

// TestRealRecordsAgreeWithStat counts the annotated beats of real records, in
// epochs of five minutes, from genesis to the end of the record.
func TestRealRecordsAgreeWithStat(t *testing.T) {
	forShapes(t, fullShapes, testRealRecordsAgreeWithStat)
}

func testRealRecordsAgreeWithStat(t *testing.T, sh shape) {
	for _, record := range []string{"100", "200", "222"} {
		t.Run(record, func(t *testing.T) {
			if record != "222" {
				level.SkipIfQuick(t)
			}
			var s State
			for epoch, beats := range recordBeats(t, record) {
				in := epochOf(s, uint32(epoch+1), beats)
				s = wantEpoch(t, sh, s, in)
			}
			if s.N < 1000 {
				t.Errorf("%d beats accepted of a record of half an hour", s.N)
			}
		})
	}
}

// epochOf builds an epoch's input as a gateway does: adjacent beats add their RR interval, other beats
// add a gap, and delta makes up the rounding error.
func epochOf(s State, epoch uint32, beats []recordBeat) EpochInput {
	e, chain, before := EpochInput{Epoch: epoch}, int64(s.LastTS), int64(-1)
	for _, b := range beats {
		if b.rr < MinRR || b.rr > MaxRR {
			e.Rejected++
			continue
		}
		gap := int64(0)
		if before < 0 || b.before != before {
			gap = max(1, b.at-b.rr-chain)
		}
		chain += gap + b.rr
		e.Beats = append(e.Beats, Beat{RR: uint16(b.rr), Gap: uint64(gap)})
		before = b.at
		e.Delta = int16(b.at - chain)
	}
	e.Observed = MaxObserved
	return e
}

// recordBeat is an annotated beat, in ms since the start of the record.
type recordBeat struct{ at, before, rr int64 }

// recordBeats reads the beats of a record of the MIT-BIH Arrhythmia Database
// (annot(5) of the WFDB Applications Guide), by epoch.
func recordBeats(t *testing.T, record string) [][]recordBeat {
	t.Helper()
	b := testkit.Read(t, ecgtest.File(t, "ecg", "mitdb", record+".atr"))
	var out [][]recordBeat
	var at, last int64
	for i := 0; i+2 <= len(b); i += 2 {
		element := binary.LittleEndian.Uint16(b[i:])
		code, n := element>>10, int64(element&0x3ff)
		switch {
		case code == 0 && n == 0:
			return out
		case code == 59:
			at += int64(int32(uint32(binary.LittleEndian.Uint16(b[i+2:]))<<16 | uint32(binary.LittleEndian.Uint16(b[i+4:]))))
			i += 4
		case code == 63:
			i += int(n+1) &^ 1
		case code >= 60:
		default:
			at += n
			if code <= 13 || code == 34 || code == 38 {
				ms := 300000 + at*1000/360 // the record starts with epoch 1
				if last > 0 {
					for int64(len(out)) <= ms/300000-1 {
						out = append(out, nil)
					}
					e := ms/300000 - 1
					out[e] = append(out[e], recordBeat{ms, last, ms - last})
				}
				last = ms
			}
		}
	}
	return out
}

func TestContributionsAreThoseOfStat(t *testing.T) {
	for rr := int32(MinRR); rr <= MaxRR; rr++ {
		if got, want := rateOf(uint64(rr)), uint64(stat.Rate(rr)); got != want {
			t.Errorf("h(%d) = %d, want %d", rr, got, want)
		}
		if got, want := binOf(uint64(rr)), uint64(stat.Bin(rr)); got != want {
			t.Errorf("bin(%d) = %d, want %d", rr, got, want)
		}
	}
	got := fmt.Sprint(MinRR, MaxRR, MaxBeats, MaxRejected, MaxObserved, NumBins, Opened, MaxPatients)
	want := fmt.Sprint(stat.MinRR, stat.MaxRR, stat.MaxEpochBeats, stat.MaxEpochRejected, stat.EpochSeconds, stat.NumBins, stat.K, stat.MaxPatients)
	if got != want {
		t.Errorf("bounds = %s, want %s", got, want)
	}
}
