package table

import (
	"bytes"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
)

// heartRateWords matches the words of a heading of heart rates.
var heartRateWords = regexp.MustCompile(`\b(hr|hf|fc|[blp]pm|heart ?rates?|pulse?|pulserate|pulso|pouls|herzfrequenz|cardiaque|card[ií]aca)\d*\b`)

// vagueRateWords matches a heading that may also be that of labels, a counter, intervals or a sampling rate.
var vagueRateWords = regexp.MustCompile(`^(rate|heart|heart ?beats?( rate)?)$`)

// findMeasurement returns a column that is headed as heart rates or else as another signal, or nil.
// Its cells may be text, such as "88 bpm".
func (s *section) findMeasurement() (found *column, isRate bool) {
	for p := range s.width {
		c := &column{places: []int{p}}
		if i := slices.IndexFunc(s.columns, func(c *column) bool { return c.places[0] == p }); i >= 0 {
			c = s.columns[i]
		}
		heading := words(camelCase.ReplaceAll(bytes.Join(headingsOf(s.headings, p), []byte(" ")), []byte("$1 $2")))
		text, v := strings.Join(heading, " "), sorted(c.sample)
		median, isHigh := quantile(v, 0.5), quantile(v, 0.9) > 300 // "pulse" may head a wave
		namesRate := heartRateWords.MatchString(text) || vagueRateWords.MatchString(text) && !isHigh && c.distinct() > 1 && !c.rises() ||
			slices.ContainsFunc(s.rows, func(row [][]byte) bool { return p < len(row) && bytes.HasSuffix(row[p], []byte("bpm")) })
		switch {
		case c.role != unknown && c.role != isOther:
		case namesRate && (median > 0 && median < 20 || isHigh && hasWord(heading, "interval intervals period ms")): // intervals
		case namesRate && !isHigh:
			return c, true
		case namesRate || slices.ContainsFunc(headingsOf(s.headings, p), func(cell []byte) bool { return namesOtherSignal(words(cell)) }):
			found = c
		}
	}
	return found, false
}

// errHeartRates returns the refusal of a table whose column c has heart rates in place of intervals.
func errHeartRates(c *column) error {
	return fmt.Errorf("column %d holds heart rates; the intervals between the beats are needed", c.places[0]+1)
}

// questionBeats keeps the times of measurements from being taken for those of heartbeats. It leaves
// the reading to the user, unless heart rates show that it is wrong.
func (r *reading) questionBeats(h hints) {
	c, other := &r.values, h.measurement
	if r.kind != asTimes || other == nil || other.places[0] == c.places[0] || c.role == isPeak || c.role == isPlace {
		return
	}
	beatsPerRow := quantile(sorted(other.sample), 0.5) * c.step() * c.scale / 60e9
	isContradicted := h.isRate && beatsPerRow > 0 && math.Abs(beatsPerRow-1) > 0.1
	switch isDeclared := h.Content == Beats || h.chosen; {
	case isDeclared && isContradicted:
		r.doubt("the heart rates in column %d give %.2g heartbeats for each row, so the times may be those of a clock", other.places[0]+1, beatsPerRow)
	case isDeclared:
	case isContradicted:
		r.refuse("%w", errHeartRates(other))
	case h.isRate:
		r.requireConfirmation("%w, unless each row is one heartbeat", errHeartRates(other))
	default:
		r.requireConfirmation("column %d: its times may be those of the signal in column %d, and not of heartbeats", r.column(), other.places[0]+1)
	}
}
