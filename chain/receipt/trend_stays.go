package receipt

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
)

// patientRecord is what a query and its answers say about one patient of a trend.
type patientRecord struct {
	segments []fsm.Segment
	parts    []sealedPart
	missing  []fsm.Missing // empty before [fsm.Stays], so that older receipts read as they did
}

// sealedPart is a part of an accepted answer. With proofs it holds one segment of a patient. Without,
// it holds all of her segments at the gateway.
type sealedPart struct {
	record.Part
	gateway string // path
}

// recordsOf returns the record of each patient of a query.
func recordsOf(q *fsm.Query) map[record.Pseudonym]*patientRecord {
	all := map[record.Pseudonym]*patientRecord{}
	for _, p := range q.Patients {
		all[p] = &patientRecord{}
	}
	for _, x := range q.Segments() {
		all[x.Patient].segments = append(all[x.Patient].segments, x)
	}
	for _, path := range q.AcceptedGateways() {
		for _, part := range q.Answers[path].Record.Parts { // the state machine has checked their patients
			all[part.Patients[0]].parts = append(all[part.Patients[0]].parts, sealedPart{part, path})
		}
	}
	if q.Has(fsm.Stays) {
		for _, m := range q.Missing(nil) { // a trend has no second attempt
			all[m.Patient].missing = append(all[m.Patient].missing, m)
		}
	}
	return all
}

// hasEpoch reports whether an epoch lies in one of the patient's segments at a gateway.
func (r *patientRecord) hasEpoch(gateway string, epoch uint32) bool {
	at := uint64(epoch) * record.WindowGrain
	return slices.ContainsFunc(r.segments, func(x fsm.Segment) bool { return x.Gateway == gateway && x.From <= at && at < x.To })
}

// exclusionsOf returns why each gateway that is not in a result was left out, by path.
func exclusionsOf(q *fsm.Query) map[string]string {
	why := map[string]string{}
	for _, g := range q.NotAsked() {
		why[g.Path] = g.Reason
	}
	for _, e := range q.Excluded() {
		why[e.Path] = e.Code.String()
	}
	return why
}

// emptyTrend returns the trend of a patient of whom no answer has data. It names her last gateway in
// the window, and why there is no data.
func (c *checker) emptyTrend(p record.Pseudonym, r *patientRecord, exclusions map[string]string) stat.PatientTrend {
	id, _ := c.state.PatientID(p) // the policy that allowed the query names her
	of := stat.PatientTrend{Patient: cmp.Or(id, hex.EncodeToString(p[:])), Missing: stat.NotAdmitted}
	if n := len(r.missing); n > 0 {
		of.Gateway, of.Missing = gatewayID(r.missing[n-1].Gateway), string(r.missing[n-1].Reason)
	}
	if n := len(r.segments); n > 0 {
		last := r.segments[n-1]
		of.Gateway, of.Missing = gatewayID(last.Gateway), cmp.Or(exclusions[last.Gateway], MissingData)
		i := slices.IndexFunc(r.missing, func(m fsm.Missing) bool { return m.Contains(last.Span) && m.Reason != fsm.BeforeUpgrade })
		if i >= 0 && strings.HasSuffix(of.Missing, MissingData) {
			of.Missing = string(r.missing[i].Reason)
		}
	}
	return of
}

// markAbsences marks in a trend the time that it lacks, and the time in which the patient was not admitted.
func markAbsences(of *stat.PatientTrend, q *record.Query, r *patientRecord) {
	all, admitted := slices.Clone(r.missing), []record.Span(nil)
	for _, x := range r.segments {
		admitted = append(admitted, x.Span)
	}
	for _, m := range r.missing {
		admitted = append(admitted, m.Span)
	}
	for _, span := range record.Subtract(q.Window(), admitted...) {
		all = append(all, fsm.Missing{Span: span, Reason: stat.NotAdmitted})
	}
	slices.SortFunc(all, func(a, b fsm.Missing) int { return cmp.Compare(a.From, b.From) })
	for _, m := range all {
		gateway, from, to := gatewayID(m.Gateway), unixTime(m.From), unixTime(m.To)
		if m.Reason == fsm.BeforeUpgrade {
			of.AddElsewhere(stat.Elsewhere{Gateway: gateway, From: from, To: to, BeganEarlier: m.From == q.From})
		} else {
			of.AddAbsence(stat.Absence{Reason: string(m.Reason), Gateway: gateway, From: from, To: to, Ongoing: m.To == q.To})
		}
	}
}

func gatewayID(path string) string { return strings.TrimPrefix(path, record.RoleGateway+"/") }

func unixTime(s uint64) time.Time { return time.Unix(int64(s), 0).UTC() } // package record bounds the value
