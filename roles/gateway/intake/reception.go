package intake

import (
	"fmt"
	"time"

	"statnet/ecg"
	"statnet/ecg/ble"
	"statnet/store"
)

const (
	// frameDelay is how much later than its samples a frame may come and be used.
	frameDelay = 3 * time.Second

	// maxUnreadable is how many frames in a row may be malformed before the link
	// is dropped.
	maxUnreadable = 20

	// causeNoSignal is the gap of a patch that sends, but no ECG: a lead is off.
	causeNoSignal = "no signal"
)

// radioState is what a Bluetooth patch commits with its beats.
type radioState struct {
	Device string     `json:"device"` // address and profile
	Line   ble.Resume `json:"line"`
}

// line is a *ble.Timeline or a *ble.Pulse.
type line interface {
	State() ble.Resume
	Counts() ble.Counts
	Now() int64         // of the last sample or interval
	Break(cause string) // ends the segment
}

// reception turns the frames of one run of a Bluetooth patch's source into
// batches. One goroutine owns it.
type reception struct {
	source  *radioSource
	profile ble.Profile // the source's, or its fallback
	sleep   sleepTimer
	pending batcher
	clean   ecg.Cleaner
	line    line // of its kind

	timeline *ble.Timeline // kind samples
	lead     ecg.Config
	detector *ecg.Detector
	taken    int64 // samples of the segment
	peaks    []ecg.Peak
	seconds  int64 // of the segment that are complete
	observed int64 // of these
	decoded  ble.Decoded

	pulse    *ble.Pulse // kind heart-rate
	measured ble.Measurement

	formatKnown bool  // the link has delivered its first frame
	fallback    bool  // profile is the fallback
	open        bool  // a segment is open
	unreadable  int   // frames in a row
	dropped     bool  // the end of the link has been asked for
	lastBeat    int64 // its time
	watermark   int64 // of the last batch
	gapEnd      int64 // of the last gap
	broken      error // our own bug, or a time that cannot be
}

// newReception starts where the committed state ends. Of another device's state it
// takes only the time up to which there are beats.
func (s *radioSource) newReception(st sourceState) (*reception, error) {
	return s.newReceptionAs(s.profile, st)
}

func (s *radioSource) newReceptionAs(profile ble.Profile, st sourceState) (*reception, error) {
	r := &reception{source: s, profile: profile, sleep: newSleepTimer(s.clock.Now()), watermark: st.Until}
	var from ble.Resume
	if st.Radio != nil {
		from = st.Radio.Line
		if st.Radio.Device != s.device() {
			from, st.Resume = ble.Resume{End: from.End}, nil
		}
	}
	r.lastBeat = from.End
	if profile.Kind == ble.HeartRate {
		r.pulse = ble.NewPulse(&r.profile, from, ble.PulseOut{Beat: r.pulseBeat, End: r.pulseEnd, Gap: r.pending.gap})
		r.line = r.pulse
		return r, nil
	}
	var err error
	r.lead = ecg.Config{RateMilliHz: int64(profile.RateHz) * 1000, NanovoltPerCount: profile.Frame.Samples.NV, Tuning: ecg.DefaultTuning()}
	r.detector, err = ecg.New(r.lead)
	r.pending.ecg = newAnalysis(r.lead.RateMilliHz, st.Resume)
	r.peaks = make([]ecg.Peak, 0, 64)
	r.timeline = ble.NewTimeline(&r.profile, from, ble.Out{Samples: r.samples, End: r.samplesEnd, Gap: r.pending.gap})
	r.line = r.timeline
	return r, err
}

func (s *radioSource) device() string { return s.address.String() + " " + s.profile.ID }

// flush puts what came since the last batch.
func (r *reception) flush(put func(store.PatientBatch) error) error {
	if r.broken != nil {
		return r.broken
	}
	s := sourceState{Kind: sourceRadio, Until: r.until(), Radio: &radioState{Device: r.source.device(), Line: r.line.State()}}
	missing := r.newGaps()
	r.source.note(func(st *LinkStatus) {
		if st.Unusable && r.line.Counts().Frames > st.Counts.Frames {
			st.Unusable, st.Cause = false, ""
		}
		st.Counts, st.Gaps = r.line.Counts(), st.Gaps+missing
	})
	batch := r.pending.take(max(s.Until, 0), s, true)
	r.letSleep(batch.Beats, batch.Traces)
	err := put(batch)
	if err == nil {
		r.source.note(func(st *LinkStatus) { st.Failed = "" })
	}
	return err
}

// newGaps counts the stretches of time that this batch lacks. A lead that is off
// gives a gap each second: they are one.
func (r *reception) newGaps() (n uint64) {
	for _, g := range r.pending.gaps {
		if g.From > r.gapEnd+tolerance || r.gapEnd == 0 {
			n++
		}
		r.gapEnd = g.To
	}
	return n
}

// until is the watermark: nothing before it will follow. While the patch is
// away that is the present, less what a frame may be late.
func (r *reception) until() int64 {
	if !r.source.clock.Trusted() {
		return r.watermark
	}
	u := r.source.clock.Now().Add(-Delay - frameDelay).UnixMicro()
	if at := r.line.Now(); r.open && at != 0 {
		u = min(u, at-Delay.Microseconds())
	}
	r.watermark = max(u, r.watermark)
	return r.watermark
}

// beat takes one beat: dev is its time on the device's time line, at that on ours.
func (r *reception) beat(p ecg.Peak, dev, at int64) {
	at = max(at, r.lastBeat+1)
	b, err := r.clean.Put(p, dev, at)
	if err != nil {
		r.broken = fmt.Errorf("beat of patch %s: %w", r.source.patch, err)
		return
	}
	r.lastBeat = at
	r.pending.beat(b)
}

// samples feeds the detector and names its peaks while their times are known.
func (r *reception) samples(counts []int32) {
	r.open = true
	for _, c := range counts {
		r.pending.ecg.putSample(r.timeOf(r.taken), r.lead.Microvolts(c))
		r.taken++
		r.peaks = r.detector.Put(c, r.peaks[:0])
		r.deliverPeaks()
		r.second()
	}
}

func (r *reception) deliverPeaks() {
	for _, p := range r.peaks {
		dev := ecg.PeakTime(p, r.timeline.TimeOf)
		r.beat(p, dev, r.timeline.Label(dev))
	}
}

// second notes whether the second that has just become complete had a signal.
func (r *reception) second() {
	complete, observed := r.detector.Seconds()
	if complete == r.seconds {
		return
	}
	rate := int64(r.profile.RateHz)
	r.interval(r.timeOf(r.seconds*rate), r.timeOf(complete*rate), observed > r.observed)
	r.seconds, r.observed = complete, observed
}

func (r *reception) interval(from, to int64, signal bool) {
	if signal {
		r.pending.observed(from, to)
	} else {
		r.pending.gap(from, to, causeNoSignal)
	}
}

// timeOf is the time of a sample of the segment.
func (r *reception) timeOf(sample int64) int64 { return r.timeline.Label(r.timeline.TimeOf(sample)) }

// samplesEnd finishes a segment: pending beats are delivered, the started second
// is observed as the one before it was.
func (r *reception) samplesEnd() {
	from := r.timeOf(r.seconds * int64(r.profile.RateHz))
	signal := r.detector.HasSignal() || r.seconds == 0
	to := r.timeline.Now()
	r.peaks = r.detector.End(r.peaks[:0])
	r.deliverPeaks()
	r.interval(from, to, signal)
	r.clean.Reset()
	r.pending.ecg.markGap()
	r.taken, r.seconds, r.observed, r.open = 0, 0, 0, false
}

func (r *reception) pulseBeat(dev int64, first bool) {
	p := ecg.Peak{}
	if first {
		p.Flags, r.open = ecg.First, true
	}
	before := r.lastBeat
	if r.beat(p, dev, r.pulse.Label(dev)); !first {
		r.pending.observed(before, r.lastBeat)
	}
}

func (r *reception) pulseEnd() {
	r.clean.Reset()
	r.open = false
}
