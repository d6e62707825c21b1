package file

import (
	"math"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/rhythm"
	"statnet/ecg/rhythm/measure"
)

// readability measures the time in which a lead shows clear heartbeats. The detector's intervals do
// not tell that, because it follows a lead that has faded far below what the rhythm analysis reads.
type readability struct {
	analyzer        *rhythm.Analyzer // its times count from the recording's start
	putEpoch        func(event.Epoch)
	startUs         int64
	sinceUs         []int64 // reused by addSamples
	length          time.Duration
	observed, noisy time.Duration // by the detector
	analysed        time.Duration
	lasted          [event.Kinds]time.Duration
}

func newReadability(analyzer *rhythm.Analyzer, startUs int64, length time.Duration) *readability {
	return &readability{analyzer: analyzer, putEpoch: func(event.Epoch) {}, startUs: startUs, length: length}
}

// attach returns a sink that feeds m, and then the functions that next has.
func (m *readability) attach(next ecg.Sink) ecg.Sink {
	return ecg.Sink{
		Samples: func(atUs []int64, microvolts []int32) {
			if m.addSamples(atUs, microvolts); next.Samples != nil {
				next.Samples(atUs, microvolts)
			}
		},
		Gap: func(fromUs, toUs int64) error {
			if m.analyzer.Break(); next.Gap == nil {
				return nil
			}
			return next.Gap(fromUs, toUs)
		},
		Beat: func(p ecg.Peak, b ecg.Beat) error {
			if m.addBeat(b); next.Beat == nil {
				return nil
			}
			return next.Beat(p, b)
		},
		Second: func(atUs int64) error {
			m.observed += time.Second
			m.takeEpochs(atUs - m.startUs - time.Minute.Microseconds()) // no beat is reported later
			if next.Second == nil {
				return nil
			}
			return next.Second(atUs)
		},
	}
}

func (m *readability) addSamples(atUs []int64, microvolts []int32) {
	if m.startUs != 0 {
		m.sinceUs = m.sinceUs[:0]
		for _, at := range atUs {
			m.sinceUs = append(m.sinceUs, at-m.startUs)
		}
		atUs = m.sinceUs
	}
	m.analyzer.PutAll(atUs, microvolts)
}

func (m *readability) addBeat(b ecg.Beat) {
	b.At -= m.startUs
	if m.analyzer.Beat(b); b.Flags&ecg.Quality != 0 {
		m.noisy += time.Duration(min(b.RR, ecg.MaxRR)) * time.Millisecond
	}
}

func (m *readability) takeEpochs(untilUs int64) {
	const epochUs = measure.Epoch * 1_000_000
	for _, epoch := range m.analyzer.Take(untilUs) {
		m.putEpoch(epoch)
		m.analysed += m.recordedPart(epoch.Number*epochUs, (epoch.Number+1)*epochUs)
		for _, e := range epoch.Events {
			m.lasted[e.Kind] += m.recordedPart(e.From, e.To)
		}
	}
}

// recordedPart returns how much of a span lies before the recording's end.
func (m *readability) recordedPart(fromUs, toUs int64) time.Duration {
	return time.Duration(max(min(toUs, m.length.Microseconds())-fromUs, 0)) * time.Microsecond
}

// finish returns the time with a signal that is no noise. An asystole does not count, because only
// another lead tells it from a loose electrode. The rhythm analysis recognises the motion of such an
// electrode, and the detector's quality flag its hiss. That flag is also set in ventricular rhythms,
// which are no fault of the lead.
func (m *readability) finish() time.Duration {
	m.takeEpochs(math.MaxInt64)
	ventricular := m.lasted[event.VentricularFibrillation] + m.lasted[event.VentricularTachycardia]
	byDetector := m.observed - max(m.lasted[event.Artefact], m.noisy-ventricular)
	byAnalysis := m.analysed - m.lasted[event.Artefact] - m.lasted[event.SignalLost] - m.lasted[event.Asystole]
	return max(min(byDetector, byAnalysis), 0)
}
