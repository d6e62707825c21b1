package querier

import (
	"bytes"
	"fmt"
	"time"

	"statnet/chain/fsm"
	"statnet/internal/cli"
	"statnet/stat"
)

// InsecureKeys marks a result whose proofs rest on test keys.
const InsecureKeys = "INSECURE TEST KEYS"

// Schema names the JSON form of an answer; its fields never change meaning.
const Schema = "statnet.query.v1"

// Output is the JSON form of an answer (docs/reference/output.md).
type Output struct {
	Schema  string       `json:"schema"`
	QueryID string       `json:"query_id"`
	Window  OutputWindow `json:"window"`
	Partial *Shortfall   `json:"partial,omitempty"` // the time covered, if some is missing
	cli.Marking
	Finding *Finding `json:"finding,omitempty"` // the answer in one sentence, if it looked for anything
	stat.Result
	Providers    Providers        `json:"providers"`
	Coverage     Coverage         `json:"coverage"`
	LeftOut      *LeftOut         `json:"left_out,omitempty"` // so that nobody is given away
	Verification Verification     `json:"verification"`
	Timing       map[string]int64 `json:"timing_ms"`
}

// Finding is page.Finding, whose names are those of kept answers, as programs read it.
type Finding struct {
	Title    string `json:"title"`
	Text     string `json:"text"`
	Look     bool   `json:"look"`
	Unjudged bool   `json:"unjudged,omitempty"`
	Stop     bool   `json:"-"`
}

// OutputWindow is the window that was answered and the one that was asked for.
type OutputWindow struct {
	From      time.Time `json:"from"`
	To        time.Time `json:"to"`
	Requested struct {
		From time.Time `json:"from"`
		To   time.Time `json:"to"`
	} `json:"requested"`
}

func (w OutputWindow) length() time.Duration { return w.To.Sub(w.From) }

// Providers says whose sums are in the answer.
type Providers struct {
	Asked    int        `json:"asked"` // gateways that hold patients of the cohort
	Included int        `json:"included"`
	Excluded []Excluded `json:"excluded"`

	Synthetic uint64 `json:"synthetic_patients,omitempty"` // included, with a made-up heart
}

// Excluded is a gateway that holds patients of the cohort and is not in the sum.
type Excluded struct {
	ID     string `json:"id"`
	Reason string `json:"reason"`
}

// Coverage says how much of the window was observed, as the gateways declare
// it.
type Coverage struct {
	ExpectedSeconds uint64    `json:"expected_seconds"` // window times patients with data
	ObservedSeconds stat.Cell `json:"observed_seconds"`
	RejectedBeats   stat.Cell `json:"rejected_beats"`
}

// Verification says what was checked, and what was not.
type Verification struct {
	Status     string           `json:"status"`         // "verified", or without proofs "checked": everything but what they would show
	Proofs     string           `json:"proofs"`         // "full" or "none"
	Keys       string           `json:"keys,omitempty"` // InsecureKeys, if whoever made the keys can forge proofs
	Reverified bool             `json:"reverified"`     // sums and proofs were checked here again, not only by the verifiers
	Answers    int              `json:"answers"`
	Verifiers  int              `json:"verifiers"`
	Quorum     int              `json:"quorum"`
	FaultModel string           `json:"fault_model"`
	Checkpoint OutputCheckpoint `json:"checkpoint"`
	Receipt    string           `json:"receipt,omitempty"` // path
	NotChecked []string         `json:"not_checked"`
	Warnings   []string         `json:"warnings,omitempty"`
}

// OutputCheckpoint names the co-signed state of the ledger.
type OutputCheckpoint struct {
	Origin string `json:"origin"`
	Size   uint64 `json:"size"`
	Root   string `json:"root"`
}

// individualLevel reports whether the result of a query is individual-level data: the querier has
// named its patients, or could have.
func individualLevel(query *fsm.Query) bool { return query.Individual || query.Record.Cohort == "" }

// output is the JSON form of an answer.
func (q *Querier) output(a *Answer) Output {
	from, to := time.Unix(a.Window.From, 0).UTC(), time.Unix(a.Window.To, 0).UTC()
	o := Output{
		Schema: Schema, QueryID: fmt.Sprintf("%x", a.Query.ID), Result: a.Result,
		Window: OutputWindow{From: from, To: to}, Marking: cli.Mark(a.individual || individualLevel(a.Query)),
		Providers: Providers{Asked: len(a.Query.Asked), Included: len(a.Query.AcceptedGateways()), Excluded: []Excluded{}},
		Coverage: Coverage{
			ExpectedSeconds: uint64(a.Window.To-a.Window.From) * a.Result.Patients.Count,
			ObservedSeconds: a.Result.ObservedSeconds, RejectedBeats: a.Result.RejectedBeats,
		},
		Verification: Verification{
			Status: "checked", Proofs: "none", Reverified: a.Ask.Reverify, Answers: len(a.Query.AcceptedGateways()),
			Verifiers: q.Cluster.N(), Quorum: q.Cluster.Q(), FaultModel: a.Report.FaultModel,
			Checkpoint: OutputCheckpoint{
				Origin: a.Report.Checkpoint.Origin, Size: a.Report.Checkpoint.Size, Root: fmt.Sprintf("%x", a.Report.Checkpoint.Root),
			},
			NotChecked: a.Report.NotChecked, Warnings: a.Report.Warnings,
		},
		LeftOut: a.LeftOut, Partial: a.time.shortfall(a.Window, a.LeftOut),
		Timing: map[string]int64{},
	}
	if a.Proven {
		o.Verification.Status, o.Verification.Proofs = "verified", "full"
	}
	if a.Insecure {
		o.Verification.Keys = InsecureKeys
	}
	o.Window.Requested.From, o.Window.Requested.To = a.Ask.From.UTC(), a.Ask.To.UTC()
	for _, e := range a.Query.Excluded() {
		o.Providers.Excluded = append(o.Providers.Excluded, Excluded{ID: trimRole(e.Path), Reason: e.Code.String()})
	}
	o.Providers.Asked += len(a.notAsked)
	o.Providers.Excluded = append(o.Providers.Excluded, a.notAsked...)

	for _, path := range a.Query.AcceptedGateways() {
		o.Providers.Synthetic += a.Query.Answers[path].Record.Synthetic
	}
	for _, g := range a.Query.NotAsked() {
		o.Providers.Asked++
		o.Providers.Excluded = append(o.Providers.Excluded, Excluded{ID: trimRole(g.Path), Reason: g.Reason})
	}
	if all := coursesOf(a.Result); all != nil {
		o.Finding = (*Finding)(findingOfAll(all, to.Sub(from)))
	} else {
		o.Finding = (*Finding)(rhythmOf(o).finding())
	}
	for part, took := range a.Timing {
		o.Timing[part] = took.Milliseconds()
	}
	return o
}

func marshal(o Output) ([]byte, error) {
	var buf bytes.Buffer
	err := cli.Print(&buf, cli.JSON, o, cli.Rows{})
	return buf.Bytes(), err
}
