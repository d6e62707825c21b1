package main

import (
	"fmt"
	"io"
	"slices"

	"statnet/ecg/event"
	"statnet/ecg/rhythm"
	"statnet/test/rhythm/evaluate"
)

// models are the one fitted to all patients, and for each patient one that has not seen that patient.
type models struct {
	all     *rhythm.Model
	without map[string]*rhythm.Model
}

// fitFolds deals the patients into folds, in the order of their names.
func fitFolds(all []*recording, folds int) models {
	var patients []string
	known := make([]targets, len(all))
	for _, r := range all {
		if !r.augmented {
			patients = append(patients, r.labels.Patient())
		}
	}
	inParallel(len(all), func(i int) {
		if r := all[i]; r.augmented || r.hz == 0 {
			known[i] = r.targets()
		}
	})
	slices.Sort(patients)
	patients = slices.Compact(patients)
	fitted := make([]*rhythm.Model, folds+1)
	inParallel(folds+1, func(fold int) {
		used := slices.Clone(known)
		for i, r := range all {
			if fold < folds && slices.Index(patients, r.labels.Patient())%folds == fold {
				used[i] = targets{}
			}
		}
		fitted[fold] = fit(all, used)
	})
	m := models{all: fitted[folds], without: map[string]*rhythm.Model{}}
	for i := 0; i < len(patients) && folds > 0; i++ {
		m.without[patients[i]] = fitted[i%folds]
	}
	return m
}

// fit trains the classifiers in turn; known[i] are the targets of all[i].
func fit(all []*recording, known []targets) *rhythm.Model {
	var m rhythm.Model
	var artefact, beat, rhythms, fibrillation examples
	scores := make([][]rhythm.Scores, len(all))
	for i, r := range all {
		for _, t := range known[i].artefact {
			artefact.add(r.windows[t.window].Seconds[t.index].Features[:], t)
		}
		for _, t := range known[i].fibrillation {
			fibrillation.add(r.windows[t.window].Seconds[t.index].Features[:], t)
		}
		if len(known[i].rhythm)+len(known[i].beat) > 0 {
			scores[i] = make([]rhythm.Scores, len(r.windows))
		}
	}
	m.Artefact, m.Fibrillation = artefact.train(), fibrillation.train()
	for i, r := range all {
		for k := range scores[i] {
			scores[i][k].ScoreArtefact(r.windows[k], &m.Artefact)
		}
		for _, t := range known[i].beat {
			in := scores[i][t.window].BeatInputs(r.windows[t.window], t.index)
			beat.add(in[:], t)
		}
	}
	m.Beat = beat.train()
	for i, r := range all {
		for k := range scores[i] {
			scores[i][k].ScoreBeats(r.windows[k], &m.Beat)
		}
		for _, t := range known[i].rhythm {
			in := scores[i][t.window].RhythmInputs(r.windows[t.window], t.index)
			rhythms.add(in[:], t)
		}
	}
	m.Rhythm = rhythms.train()
	return &m
}

// findings returns what a model finds in a recording that is not augmented.
func (r *recording) findings(m *rhythm.Model) (f evaluate.Findings) {
	c := rhythm.Classifier{Model: m}
	for _, w := range r.windows {
		epoch := c.Classify(w)
		for _, e := range epoch.Events {
			e.From, e.To = max(e.From-r.start, 0), min(e.To-r.start, int64(r.labels.Seconds*1e6))
			f.Events = append(f.Events, e)
		}
		for _, at := range epoch.VentricularBeats {
			f.VentricularBeats = append(f.VentricularBeats, at-r.start)
		}
	}
	f.Events = event.Join(f.Events)
	return f
}

func figures(all []*recording, hz int, model func(patient string) *rhythm.Model) evaluate.Figures {
	var counts []evaluate.Counts
	tachycardia, fibrillation := evaluate.Figure{Name: "vt_time_named_vt"}, evaluate.Figure{Name: "vf_time_named_vf"}
	for _, r := range all {
		if r.augmented || r.hz != hz {
			continue
		}
		f := r.findings(model(r.labels.Patient()))
		counts = append(counts, r.labels.Count(f))
		if r.labels.Database == evaluate.Malignant { // the only one that tells them apart throughout
			addAgreement(&tachycardia, f, event.VentricularTachycardia, r.labels.RhythmSpans("VT"))
			addAgreement(&fibrillation, f, event.VentricularFibrillation, fibrillationSpans(r.labels))
		}
	}
	return append(evaluate.EventFigures(counts), tachycardia, fibrillation)
}

// addAgreement measures how often VT and VF are told apart. The spans are those labelled as kind.
// Their seconds that were detected as either rhythm are added to to.Of, and those that were detected
// as kind also to to.Count.
func addAgreement(to *evaluate.Figure, f evaluate.Findings, kind event.Kind, labelled evaluate.Spans) {
	for _, e := range f.Events {
		if e.Kind != event.VentricularTachycardia && e.Kind != event.VentricularFibrillation {
			continue
		}
		seconds := labelled.Cover(evaluate.Span{From: float64(e.From) / 1e6, To: float64(e.To) / 1e6})
		if to.Of += seconds; e.Kind == kind {
			to.Count += seconds
		}
	}
}

// printFigures prints a table with a column for each rate, fitted and cross-validated.
func printFigures(out io.Writer, all []*recording, m models) {
	titles := []string{"fitted", "fitted, 130 Hz", "cross-validated", "cross-validated, 130 Hz"}
	choices := []func(string) *rhythm.Model{func(string) *rhythm.Model { return m.all }, func(p string) *rhythm.Model { return m.without[p] }}
	if len(m.without) == 0 {
		titles = titles[:2]
	}
	columns := make([]evaluate.Figures, len(titles))
	inParallel(len(columns), func(i int) { columns[i] = figures(all, i%2*strapHz, choices[i/2]) })
	fmt.Fprintf(out, "%-31s", "% or per hour (count/of)")
	for _, title := range titles {
		fmt.Fprintf(out, " %24s", title)
	}
	for row, f := range columns[0] {
		fmt.Fprintf(out, "\n%-31s", f.Name)
		for _, c := range columns {
			fmt.Fprintf(out, " %24s", fmt.Sprintf("%.2f (%.0f/%.0f)", c[row].Value(), c[row].Count, c[row].Of))
		}
	}
	fmt.Fprintln(out)
}
