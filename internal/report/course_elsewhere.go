package report

import (
	"fmt"
	"strings"
	"time"

	"statnet/stat"
)

// describeElsewhere says where a patient's earlier data is; empty if the window has none.
func describeElsewhere(c stat.PatientCourse, window time.Duration) string {
	if len(c.Elsewhere) == 0 {
		return ""
	}
	return "Earlier data is " + listElsewhere(c, window) + ", and not in this result"
}

func listElsewhere(c stat.PatientCourse, window time.Duration) string {
	clock := Clock(window)
	var parts []string
	for _, p := range c.Elsewhere {
		period := "from " + clock(p.From) + " to " + clock(p.To)
		if p.BeganEarlier {
			period = "until " + clock(p.To)
		}
		parts = append(parts, fmt.Sprintf("on gateway %s (%s)", p.Gateway, period))
	}
	return strings.Join(parts, " and ")
}

// elsewhereInAll is describeElsewhere for several patients.
func elsewhereInAll(all []stat.PatientCourse, window time.Duration) string {
	var parts []string
	for _, c := range all {
		if len(c.Elsewhere) > 0 {
			parts = append(parts, "of "+c.Patient+" "+listElsewhere(c, window))
		}
	}
	if parts == nil {
		return ""
	}
	return "Not in this result: earlier data " + ListNames(parts)
}

// timeElsewhere returns how much of the window the patient was on earlier gateways.
func timeElsewhere(c stat.PatientCourse) (d time.Duration) {
	for _, p := range c.Elsewhere {
		d += p.To.Sub(p.From)
	}
	return d
}
