package zk

import (
	"math/rand/v2"
	"slices"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
)

// plainWindow counts one patient's intervals directly, without State and Plaintext.
type plainWindow struct {
	accepted, all         Moments
	seconds, pauses       uint64
	analysable, irregular uint64
}

func (w *plainWindow) add(intervals []uint64, pauses uint64) {
	var accepted Moments
	var uneven uint64
	runs, _ := acceptedRuns(intervals)
	for _, run := range runs {
		accepted = accepted.plus(momentsOf(run))
		for i := 1; i < len(run); i++ {
			if 16*(max(run[i], run[i-1])-min(run[i], run[i-1])) > run[i-1] {
				uneven++
			}
		}
	}
	all := momentsOf(intervals)
	seconds, rejected := all.S1/1000, all.N-accepted.N+pauses
	w.accepted, w.all, w.seconds, w.pauses = w.accepted.plus(accepted), w.all.plus(all), w.seconds+seconds, w.pauses+pauses
	if accepted.M < 16 || seconds < 150 {
		return
	}
	w.analysable++
	if 3*uneven > accepted.M && uneven+5*(accepted.N-accepted.M) > accepted.M+rejected {
		w.irregular++
	}
}

func (w *plainWindow) rejected() uint64 { return w.all.N - w.accepted.N + w.pauses }

func (w *plainWindow) figures() []uint64 {
	root := func(x uint64) (r uint64) {
		for (r+1)*(r+1) <= x {
			r++
		}
		return r
	}
	f, a := make([]uint64, 12), w.accepted
	if beats := a.N + w.rejected(); beats > 0 && w.seconds > 0 {
		f[0], f[2], f[8], f[9] = min(600*beats/w.seconds, 3000), 10_000*w.rejected()/beats, 1, min(w.pauses, 1)
	}
	if w.analysable > 0 {
		f[4], f[6], f[10] = root(100*(a.S2-a.S1*a.S1/a.N)/(a.N-1)), root(100*a.D2/a.M), 1
		f[11] = min(10*w.irregular/w.analysable, 1)
	}
	f[1], f[3], f[5], f[7] = f[0]*f[0], f[2]*f[2], f[4]*f[4], f[6]*f[6]
	return f
}

// randomIntervals draws an epoch that is empty, short or full, and calm or wild.
func randomIntervals(r *rand.Rand) (intervals []uint64) {
	length := []uint64{0, 900, 20_000, 290_000, 290_000, 290_000}[r.IntN(6)]
	mean, spread := 300+r.Uint64N(1500), []uint64{1, 10, 25, 150}[r.IntN(4)]
	for total := uint64(0); total < length; total += intervals[len(intervals)-1] {
		rr := mean * (200 - spread + r.Uint64N(2*spread)) / 200
		intervals = append(intervals, min(max(rr, MinRR), MaxRR))
	}
	return intervals
}

// randomWindow returns two states of a patient, and the plain counts between them.
func randomWindow(t *testing.T, r *rand.Rand) (start, end State, w plainWindow) {
	for epoch, before := uint32(someEpoch), r.IntN(3); epoch == someEpoch || r.IntN(4) > 0; epoch++ {
		intervals, pauses := randomIntervals(r), r.Uint64N(8)/6*r.Uint64N(4)
		in := filteredEpoch(end, epoch, intervals)
		in.Rejected, in.Pauses = in.Rejected+uint16(pauses), uint8(pauses)
		end = applied(t, end, in)
		if before--; before >= 0 {
			start = end
		} else {
			w.add(intervals, pauses)
		}
	}
	return start, end, w
}

// TestProvenPlaintextsAgreeWithPlainArithmetic draws parts of 1 to 16 patients. What the answer
// circuits accept must be what follows from the intervals by integer arithmetic.
func TestProvenPlaintextsAgreeWithPlainArithmetic(t *testing.T) {
	level.SkipIfQuick(t)
	seen := make([]uint64, 12)
	for seed := range 4 * level.Seeds(10) {
		r := rand.New(rand.NewPCG(seed, 3))
		var starts, ends []State
		wantPooled, wantFigures := make([]uint64, 15), make([]uint64, 12)
		for range 1 + (5*seed+15)%MaxPatients {
			start, end, w := randomWindow(t, r)
			starts, ends = append(starts, start), append(ends, end)
			accepted, all := w.accepted.list(), w.all.list()
			addAll(wantPooled, slices.Concat(accepted[:], []uint64{w.seconds, w.rejected(), w.analysable, w.irregular, w.pauses}, all[:]))
			addAll(wantFigures, w.figures())
		}
		m := provenPlaintext(t, everySum, starts, ends)
		pooled := slices.Concat(numbersIn(m[5:], 4, 4, 4, 4, 4), numbersIn(m[41:], 4, 4), numbersIn(m[57:], 4, 4, 4), numbersIn(m[108:], 4, 4, 4, 4, 4))
		must.Equal(t, pooled, wantPooled)
		must.Equal(t, figuresIn(provenPlaintext(t, someFigures, starts, ends)), wantFigures)
		addAll(seen, wantFigures)
	}
	if slices.Contains(seen, 0) {
		t.Errorf("some figure was zero in every part: %v", seen)
	}
}
