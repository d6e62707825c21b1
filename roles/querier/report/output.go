package report

import (
	"time"

	"statnet/internal/cli"
	"statnet/stat"
)

// InsecureKeys marks a result whose proofs rest on test keys.
const InsecureKeys = "INSECURE TEST KEYS"

// Schema names the JSON form of a result. Its fields never change their meaning.
const Schema = "statnet.query.v1"

// Output is the JSON form of a result (docs/reference/output.md).
type Output struct {
	Schema  string       `json:"schema"`
	QueryID string       `json:"query_id"`
	Window  OutputWindow `json:"window"`
	Partial *Shortfall   `json:"partial,omitempty"` // the time that is missing, if any
	Omitted *Omitted     `json:"-"`                 // see [Output.Omit]
	cli.Marking
	Finding *OutputFinding `json:"finding,omitempty"` // nil if the statistic screens for nothing
	stat.Result
	Gateways     Gateways         `json:"providers"`
	Coverage     Coverage         `json:"coverage"`
	LeftOut      *LeftOut         `json:"left_out,omitempty"` // what disclosure control suppressed
	Verification Verification     `json:"verification"`
	Timing       map[string]int64 `json:"timing_ms"`
	Subject

	// [Print] derives the intervals from PerPatient, under the same keys. They stand apart from it, because an
	// audit fails if that member differs, and the receipts of 0.11 lack them.
	Intervals map[string]stat.Interval `json:"ci95,omitempty"`

	WithoutAll    string `json:"-"` // see [Output.NoteWithoutAll]
	PatientsOfAll string `json:"-"` // see [Output.NotePatientsOfAll]

	JoinedFrom string `json:"-"` // "hour" or "day" if the result joins one query for each

	UsedUp       string `json:"-"` // see [Output.NotePerPatient]
	RecordedTime string `json:"-"` // see [DescribeRecordedTimes]

	IsOfStudy       bool `json:"-"` // the window merely encloses a study's files, so its length and coverage mean nothing
	MayOmitBigeminy bool `json:"-"` // a patient or a stay that the result lacks may have been recorded

	// What the user has typed is not in the JSON, except that the finding of a trend repeats Cut.
	Cut       string `json:"-"` // names the minutes that rounding has cut from the window
	WantsSDNN bool   `json:"-"` // SDNN precedes the pooled standard deviation
}

// OutputFinding is a [Finding] with the keys of the JSON output, which differ from the stored ones.
type OutputFinding struct {
	Title    string `json:"title"`
	Text     string `json:"text"`
	Look     bool   `json:"look"`
	Unjudged bool   `json:"unjudged,omitempty"`
	Stop     bool   `json:"-"`
}

// OutputWindow is the window that the result covers, and the one that was requested.
type OutputWindow struct {
	From      time.Time `json:"from"`
	To        time.Time `json:"to"`
	Requested struct {
		From time.Time `json:"from"`
		To   time.Time `json:"to"`
	} `json:"requested"`
}

// Length returns the duration of the window that the result covers.
func (w OutputWindow) Length() time.Duration { return w.To.Sub(w.From) }

// Gateways says which gateways have contributed to a result.
type Gateways struct {
	Asked    int        `json:"asked"` // gateways that hold patients of the cohort
	Included int        `json:"included"`
	Excluded []Excluded `json:"excluded"`

	Synthetic uint64 `json:"synthetic_patients,omitempty"` // included patients whose data is synthetic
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

// Verification says what was verified and what was not.
type Verification struct {
	Status     string           `json:"status"`         // "verified", or "checked" in a cluster without proofs
	Proofs     string           `json:"proofs"`         // "full" or "none"
	Keys       string           `json:"keys,omitempty"` // InsecureKeys if the proofs rest on test keys
	Reverified bool             `json:"reverified"`     // the querier has repeated the verifiers' checks
	Epochs     *Epochs          `json:"epochs,omitempty"`
	Answers    int              `json:"answers"`
	Verifiers  int              `json:"verifiers"`
	Quorum     int              `json:"quorum"`
	FaultModel string           `json:"fault_model"`
	Checkpoint OutputCheckpoint `json:"checkpoint"`
	Receipt    string           `json:"receipt,omitempty"` // path
	NotChecked []string         `json:"not_checked"`
	Warnings   []string         `json:"warnings,omitempty"`

	OneComputer bool `json:"-"` // so many servers or verifiers share a computer that FaultModel does not protect the result
}

// OutputCheckpoint names the co-signed state of the ledger.
type OutputCheckpoint struct {
	Origin string `json:"origin"`
	Size   uint64 `json:"size"`
	Root   string `json:"root"`
}

// AddFinding derives o.Finding from the result, the window and the coverage, which must be set. For a trend it also sets o.Cut.
func (o *Output) AddFinding() {
	if all := TrendsOf(o.Result); all != nil {
		o.Finding = (*OutputFinding)(FindingOfAll(all, o.Window.Length()))
		o.Cut = all.describeCut()
	} else {
		o.Finding = (*OutputFinding)(rhythmOf(*o).finding())
	}
}

// Mark states whether the result is individual-level data.
func (o *Output) Mark(individual bool) { o.Marking = cli.Mark(individual) }
