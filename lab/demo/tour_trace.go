package demo

import (
	"slices"
	"time"

	"statnet/stat"
)

// Size of the ECG trace: about one character for every 80 ms.
const (
	traceLength  = 6 * time.Second
	traceColumns = 75
	traceRows    = 3
)

// samplesAround returns that length of the strip that holds the instant, with
// the instant as near to the middle as the strip allows. It returns nil if no
// strip holds the instant.
func samplesAround(strips []stat.ECG, at time.Time, length time.Duration) []int32 {
	for _, s := range strips {
		i := int(at.Sub(s.From).Seconds() * s.RateHz)
		if at.Before(s.From) || i >= len(s.Microvolts) {
			continue
		}
		n := min(int(length.Seconds()*s.RateHz), len(s.Microvolts))
		first := min(max(i-n/2, 0), len(s.Microvolts)-n)
		return s.Microvolts[first : first+n]
	}
	return nil
}

// A Braille pattern is a character of two by four dots, each of which adds one
// bit to the blank pattern (Unicode, block U+2800).
const blankBraille = '\u2800'

var brailleDots = [4][2]rune{{0x01, 0x08}, {0x02, 0x10}, {0x04, 0x20}, {0x40, 0x80}}

// drawTrace draws samples, which must not be empty, as lines of Braille
// patterns. A column of dots spans the range of its samples and the first
// sample of the next column, so that the trace is unbroken and keeps every peak.
func drawTrace(samples []int32, columns, rows int) []string {
	cells := make([][]rune, rows)
	for i := range cells {
		cells[i] = slices.Repeat([]rune{blankBraille}, columns)
	}
	width, height := 2*columns, 4*rows
	top, bottom := int64(slices.Max(samples)), int64(slices.Min(samples))
	dotRow := func(v int32) int { return int((top - int64(v)) * int64(height) / (top - bottom + 1)) }
	for x := range width {
		part := samples[x*len(samples)/width : min((x+1)*len(samples)/width+1, len(samples))]
		for y := dotRow(slices.Max(part)); y <= dotRow(slices.Min(part)); y++ {
			cells[y/4][x/2] |= brailleDots[y%4][x%2]
		}
	}
	lines := make([]string, rows)
	for i, row := range cells {
		lines[i] = string(row)
	}
	return lines
}
