package gateway

import (
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/ecg/synth"
	"statnet/ecg/wfdb"
	"statnet/test/must"
	"statnet/test/testkit"
)

// maxRecording bounds the length of a drawn recording.
const maxRecording = 40 * time.Minute

// drawnFile is a generated recording.
type drawnFile struct {
	path      string
	isECG     bool
	isShifted bool // the reader moves some beats to follow their times of arrival
	holes     int  // a late start and an early end are holes, too
}

// listLayout is a way to write a list. row returns the line of an interval that ends at a time, and
// hole the line that stands for lost time. All values are milliseconds.
type listLayout struct {
	heading   string
	row, hole func(at, length float64) string
}

func intervalRow(_, rr float64) string { return fmt.Sprintf("%.0f\n", rr) }
func noRow(_, _ float64) string        { return "" }

var listLayouts = map[string]listLayout{
	"lost time as an interval": {"RR [ms]", intervalRow, intervalRow},
	"zero for lost time":       {"RR [ms]", intervalRow, func(_, _ float64) string { return "0\n" }},
	"marked gaps":              {"RR [ms]", intervalRow, func(_, _ float64) string { return "# gap\n" }},
	"times of beats":           {"peak [s]", func(at, _ float64) string { return fmt.Sprintf("%.4f\n", at/1000) }, noRow},
	"times beside intervals":   {"time [s],RR [ms]", func(at, rr float64) string { return fmt.Sprintf("%.3f,%.2f\n", at/1000, rr) }, noRow},
	"times of arrival": {"time [s],RR [ms]", func(at, rr float64) string {
		return fmt.Sprintf("%.0f,%.0f\n", math.Ceil(at/1000), rr)
	}, noRow},
}

// drawList writes a list with holes. Every other one also has ectopic beats, and a pause or an asystole.
func drawList(t *testing.T, r *rand.Rand, name string) drawnFile {
	layout, f := listLayouts[name], drawnFile{isShifted: name == "times of arrival"}
	var text strings.Builder
	var at float64
	write := func(line func(at, length float64) string, length float64) {
		at += length
		text.WriteString(line(at, length))
	}
	mean, isRegular := 600+500*r.Float64(), r.IntN(2) == 0
	stretches := []int{1, 2, 4, 20}[r.IntN(4)]
	writeHole := func() {
		f.holes++
		write(layout.hole, 30_001+700_000*r.Float64()/float64(stretches+1))
	}
	for s := range stretches {
		if s > 0 || r.IntN(2) == 0 {
			writeHole()
		}
		for i := range (400 + r.IntN(400)) / stretches {
			rr := mean + 40*math.Sin(float64(i)) + 15*r.NormFloat64()
			switch {
			case isRegular:
			case s == 0 && i == 10:
				rr = 3500 + 26_000*r.Float64()
			case r.IntN(40) == 0:
				rr *= 0.6
			}
			write(layout.row, rr)
		}
	}
	if r.IntN(4) == 0 {
		writeHole()
	}
	f.path = testkit.Write(t, filepath.Join(t.TempDir(), "list.csv"), layout.heading+"\n"+text.String())
	return f
}

// ecgHoles are the samples that recorders write while they have no ECG.
var ecgHoles = map[string]func(*rand.Rand) int32{
	"missing samples": func(*rand.Rand) int32 { return wfdb.Missing },
	"a flat line":     func(*rand.Rand) int32 { return 0 },
	"low noise":       func(r *rand.Rand) int32 { return r.Int32N(21) - 10 },
}

// drawECG writes a WFDB record with holes.
func drawECG(t *testing.T, r *rand.Rand, hole func(*rand.Rand) int32) drawnFile {
	milliHz := []int64{128_000, 130_500, 250_000}[r.IntN(3)]
	rhythm := []synth.Rhythm{synth.Sinus, synth.AF, synth.PVC, synth.Pause}[r.IntN(4)]
	heart, err := synth.New(synth.Config{RateMilliHz: milliHz, Rhythm: rhythm, Seed: r.Uint64()})
	must.OK(t, err)
	f := drawnFile{path: filepath.Join(t.TempDir(), "holter.hea"), isECG: true}
	var counts []int32
	write := func(seconds float64, sample func() int32) {
		for range int(seconds * float64(milliHz) / 1000) {
			counts = append(counts, sample())
		}
	}
	stretches := 1 + r.IntN(3)
	for s := range stretches + 1 {
		isBetween := s > 0 && s < stretches
		if isBetween || r.IntN(2) == 0 {
			f.holes++
			write(1+400*math.Pow(r.Float64(), 3), func() int32 { return hole(r) })
		}
		if s < stretches {
			write(100+100*r.Float64(), heart.Next)
		}
	}
	record, err := wfdb.NewRecord(wfdb.OneSignal("holter", milliHz, 1000, "II"), [][]int32{counts})
	must.OK(t, err)
	must.OK(t, record.Write(filepath.Dir(f.path)))
	return f
}
