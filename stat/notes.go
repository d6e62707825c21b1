package stat

import "fmt"

// Understated is the warning that accompanies a variance or standard deviation if many beats were
// rejected.
const Understated = "the variance and standard deviation leave out irregular and disturbed beats, and probably understate the variability"

// PartsOfVariance is the note on a result that has both [Result.Parts] and a standard deviation.
const PartsOfVariance = "the within- and between-patient parts add up to the variance, not to the standard deviation"

// Caution returns the warning for a result of s in which many beats were rejected. It is
// [Understated], followed by the advice to query the rhythm unless s is already [Arrhythmia].
func Caution(s Statistic) string {
	if s == Arrhythmia {
		return Understated
	}
	return Understated + "; --stat trend judges the rhythm of a patient and --stat arrhythmia that of a cohort, if the policy grants it"
}

// note adds the caveats that a reader of r needs.
func (c computation) note(r *Result) {
	s := c.s
	add := func(format string, args ...any) { r.Notes = append(r.Notes, fmt.Sprintf(format, args...)) }
	if s.N == 0 {
		add("no accepted beats in this window: the value is absent")
	} else if r.Value.Absent() && len(r.Notes) == 0 {
		add("too few beats in this window: the value is absent")
	}
	if 10*s.REJ > s.N+s.REJ && s.N > 0 {
		// SDNN and RMSSD are not robust: in atrial fibrillation the 20 % rule
		// drops 37 to 62 % of the beats.
		advice := "read variability with care"
		switch c.spec.Statistic {
		case Variance, StdDev, Summary, Arrhythmia, Series:
			advice = Caution(c.spec.Statistic)
		}
		add("%s %% of the beats were rejected: %s", times(fraction(s.REJ, s.N+s.REJ), 100, 1).FloatString(1), advice)
	}
	if c.spec.Signal == HR {
		switch c.spec.Statistic {
		case Mean, Series, Summary:
			add("heart rate is all beats per time; the mean of instantaneous rates is a different number")
		}
		switch c.spec.Statistic {
		case Sum, Variance, StdDev, Series, Summary:
			add("sums, variances and deviations are of instantaneous heart rates")
		}
	}
	if c.spec.Statistic == Arrhythmia {
		add(Hint)
	}
	if r.Parts != nil && c.spec.Statistic != Variance && c.patients > 1 {
		add(PartsOfVariance)
	}
}

// ExplainUndivided notes why a result about several patients lacks the figures that need the
// within-patient squares. why is a clause. It does nothing if the statistic has no such figure.
func (r *Result) ExplainUndivided(why string) {
	spec := Spec{Statistic: r.Statistic, Signal: r.Signal}
	if !spec.Divides() || r.Statistic == Series || r.Patients.Count < 2 {
		return
	}
	what := "the parts of the variance within and between patients"
	if r.Signal == RR && r.Statistic != Variance {
		what = "SDNN and " + what
	}
	r.Withheld = what + " are withheld, because " + why
	r.Notes = append(r.Notes, r.Withheld)
}
