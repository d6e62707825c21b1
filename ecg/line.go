package ecg

import (
	"fmt"
	"math/bits"
	"slices"
)

// Sink receives the output of a [Line]. Nil functions are skipped. An error
// aborts the call that caused it, which returns that error.
type Sink struct {
	// Samples receives every sample that the detector does, in blocks that it must neither keep nor
	// change. Times are Unix microseconds.
	Samples func(atUs []int64, microvolts []int32)

	Beat   func(Peak, Beat) error         // one heartbeat; Peak.Index counts from the line's start
	Second func(startUs int64) error      // a second with signal begins at startUs
	Gap    func(fromUs, toUs int64) error // no samples in [fromUs, toUs)
}

// Line is a source with a constant sampling rate: it runs the detector over
// unbroken stretches, restarts it after gaps, and gives every beat its time.
//
//	count, count, ─gap─ count ──▶ Detector ▸ Cleaner ──▶ Sink
//
// Above 1,000 Hz the detector gets a decimated signal; see [DetectorRate]. Peaks and
// gaps are still counted in samples of the source.
//
// Sample i lies round(i*10^9/rate) nanoseconds after the start. A patch whose
// clock is estimated needs its own times and uses Detector and Cleaner itself.
type Line struct {
	det      *Detector
	rate     int64      // of the source, thousandths of a hertz
	factor   int64      // samples of the source for one of the detector
	low      *decimator // nil if factor is 1
	clean    Cleaner
	startUs  int64
	next     int64 // sample of the line that comes next
	segment  int64 // first sample of the segment
	complete int64 // complete seconds of the segment
	observed int64 // those with a signal
	peaks    []Peak

	times            []int64 // of the samples being reported
	stepUs, stepRest int64   // the detector's samples lie stepUs + stepRest/(1000*rate) microseconds apart
}

// maxLine bounds a line's samples: 17 years at 1000 Hz, and times below 2^63 ns.
const maxLine = 1 << 39

// NewLine returns a line whose first sample is taken at startUs, Unix
// microseconds.
func NewLine(cfg Config, startUs int64) (*Line, error) {
	l := &Line{rate: cfg.RateMilliHz, factor: decimation(cfg.RateMilliHz), startUs: startUs, peaks: make([]Peak, 0, 2*maxCandidates)}
	if l.factor > 1 {
		l.low, cfg.RateMilliHz = newDecimator(l.factor), DetectorRate(l.rate)
	}
	var err error
	if l.det, err = New(cfg); err != nil {
		return nil, err
	}
	l.times = make([]int64, len(l.det.uv))
	l.stepUs, l.stepRest = l.factor*1e9/l.rate, l.factor*1e9%l.rate*1000
	return l, nil
}

// Put takes the next sample, in counts.
func (l *Line) Put(count int32, s Sink) error { return l.PutAll([]int32{count}, s) }

// PutAll takes the next samples. s receives the same calls as if they had come one by one, but
// blocks of a hundred or more cost a fraction of the time.
func (l *Line) PutAll(counts []int32, s Sink) error {
	if int64(len(counts)) > maxLine-l.next {
		return fmt.Errorf("take sample %d: a line has at most %d", int64(maxLine), int64(maxLine))
	}
	l.next += int64(len(counts))
	if l.low != nil {
		return l.decimate(counts, &s)
	}
	return l.detect(counts, &s)
}

// decimate passes samples to the anti-aliasing filter, and the filter's output to the detector.
func (l *Line) decimate(counts []int32, s *Sink) error {
	var buffer [64]int32
	out, cfg := buffer[:0], &l.det.cfg
	for _, count := range counts {
		due := l.low.put(count)
		if due < 0 {
			continue
		}
		out = append(out, l.low.output(due, cfg))
		mayChangeRails := cfg.withinRails(out[len(out)-1:]) == 0 // on which the next output depends
		if mayChangeRails || len(out) == len(buffer) {
			if err := l.detect(out, s); err != nil {
				return err
			}
			out = out[:0]
		}
	}
	return l.detect(out, s)
}

// drain passes on the samples that the anti-aliasing filter still holds, and resets it.
func (l *Line) drain(s Sink) error {
	if l.low == nil || l.low.n == 0 {
		return nil
	}
	err := l.decimate(slices.Repeat([]int32{l.low.at(l.low.n - 1)}, int(l.low.delay())), &s)
	l.low.n = 0
	return err
}

// detect passes the detector its next samples.
func (l *Line) detect(counts []int32, s *Sink) error {
	for len(counts) > 0 {
		first, run := l.segment+l.det.f.n*l.factor, l.det.nextRun(counts)
		counts = counts[len(run):]
		l.peaks = l.det.putRun(run, l.peaks[:0])
		if s.Samples != nil {
			s.Samples(l.timesOf(first, len(run)), l.det.uv[:len(run)])
		}
		if len(l.peaks) > 0 {
			if err := l.deliverPeaks(*s); err != nil {
				return err
			}
		}
		if l.det.lead.complete != l.complete {
			if err := l.reportSecond(*s); err != nil {
				return err
			}
		}
	}
	return nil
}

// timesOf returns the labels of n of the detector's samples, from sample first of the line on. It
// carries a remainder, which spares the two divisions of [SampleTime] and labelUs for each.
func (l *Line) timesOf(first int64, n int) []int64 {
	ns, rest := exactTime(first, l.rate)
	us, whole := l.labelUs(ns), 1000*l.rate
	rest += (ns + 500) % 1000 * l.rate
	times, stepUs, stepRest := l.times[:n], l.stepUs, l.stepRest
	for i := range times {
		times[i] = us
		if us, rest = us+stepUs, rest+stepRest; rest >= whole {
			us, rest = us+1, rest-whole
		}
	}
	return times
}

// reportSecond reports the second just completed, if it had a signal.
func (l *Line) reportSecond(s Sink) error {
	begin := l.segment + l.complete*l.det.f.second*l.factor
	var observed int64
	l.complete, observed = l.det.Seconds()
	if observed == l.observed {
		return nil
	}
	l.observed = observed
	if s.Second == nil {
		return nil
	}
	return s.Second(l.labelUs(l.timeOf(begin)))
}

// Gap records that the next n samples are missing, which ends the segment.
func (l *Line) Gap(n int64, s Sink) error {
	if n <= 0 || n > maxLine-l.next {
		return fmt.Errorf("skip %d samples at sample %d: want 1 to %d", n, l.next, maxLine-l.next)
	}
	if err := l.End(s); err != nil {
		return err
	}
	from := l.next
	l.next += n
	l.segment = l.next
	if s.Gap == nil {
		return nil
	}
	return s.Gap(l.labelUs(l.timeOf(from)), l.labelUs(l.timeOf(l.next)))
}

// End finishes the segment: pending beats are delivered. Samples may follow
// without a gap in time; they are a new segment.
func (l *Line) End(s Sink) error {
	err := l.drain(s)
	l.peaks = l.det.End(l.peaks[:0])
	if err == nil {
		err = l.deliverPeaks(s)
	}
	l.clean.Reset()
	l.segment, l.complete, l.observed = l.next, 0, 0
	return err
}

// deliverPeaks turns the detected peaks into beats and passes them to s.
func (l *Line) deliverPeaks(s Sink) error {
	for _, p := range l.peaks {
		p.Index, p.Frac = l.segment+p.Index*l.factor, p.Frac*int32(l.factor)
		ns := PeakTime(p, l.timeOf)
		b, err := l.clean.Put(p, ns, l.labelUs(ns))
		if err != nil {
			return fmt.Errorf("place peak: %w", err) // omits the time, which is patient data
		}
		if s.Beat == nil {
			continue
		}
		if err := s.Beat(p, b); err != nil {
			return err
		}
	}
	return nil
}

func (l *Line) timeOf(i int64) int64 { return SampleTime(i, l.rate) }

// SampleTime returns when sample i of a source with a constant rate is taken:
// round(i*10^9/rate) nanoseconds after sample 0. That must be less than 2^63,
// 292 years.
func SampleTime(i, rateMilliHz int64) int64 {
	if i < 0 {
		return -SampleTime(-i, rateMilliHz)
	}
	ns, _ := exactTime(i, rateMilliHz)
	return ns
}

// exactTime returns [SampleTime] for i >= 0, and the remainder of its division by the rate.
func exactTime(i, rateMilliHz int64) (ns, rest int64) {
	rate := uint64(rateMilliHz)
	hi, lo := bits.Mul64(uint64(i), 1_000_000_000_000)
	lo, carry := bits.Add64(lo, rate/2, 0)
	q, r := bits.Div64(hi+carry, lo, rate) // hi < rate, as the quotient fits
	return int64(q), int64(r)
}

// labelUs returns the Unix microseconds of a device time.
func (l *Line) labelUs(ns int64) int64 { return l.startUs + divRound(ns, 1000) }

// PeakTime returns the device time of a peak in nanoseconds: that of its sample
// plus Frac/1024 of the step to the neighbour on that side. timeOf gives the
// time of a sample.
func PeakTime(p Peak, timeOf func(int64) int64) int64 {
	t := timeOf(p.Index)
	switch {
	case p.Frac > 0:
		return t + divRound(int64(p.Frac)*(timeOf(p.Index+1)-t), 1024)
	case p.Frac < 0:
		return t + divRound(int64(p.Frac)*(t-timeOf(p.Index-1)), 1024)
	}
	return t
}
