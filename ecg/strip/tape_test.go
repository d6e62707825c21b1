package strip_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	"statnet/ecg"
	"statnet/ecg/strip"
	"statnet/ecg/synth"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/property"
)

// heart plays a synthetic ECG into a tape for the given seconds, passing each sample through change. A
// missing sample is a gap.
func heart(t testing.TB, rhythm synth.Rhythm, hz, seconds int64, tape *strip.Tape, change func(at int64, uv int32) int32) {
	t.Helper()
	gen, err := synth.New(synth.Config{RateMilliHz: hz * 1000, Rhythm: rhythm, Seed: 7})
	must.OK(t, err)
	line, err := ecg.NewLine(ecg.Config{RateMilliHz: hz * 1000, NanovoltPerCount: 1000, Tuning: ecg.DefaultTuning()}, start)
	must.OK(t, err)
	sink := ecg.Sink{Samples: tape.PutAll, Beat: func(_ ecg.Peak, b ecg.Beat) error { tape.Beat(b); return nil },
		Gap: func(int64, int64) error { tape.Break(); return nil }}
	for i := range seconds * hz {
		uv := gen.Next()
		if change != nil {
			uv = change(i*1_000_000/hz, uv)
		}
		if uv == synth.Missing {
			err = line.Gap(1, sink)
		} else {
			err = line.Put(uv, sink)
		}
		must.OK(t, err)
	}
	must.OK(t, line.End(sink))
}

// shown is the strip of a trace, with its begin and end in seconds of its epoch.
func shown(t testing.TB, trace strip.Trace) (s strip.Strip, from, to float64) {
	t.Helper()
	s, err := strip.Decode(trace.Strip)
	must.OK(t, err)
	from = float64(s.From-trace.Epoch*300_000_000) / 1e6
	return s, from, from + float64(len(s.Microvolts))*1000/float64(s.RateMilliHz)
}

// TestPauseIsInTheMiddle at every rate, and its ends are the heartbeats that the strip shows.
func TestPauseIsInTheMiddle(t *testing.T) {
	level.SkipIfQuick(t)
	for _, hz := range []int64{100, 130, 250, 360, 1000} {
		tape := strip.NewTape(hz * 1000)
		heart(t, synth.Pause, hz, 900, tape, nil)
		traces := tape.Take(start + 900_000_000)
		if len(traces) != 3 {
			t.Fatalf("%d Hz: %d epochs, want 3", hz, len(traces))
		}
		for _, trace := range traces {
			if len(trace.Notes.Pauses) < 10 {
				t.Fatalf("%d Hz: %d pauses, want 10 or more", hz, len(trace.Notes.Pauses))
			}
			longest := trace.Notes.Pauses[0]
			for _, p := range trace.Notes.Pauses {
				if p.Disturbed() || p.Ms < 3900 || p.Ms > 4100 {
					t.Errorf("%d Hz: a pause of %d ms that moves by %d; want 4000, and less than 10", hz, p.Ms, p.Moves)
				}
				if p.Ms > longest.Ms {
					longest = p
				}
			}
			s, from, to := shown(t, trace)
			end := float64(longest.End) / 1000
			begin := end - float64(longest.Ms)/1000
			middle := float64(trace.Epoch*300-start/1_000_000) + (begin+end)/2 // of the recording, which has 900 s
			if to-from < 29.9 || to-from > 30.1 || middle > 15 && middle < 885 && math.Abs(begin-from-to+end) > 0.1 {
				t.Errorf("%d Hz: a strip from %.2f to %.2f s, the longest pause is from %.2f to %.2f", hz, from, to, begin, end)
			}
			for _, at := range []float64{begin, end} {
				i, top := int((at-from)*float64(s.RateMilliHz)/1000), int32(0)
				for _, uv := range s.Microvolts[max(i-3, 0):min(i+4, len(s.Microvolts))] {
					top = max(top, uv)
				}
				if top < 500 {
					t.Errorf("%d Hz: no heartbeat at %.2f s of the epoch: %d µV", hz, at, top)
				}
			}
		}
	}
}

// TestMovedElectrode checks that a strip shows a true pause in preference to a longer one in which a
// moving electrode hides the beats.
func TestMovedElectrode(t *testing.T) {
	tape := strip.NewTape(250_000)
	hidden := int64(200_000_000)
	heart(t, synth.Pause, 250, 300, tape, func(at int64, uv int32) int32 {
		if at >= hidden && at < hidden+4_500_000 { // a slow wave, and no heartbeat
			return int32(1500 * math.Sin(float64(at-hidden)*2*math.Pi/4.5e6))
		}
		return uv
	})
	trace := tape.Take(start + 300_000_000)[0]
	longest, disturbed := uint16(0), 0
	for _, p := range trace.Notes.Pauses {
		if p.Disturbed() {
			longest = p.Ms
			disturbed++
		}
	}
	if _, from, to := shown(t, trace); disturbed != 1 || longest < 4100 || from < 202 && to > 204 {
		t.Errorf("%d disturbed pauses, one of %d ms; the strip is from %.1f to %.1f s", disturbed, longest, from, to)
	}
}

// TestNoiseLoses: an irregular heart is shown where it can be seen.
func TestNoiseLoses(t *testing.T) {
	tape := strip.NewTape(130_000)
	noise := rand.New(rand.NewPCG(1, 2))
	heart(t, synth.AF, 130, 300, tape, func(at int64, uv int32) int32 {
		if at < 120_000_000 || at >= 180_000_000 {
			uv += int32(150 * noise.NormFloat64())
		}
		return uv
	})
	if _, from, to := shown(t, tape.Take(start + 300_000_000)[0]); from < 115 || to > 185 {
		t.Errorf("a strip from %.0f to %.0f s; it is clean from 120 to 180", from, to)
	}
}

// TestIrregularIsShown: less than a minute out of turn, though there is a little more noise in it.
func TestIrregularIsShown(t *testing.T) {
	var irregular []int32
	heart(t, synth.AF, 130, 300, strip.NewTape(130_000), func(_ int64, uv int32) int32 { irregular = append(irregular, uv); return uv })
	tape := strip.NewTape(130_000)
	noise := rand.New(rand.NewPCG(1, 2))
	heart(t, synth.Sinus, 130, 300, tape, func(at int64, uv int32) int32 {
		if at >= 60_000_000 && at < 110_000_000 {
			return irregular[at*130/1_000_000] + int32(20*noise.NormFloat64())
		}
		return uv
	})
	if _, from, to := shown(t, tape.Take(start + 300_000_000)[0]); from < 55 || to > 115 {
		t.Errorf("a strip from %.0f to %.0f s; the heart is irregular from 60 to 110", from, to)
	}
}

// TestStripHasNoHoles: it ends where samples are missing.
func TestStripHasNoHoles(t *testing.T) {
	tape := strip.NewTape(130_000)
	heart(t, synth.Sinus, 130, 600, tape, func(at int64, uv int32) int32 {
		if at%20_000_000 < 1_000_000 {
			return synth.Missing
		}
		return uv
	})
	for _, trace := range tape.Take(start + 600_000_000) {
		if _, from, to := shown(t, trace); to-from < 15 || math.Mod(from, 20) < 1 || math.Mod(from, 20)+to-from > 20.1 {
			t.Errorf("a strip from %.2f to %.2f s; the first of every 20 s is missing", from, to)
		}
	}
}

// TestNoHeartbeats: of an epoch without any nothing is left.
func TestNoHeartbeats(t *testing.T) {
	tape := strip.NewTape(130_000)
	heart(t, synth.Pause, 130, 300, tape, nil)
	for at := start + 300_000_000; at < start+900_000_000; at += 7692 {
		tape.Put(at, 0)
	}
	if traces := tape.Take(start + 900_000_000); len(traces) != 1 {
		t.Errorf("%d epochs, want 1", len(traces))
	}
}

// TestPauseWithoutECG: it was before the tape began.
func TestPauseWithoutECG(t *testing.T) {
	tape := strip.NewTape(130_000)
	tape.Beat(ecg.Beat{At: start + 10_000_000, RR: 800})
	tape.Beat(ecg.Beat{At: start + 14_000_000, RR: 4000, Flags: ecg.Range})
	traces := tape.Take(start + 300_000_000)
	if len(traces) != 1 || len(traces[0].Notes.Pauses) != 1 || traces[0].Notes.Pauses[0].Moves != strip.NoECG || traces[0].Strip != nil {
		t.Errorf("%+v: want one pause without ECG, and no strip", traces)
	}
}

// A source's intervals can add up to more than the time between its beats, as after a step of its clock. The store
// refuses a trace with more pauses than an epoch counts, and with it the beats of the same flush.
func TestTapeListsNoMorePausesThanAnEpochCounts(t *testing.T) {
	tape := strip.NewTape(130_000)
	for second := range int64(200) {
		tape.Beat(ecg.Beat{At: start + second*1_000_000, RR: 3001})
	}
	traces := tape.Take(start + 300_000_000)
	must.Equal(t, len(traces), 1)
	must.Equal(t, len(traces[0].Notes.Pauses), stat.MaxEpochPauses)
}

// TestAnyTape checks, for any times and samples, that each strip can be decoded and that an epoch
// leaves at most one trace while time advances.
func TestAnyTape(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		hz := rapid.SampledFrom([]int64{100, 130, 360}).Draw(t, "rate")
		tape, at, beat := strip.NewTape(hz*1000), start, start
		for range rapid.IntRange(1, 12).Draw(t, "pieces") {
			loud := rapid.Int32Range(0, 1<<23).Draw(t, "loud")
			rr := rapid.SampledFrom([]int32{0, 1, 1000, 3001, 30_000, 1<<31 - 1}).Draw(t, "rr")
			flags := ecg.Flags(rapid.IntRange(0, 15).Draw(t, "flags"))
			for i := range rapid.Int64Range(0, 60).Draw(t, "seconds") * hz {
				at += 1_000_000 / hz
				tape.Put(at, loud*int32(i%3-1))
				if i%hz == 0 {
					beat = max(at, beat+1) // beat times increase even if the patch's clock does not
					tape.Beat(ecg.Beat{At: beat, RR: rr, Flags: flags})
				}
			}
			if rapid.Bool().Draw(t, "break") {
				tape.Break()
			}
			at += rapid.SampledFrom([]int64{0, 5_000_000, -3_000_000, 290_000_000, 1 << 46}).Draw(t, "jump")
			for _, trace := range tape.Take(at - 15_000_000) {
				if s, err := strip.Decode(trace.Strip); trace.Strip != nil && (err != nil || len(s.Microvolts) > 7500) {
					t.Fatalf("a strip that cannot be read: %v", err)
				}
				if _, err := strip.DecodeOpening(strip.Opening{Notes: trace.Notes}.Encode(), trace.Epoch); err != nil {
					t.Fatal(err)
				}
			}
		}
	})
}

// BenchmarkEpoch measures the cost of five minutes of a patch's signal, apart from beat detection.
// Buffering the ECG and choosing its strip takes 1.1 ms on an EPYC.
func BenchmarkEpoch(b *testing.B) {
	uv := []int32{}
	heart(b, synth.AF, 130, 300, strip.NewTape(130_000), func(_ int64, v int32) int32 { uv = append(uv, v); return v })
	tape, at, size := strip.NewTape(130_000), start, 0
	b.ReportAllocs()
	for b.Loop() {
		for i, v := range uv {
			if i%100 == 0 {
				tape.Beat(ecg.Beat{At: at, RR: int32(600 + i%7*50)})
			}
			tape.Put(at, v)
			at += 7692
		}
		for _, trace := range tape.Take(at) {
			size += len(trace.Strip)
		}
	}
	b.ReportMetric(float64(size)/float64(b.N), "strip-bytes/op")
}
