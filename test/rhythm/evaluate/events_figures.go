package evaluate

import (
	"fmt"
	"slices"
	"strings"
)

// Figure is a share in per cent, or a number of events an hour.
type Figure struct {
	Name      string
	Count, Of float64 // Of is hours if Hourly
	Hourly    bool
}

// Value returns the figure; it is NaN if there was nothing to count.
func (f Figure) Value() float64 {
	if f.Hourly {
		return f.Count / f.Of
	}
	return 100 * f.Count / f.Of
}

// String returns one line of a table.
func (f Figure) String() string {
	if f.Hourly {
		return fmt.Sprintf("%-31s %7.2f /h  %.0f in %.1f h", f.Name, f.Value(), f.Count, f.Of)
	}
	return fmt.Sprintf("%-31s %7.2f %%   %.0f of %.0f", f.Name, f.Value(), f.Count, f.Of)
}

// Figures is the score of a set of records.
type Figures []Figure

// Get returns the figure of that name; an unknown name has the value NaN.
func (all Figures) Get(name string) Figure {
	if i := slices.IndexFunc(all, func(f Figure) bool { return f.Name == name }); i >= 0 {
		return all[i]
	}
	return Figure{Name: name}
}

// String returns a table with one figure a line.
func (all Figures) String() string {
	var b strings.Builder
	for _, f := range all {
		fmt.Fprintln(&b, f)
	}
	return b.String()
}

// EventFigures pools the counts of records. Each figure uses only the databases
// that are annotated for it.
func EventFigures(records []Counts) Figures {
	arrhythmia, noise := sum(records, Arrhythmia), sum(records, NoiseOnly)
	c := sum(records, Arrhythmia, Malignant, Creighton)
	quiet := slices.DeleteFunc(slices.Clone(records), func(c Counts) bool { return !c.Quiet })
	return slices.Concat(
		arrhythmia.Beats.figures("ventricular_beats"),
		sum(records, NoiseStress).Beats.figures("ventricular_beats_in_noise"),
		arrhythmia.Runs.figures("ventricular_runs"),
		Figures{share("sustained_flagged", c.SustainedFlagged, c.Sustained), share("sustained_named_ventricular", c.SustainedNamed, c.Sustained),
			share("sustained_time_se", c.SustainedNamedSeconds, c.SustainedSeconds), share("ventricular_time_ppv", c.NamedTrueSeconds, c.NamedSeconds)},
		sum(records, Arrhythmia, NoiseStress, Monitors).Pauses.figures("pauses"),
		slices.Insert(c.Asystoles.figures("asystole"), 1, share("asystole_not_silent", c.AsystolesNotSilent, c.Asystoles.Labelled)),
		sum(quiet, Arrhythmia).falseEvents("quiet"),
		sum(records, NoiseStress, NoiseOnly).falseEvents("noise"),
		sum(records, Monitors).falseEvents("monitors"),
		Figures{share("unread_mitdb", arrhythmia.Unread, arrhythmia.Seconds), share("unread_noise", noise.Unread, noise.Seconds)},
	)
}

func share[T int | float64](name string, count, of T) Figure {
	return Figure{Name: name, Count: float64(count), Of: float64(of)}
}

// figures returns sensitivity and positive predictive value.
func (t Tally) figures(name string) Figures {
	return Figures{share(name+"_se", t.Found, t.Labelled), share(name+"_ppv", t.True, t.True+t.False)}
}

func (c Counts) falseEvents(name string) Figures {
	hours := c.Seconds / 3600
	return Figures{{"false_urgent_" + name, float64(c.FalseUrgent), hours, true}, {"false_grave_" + name, float64(c.FalseGrave), hours, true}}
}

// sum adds up the records of the given databases.
func sum(records []Counts, of ...Database) (total Counts) {
	for _, c := range records {
		if slices.Contains(of, c.Database) {
			total.add(c)
		}
	}
	return total
}

func (c *Counts) add(o Counts) {
	c.Seconds += o.Seconds
	c.Unread += o.Unread
	c.Beats.add(o.Beats)
	c.Runs.add(o.Runs)
	c.Pauses.add(o.Pauses)
	c.Asystoles.add(o.Asystoles)
	c.AsystolesNotSilent += o.AsystolesNotSilent
	c.Sustained += o.Sustained
	c.SustainedFlagged += o.SustainedFlagged
	c.SustainedNamed += o.SustainedNamed
	c.SustainedSeconds += o.SustainedSeconds
	c.SustainedNamedSeconds += o.SustainedNamedSeconds
	c.NamedSeconds += o.NamedSeconds
	c.NamedTrueSeconds += o.NamedTrueSeconds
	c.FalseUrgent += o.FalseUrgent
	c.FalseGrave += o.FalseGrave
}
