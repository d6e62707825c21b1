package plausible

import (
	"fmt"
	"slices"

	"statnet/ecg"
)

// steps summarises the successive differences of intervals between 0.2 and 3 s.
type steps struct {
	last, step int32
	count      int
	sum        float64 // of the intervals

	sizes             [ecg.MaxRR]int // how often each absolute difference occurs
	tiny              int            // differences below 0.3 % of the interval
	squares, products float64        // of each difference with itself, and with the one before

	held    int32 // the last interval that was repeated
	repeats int   // how often held has changed
	equal   int   // intervals that have repeated the last one
}

func (s *steps) add(ms int32) {
	if s.count++; s.count > 1 {
		step := ms - s.last
		size := max(step, -step)
		if s.sizes[size]++; 1000*size < 3*ms {
			s.tiny++
		}
		if s.equal++; step != 0 {
			s.equal = 0
		} else if ms != s.held {
			s.held, s.repeats = ms, s.repeats+1
		}
		s.squares, s.products, s.step = s.squares+float64(step*step), s.products+float64(step*s.step), step
	}
	s.last, s.sum = ms, s.sum+float64(ms)
}

// minJudged is the number of values from which their differences are judged.
const minJudged = 20

// repeat reports that many different intervals are repeated. A pacemaker repeats one interval, and a
// coarse clock makes its smallest step about as frequent as none.
func (s *steps) repeat() bool {
	return s.repeats >= minJudged && 4*s.repeats > s.count-s.sizes[0] && s.repeats > 3*slices.Max(s.sizes[1:])
}

// Unusual says how the intervals differ from those of most hearts, or returns "". Unlike a [Finding] it
// is no evidence of something else: heart block, a pacemaker and deep breathing are unusual, too.
func (c *Intervals) Unusual() string {
	s := &c.steps
	switch perMinute := 60_000 * float64(s.count) / s.sum; {
	case s.count < minJudged:
	case c.slow.judge() >= recurring:
		return "spikes recur in them, as in a slowly sampled ECG"
	case perMinute < 45 || perMinute > 200:
		return fmt.Sprintf("they would mean a heart rate of %.0f/min", perMinute)
	case 2*s.tiny > s.count:
		return "they hardly change from one to the next"
	case s.products > 0.7*s.squares:
		return "they change as smoothly as a sampled signal"
	}
	return ""
}

// ConstantTail returns the number of equal intervals that end a series in which equal ones are otherwise
// rare, or 0 if they are few.
func (c *Intervals) ConstantTail() int {
	s := &c.steps
	if before := s.count - s.equal; s.equal < minJudged || before < minJudged || 4*(s.sizes[0]-s.equal) > before {
		return 0
	}
	return s.equal + 1
}
