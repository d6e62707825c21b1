package main

import (
	"errors"
	"fmt"
	"io"
	"math"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/rhythm"
	"statnet/ecg/rhythm/measure"
	"statnet/ecg/wfdb"
	"statnet/test/rhythm/evaluate"
)

// atrialRecord is a record on which AF is scored. The network is fitted to the times of its labelled beats.
type atrialRecord struct {
	*evaluate.AtrialLabels
	set    evaluate.AtrialSet
	atrial rhythm.Network // fitted without its patient
}

func loadAtrialRecords(dataDir string) (all []*atrialRecord, _ error) {
	for _, set := range evaluate.AtrialSets {
		labels, err := set.Read(dataDir)
		if err != nil {
			return nil, err
		}
		for _, l := range labels {
			all = append(all, &atrialRecord{AtrialLabels: l, set: set})
		}
	}
	return all, nil
}

// intervalExample is an interval whose rhythm is known.
type intervalExample struct {
	features [measure.IntervalFeatures]int16
	target
}

// examples returns some of the record's intervals. Neighbours have nearly the same features.
func (r *atrialRecord) examples() (out []intervalExample) {
	const stride = 5
	var rr []int32
	var times []float64
	for i, labelled := range r.Beats {
		if b := r.Listed(i); b.RR >= ecg.MinRR && b.RR <= ecg.MaxRR {
			rr, times = append(rr, b.RR), append(times, labelled.At)
		}
	}
	var n [yes + 1]float64
	for i, features := range measure.Irregularity(rr) {
		if i%stride != 0 || r.AtrialFlutter.Contain(times[i]) {
			continue
		}
		c := no
		if r.AF.Contain(times[i]) {
			c = yes
		}
		out, n[c] = append(out, intervalExample{features, target{class: c}}), n[c]+1
	}
	for i := range out { // no patient outweighs the others
		out[i].weight = 1 / max(n[out[i].class], 2500/stride)
	}
	return out
}

// fitAtrial returns the network that is fitted to all records, and gives each record that of its fold.
func fitAtrial(all []*atrialRecord, folds int) rhythm.Network {
	known := make([][]intervalExample, len(all))
	inParallel(len(all), func(i int) {
		known[i] = all[i].examples()
	})
	patients := make([]int, len(all)) // numbered; the records of one follow each other
	for i := 1; i < len(all); i++ {
		if patients[i] = patients[i-1]; all[i].Patient() != all[i-1].Patient() {
			patients[i]++
		}
	}
	fitted := make([]rhythm.Network, folds+1)
	inParallel(folds+1, func(fold int) {
		var e examples
		for i := range all {
			for k := 0; k < len(known[i]) && (fold == folds || patients[i]%folds != fold); k++ {
				e.add(known[i][k].features[:], known[i][k].target)
			}
		}
		fitted[fold] = e.train()
	})
	for i, r := range all {
		if r.atrial = fitted[folds]; folds > 0 {
			r.atrial = fitted[patients[i]%folds]
		}
	}
	return fitted[folds]
}

// analyse returns the record's epochs. With folds, none of the classifiers has seen its patient.
func (r *atrialRecord) analyse(m models, hz int) (epochs []event.Epoch, err error) {
	model := *m.all
	if without := m.without[r.Patient()]; without != nil {
		model = *without
	}
	model.Atrial = r.atrial
	c := rhythm.Classifier{Model: &model}
	if !r.set.ECG {
		a := rhythm.IntervalAnalyzer{Classifier: c}
		for i := range r.Beats {
			a.Beat(r.Listed(i))
		}
		return a.Take(math.MaxInt64), nil
	}
	record, err := wfdb.Open(r.Path)
	if err == nil && hz != 0 {
		record, err = evaluate.Resample(record, 0, hz)
	}
	var measured recording
	if err == nil {
		err = measured.measure(record)
	}
	for _, w := range measured.windows {
		epochs = append(epochs, c.Classify(w))
	}
	return epochs, err
}

// printAtrialFigures prints a table for each database, and for an ECG also at patchHz.
func printAtrialFigures(out io.Writer, all []*atrialRecord, m models) error {
	for _, hz := range []int{0, strapHz} {
		epochs, errs := make([][]event.Epoch, len(all)), make([]error, len(all))
		inParallel(len(all), func(i int) {
			if hz == 0 || all[i].set.ECG {
				epochs[i], errs[i] = all[i].analyse(m, hz)
			}
		})
		if err := errors.Join(errs...); err != nil {
			return err
		}
		for _, set := range evaluate.AtrialSets {
			var c evaluate.AtrialCounts
			for i, r := range all {
				if r.set.Name == set.Name && epochs[i] != nil {
					c.Add(r.AtrialLabels, epochs[i])
				}
			}
			title := set.Name
			if hz != 0 {
				title = fmt.Sprintf("%s, %d Hz", title, hz)
			}
			for _, f := range c.Figures() {
				if f.Of > 0 {
					fmt.Fprintf(out, "%-17s %s\n", title, f)
				}
			}
		}
	}
	return nil
}
