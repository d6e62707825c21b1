package cli

import "slices"

// IndividualLevel is the handling instruction on every output that is about identifiable patients.
const IndividualLevel = "individual-level data: pass it on only as you would a patient's record"

// Marking says how the result of a query must be handled. Output types embed it.
type Marking struct {
	IndividualLevel bool   `json:"individual_level,omitempty"`
	Handling        string `json:"handling,omitempty"` // [IndividualLevel], or empty
}

// Mark returns the marking of a result that is individual-level data, or is not.
func Mark(individual bool) Marking {
	if !individual {
		return Marking{}
	}
	return Marking{IndividualLevel: true, Handling: IndividualLevel}
}

// AddMarked appends a row whose last cell is its marking. A table abbreviates the marking and
// spells it out once, in a note.
func (r *Rows) AddMarked(f Format, m Marking, cells ...any) {
	if f == Table && m.IndividualLevel {
		if !slices.Contains(r.Notes, m.Handling) {
			r.Notes = append(r.Notes, m.Handling)
		}
		m.Handling = "individual-level"
	}
	r.Add(append(cells, m.Handling)...)
}
