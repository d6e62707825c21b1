package report

import (
	"strconv"

	"statnet/stat"
)

// afObservations returns the AF burden with its figures, and the timeline, of a trend that was searched for AF.
func afObservations(c stat.PatientTrend, window period) []resource {
	burden := resource{Code: measure("af_burden", "Suspected AF burden"), Note: []annotation{{Capitalise(describeBurden(c)) + "."}}}
	share, ok := c.AFBurden().Float()
	if !ok {
		burden.Absent = unknownBecause(describeBurden(c))
		return []resource{burden}
	}
	burden.Value, burden.Component = ucumQuantity(strconv.FormatFloat(100*share, 'f', 3, 64), "%"), afComponents(c.AF, c.LongestAF())
	timeline := resource{Code: measure("af_timeline", "Suspected AF burden of each five minutes"),
		Sampled: sampleEpochs(c, window, "%", func(f stat.FiveMinutes) string {
			if !f.HasAFBurden() {
				return ""
			}
			return strconv.FormatFloat(100*float64(f.AFSeconds)/float64(f.AFReadableSeconds), 'g', 3, 64)
		})}
	return []resource{burden, timeline}
}

func afComponents(af *stat.AFSummary, longest *stat.Event) []component {
	whole := func(n uint64, unit string) *fhirQuantity { return ucumQuantity(strconv.FormatUint(n, 10), unit) }
	out := []component{
		{measure("af_time", "Time in AF"), whole(af.Seconds, "s")},
		{measure("af_readable_time", "Readable time"), whole(af.ReadableSeconds, "s")},
		{measure("af_unsearched_time", "Time not searched for AF"), whole(af.UnsearchedSeconds, "s")},
		{measure("af_episodes", "Episodes"), whole(af.Episodes, "{episodes}")},
	}
	if longest != nil {
		out = append(out, component{measure("af_longest_episode", "Longest episode"), durationOf(*longest)})
	}
	if af.HeartRate > 0 {
		out = append(out, component{concept{Coding: []coding{meanHeartRate}, Text: "Mean heart rate in AF"}, whole(uint64(af.HeartRate), ucum["1/min"])})
	}
	return out
}

// measure returns a code of statnet's own system of measures.
func measure(code, text string) concept {
	return concept{Coding: []coding{{System: meanHeartRate.System, Code: code}}, Text: text}
}
