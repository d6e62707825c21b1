package report

import (
	"strings"
	"time"

	"statnet/stat"
)

// DescribeCut names the parts of a typed window that a result leaves out, or returns "" if there are none.
func DescribeCut(parts []stat.Period) string {
	if len(parts) == 0 {
		return ""
	}
	var named []string
	for _, p := range parts {
		named = append(named, formatCutPart(p))
	}
	return "the window was rounded, so the result leaves out " + strings.Join(named, " and ")
}

// formatCutPart returns a period in local time, with seconds only if it has any.
func formatCutPart(p stat.Period) string {
	from, to := p.From.Local(), p.To.Local()
	clock := timeOfDay
	if from.Second() != 0 || to.Second() != 0 {
		clock = time.TimeOnly
	}
	start := from.Format("2 Jan " + clock)
	if to.YearDay() != from.YearDay() {
		clock = "2 Jan " + clock
	}
	return start + " to " + to.Format(clock+" MST")
}

// describeCut is [DescribeCut] for the trends of one result, which all have the same window.
func (all Trends) describeCut() string {
	if len(all) == 0 {
		return ""
	}
	return DescribeCut(all[0].Summary.Cut)
}
