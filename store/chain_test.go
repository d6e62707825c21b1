package store_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/ecg"
	"statnet/stat"
	"statnet/store"
	"statnet/test/level"
	"statnet/test/must"
)

// walk reads the patient's epochs in sequence, as a prover does.
func walk(t *testing.T, s *file) (out []store.Epoch) {
	t.Helper()
	var after store.Chain
	for k := int64(0); ; k++ {
		next, ok, err := s.NextEpoch(patient, k)
		must.OK(t, err)
		if !ok {
			return out
		}
		e, ok, err := s.Epoch(patient, next, after)
		if err != nil || !ok {
			t.Fatalf("epoch %d = %t, %v, want it", next, ok, err)
		}
		out = append(out, e)
		after, k = e.End, next
	}
}

// provable checks that an epoch is within its circuit's limits.
func provable(t *testing.T, e store.Epoch, after store.Chain) {
	t.Helper()
	start, chain := e.Number*300_000, after.At/1000
	for i, iv := range e.Intervals {
		chain += int64(iv.RR) + int64(iv.Gap)
		limit := uint64(1 << 24)
		if i == 0 {
			limit = 1 << 48
			if chain+8 < start {
				t.Errorf("epoch %d: its first beat ends %d ms before it", e.Number, start-chain)
			}
		}
		if iv.RR < 200 || iv.RR > 3000 || iv.Gap >= limit {
			t.Errorf("epoch %d, interval %d: %+v", e.Number, i, iv)
		}
	}
	chain += int64(e.Delta)
	switch {
	case len(e.Intervals) > 1280 || e.Observed > 300 || e.Rejected > 2047:
		t.Errorf("epoch %d: %d intervals, %d s, %d rejected", e.Number, len(e.Intervals), e.Observed, e.Rejected)
	case e.Delta < -640 || e.Delta > 640 || len(e.Intervals) == 0 && e.Delta != 0:
		t.Errorf("epoch %d: delta %d", e.Number, e.Delta)
	case chain != e.End.At/1000 || len(e.Intervals) > 0 && chain >= start+300_000:
		t.Errorf("epoch %d: chain ends at %d, its last beat is at %d us", e.Number, chain, e.End.At)
	}
}

// jitter generates realistic beats: rounded, slewed and stepping timestamps, overlapping
// intervals, ectopic beats, gaps and beats on epoch boundaries.
func jitter(r *rand.Rand, n int) (out []ecg.Beat) {
	at := start + r.Int64N(epochUs)
	for range n {
		rr := int32(250 + r.IntN(900))
		step := int64(rr)*1000 + r.Int64N(1001) - 500
		b := ecg.Beat{RR: rr}
		switch r.IntN(60) {
		case 0:
			b.Flags = ecg.Jump
		case 1:
			b.Flags, b.RR, step = ecg.First, 0, r.Int64N(400*second)+1
		case 2:
			step -= r.Int64N(150_000) // the clock was set back
		case 3:
			step += r.Int64N(150_000)
		case 4:
			b.RR = int32(r.IntN(4000)) // an interval that has nothing to do with its label
		case 5:
			at = at/epochUs*epochUs + epochUs - 1 - max(step, 1) // the last microsecond
		case 6:
			b.Flags, b.RR, step = ecg.Range, 1, 700
		case 7:
			step += 7_000 // drift
		}
		at += max(step, 1)
		if len(out) > 0 {
			at = max(at, out[len(out)-1].At+1)
		}
		b.At = at
		out = append(out, b)
	}
	return out
}

// TestWhatIsCountedCanBeProven checks that for any beats, every epoch fits its circuit and the
// circuit's totals equal the prefix sum.
func TestWhatIsCountedCanBeProven(t *testing.T) {
	level.SkipIfQuick(t)
	for seed := range uint64(8) {
		s := open(t)
		r := rand.New(rand.NewPCG(seed, 7))
		beats := jitter(r, 4000)
		end := beats[len(beats)-1].At
		add(t, s, store.PatientBatch{Beats: beats, Segments: []store.Segment{{start, end}}})
		closeTo(t, s, end/epochUs+1)
		var after store.Chain
		accepted, pairs := 0, uint64(0)
		for _, e := range walk(t, s) {
			provable(t, e, after)
			if got := window(t, s, e.Number, e.Number+1); got != e.Totals || got.REJ != e.Rejected || got.OBS != e.Observed {
				t.Fatalf("seed %d, epoch %d = %+v, prefix sums say %+v", seed, e.Number, e.Totals, got)
			}
			if again := count(e, after); again != e.Totals {
				t.Fatalf("seed %d, epoch %d: intervals give %+v, want %+v", seed, e.Number, again, e.Totals)
			}
			accepted, pairs, after = accepted+len(e.Intervals), pairs+e.Totals.M, e.End
		}
		if accepted < 2500 || pairs < 2000 {
			t.Errorf("seed %d: %d accepted, %d pairs of 4000 beats: the rule refuses too much", seed, accepted, pairs)
		}
	}
}

// count computes an epoch's sums as the circuit does, from intervals and gaps alone.
func count(e store.Epoch, after store.Chain) stat.Totals {
	t := stat.Totals{OBS: e.Observed, REJ: e.Rejected}
	last := after.RR
	for _, iv := range e.Intervals {
		prev := last
		if iv.Gap > 0 {
			prev = 0
		}
		last = int32(iv.RR)
		t.Accept(last, prev)
	}
	t.CountRhythm()
	t.Pauses, t.All = e.Totals.Pauses, e.Totals.All // declared, as the rejected beats
	return t
}

func TestChainAtTheEdges(t *testing.T) {
	for _, tt := range []struct {
		name  string
		beats []ecg.Beat
		n, m  uint64
		rej   uint64
		delta int
	}{
		{"labels that lag 640 ms in all", drift(9, -80_000), 9, 8, 0, -640},
		{"a tenth would lag too far", drift(10, -80_000), 9, 8, 1, -640},
		{"labels that run ahead 640 ms in all", drift(9, 80_000), 9, 8, 0, 640},
		{"a tenth breaks the chain", drift(10, 80_000), 10, 8, 0, 0},
		{"an interval that overlaps by 640 ms", []ecg.Beat{{At: start + 3*second, RR: 800}, {At: start + 3*second + 161_000, RR: 800}}, 2, 0, 0, -640},
		{"by 641 ms", []ecg.Beat{{At: start + 3*second, RR: 800}, {At: start + 3*second + 160_000, RR: 800}}, 1, 0, 1, 0},
	} {
		s := open(t)
		add(t, s, store.PatientBatch{Beats: tt.beats})
		closeTo(t, s, epoch0+1)
		e := walk(t, s)
		if len(e) != 1 || e[0].Totals.N != tt.n || e[0].Totals.M != tt.m || e[0].Rejected != tt.rej || e[0].Delta != tt.delta {
			t.Errorf("%s: %+v, want N %d M %d REJ %d delta %d", tt.name, e, tt.n, tt.m, tt.rej, tt.delta)
		}
	}
}

// drift generates n beats of 800 ms whose timestamps drift progressively.
func drift(n int, us int64) (out []ecg.Beat) {
	at := start + second
	for range n {
		out = append(out, ecg.Beat{At: at, RR: 800})
		at += 800_000 + us
	}
	return out
}

// TestEpochAfterALostOne checks that an epoch makes no pair across a previous epoch that was not
// accepted.
func TestEpochAfterALostOne(t *testing.T) {
	s := open(t)
	add(t, s, store.PatientBatch{Beats: train(start+epochUs-2*second, 900, 800, 700, 600)})
	closeTo(t, s, epoch0+2)
	e, ok, err := s.Epoch(patient, epoch0+1, store.Chain{})
	must.OK(t, err)
	must.Equal(t, ok, true)
	must.Equal(t, e.Totals.N, 2)
	must.Equal(t, e.Totals.M, 1)
	provable(t, e, store.Chain{})
	if _, ok, err := s.Epoch(patient, epoch0+7, store.Chain{}); ok || err != nil {
		t.Errorf("an epoch without rows = %t, %v, want none", ok, err)
	}
}

// TestLateSegmentsAreNotObserved checks that an epoch keeps the values of its prefix sum, whatever
// is reported about it later.
func TestLateSegmentsAreNotObserved(t *testing.T) {
	s := open(t)
	add(t, s, store.PatientBatch{Beats: train(start+second, 800), Segments: []store.Segment{{start, start + 10*second}}})
	closeTo(t, s, epoch0+1)
	add(t, s, store.PatientBatch{Segments: []store.Segment{{start + 20*second, start + 30*second}}})
	if e := walk(t, s); len(e) != 1 || e[0].Observed != 10 {
		t.Errorf("observed = %+v, want 10 s", e)
	}
}

// TestBeatsAndSumsMustAgree checks that rows replaced outside the store yield an error, not a
// different answer.
func TestBeatsAndSumsMustAgree(t *testing.T) {
	s := open(t)
	add(t, s, store.PatientBatch{Beats: train(start+second, 800, 800)})
	closeTo(t, s, epoch0+1)
	s.restart(t, func(tx *bolt.Tx) error {
		b := bucketOf(tx, patient).Bucket([]byte("beats"))
		k, _ := b.Cursor().Last()
		return b.Delete(slices.Clone(k))
	})
	if _, _, err := s.Epoch(patient, epoch0, store.Chain{}); !errors.Is(err, store.ErrDamaged) {
		t.Errorf("Epoch = %v, want ErrDamaged", err)
	}
}

// TestTheFirstBeatEndsInItsEpoch checks that a pair across the epoch boundary is not counted if its
// interval ends more than 8 ms before the boundary, because it cannot be proven.
func TestTheFirstBeatEndsInItsEpoch(t *testing.T) {
	for rr, pairs := range map[int32]uint64{492: 1, 491: 0, 500: 1} {
		s := open(t)
		add(t, s, store.PatientBatch{Beats: []ecg.Beat{{At: start + epochUs - 500_000, RR: 500}, {At: start + epochUs, RR: rr}}})
		closeTo(t, s, epoch0+2)
		e := walk(t, s)
		if len(e) != 2 || e[1].Totals.N != 1 || e[1].Totals.M != pairs {
			t.Errorf("interval of %d ms: %+v, want one beat and %d pairs", rr, e, pairs)
			continue
		}
		provable(t, e[1], e[0].End)
	}
}
