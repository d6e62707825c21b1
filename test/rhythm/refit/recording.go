package main

import (
	"errors"
	"math"
	"slices"

	"statnet/ecg"
	"statnet/ecg/rhythm/measure"
	"statnet/ecg/wfdb"
	"statnet/test/rhythm/evaluate"
)

// patchHz is the sampling rate of a chest strap, at which the figures are reported, too.
const strapHz = 130

// recording is a labelled record, or an augmented copy of it, measured window by window.
type recording struct {
	labels  *evaluate.Labels
	windows []*measure.Window

	hz        int  // 0 for the record's own rate
	augmented bool // otherwise it is scored
	otherLead bool // the labels were not made on this lead

	start   int64     // time of the first sample, µs
	skipped float64   // seconds of the labels before it
	speed   float64   // seconds of the labels in a second of the copy
	noise   []float64 // by second of the labels: RMS of the added noise, relative to the QRS amplitude
}

// labelTime converts Unix microseconds to the seconds of the labels.
func (r *recording) labelTime(at int64) float64 { return r.skipped + float64(at-r.start)/1e6*r.speed }

// measure runs the detector and the measurements as an Analyzer does.
func (r *recording) measure(record *wfdb.Record) error {
	stream := measure.NewStream(record.Rate(0), func(w *measure.Window) {
		if r.augmented {
			w.Raw, w.Signal = nil, nil // only the search for events needs them
		}
		r.windows = append(r.windows, w)
	})
	err := record.Beats(0, r.start, ecg.DefaultTuning(), ecg.Sink{
		Samples: stream.PutAll,
		Beat:    func(_ ecg.Peak, b ecg.Beat) error { stream.Beat(b); return nil },
		Gap:     func(_, _ int64) error { stream.Break(); return nil },
	})
	stream.Flush(math.MaxInt64)
	return err
}

// loadRecordings measures every record at its own rate, at patchHz, and with each augmentation.
func loadRecordings(dataDir string, with []augmentation) ([]*recording, error) {
	paths, err := evaluate.DevelopmentSet(dataDir)
	if err != nil {
		return nil, err
	}
	noises, err := loadNoises(dataDir)
	if err != nil {
		return nil, err
	}
	each, errs := make([][]*recording, len(paths)), make([]error, len(paths))
	inParallel(len(paths), func(i int) { each[i], errs[i] = loadRecord(paths[i], with, noises, uint64(i)) })
	heartless, err := noiseOnly(noises)
	return append(slices.Concat(each...), heartless...), errors.Join(append(errs, err)...)
}

func loadRecord(path string, with []augmentation, noises [][]float64, seed uint64) (out []*recording, _ error) {
	for _, hz := range []int{0, strapHz} {
		record, labels, err := evaluate.OpenLabelled(path, hz)
		if err != nil {
			return nil, err
		}
		r := &recording{labels: labels, hz: hz, speed: 1}
		if err := r.measure(record); err != nil {
			return nil, err
		}
		out = append(out, r)
	}
	if len(with) == 0 {
		return out, nil
	}
	leads, err := loadLeads(path)
	if err != nil {
		return nil, err
	}
	for k, a := range with {
		if !slices.Contains(a.databases, out[0].labels.Database) {
			continue
		}
		r, err := a.apply(out[0].labels, leads, noises, seed<<8+uint64(k))
		if err != nil {
			return nil, err
		}
		out = append(out, r)
	}
	return out, nil
}
