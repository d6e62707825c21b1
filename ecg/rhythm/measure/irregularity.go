package measure

// IntervalFeatures is the number of features of an RR interval: its measures, averaged over each reach.
const IntervalFeatures = intervalMeasures * len(intervalReaches)

const intervalMeasures = 18

// intervalReaches are the numbers of intervals on each side over which the measures are averaged.
var intervalReaches = [...]int{2, 6, 14}

// Irregularity returns the features of each of a sequence of RR intervals, given in milliseconds.
func Irregularity(rr []int32) [][IntervalFeatures]int16 {
	x, smooth := newSeries(rr), make(series, len(rr))
	for i := range x { // the median of three hides single ectopic beats
		a, b, c := x.at(i-1), x[i], x.at(i+1)
		smooth[i] = max(min(a, b), min(max(a, b), c))
	}
	sums := make([][intervalMeasures]int32, len(x)+1)
	for i := range x {
		for k, v := range measureInterval(x, smooth, i) {
			sums[i+1][k] = sums[i][k] + v
		}
	}
	out := make([][IntervalFeatures]int16, len(x))
	for i := range out {
		for r, reach := range intervalReaches {
			from, to := max(i-reach, 0), min(i+reach+1, len(x))
			for k := range intervalMeasures {
				out[i][r*intervalMeasures+k] = int16((sums[to][k] - sums[from][k]) / int32(to-from))
			}
		}
	}
	return out
}

// series holds the logarithms of successive intervals, so that a difference is a relative change.
type series []int32

// newSeries undoes false detections: two intervals that add up to their neighbours both count as their sum.
func newSeries(rr []int32) series {
	x := make(series, len(rr))
	for i, ms := range rr {
		x[i] = ln(ms) - ln(1000)
	}
	for i := 1; i < len(rr)-2; i++ {
		if sum := ln(rr[i]+rr[i+1]) - ln(1000); max(abs(sum-x[i-1]), abs(sum-x[i+2])) <= One*12/100 {
			x[i], x[i+1] = sum, sum
			i++
		}
	}
	return x
}

// at returns a value. Beyond an end it repeats the values from eight places further in, which keeps a
// pattern as regular or irregular as it is.
func (s series) at(i int) int32 {
	switch {
	case i < 0:
		i = min(i&7, len(s)-1)
	case i >= len(s):
		i = max(len(s)-8+(i-len(s))&7, 0)
	}
	return s[i]
}

// measureInterval describes interval i among its neighbours. Ectopy repeats its intervals, sinus
// arrhythmia changes them gradually, and atrial fibrillation does neither.
func measureInterval(x, smooth series, i int) [intervalMeasures]int32 {
	change, earlier := x[i]-x.at(i-1), x.at(i-1)-x.at(i-2)
	twin, pair, triple, similar := x.repeats(i)
	ectopic := min(clamp(-5*change, 0, One), clamp(8*(x.at(i+1)-x.at(i-1)), 0, One)) // a short interval, then a pause
	isolated := ectopic * (One - capped(x.at(i+2)-x.at(i-1), 10)) / One              // after which the rhythm is as before
	rate := clamp(x[i], -One*6/10, -One/5)                                           // 73 to 110/min, or any fast rhythm would score as AF
	var unlike, turns int32
	for _, k := range [...]int{-3, -2, 2, 3} {
		if abs(smooth[i]-smooth.at(i+k)) > One*4/100 {
			unlike += One / 4
		}
	}
	if change*earlier < 0 {
		turns = One
	}
	return [...]int32{
		capped(change, 6), capped(change, 30), capped(change+earlier, 10), capped(change-earlier, 15), capped(smooth[i]-smooth.at(i-1), 6),
		capped(twin, 4), capped(pair, 15), unlike, turns, clamp(3*(x[i]-smooth[i]), -One, One), rate, capped(triple, 30), similar, ectopic, isolated,
		capped(change+earlier, 30), capped(x.at(i+1)-x.at(i-2), 30), clamp(10*change, -One, One),
	}
}

// repeats returns the distances from one, two and three intervals at i to their best matches nearby, and a
// measure of how many neighbours are within 5 % of interval i.
func (s series) repeats(i int) (twin, pair, triple, similar int32) {
	twin, pair, triple = One, One, One
	for k := 1; k <= 4; k++ {
		twin = min(twin, abs(s[i]-s.at(i-k)), abs(s[i]-s.at(i+k)))
	}
	for k := 2; k <= 6; k++ {
		pair = min(pair, abs(s[i]-s.at(i-k))+abs(s.at(i-1)-s.at(i-k-1)))
	}
	for k := 2; k <= 8; k++ {
		for _, j := range [...]int{i - k, i + k} {
			own := abs(s[i] - s.at(j))
			triple = min(triple, own+abs(s.at(i-1)-s.at(j-1))+abs(s.at(i+1)-s.at(j+1)))
			similar += (One - capped(own, 5)) / 8
		}
	}
	return twin, pair, triple, similar
}

// capped returns the magnitude of a relative change as a share of a limit in per cent, at most One.
func capped(change, percent int32) int32 { return min(abs(change)*100/percent, One) }
