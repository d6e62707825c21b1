package report

import (
	"fmt"
	"slices"
	"strings"
)

// Shortfall states the time that a partial result lacks. It is computed from the signed QUERY and
// its answers. Time in which a patient wore no patch, or was not admitted, is not missing.
type Shortfall struct {
	Title            string `json:"title"`
	Text             string `json:"text,omitempty"`
	RequestedSeconds uint64 `json:"requested_seconds"` // summed over the patients
	CoveredSeconds   uint64 `json:"covered_seconds"`   // of those, the ones that are not missing, whether recorded or not

	Missing  []MissingPart `json:"missing"`                    // by reason, patient and time; see [Shortfall.SetMissing]
	Unlisted int           `json:"missing_unlisted,omitempty"` // parts for which Missing has no room
}

// String returns title and text; it is empty for nil, a result that is not partial.
func (s *Shortfall) String() string {
	if s == nil {
		return ""
	}
	return strings.TrimSpace(s.Title + " " + s.Text)
}

// concerns reports whether the result may lack data of a patient. It does for all if the missing parts are not all listed.
func (s *Shortfall) concerns(patient string) bool {
	return s != nil && (s.Unlisted > 0 || len(s.Missing) == 0 || slices.ContainsFunc(s.Missing, func(p MissingPart) bool { return p.Patient == patient }))
}

// Next returns the step that follows a partial result. No node is at fault if all the missing time is
// suppressed, erased or unprovable.
func (s *Shortfall) Next() string {
	mayCome := func(p MissingPart) bool { return !p.Unprovable && p.Reason != "suppressed" && p.Reason != "erased" }
	if s != nil && len(s.Missing) > 0 && !slices.ContainsFunc(s.Missing, func(p MissingPart) bool { return p.Reason != QueryFailed }) {
		return "query the missing time again; if that fails, run statnet status"
	}
	if s == nil || s.Unlisted > 0 || slices.ContainsFunc(s.Missing, mayCome) {
		return "statnet status"
	}
	if slices.ContainsFunc(s.Missing, func(p MissingPart) bool { return p.IsOfStudy }) {
		return "use the result as it is, and report how many members it lacks"
	}
	return "use the result as it is, or query a window without that time"
}

// LeftOut describes the data that disclosure control suppressed in a result.
type LeftOut struct {
	Percent  int    `json:"answered_percent"`           // of the recorded time, rounded down
	Patients int    `json:"patients"`                   // with some suppressed time
	Text     string `json:"text"`                       // how many patients, when and why
	Nearest  string `json:"nearest_query_id,omitempty"` // the most similar earlier query
	Own      bool   `json:"-"`                          // the same querier ran that query
	Lift     string `json:"lift_command,omitempty"`     // lifts the restriction by results from before protocol version 6
}

// Title returns the sentence that states how much of the recorded time remains.
func (l *LeftOut) Title() string {
	return fmt.Sprintf("Answered for %d %% of the recorded time.", l.Percent)
}

// Open returns the id of the querier's own earlier query if more than 5 % of this result is
// suppressed, because that result may serve better. Otherwise it returns "".
func (l *LeftOut) Open() string {
	if l.Own && l.Percent < 95 {
		return l.Nearest
	}
	return ""
}

// BudgetSpent is why a gateway has declined with the reason declined_budget.
const BudgetSpent = "the daily budget of queries about at least one of its patients is spent. All queriers share it, and it is renewed at midnight UTC"

// hadNoData reports whether the gateway answered that it has no heartbeats in the window.
func (e Excluded) hadNoData() bool { return e.Reason == "declined_no_data" }

// describe returns the gateway and the reason of its exclusion, for a reader. A gateway without
// heartbeats has declined nothing, although its code says so.
func (e Excluded) describe() string {
	if e.hadNoData() {
		return e.ID + ": no heartbeats"
	}
	return e.ID + ": " + e.Reason
}

// DescribeMissing says in one line what a partial result lacks: the excluded gateways, if there are any,
// and the reasons.
func DescribeMissing(o Output) string {
	var excluded []string
	for _, e := range o.Gateways.Excluded {
		excluded = append(excluded, e.describe())
	}
	if excluded == nil {
		return o.Partial.String()
	}
	return strings.TrimSpace(fmt.Sprintf("%d of %d gateways included; %s. %s", o.Gateways.Included, o.Gateways.Asked, strings.Join(excluded, ", "), o.Partial))
}
