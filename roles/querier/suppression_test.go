package querier

import (
	"fmt"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/querier/explain"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// answeredBefore returns a ward with an earlier result of dr-a about the hour up to 11:10.
func answeredBefore(t *testing.T) (*fakeCluster, *Querier, record.Hash) {
	t.Helper()
	w, q := newFakeCluster(t)
	first := w.Complete()
	w.L.Cut(2 * 3600_000)
	w.CatchUp(t, q.Ledger)
	return w, q, first
}

// TestWhatIsLeftOut checks the text that says how much was suppressed, of how many patients, and
// why.
func TestWhatIsLeftOut(t *testing.T) {
	w, q, first := answeredBefore(t)
	rec := *w.L.Query(first).Record
	patients := w.L.Query(first).Patients
	all := []record.Gap{{Patient: patients[0], From: rec.From, To: rec.To}, {Patient: patients[1], From: rec.From, To: rec.To}}
	part := []record.Gap{{Patient: patients[0], From: rec.From, To: rec.From + 600}}
	near := fmt.Sprintf("%x", first)
	for _, tt := range []struct {
		name    string
		without []record.Gap
		covered plannedEpochs
		by      string
		want    string
		open    bool
	}{
		{"nothing", nil, plannedEpochs{100, 100, ""}, "", "", false},
		{"two patients", all, plannedEpochs{100, 66, near}, "", "Answered for 66 % of the recorded time. Suppressed: data of 2 patients. Compared with your result of Wed 18 Nov, 11:10, this result could otherwise identify a few patients.", true},
		{"ten minutes of one", part, plannedEpochs{1000, 999, near}, "", "Answered for 99 % of the recorded time. Suppressed: data of 1 patient, Wed 18 Nov 2026, 10:10 to 10:20 UTC. Compared with", false},
		{"the only one there", part, plannedEpochs{100, 90, ""}, "", "to 10:20 UTC. Too few other patients were recorded at that time to protect them.", false},
		{"beside another doctor's answer", all, plannedEpochs{100, 66, near}, "querier/dr-b", "Compared with dr-a's result of Wed 18 Nov, 11:10,", false},
		{"a discharged patient", nil, plannedEpochs{100, 60, ""}, "", "", false},
		{"hours of a profile", nil, plannedEpochs{100, 60, ""}, "", "Suppressed: hours with too few patients.", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			reader := *q
			if tt.by != "" {
				reader.Signer = fsmtest.Signer(tt.by)
			}
			if rec.Without = tt.without; tt.name == "hours of a profile" {
				rec.Statistic, rec.Params = string(stat.Profile), stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Cells: 1, Closed: true}.Params()
			}
			l := reader.describeSuppression(&rec, tt.covered, false)
			if l == nil {
				if tt.want != "" {
					t.Errorf("nothing is said, want %q", tt.want)
				}
				return
			}
			if got := l.Title() + " " + l.Text; !strings.Contains(got, tt.want) || tt.want == "" {
				t.Errorf("said %q, want %q", got, tt.want)
			}
			if (l.Open() != "") != tt.open {
				t.Errorf("offers %q, want an answer: %t", l.Open(), tt.open)
			}
		})
	}
}

// TestTooFewOthers checks that the dashboard shows the text of a P3 refusal, also when the rule
// arrives as part of the text.
func TestTooFewOthers(t *testing.T) {
	w, q := newFakeCluster(t)
	err := q.planError(t.Context(), w.L.QueryRecord(), &fsm.Refusal{Code: fsm.PolicyRule, Text: "refused by policy P3: all but 2 of these patients may be asked about by name: ask about those"})
	checkError(t, err, cli.Refused, "cause: P3: all but 2 of these")
	onPage(t, err, "All but 2 of these patients may be asked about by name")
	must.Equal(t, explain.Page(err).Next, "ask about those")
	err = q.planError(t.Context(), w.L.QueryRecord(), &fsm.Refusal{Code: fsm.PolicyRule, Text: "refused by policy P3: "})
	checkError(t, err, cli.Refused, "cause: P3") // by a verifier that gives no reason
	onPage(t, q.planError(t.Context(), w.L.QueryRecord(), &fsm.Refusal{Code: fsm.PolicyRule, Rule: "P3", Text: "über"}), "Über")
	err = q.planError(t.Context(), w.L.QueryRecord(), &fsm.Refusal{Code: fsm.PolicyRule, Rule: "P3",
		Text: "the result would isolate the 9 patients that the querier may not query by name: query the others by name"})
	onPage(t, err, "The result would isolate the 9 patients whom you may not query by name")
	must.Contains(t, explain.Page(err).Next, "your own patients")
	err = q.planError(t.Context(), w.L.QueryRecord(), &fsm.Refusal{Code: fsm.PolicyRule, Rule: "P3", Text: "fewer than 3 patients recorded enough in this window"})
	checkError(t, err, cli.Refused, "each of exactly 3 patients needs 1/12 of their recorded time")
}
