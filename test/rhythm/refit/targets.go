package main

import (
	"math"
	"slices"

	"statnet/ecg/rhythm/measure"
	"statnet/ecg/score"
	"statnet/test/rhythm/evaluate"
)

// class is what a classifier should answer.
type class int8

const (
	unknown class = iota // the labels cannot tell
	no
	yes
)

// target is a beat or second whose class is known.
type target struct {
	window, index int
	class         class
	weight        float64
}

// targets are those of one recording, for each classifier.
type targets struct{ artefact, beat, rhythm, fibrillation []target }

// wideRuns are monitor records with runs of wide beats that have no label.
var wideRuns = []string{"1485", "2247", "2885"}

func within(spans evaluate.Spans, at, margin float64) bool {
	return slices.ContainsFunc(spans, func(s evaluate.Span) bool { return s.From-margin <= at && at <= s.To+margin })
}

// targets derives the classes from the labels.
func (r *recording) targets() (t targets) {
	l := r.labels
	tachycardia, unclear := l.RhythmSpans("VT"), l.RhythmSpans("HGEA", "VER")
	fibrillation := fibrillationSpans(l)
	add := func(to *[]target, window, index int, c class, easy bool) {
		if weight := 1.0; c != unknown {
			if c == no && easy { // most of a Holter recording; it teaches little
				weight = 0.2
			}
			*to = append(*to, target{window, index, c, weight})
		}
	}
	for k, w := range r.windows {
		from, to := w.BeatsIn(measure.Span{From: measure.Before * measure.Hz, To: (measure.Before + measure.Epoch) * measure.Hz})
		for i := from; i < to; i++ {
			if b := &w.Beats[i]; !b.Small {
				add(&t.beat, k, i, r.beatClass(r.labelTime(b.At), tachycardia), b.Like > measure.Unit*97/100)
			}
		}
		for i := measure.Before; i < measure.Before+measure.Epoch; i++ {
			if w.Seconds[i].Dead() {
				continue
			}
			at := r.labelTime(w.Time(i*measure.Hz + measure.Hz/2))
			from, to := w.BeatsIn(measure.Span{From: i*measure.Hz - 3*measure.Hz/2, To: i*measure.Hz + 5*measure.Hz/2})
			near := w.Beats[from:to]
			easy := len(near) > 1 && len(near) < 8 && !slices.ContainsFunc(near, func(b measure.Beat) bool { return b.Like < measure.Unit*95/100 })
			add(&t.artefact, k, i, r.artefactClass(at, near), easy)
			add(&t.rhythm, k, i, r.rhythmClass(at, unclear), easy)
			add(&t.fibrillation, k, i, r.fibrillationClass(at, tachycardia, fibrillation), false)
		}
	}
	r.balance(t.artefact, 600)
	r.balance(t.beat, 300)
	r.balance(t.rhythm, 200)
	equalise(t.fibrillation)
	return t
}

// balance weighs the positives of a recording by the square root of their number, so that a few patients
// with very many do not decide; a recording with the usual number keeps the weight 1.
func (r *recording) balance(targets []target, usual float64) {
	n := 0.0
	for _, t := range targets {
		if t.class == yes {
			n++
		}
	}
	for i := range targets {
		t := &targets[i]
		if t.class == yes {
			t.weight *= min(2.5, math.Sqrt(usual/n))
		}
		if r.otherLead {
			t.weight *= 0.6
		}
	}
}

// equalise weighs each class of a recording by the square root of its number.
func equalise(targets []target) {
	var n [yes + 1]float64
	for _, t := range targets {
		n[t.class]++
	}
	for i, t := range targets {
		targets[i].weight /= math.Sqrt(n[t.class])
	}
}

func fibrillationSpans(l *evaluate.Labels) evaluate.Spans {
	return append(l.RhythmSpans("VF", "VFIB", "VFL"), l.Flutter...)
}

func (r *recording) fibrillationClass(at float64, tachycardia, fibrillation evaluate.Spans) class {
	switch {
	case within(r.labels.Noise, at, 0) || r.noise != nil:
		return unknown
	case within(fibrillation, at, -1):
		return yes
	case within(tachycardia, at, -1):
		return no
	}
	return unknown
}

func (r *recording) beatClass(at float64, tachycardia evaluate.Spans) class {
	l := r.labels
	switch {
	case l.Database == evaluate.NoiseOnly:
		return no
	case l.Database == evaluate.Malignant && within(tachycardia, at, -0.5) && !within(l.Noise, at, 0) && int(at)%4 == 0:
		return yes
	case !l.HasBeatClasses() || within(l.Flutter, at, 0):
		return unknown
	case score.IsPaced(l.Name): // by their shape, paced beats are ventricular
		return unknown
	}
	switch b, ok := l.BeatAt(at); {
	case !ok || b.Class == evaluate.Other:
		return no
	case b.Class == evaluate.Ventricular:
		return yes
	}
	return unknown
}

// artefactClass calls a second unreadable if the detector invented two of the beats near it.
func (r *recording) artefactClass(at float64, near []measure.Beat) class {
	l := r.labels
	switch {
	case l.Database == evaluate.NoiseOnly:
		return yes
	case within(l.Ventricular, at, -1.5) && !within(l.Noise, at, 0) && r.noise == nil:
		return no
	case l.Database == evaluate.Malignant || l.Database == evaluate.Creighton || within(l.Ventricular, at, 2) || slices.Contains(wideRuns, l.Name):
		return unknown
	}
	invented, repeating := 0, 0
	for _, b := range near {
		if _, ok := l.BeatAt(r.labelTime(b.At)); !ok && !b.Small {
			invented++
		}
		if b.Twin > measure.Unit*95/100 {
			repeating++
		}
	}
	switch added := r.addedNoise(at); {
	case invented == 0 && added < 0.2:
		return no
	case l.Database == evaluate.Monitors && (invented < 3 || 2*repeating > len(near)): // some have their labels on T waves
		return unknown
	case invented >= 2 && (added > 0 || !r.otherLead) || invented == 1 && added > 0.3:
		return yes
	}
	return unknown
}

func (r *recording) addedNoise(at float64) float64 {
	if r.noise == nil {
		return 0
	}
	return r.noise[min(max(int(at), 0), len(r.noise)-1)]
}

func (r *recording) rhythmClass(at float64, unclear evaluate.Spans) class {
	l := r.labels
	switch {
	case within(l.Noise, at, 0) || within(unclear, at, 0) || slices.Contains(wideRuns, l.Name):
		return unknown
	case within(l.Ventricular, at, -1.5) && r.addedNoise(at) < 0.2:
		return yes
	case within(l.Ventricular, at, 2) || within(l.Runs, at, 2):
		return unknown
	case l.Database == evaluate.Creighton && len(l.Ventricular) > 0 && at > l.Ventricular[0].From-20:
		return unknown // there, tachycardia around fibrillation mostly has no label
	}
	return no
}
