package fsmtest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"statnet/chain/record"
	"statnet/config"
)

// The queriers of a [Ward].
const (
	Doctor    = "querier/dr-a" // may query ward-a, and the patients in Named and Former
	Colleague = "querier/dr-b" // may query ward-a only
)

// Ward is a ledger on which patients come and go. The cohort ward-a consists of all admitted patients.
type Ward struct {
	*Ledger
	At      map[string]string // gateway id, by the id of each admitted patient
	Joined  []config.Gateway  // the gateways that a ROSTER has added
	Named   []string
	Former  []config.FormerPatient
	Split   map[string][]string // further cohorts by id; the colleague may query these instead of ward-a
	Unruled []config.Cohort     // further cohorts, which no rule grants
}

// NewWard returns the ward of a [Keyed] ledger, whose doctor may name the given patients.
func NewWard(l *Ledger, named ...string) *Ward {
	l.T.Helper()
	w := &Ward{Ledger: l, At: map[string]string{}, Named: named}
	for _, g := range l.Cluster.Gateways {
		for _, p := range g.Patients {
			w.At[p] = g.ID
		}
	}
	w.Amend()
	return w
}

// Document returns the policy document for the ward's fields.
func (w *Ward) Document() string {
	patients := slices.Sorted(maps.Keys(w.At))
	var b strings.Builder
	b.WriteString("version: 1\ngateways:\n")
	for _, g := range slices.Concat(w.Cluster.Gateways, w.Joined) {
		own := slices.DeleteFunc(slices.Clone(patients), func(p string) bool { return w.At[p] != g.ID })
		fmt.Fprintf(&b, "  - {id: %s, server: %s, patients: [%s]}\n", g.ID, g.Server, strings.Join(own, ", "))
	}
	const rule = "statistics: [mean, variance, series, course], signals: [rr], min_cohort: 3, purpose: clinical, max_repeats: 300"
	fmt.Fprintf(&b, "cohorts: [{id: ward-a, patients: [%s]}", strings.Join(patients, ", "))
	parts := slices.Sorted(maps.Keys(w.Split))
	for _, id := range parts {
		fmt.Fprintf(&b, ", {id: %s, patients: [%s]}", id, strings.Join(w.Split[id], ", "))
	}
	for _, h := range w.Unruled {
		fmt.Fprintf(&b, ", {id: %s, patients: [%s]}", h.ID, strings.Join(h.Patients, ", "))
	}
	fmt.Fprintf(&b, "]\npolicy:\n  - {querier: dr-b, %s, cohorts: [%s]}\n", rule, cmp.Or(strings.Join(parts, ", "), "ward-a"))
	fmt.Fprintf(&b, "  - {querier: dr-a, %s, cohorts: [ward-a], patients: [%s]", rule, strings.Join(w.Named, ", "))
	var former []string
	for _, f := range w.Former {
		former = append(former, fmt.Sprintf("{patient: %s, admission: %d, until: %s}", f.Patient, f.Admission, f.Until.UTC().Format(time.RFC3339)))
	}
	if former != nil {
		fmt.Fprintf(&b, ", former: [%s]", strings.Join(former, ", "))
	}
	return b.String() + "}\n"
}

// Amend logs [Ward.Document], and a CUT at the same time.
func (w *Ward) Amend() {
	w.T.Helper()
	w.Must("operator/op-1", w.Policy(w.Document()))
	w.Cut(0)
}

// Place admits or moves a patient to the gateway with the given id.
func (w *Ward) Place(patient, gateway string) {
	w.T.Helper()
	w.At[patient] = gateway
	w.Amend()
}

// Discharge removes a patient from the ward and from Named.
func (w *Ward) Discharge(patient string) {
	w.T.Helper()
	delete(w.At, patient)
	w.Named = slices.DeleteFunc(slices.Clone(w.Named), func(p string) bool { return p == patient })
	w.Amend()
}

// Pseudonym returns the pseudonym of a patient id.
func (w *Ward) Pseudonym(patient string) record.Pseudonym {
	return record.PseudonymOf(w.Cluster.Name, patient)
}

// Want returns a querier's query for the mean over a window, about the given patients or else ward-a.
func (w *Ward) Want(querier string, window record.Span, patients ...string) *record.Query {
	w.T.Helper()
	q := w.QueryRecord()
	if q.From, q.To, q.PolicyLeaf = window.From, window.To, w.State.Policy().Leaf; patients != nil {
		w.ByName(q, patients...)
	}
	w.State.SetSubject(querier, q)
	return q
}
