package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"statnet/chain/receipt"
	"statnet/internal/cli"
)

// MissingPart is a part of a patient's time that a result lacks.
type MissingPart struct {
	Patient string    `json:"patient"`
	Gateway string    `json:"gateway"`
	From    time.Time `json:"from"`
	To      time.Time `json:"to"`
	Reason  string    `json:"reason"`

	// Unprovable marks uncommitted time that can never be committed. Only the text of a result says so.
	Unprovable bool `json:"-"`

	// Rejection is [InvalidProof] or [RejectedAnswer] if that is why the gateway was excluded. Only the
	// text says so, too.
	Rejection string `json:"-"`

	// IsOfStudy is [Output.IsOfStudy]. From and To are then those of the window, and of no recording.
	IsOfStudy bool `json:"-"`
}

// These are the values of [MissingPart.Rejection], and their entries of missingReasons.
const (
	InvalidProof   = "invalid_proof"
	RejectedAnswer = "rejected_answer" // for any other fault of the gateway
)

// unprovable is the entry of missingReasons for [MissingPart.Unprovable].
const unprovable = "unprovable"

// wordedAs returns the part's entry of missingReasons.
func (p MissingPart) wordedAs() string {
	if p.Unprovable {
		return unprovable
	}
	return cmp.Or(p.Rejection, p.Reason)
}

// QueryFailed is the reason of a part of a joined result whose query had no result.
const QueryFailed = "query_failed"

// maxMissing bounds [Shortfall.Missing], which a receipt and the stored result repeat.
const maxMissing = 500

// missingReason words one value of [MissingPart.Reason]. %s stands for the gateways.
type missingReason struct{ code, because string }

// missingReasons is in the order in which parts are listed. Those that concern single patients come
// first, so that an outage of many gateways does not displace them.
var missingReasons = []missingReason{
	{receipt.MissingCheck, "the answer of %s failed verification"},
	{"data_lost", "the recording on %s was lost"},
	{"erased", "the recording on %s was erased"},
	{"no_right", "the policy gives no right to that stay on %s"},
	{"before_upgrade", "that stay on %s ended before the cluster was updated, and no query reads it"},
	{InvalidProof, "%s answered with an invalid proof"},
	{RejectedAnswer, "the verifiers rejected the answer of %s"},
	{"gateway_excluded", "%s declined to answer or was excluded"},
	{"gateway_silent", "%s did not answer"},
	{unprovable, "%s can no longer commit to that time, so no result will have it"},
	{"not_committed", "%s had not imported or committed the recording"},
	{"suppressed", "disclosure control suppressed it"},
	{QueryFailed, "the query about that time was stopped or had no result"},
}

func rankOf(reason string) int {
	return slices.IndexFunc(missingReasons, func(r missingReason) bool { return r.code == reason })
}

// because returns the clause that gives a reason.
func because(reason string, gateways ...string) string {
	text := strings.ReplaceAll(reason, "_", " ") // a later build may have stored it
	if i := rankOf(reason); i >= 0 {
		text = missingReasons[i].because
	}
	return "because " + strings.ReplaceAll(text, "%s", ListNames(gateways))
}

// SetMissing lists the parts that the result lacks, as far as they fit, and describes all of them in
// the text.
func (s *Shortfall) SetMissing(parts []MissingPart) {
	s.Text = strings.TrimSpace(s.Text + " " + joinSentences(DescribeParts(parts)...))
	s.Missing = sortedParts(parts)[:min(len(parts), maxMissing)]
	s.Unlisted = len(parts) - len(s.Missing)
}

func sortedParts(parts []MissingPart) []MissingPart {
	return slices.SortedFunc(slices.Values(parts), func(a, b MissingPart) int {
		return cmp.Or(cmp.Compare(rankOf(a.wordedAs()), rankOf(b.wordedAs())), cmp.Compare(a.Patient, b.Patient), a.From.Compare(b.From))
	})
}

// DescribeParts returns one sentence for each reason, without capital and full stop.
func DescribeParts(parts []MissingPart) (sentences []string) {
	for parts = sortedParts(parts); len(parts) > 0; {
		n := 1
		for n < len(parts) && parts[n].wordedAs() == parts[0].wordedAs() {
			n++
		}
		sentences, parts = append(sentences, describeReason(parts[:n])), parts[n:]
	}
	return sentences
}

// describeReason words parts that have one reason. It gives their time if all have the same.
func describeReason(parts []MissingPart) string {
	first, sameTime := parts[0], true
	lacks, gateways := map[string]uint64{}, map[string]bool{}
	for _, p := range parts {
		lacks[p.Patient] += uint64(p.To.Sub(p.From) / time.Second)
		gateways[p.Gateway] = true
		sameTime = sameTime && p.From.Equal(first.From) && p.To.Equal(first.To)
	}
	whom := ListNames(slices.Sorted(maps.Keys(lacks)))
	why := because(first.wordedAs(), slices.Sorted(maps.Keys(gateways))...)
	if first.IsOfStudy {
		return "missing: " + whom + ", " + why
	}
	if len(lacks) > 1 {
		whom = "each of " + whom
	}
	if sameTime {
		whom += " (" + formatPeriod(first.From, first.To) + ")"
	}
	return fmt.Sprintf("missing: %s of %s, %s", FormatRange(slices.Collect(maps.Values(lacks))), whom, why)
}

// formatPeriod writes a part of a window whose year and time zone the reader already knows.
func formatPeriod(from, to time.Time) string {
	const day, clock = "2 Jan ", "15:04"
	from, to = from.Local(), to.Local()
	if from.Format(time.DateOnly) == to.Format(time.DateOnly) {
		return cli.FormatClock(from, day+clock) + " to " + cli.FormatClock(to, clock)
	}
	return cli.FormatClock(from, day+clock) + " to " + cli.FormatClock(to, day+clock)
}
