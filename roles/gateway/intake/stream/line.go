package stream

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"statnet/ecg"
)

// The limits of a line.
const (
	maxBytes      = 8192
	maxValues     = 256
	maxMicrovolts = 5e5 // leaves room for the offset of an amplifier without a filter

	minSeconds, maxSeconds = 1e9, 1 << 32 // the years 2001 and 2106
)

// The causes for which a line is skipped never quote it, because they leave the gateway.
var (
	errTooLong      = fmt.Errorf("it has over %d values or %d bytes", maxValues, maxBytes)
	errNoNumbers    = errors.New("its values are not numbers that blanks or commas separate")
	errDecimalComma = errors.New("its time has a decimal comma instead of a point")
	errNoTime       = errors.New("it does not begin with a Unix time in seconds")
	errMilliseconds = errors.New("its time is in milliseconds or a smaller unit, and not in seconds")
	errInterval     = fmt.Errorf("an interval is not between %d and %d ms", ecg.MinRR, math.MaxUint16)
	errSample       = errors.New("a sample is not in microvolts")
)

// Line holds the values of one line.
type Line struct {
	At     time.Time     // by when they had been measured
	Values []int32       // samples in µV, or intervals in ms
	Span   time.Duration // that they cover

	AfterGap bool // it may not continue the previous line

	before Mark // from which a reader would come to it again
}

// Start returns the time at which the first value begins.
func (l Line) Start() time.Time { return l.At.Add(-l.Span) }

// parse reads a line without its surrounding blanks. rateHz is 0 for intervals. Of a line before the time stored it reads
// only the first value, because a log may have millions of those.
func parse(text []byte, rateHz int, stored time.Time) (l Line, err error) {
	if i := bytes.IndexAny(text, " \t"); i > 0 && text[0] == '1' && bytes.ContainsRune(text[:i-1], ',') { // a heading may look alike
		return l, errDecimalComma
	}
	var values [maxValues]int32
	n := 0
	for field := range bytes.FieldsFuncSeq(text, func(r rune) bool { return r == ' ' || r == ',' || r == '\t' }) {
		x, err := strconv.ParseFloat(string(field), 64)
		switch {
		case l.At.IsZero() && (err != nil || math.IsNaN(x) || x < minSeconds):
			return l, errNoTime
		case err != nil || math.IsNaN(x):
			return l, errNoNumbers
		case l.At.IsZero() && x > maxSeconds:
			return l, errMilliseconds
		case l.At.IsZero():
			l.At = time.UnixMicro(int64(math.Round(x * 1e6)))
			continue
		case n == maxValues:
			return l, errTooLong
		case rateHz == 0 && (x < ecg.MinRR || x > math.MaxUint16):
			return l, errInterval
		case math.Abs(x) > maxMicrovolts:
			return l, errSample
		}
		values[n] = int32(math.Round(x))
		l.Span += time.Duration(values[n]) * time.Millisecond
		if n++; l.At.Before(stored) {
			break
		}
	}
	if l.Values = append(l.Values, values[:n]...); rateHz != 0 {
		l.Span = time.Duration(n) * time.Second / time.Duration(rateHz)
	}
	return l, nil
}
