package ecg

import (
	"errors"
	"fmt"
	"os"

	"statnet/ecg"
	"statnet/ecg/wfdb"
	"statnet/internal/cli"
	"statnet/roles/querier/report/chart"
)

// stripSeconds is how much signal a plot shows from the record's start.
const stripSeconds = 10

// marks are the legend's classes of beats in drawing order, so that rejected
// beats are drawn on top.
var marks = [3]string{"accepted", "first of a segment: no interval", "rejected: counts in no query"}

// markOf returns the index in marks of a beat with these flags.
func markOf(f ecg.Flags) int {
	switch {
	case f.Accepted():
		return 0
	case f.Rejected():
		return 2
	}
	return 1
}

// plotDetection draws the strip with the detected beats, the tachogram and the
// Poincare plot.
func plotDetection(path string, d *detection) error {
	strip, err := stripPlot(d)
	if err != nil {
		return err
	}
	tacho, poincare := intervalPlots(d.record.Name, intervalsOf(d.beats))
	return writePlot(path, chart.Sheet(marks, poincare, strip, tacho))
}

// plotIntervals draws tachogram and Poincare plot.
func plotIntervals(path, name string, list []interval) error {
	tacho, poincare := intervalPlots(name, list)
	return writePlot(path, chart.Sheet(marks, poincare, tacho))
}

func writePlot(path, svg string) error {
	f, err := os.Create(path)
	if err != nil {
		return cli.Usagef("statnet ecg detect --help", "--plot %s: %s", path, err)
	}
	_, err = f.WriteString(svg)
	if err := errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("write plot %s: %w", path, err)
	}
	return nil
}

// stripPlot plots the unfiltered signal and the detected R peaks.
func stripPlot(d *detection) (p chart.Plot, err error) {
	fs := float64(d.record.Rate(d.signal)) / 1000
	counts, err := d.record.First(d.signal, int64(stripSeconds*fs))
	if err != nil {
		return p, err
	}
	mv := d.record.Signals[d.signal].Millivolts
	seconds := min(stripSeconds, float64(len(counts))/fs)
	p = chart.Plot{Title: fmt.Sprintf("%s: first %.3g s and the beats found", d.record.Name, seconds), XLabel: "time, s", YLabel: "mV", X: chart.Range{High: seconds}}
	p.Lines = linesOf(counts[:int(seconds*fs)], fs, mv)
	for i, l := range p.Lines {
		for j, at := range l {
			if i+j == 0 {
				p.Y = chart.Range{Low: at.Y, High: at.Y}
			}
			p.Y.Low, p.Y.High = min(p.Y.Low, at.Y), max(p.Y.High, at.Y)
		}
	}
	pad := (p.Y.High - p.Y.Low) / 15 // room for the marks
	if pad == 0 {
		pad = 1 // a flat line
	}
	p.Y.Low, p.Y.High = p.Y.Low-pad, p.Y.High+pad
	for _, f := range d.beats {
		if x := float64(f.position()) / 1024 / fs; x < seconds && f.at < int64(len(counts)) {
			kind := markOf(f.Flags)
			p.Marks[kind] = append(p.Marks[kind], chart.Point{X: x, Y: mv(counts[f.at])})
		}
	}
	return p, nil
}

// linesOf returns the samples as polylines, broken at missing samples.
func linesOf(counts []int32, fs float64, mv func(int32) float64) (lines [][]chart.Point) {
	begin := true
	for i, c := range counts {
		if c == wfdb.Missing {
			begin = true
			continue
		}
		if begin {
			lines, begin = append(lines, nil), false
		}
		last := &lines[len(lines)-1]
		*last = append(*last, chart.Point{X: float64(i) / fs, Y: mv(c)})
	}
	return lines
}

// intervalPlots returns the tachogram and the Poincaré plot. Intervals outside
// the physiological range are not drawn; the title gives their number.
func intervalPlots(name string, list []interval) (tacho, poincare chart.Plot) {
	low, high, outside := 0.0, 0.0, 0
	prev := interval{flags: ecg.Range}
	for _, x := range list {
		rr := float64(x.rr)
		if x.flags&ecg.Range != 0 {
			outside++
			prev = x
			continue
		}
		if low == 0 {
			low, high = rr, rr
		}
		low, high = min(low, rr), max(high, rr)
		kind, minute := markOf(x.flags), float64(x.us)/60e6
		tacho.Marks[kind] = append(tacho.Marks[kind], chart.Point{X: minute, Y: rr})
		tacho.X.High = max(tacho.X.High, minute)
		if x.joined && prev.flags&ecg.Range == 0 {
			kind = max(kind, markOf(prev.flags))
			poincare.Marks[kind] = append(poincare.Marks[kind], chart.Point{X: float64(prev.rr), Y: rr})
		}
		prev = x
	}
	tacho.Title, tacho.XLabel, tacho.YLabel = name+": tachogram", "time, min", "RR, ms"
	if outside > 0 {
		tacho.Title += fmt.Sprintf(" (not drawn: %d outside %d to %d ms)", outside, ecg.MinRR, ecg.MaxRR)
	}
	poincare.Title, poincare.XLabel, poincare.YLabel, poincare.Equal = "Poincaré plot", "RR, ms", "next RR, ms", true
	if high > 0 { // without an interval, empty plots say so
		pad := max(20, (high-low)/20)
		tacho.Y = chart.Range{Low: low - pad, High: high + pad}
		poincare.X, poincare.Y = tacho.Y, tacho.Y
	}
	return tacho, poincare
}
