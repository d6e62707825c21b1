package explain

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/internal/cli"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
)

// whyAbsent is the advice about patients who lack heartbeats. A researcher cannot read the patches' states.
const whyAbsent = "an operator's statnet status --patches shows each patient's last heartbeat, or why a file was refused"

// describeMinimum says that the query's own minimum exceeds a number of patients.
func describeMinimum(m failure.OwnMinimum, patients uint64, state string) string {
	text := fmt.Sprintf("only %s %s, --min-cohort requires %d", cli.Count(patients, "patient"), state, m.Minimum)
	if len(m.Absent) > 0 {
		text += "; not included: " + report.ListNames(m.Absent)
	}
	return text
}

// offeringSmallerMinimum adds the alternative of a result about fewer patients, if the policy allows that.
func (w wording) offeringSmallerMinimum(m failure.OwnMinimum, patients uint64) wording {
	if patients >= m.PolicyMinimum {
		w.terminal.Next += fmt.Sprintf("; --min-cohort %d gives a result without them, but later results about this time may then have to omit them too", patients)
	}
	return w
}

// areGoneForGood reports whether every patient whom a query lacks is absent because of an erasure or a loss.
func areGoneForGood(k failure.NoResult) bool {
	isGone := map[string]bool{}
	for _, m := range k.Missing {
		isFinal := m.Reason == string(fsm.Erased) || m.Reason == string(fsm.DataLost)
		if isFinal && slices.Contains(k.OwnMinimum.Absent, m.Patient) {
			isGone[m.Patient] = true
		}
	}
	return len(isGone) > 0 && k.Query.Participants()+uint64(len(isGone)) >= uint64(len(k.Query.Patients))
}

func tooFewForMinimum(m failure.OwnMinimum) wording {
	return wording{
		terminal: Text{What: fmt.Sprintf("plan the query: too few patients for --min-cohort %d", m.Minimum)},
		page:     pageRules["P3"],
	}
}

func tooFewStays(k failure.TooFewStays) wording {
	w := tooFewForMinimum(k.OwnMinimum)
	w.terminal.Cause = describeMinimum(k.OwnMinimum, k.Patients, "can be queried in this window") + "; " + notSent
	w.terminal.Next = "query a time at which those patients were admitted and in the cohort, or check their gateways with statnet status"
	return w.offeringSmallerMinimum(k.OwnMinimum, k.Patients).withMissing(k.Missing)
}

func tooFewRecorded(k failure.TooFewRecorded) wording {
	w := tooFewForMinimum(k.OwnMinimum)
	cause := fmt.Sprintf("fewer than %d patients have enough recorded or proven time in this window; %s", k.Minimum, describeDominance(k.Minimum))
	w.terminal.Cause = strings.Join(append([]string{cause}, k.CatchingUp...), "; ") + "; " + notSent
	w.terminal.Next = "if statnet status shows a gateway that is importing or catching up, wait and repeat the query; otherwise " + whyAbsent
	return w
}
