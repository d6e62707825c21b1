package zk

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"text/tabwriter"
	"time"

	"statnet/test/must"
)

// comparedProof is a proof whose cost BenchmarkSystems compares.
type comparedProof struct {
	name   string
	target float64 // the most that System3 may cost, as a share of System2; 0 if there is none
	draw   proofDrawer
}

// proofDrawer returns a true statement of the keys' system, and a function that proves it from its witness.
type proofDrawer func(t testing.TB, k *Keys) (Statement, func() (Proof, error))

var comparedProofs = []comparedProof{
	{"epoch-350", 0.62, comparedEpoch(350, 50, 3)},
	{"epoch-0", 0, comparedEpoch(0, 0, 0)},
	{"epoch-700", 0, comparedEpoch(700, 120, 3)},
	{"answer4-3", 0.58, comparedAnswer(3, 0xf)},
	{"answer16-6", 0.65, comparedAnswer(6, 0xf)},
	{"answer16-16", 0, comparedAnswer(16, 0xf)},
	{"answer16-6-figures", 0, comparedAnswer(6, 1|selFigures)},
	{"answer16-16-figures", 0, comparedAnswer(16, 1|selFigures)},
	{"keyswitch-2", 0.36, comparedShare},
}

// BenchmarkSystems compares System3 with System2. Both prove in turns, from the witness to gnark's
// verdict, and the least CPU time of seven counts. Peak memory is that of a process which loads the
// keys of one circuit and proves its sample. Every metric is a ratio of System3 to System2.
//
//	go test -run '^$' -bench Systems -benchtime 1x ./crypto/zk
func BenchmarkSystems(b *testing.B) {
	var dirs [2]string
	var keys [2]*Keys
	circuits := []Circuit{Epoch, Answer4, Answer16, KeySwitch}
	for i, sh := range []shape{fullSize2, fullSize3} {
		dirs[i] = b.TempDir()
		hash, err := insecure(dirs[i], sh, pinned[sh.system()], func(Circuit, int, int) {})
		must.OK(b, err)
		keys[i], err = Load(dirs[i], hash, Options{Prove: circuits})
		must.OK(b, err)
	}
	for b.Loop() {
		fmt.Printf("\nSystem2 / System3; load %s\n", loadAverage())
		w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
		fmt.Fprintln(w, "proof\tprove, CPU ms\tratio\ttarget\tverify, CPU ms\tratio")
		for _, p := range comparedProofs {
			prove, verify := p.measure(b, keys)
			target := "-"
			if p.target > 0 {
				target = fmt.Sprint(p.target)
			}
			fmt.Fprintf(w, "%s\t%.0f / %.0f\t%.3f\t%s\t%.2f / %.2f\t%.2f\n", p.name, prove[0], prove[1], prove[1]/prove[0], target,
				verify[0], verify[1], verify[1]/verify[0])
			b.ReportMetric(prove[1]/prove[0], p.name+"-prove")
			b.ReportMetric(verify[1]/verify[0], p.name+"-verify")
		}
		fmt.Fprintln(w, "\ncircuit\tpeak MB, proving\tratio\tpeak MB, loading\tratio")
		for _, c := range circuits {
			two, three := apart(b, "prove", dirs[0], c, "2"), apart(b, "prove", dirs[1], c, "2")
			fmt.Fprintf(w, "%s\t%.0f / %.0f\t%.2f\t%.0f / %.0f\t%.2f\n", c, two.PeakMB, three.PeakMB, three.PeakMB/two.PeakMB,
				two.LoadMB, three.LoadMB, three.LoadMB/two.LoadMB)
			b.ReportMetric(max(three.PeakMB, three.LoadMB)/max(two.PeakMB, two.LoadMB), string(c)+"-memory")
		}
		must.OK(b, w.Flush())
	}
	b.ReportMetric(0, "ns/op")
}

// measure returns the least CPU time of a proof and of its verification under each set of keys, in ms.
func (p comparedProof) measure(t testing.TB, keys [2]*Keys) (prove, verify [2]float64) {
	var proving, verifying [2][]time.Duration
	var statements [2]Statement
	var provers [2]func() (Proof, error)
	for i, k := range keys {
		statements[i], provers[i] = p.draw(t, k)
	}
	for range 7 {
		for i, k := range keys {
			var proof Proof
			proving[i] = append(proving[i], median(t, 1, func() {
				var err error
				proof, err = provers[i]()
				must.OK(t, err)
			}))
			verifying[i] = append(verifying[i], perCall(t, 2, func() { must.OK(t, k.Verify(statements[i], proof)) }))
		}
	}
	for i := range keys {
		prove[i], verify[i] = 1000*slices.Min(proving[i]).Seconds(), 1000*slices.Min(verifying[i]).Seconds()
	}
	return prove, verify
}

// comparedEpoch draws a patient's second epoch. Its intervals vary by about sd ms, and it has so
// many premature beats, whose intervals System3 adds.
func comparedEpoch(beats int, sd float64, premature uint64) proofDrawer {
	return func(t testing.TB, k *Keys) (Statement, func() (Proof, error)) {
		r := rand.New(rand.NewPCG(1, 1))
		var w EpochWitness
		var end State
		for epoch := uint32(someEpoch); epoch < someEpoch+2; epoch++ {
			in := fits(end, epoch, 1500, varyingBeats(r, beats, sd)...)
			in.Observed, in.Rejected, in.Rhythm = MaxObserved, uint16(2*premature), true
			if in.All = !k.shape.isLegacy(); in.All {
				in.Added = prematureBeats(premature)
			}
			for i := range in.Rho {
				in.Rho[i] = byte(r.Uint32())
			}
			w, end = EpochWitness{end, in}, applied(t, end, in)
		}
		st := EpochStatement{ComOld: w.Old.Commit(), ComNew: end.Commit(), EpochOld: w.Old.Epoch, Epoch: end.Epoch}
		return st, func() (Proof, error) { return k.ProveEpoch(t.Context(), st, w) }
	}
}

// varyingBeats fills an epoch with about n beats, whose intervals follow a slow wave with noise.
func varyingBeats(r *rand.Rand, n int, sd float64) (beats []Beat) {
	total := 0
	for i := range n {
		rr := int(min(MaxRR, max(MinRR, 297_000/float64(n)+sd*(math.Sin(float64(i)/9)+r.NormFloat64()/1.4))))
		if total += rr; total < 298_000 {
			beats = append(beats, Beat{RR: uint16(rr)})
		}
	}
	return beats
}

// comparedAnswer draws an answer. System2 has no patients' figures, and proves pooled sums in their place.
func comparedAnswer(patients int, sel uint64) proofDrawer {
	return func(t testing.TB, k *Keys) (Statement, func() (Proof, error)) {
		sel := sel
		if k.shape.isLegacy() && sel&selFigures != 0 {
			sel = 0xf
		}
		st, w := newSampler(k.shape, 3).someAnswer(t, patients, sel)
		return st, func() (Proof, error) { return k.ProveAnswer(t.Context(), st, w) }
	}
}

func comparedShare(t testing.TB, k *Keys) (Statement, func() (Proof, error)) {
	st, w := newSampler(k.shape, 2).keySwitch(2)
	return st, func() (Proof, error) { return k.ProveKeySwitch(t.Context(), st, w) }
}
