package querier

import (
	"fmt"
	"strings"
	"time"

	"statnet/internal/page"
	"statnet/stat"
)

// findingOfAll says which patients of a course need a look, and of whom nothing can be said. Of one
// it says what every answer about her would.
func findingOfAll(all []stat.PatientCourse, window time.Duration) *page.Finding {
	if len(all) == 1 {
		f := FindingOf(all[0], window).Finding
		return &f
	}
	var look, why []string
	var unclear byReasons
	for _, c := range all {
		f := FindingOf(c, window)
		switch {
		case absentee(c):
			unclear.add(c.Patient, whyMissing(c))
		case f.Look:
			look, why = append(look, c.Patient), append(why, strings.Join(f.seen(), ", ")+" ("+c.Patient+")")
		case f.Unjudged:
			unclear.add(c.Patient, f.Doubt)
		}
	}
	doubt := ""
	if unclear.patients > 0 {
		doubt = "nothing can be said of " + unclear.String()
	}
	if len(look) > 0 {
		return &page.Finding{Title: sentences("look at the ECG of " + listed(look)), Look: true,
			Text: sentences("found: "+strings.Join(why[:min(len(why), maxNamed)], "; "), doubt, notADiagnosis)}
	}
	judged := len(all) - unclear.patients
	found := fmt.Sprintf("no slow, fast or irregular rhythm, and no pause over 3 s, was found in %d %s", judged, plural(judged, "patient"))
	if doubt != "" {
		if judged == 0 {
			found = ""
		}
		return &page.Finding{Title: sentences(doubt), Text: sentences(found, notADiagnosis), Unjudged: true}
	}
	return &page.Finding{Title: sentences(found + " in " + ShortLength(window)), Text: sentences("never looked for: extra beats, ventricular rhythms", notADiagnosis)}
}

// seen says in short what to look at.
func (f CourseFinding) seen() (out []string) {
	if f.Pauses > 0 {
		out = append(out, Count(int(f.Pauses), "pause")+" over 3 s")
	}
	for _, s := range []struct {
		is   bool
		text string
	}{{f.Irregular, "irregular rhythm"}, {f.Slow, "slow heart rate"}, {f.Fast, "fast heart rate"}} {
		if s.is {
			out = append(out, s.text)
		}
	}
	return out
}

// byReasons are patients, each beside the reason why nothing is known of her.
type byReasons struct {
	patients int
	reasons  []string
	of       map[string][]string
}

func (b *byReasons) add(patient, reason string) {
	if b.of == nil {
		b.of = map[string][]string{}
	}
	if b.of[reason] == nil {
		b.reasons = append(b.reasons, reason)
	}
	b.of[reason] = append(b.of[reason], patient)
	b.patients++
}

// String names each reason once.
func (b *byReasons) String() string {
	var out []string
	for _, reason := range b.reasons {
		out = append(out, listed(b.of[reason])+" ("+reason+")")
	}
	return strings.Join(out, ", ")
}
