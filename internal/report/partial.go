package report

import (
	"fmt"
	"strings"
)

// Shortfall states the time that a partial result covers. It is computed from the signed QUERY and
// the ledger. Time in which a patient recorded nothing is not missing for that reason.
type Shortfall struct {
	Title            string `json:"title"`
	Text             string `json:"text,omitempty"`
	RequestedSeconds uint64 `json:"requested_seconds"` // summed over the patients
	CoveredSeconds   uint64 `json:"covered_seconds"`   // likewise
}

// String returns title and text; it is empty for nil, a result that is not partial.
func (s *Shortfall) String() string {
	if s == nil {
		return ""
	}
	return strings.TrimSpace(s.Title + " " + s.Text)
}

// LeftOut is what an answer does without, so that no combination of answers is about a few
// patients, in words for the doctor who asked.
type LeftOut struct {
	Percent  int    `json:"answered_percent"`           // of the recorded time, rounded down
	Patients int    `json:"patients"`                   // of whom some time is left out
	Text     string `json:"text"`                       // who, when and why
	Nearest  string `json:"nearest_query_id,omitempty"` // the earlier question whose answer is most like this one
	Own      bool   `json:"-"`                          // who asks this can open that answer
	Lift     string `json:"lift_command,omitempty"`     // lifts the restriction by results from before ledger rules 6
}

// Title is the first thing to know.
func (l *LeftOut) Title() string {
	return fmt.Sprintf("Answered for %d %% of the recorded time.", l.Percent)
}

// Open is the earlier question whose answer she may rather want, as much is missing here; else "".
func (l *LeftOut) Open() string {
	if l.Own && l.Percent < 95 {
		return l.Nearest
	}
	return ""
}

func DescribeMissing(o Output) string {
	var parts []string
	for _, e := range o.Providers.Excluded {
		parts = append(parts, e.ID+": "+e.Reason)
	}
	var gone patientsByReason
	for _, c := range CoursesOf(o.Result) {
		if IsMissing(c) {
			gone.add(c.Patient, whyMissing(c))
		}
	}
	if gone.patients > 0 {
		return "without " + gone.String()
	}
	if len(parts) == 0 {
		return "some of the time asked for is missing: see the warnings"
	}
	return fmt.Sprintf("%d of %d providers included; %s", o.Providers.Included, o.Providers.Asked, strings.Join(parts, ", "))
}
