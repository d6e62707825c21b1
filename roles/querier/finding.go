package querier

import (
	"fmt"
	"math"
	"strings"
	"time"
	"unicode/utf8"

	"statnet/internal/page"
	"statnet/internal/report/chart"
	"statnet/stat"
)

const (
	// slowBelow and fastAbove bound a usual mean heart rate, 1/min.
	slowBelow, fastAbove = 50, 100

	// paceWorthSaying is the share of time over 100 or under 50 a minute from which on an
	// answer begins with it, paceSeen the one that it does not deny.
	paceWorthSaying, paceSeen = 0.1, 0.01

	// burdenWorthSaying is the share of analysable time from which on an answer calls a
	// rhythm irregular. Of regular recordings the rule flags about one epoch in a hundred.
	burdenWorthSaying = 0.01

	// manyRejected is the share of beats from which on a rhythm cannot be called regular,
	// and variability suffers.
	manyRejected = 0.1

	// enoughRecorded is the share of a window without which nothing found means nothing.
	enoughRecorded = 0.5

	notADiagnosis = "Screening hint, not a diagnosis; not a medical device."
)

// rhythm is what an answer knows of hearts, in the terms in which it is said.
type rhythm struct {
	patients         uint64
	rate             float64 // of all beats, 1/min; 0: unknown
	slow, fast       float64 // share of time, at least
	pauses           uint64  // over 3 s
	pausesCounted    bool
	counted          bool   // irregular epochs are
	irregular        uint64 // five-minute epochs, as analysable
	analysable       uint64
	flag             *stat.Flag    // the rule of answers that count no epochs
	rejected         float64       // share of beats
	recorded, window time.Duration // of each patient
}

func rhythmOf(o Output) rhythm {
	r := rhythm{patients: o.Patients.Count, rejected: rejectedShare(o), recorded: recorded(o), window: o.Window.length()}
	for _, f := range fieldsOf(o) {
		x, _ := f.exact.Float()
		switch {
		case f.hour != nil:
		case f.name == names["heart_rate"]:
			r.rate = math.Round(x)
		case f.label == "slow_share":
			r.slow = x
		case f.label == "fast_share":
			r.fast = x
		}
	}
	if r.analysable, r.counted = o.Sums.Get("analysable_epochs"); r.counted {
		r.irregular, _ = o.Sums.Get("irregular_epochs")
	}
	r.pauses, r.pausesCounted = o.Sums.Get("pauses")
	for _, h := range hoursOf(o) {
		r.counted = r.counted || h.Epochs > 0
		r.irregular, r.analysable = r.irregular+uint64(h.Irregular), r.analysable+uint64(h.Analysable)
	}
	if m, ok := o.Value.Object.(stat.Members); ok && !r.counted && len(m.Flags) > 0 {
		r.flag = &m.Flags[0]
	}
	return r
}

// finding words a result that consists of sums over the whole window, as every result but a course
// does. Such sums have no events, so it names what they cannot show and never says "nothing found".
// It is nil for a query that looked for nothing, unless the heart rate is worth a word.
func (r rhythm) finding() *page.Finding {
	var seen []string
	for _, s := range []struct {
		is   bool
		text string
	}{
		{r.pauses > 0, Count(int(r.pauses), "pause") + " over 3 s"},
		{r.rate > 0 && r.rate < slowBelow, fmt.Sprintf("slow heart rate, %.0f/min", r.rate)},
		{r.rate > fastAbove, fmt.Sprintf("fast heart rate, %.0f/min", r.rate)},
		{r.slow >= paceWorthSaying && r.rate >= slowBelow || r.fast >= paceWorthSaying && r.rate <= fastAbove, r.pace()},
		{r.isIrregular(), "irregular rhythm, possible AF or many ectopic beats"},
	} {
		if s.is {
			seen = append(seen, s.text)
		}
	}
	doubt := r.doubt()
	switch {
	case len(seen) > 0:
		return &page.Finding{Title: sentences(strings.Join(seen, "; "), "look at the ECG"), Look: true,
			Text: sentences(doubt, r.epochs(), r.unsought(), r.whose(), notADiagnosis)}
	case !r.counted && r.flag == nil:
		return nil
	case doubt != "":
		f := &page.Finding{Title: sentences("the rhythm cannot be judged: " + doubt), Text: sentences(r.epochs(), r.unsought(), notADiagnosis), Unjudged: true}
		if f.Look = r.rejected > manyRejected; f.Look {
			f.Title += " Look at the ECG."
		}
		return f
	}
	return &page.Finding{Title: sentences(r.nothing(), "they cannot rule out a dangerous rhythm"),
		Text: sentences(r.pace(), r.epochs(), r.unsought(), r.whose(), notADiagnosis)}
}

func (r rhythm) isIrregular() bool {
	if r.counted {
		return r.irregular > 0 && float64(r.irregular) >= burdenWorthSaying*float64(r.analysable)
	}
	return r.flag != nil && r.flag.Raised != nil && *r.flag.Raised
}

// doubt says why nothing found would mean nothing; empty if it does.
func (r rhythm) doubt() string {
	known, what := r.recorded, "recorded"
	if r.counted {
		if judged := time.Duration(r.analysable*stat.EpochSeconds/max(r.patients, 1)) * time.Second; judged < known/2 {
			known, what = judged, "analysable in"
		}
	}
	switch {
	case known < time.Duration(enoughRecorded*float64(r.window)):
		return fmt.Sprintf("%s %s of %s", what, ShortLength(known), ShortLength(r.window))
	case r.flag != nil && r.flag.Raised == nil:
		return "too few beats"
	case r.rejected > manyRejected:
		return fmt.Sprintf("%.0f %% of the beats do not fit a regular rhythm", 100*r.rejected)
	}
	return ""
}

// epochs says how much of the time was irregular.
func (r rhythm) epochs() string {
	if !r.counted || r.analysable == 0 || r.rejected > manyRejected && !r.isIrregular() {
		return "" // the rejected beats may be the irregular ones
	}
	return fmt.Sprintf("irregular in %s %% of analysable time (%d of %d five-minute epochs)",
		chart.Grouped(100*float64(r.irregular)/float64(r.analysable), 1), r.irregular, r.analysable)
}

func (r rhythm) whose() string {
	if r.patients < 2 {
		return ""
	}
	return fmt.Sprintf("a sum of %d patients does not say whose heart it is, and can hide one", r.patients)
}

// pace says for how long the heart was slow or fast.
func (r rhythm) pace() string {
	var out []string
	if r.slow >= paceSeen {
		out = append(out, fmt.Sprintf("under 50/min in at least %.0f %% of time", 100*r.slow))
	}
	if r.fast >= paceSeen {
		out = append(out, fmt.Sprintf("over 100/min in at least %.0f %% of time", 100*r.fast))
	}
	return strings.Join(out, ", ")
}

// unsought names what the sums cannot show.
func (r rhythm) unsought() string {
	pauses := "pauses"
	if r.pausesCounted {
		pauses = "long pauses"
	}
	return "these sums cannot show ventricular rhythms, asystole, " + pauses + ", episodes of bradycardia or tachycardia, or a signal that ends: ask for the course of single patients"
}

func (r rhythm) nothing() string {
	text := "no slow, fast or irregular rhythm"
	switch {
	case r.irregular > 0:
		text = "hardly any irregular rhythm"
	case r.rate == 0 || r.pace() != "":
		text = "no irregular rhythm"
	}
	if r.pausesCounted {
		text += " and no pause over 3 s"
	}
	return "the sums of " + ShortLength(min(r.recorded, r.window)) + " show " + text
}

// sentences joins what is not empty, each with a capital and a full stop.
func sentences(parts ...string) string {
	var out []string
	for _, p := range parts {
		if p != "" {
			out = append(out, Capital(strings.TrimSuffix(p, ".")+"."))
		}
	}
	return strings.Join(out, " ")
}

// Capital begins a text with a capital letter. It may be a peer's: empty, or not ASCII.
func Capital(text string) string {
	_, n := utf8.DecodeRuneInString(text)
	return strings.ToUpper(text[:n]) + text[n:]
}

// rejectedShare is the part of the beats that are in no interval; 0 if it is hidden.
func rejectedShare(o Output) float64 {
	rejected, all := o.Coverage.RejectedBeats.Count, o.Coverage.RejectedBeats.Count+o.Beats.Count
	return float64(rejected) / float64(max(all, 1))
}

// recorded is how long each patient was, on average; the whole window if it is hidden.
func recorded(o Output) time.Duration {
	window := o.Window.length()
	if o.Coverage.ObservedSeconds.Hidden() || o.Patients.Hidden() {
		return window
	}
	length := time.Duration(o.Coverage.ObservedSeconds.Count/max(o.Patients.Count, 1)) * time.Second
	if 20*length > 19*window { // a few lost seconds are not worth another number
		return window
	}
	return length
}
