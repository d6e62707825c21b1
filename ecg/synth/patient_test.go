package synth

import (
	"math"
	"slices"
	"testing"
	"time"

	"statnet/ecg"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
)

// wardSeed is the seed of patient p-0001 of `statnet init`. The other patients' seeds follow it.
const wardSeed = 220_071

var noon = time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)

func patientConfig(kind Rhythm, seed uint64, start time.Time) Config {
	return Config{RateMilliHz: 250_000, Rhythm: kind, Seed: seed, Patient: &Patient{Seed: seed, Start: start}}
}

// drawBeats returns the beats of a span of time without computing samples.
func drawBeats(t *testing.T, cfg Config, span time.Duration) (beats []Beat) {
	t.Helper()
	r, err := newRhythm(cfg)
	must.OK(t, err)
	for w := r.next(); w.AtNs < int64(span); w = r.next() {
		beats = append(beats, w.Beat)
	}
	return beats
}

// hourlyRate returns the mean rate of the hour that cfg begins with.
func hourlyRate(t *testing.T, cfg Config) float64 {
	t.Helper()
	return float64(len(drawBeats(t, cfg, time.Hour))) / 60
}

func TestPatientsHaveTheirOwnRateAndSleepAtNight(t *testing.T) {
	var rates []float64
	for seed := uint64(wardSeed); seed < wardSeed+9; seed++ {
		day := hourlyRate(t, patientConfig(Sinus, seed, noon))
		night := hourlyRate(t, patientConfig(Sinus, seed, noon.Add(14*time.Hour)))
		abroad := hourlyRate(t, patientConfig(Sinus, seed, noon.In(time.FixedZone("", -10*3600))))
		if night > day-4 || abroad > day-4 {
			t.Errorf("seed %d: %.0f/min at noon, %.0f at 02:00, %.0f where it is 02:00; want the last two lower", seed, day, night, abroad)
		}
		rates = append(rates, day)
	}
	if slices.Max(rates)-slices.Min(rates) < 15 {
		t.Errorf("rates of nine patients = %.0f, want a range of 15/min or more", rates)
	}
}

func TestMeanRateIsNormalAndContinuous(t *testing.T) {
	for seed := range uint64(100) {
		p := newPerson(Patient{Seed: seed})
		last := p.meanRate(noon)
		for at := noon; at.Before(noon.Add(25 * time.Hour)); at = at.Add(time.Minute) {
			rate := p.meanRate(at)
			if rate < minRate || rate > maxRate || math.Abs(rate-last) > 8 {
				t.Fatalf("seed %d at %v: %.1f/min, a minute after %.1f", seed, at, rate, last)
			}
			last = rate
		}
	}
}

func TestAConfiguredRateHoldsDayAndNight(t *testing.T) {
	for _, tt := range []struct {
		kind         Rhythm
		meanMS, want float64
	}{{Brady, 0, 60_000.0 / 1400}, {Tachy, 0, 125}, {Sinus, 1000, 60}} {
		for _, start := range []time.Time{noon, noon.Add(14 * time.Hour)} {
			cfg := patientConfig(tt.kind, wardSeed, start)
			cfg.MeanMS = tt.meanMS
			if got := hourlyRate(t, cfg); !near(got, tt.want, 0.5) {
				t.Errorf("%s at %v: %.1f/min, want %.1f", tt.kind, start, got, tt.want)
			}
		}
	}
}

// TestHealthyPatientsAreQuietAllDay applies the gateway's rules to every epoch of a day.
// A long run tries more patients than those of the demo.
func TestHealthyPatientsAreQuietAllDay(t *testing.T) {
	level.SkipIfQuick(t)
	patients := uint64(9)
	if level.Long {
		patients = 200
	}
	const epoch = int64(stat.EpochSeconds * time.Second)
	for seed := uint64(wardSeed); seed < wardSeed+patients; seed++ {
		var cleaner ecg.Cleaner
		var prev int32
		totals := make([]stat.Totals, 288)
		for _, truth := range drawBeats(t, patientConfig(Ectopy, seed, noon), 24*time.Hour) {
			b, err := cleaner.Put(ecg.Peak{}, truth.AtNs, truth.AtNs/1000)
			switch sums := &totals[truth.AtNs/epoch]; {
			case err != nil || b.RR > 2000:
				t.Fatalf("seed %d: beat %+v, %v", seed, b, err)
			case b.Flags.Accepted():
				sums.Accept(b.RR, prev)
				prev = b.RR
			default:
				sums.Reject()
				prev = 0
			}
		}
		for k, sums := range totals {
			sums.OBS = stat.EpochSeconds
			sums.CountRhythm()
			if beats := sums.N + sums.REJ; beats <= 5*50 || beats >= 5*100 || sums.Analysable != 1 || sums.Irregular != 0 || 10*sums.REJ > beats {
				t.Errorf("seed %d, epoch %d: %d beats, %d rejected, analysable %d, irregular %d", seed, k, beats, sums.REJ, sums.Analysable, sums.Irregular)
			}
			if ppm := 1_000_000 * (sums.NIRR + sums.REJ) / (sums.M + sums.REJ); ppm >= stat.IrregularityPPM {
				t.Errorf("seed %d, epoch %d: an irregularity of %d ppm raises the screening flag", seed, k, ppm)
			}
		}
	}
}

func TestEctopicBeatsAreEarlyAndFollowedByAPause(t *testing.T) {
	if slices.ContainsFunc(drawBeats(t, patientConfig(Sinus, wardSeed, noon), time.Hour), func(b Beat) bool { return b.Wide || b.Supraventricular }) {
		t.Error("the rhythm sinus has an ectopic beat")
	}
	beats := drawBeats(t, patientConfig(Ectopy, wardSeed, noon), 3*time.Hour)
	ventricular, atrial := 0, 0
	for i := 5; i+1 < len(beats); i++ {
		sinus := float64(beats[i-1].AtNs-beats[i-5].AtNs) / 4
		early, both := float64(beats[i].AtNs-beats[i-1].AtNs)/sinus, float64(beats[i+1].AtNs-beats[i-1].AtNs)/sinus
		switch {
		case beats[i].Wide:
			if ventricular++; early > 0.8 || !near(both, 2, 0.15) {
				t.Errorf("ventricular beat %d comes after %.2f intervals and the next beat after %.2f, want 2", i, early, both)
			}
		case beats[i].Supraventricular:
			if atrial++; early > 0.8 || !near(both, 1.8, 0.14) {
				t.Errorf("atrial beat %d comes after %.2f intervals and the next beat after %.2f, want 1.8", i, early, both)
			}
		}
	}
	if atrial == 0 || ventricular <= atrial || ventricular > len(beats)/80 {
		t.Errorf("%d ventricular and %d atrial beats of %d", ventricular, atrial, len(beats))
	}
}

func TestVTIsOneRunInTheEighthMinute(t *testing.T) {
	level.SkipIfQuick(t)
	for seed := range uint64(20) {
		beats := drawBeats(t, patientConfig(VT, seed, noon.Add(time.Duration(seed)*time.Hour)), time.Hour)
		var run []time.Duration // the beats that follow a ventricular one
		for i, b := range beats[1:] {
			if b.Wide && beats[i].Wide {
				run = append(run, time.Duration(b.AtNs))
			}
		}
		if len(run) != 31 {
			t.Fatalf("seed %d: %d ventricular beats follow another, want 31", seed, len(run))
		}
		if rate := 30 / (run[30] - run[0]).Minutes(); run[0] < 7*time.Minute || run[30] > 8*time.Minute || !near(rate, 167, 2) {
			t.Errorf("seed %d: VT from %v to %v at %.0f/min", seed, run[0], run[30], rate)
		}
	}
}

func TestWaveformsOfPatients(t *testing.T) {
	// width is the time in ms for which the QRS complex exceeds a tenth of its peak.
	width := func(w wave) (ms int) {
		for at := -120.0; at < 120; at++ {
			if math.Abs(w.at(at)) > math.Abs(w.at(0))/10 {
				ms++
			}
		}
		return ms
	}
	seen := map[morphology]bool{}
	for seed := range uint64(50) {
		m := newPerson(Patient{Seed: seed}).shape
		seen[m] = true
		normal, ventricular := m.newWave(Beat{}, false), m.newWave(Beat{Wide: true}, false)
		normal.p = gaussian{}
		if n, v := width(normal), width(ventricular); n > 90 || v < 110 {
			t.Errorf("seed %d: QRS of %d ms, ventricular %d ms", seed, n, v)
		}
		if normal.at(0)*normal.at(290) <= 0 || ventricular.at(0)*ventricular.at(290) >= 0 || math.Abs(ventricular.at(-150)) > 0.001 {
			t.Errorf("seed %d: want a concordant normal T wave, and a ventricular beat with a discordant one and no P wave", seed)
		}
	}
	if len(seen) != 50 {
		t.Errorf("%d waveforms among 50 patients", len(seen))
	}
}

// TestDetectorFindsEveryBeatOfAPatient covers ectopic beats and the VT run, by day and by night.
func TestDetectorFindsEveryBeatOfAPatient(t *testing.T) {
	level.SkipIfQuick(t)
	for i := range 9 {
		samples, truth := generate(t, patientConfig(VT, wardSeed+uint64(i), noon.Add(time.Duration(3*i)*time.Hour)), 250*480)
		line, err := ecg.NewLine(ecg.Config{RateMilliHz: 250_000, NanovoltPerCount: 1000, Tuning: ecg.DefaultTuning()}, 0)
		must.OK(t, err)
		n := 0
		sink := ecg.Sink{Beat: func(_ ecg.Peak, b ecg.Beat) error {
			if n >= len(truth) || !near(float64(b.At)/1e3, float64(truth[n].AtNs)/1e6, 50) {
				t.Fatalf("patient %d: beat %d at %d us is not in the truth", i+1, n, b.At)
			}
			n++
			return nil
		}}
		for _, uv := range samples {
			must.OK(t, line.Put(uv, sink))
		}
		if n < len(truth)-1 { // the last one may be pending
			t.Errorf("patient %d: %d of %d beats found", i+1, n, len(truth))
		}
	}
}

func TestTruthIsCompleteAtOneHertz(t *testing.T) {
	cfg := patientConfig(Sinus, 1, noon)
	cfg.RateMilliHz = 1000
	if _, got := generate(t, cfg, 61); !slices.Equal(got, drawBeats(t, cfg, time.Minute)) {
		t.Errorf("the truth of a minute has only %d beats", len(got))
	}
}

func BenchmarkNext(b *testing.B) {
	for name, cfg := range map[string]Config{"test signal": {RateMilliHz: 250_000}, "patient": patientConfig(Ectopy, wardSeed, noon)} {
		b.Run(name, func(b *testing.B) {
			g, err := New(cfg)
			must.OK(b, err)
			for b.Loop() {
				g.Next()
			}
		})
	}
}
