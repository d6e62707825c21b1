//go:build e2e

package harness

import (
	"encoding/json"
	"math"
	"testing"

	"statnet/roles/querier/report"
)

// Answer is the part of a query's JSON that the tests look at.
type Answer struct {
	Schema string          `json:"schema"`
	Value  json.RawMessage `json:"value"`
	Beats  json.RawMessage `json:"beats"`
	Sums   map[string]any  `json:"sums"`
	Also   []struct {
		Label string  `json:"label"`
		Value float64 `json:"value"`
	} `json:"also"`
	All      struct{ Variance float64 } `json:"all_intervals"`
	Gateways struct {
		Asked, Included int
		Excluded        []struct{ ID, Reason string }
	} `json:"providers"`
	Verification struct {
		Status, Proofs, Keys string
		Reverified           bool
	} `json:"verification"`
	Partial *report.Shortfall `json:"partial"`
}

// Parse decodes the output of a query, and checks its schema and that its status fits its proofs.
func Parse(t testing.TB, stdout string) Answer {
	t.Helper()
	a := Decode[Answer](t, stdout)
	mode := a.Verification.Proofs + " " + a.Verification.Status
	if a.Schema != "statnet.query.v1" || mode != "none checked" && mode != "full verified" {
		t.Errorf("schema, proofs, status = %q, %q, %q", a.Schema, a.Verification.Proofs, a.Verification.Status)
	}
	return a
}

// Sum returns the decrypted sum with this name.
func (a Answer) Sum(t testing.TB, name string) int64 {
	t.Helper()
	v, ok := a.Sums[name].(float64)
	if !ok {
		t.Fatalf("sums have no %q: %v", name, a.Sums)
	}
	return int64(v)
}

// Of wants an answer to be of so many gateways and patients.
func (a Answer) Of(t testing.TB, gateways int, patients int64) {
	t.Helper()
	if a.Gateways.Included != gateways || a.Sum(t, "patients") != patients {
		t.Errorf("included, patients = %d, %d, want %d, %d", a.Gateways.Included, a.Sum(t, "patients"), gateways, patients)
	}
}

// Near allows for the six decimals of a printed value, and for the rounding of a float64 variance.
func Near(got, want float64) bool { return math.Abs(got-want) < 2e-6 }
