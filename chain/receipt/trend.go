package receipt

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/chain/validate"
	"statnet/ecg/strip"
	"statnet/stat"
)

// The receipt of a patient trend holds the states that the gateways sealed, and the
// one-time key that decrypts them. Its reader learns what the querier learnt, and can verify that
// no gateway changed the states after the query was made.

const (
	// MissingData marks a patient for whom the gateway's answer has no data.
	MissingData = "no_data"
	// MissingCheck marks a patient who is not shown because the states failed verification.
	MissingCheck = "check_failed"
)

// AddTrend adds the sealed states of a patient trend, by digest, and their key to the receipt.
func (r *Receipt) AddTrend(report *Report, key *trend.Key, sealed map[record.Hash]Content) error {
	secret, err := key.Bytes()
	if err != nil {
		return err
	}
	report.baseBlobs = append(report.baseBlobs, Blob{Digest: sha256.Sum256(secret), Data: secret})
	for _, gateway := range report.Query.AcceptedGateways() {
		for _, part := range report.Query.Answers[gateway].Record.Parts {
			if file, ok := sealed[part.Ciphertext]; ok {
				report.baseBlobs = append(report.baseBlobs, Blob{Digest: part.Ciphertext, file: file})
			}
		}
	}
	slices.SortFunc(report.baseBlobs, byDigest)
	r.Trim(report)
	return nil
}

// OpenTrends decrypts and verifies the trends one patient at a time, calls each with every patient's
// trend, and adds what it finds to report. A trend that fails verification has no values; see [MissingCheck].
func (r *Receipt) OpenTrends(report *Report, each func(stat.PatientTrend) error) error {
	c := &checker{receipt: r, cluster: report.cluster, state: report.state, report: *report}
	err := c.decryptTrends(each)
	*report = c.report
	report.describeScope()
	return err
}

// decryptTrends decrypts every patient's states, if the receipt has the key, and compares them
// with the commitments that the verifiers had accepted. each may be nil.
func (c *checker) decryptTrends(each func(stat.PatientTrend) error) error {
	q := c.report.Query
	key, err := c.receipt.trendKey(q)
	if c.report.scope.lacksKey = key == nil; key == nil {
		return err
	}
	states, records, exclusions := 0, recordsOf(q), exclusionsOf(q)
	for _, p := range q.Patients {
		of := c.emptyTrend(p, records[p], exclusions)
		stays, gateway, err := decryptStays(q, key, c.receipt.Blobs, records[p])
		if isReadError(err) {
			return err
		}
		if err != nil {
			c.warn("%s: %v", of.Patient, err)
			of.Gateway, of.Missing = gateway, MissingCheck
		}
		for _, opened := range stays {
			states += len(opened.Points) - 1
		}
		c.warnOfOmittedPauses(of.Patient, stays)
		if each == nil {
			continue
		}
		if len(stays) > 0 {
			of = describeTrend(of, stays, q.Record)
		}
		if q.Has(fsm.Stays) {
			markAbsences(&of, q.Record, records[p])
		}
		if err := each(of); err != nil {
			return err
		}
	}
	if q.Proven() {
		c.addLine("states: %d, as committed to before the query", states)
	}
	return nil
}

// trendKey returns the one-time key of a query if it is among the blobs, and otherwise nil.
func (r *Receipt) trendKey(q *fsm.Query) (*trend.Key, error) {
	for _, b := range r.Blobs {
		if b.content().Size() >= int64(validate.TrendFormat(q).Size(0, false)) { // a key is shorter than any sealed trend
			continue
		}
		data, err := b.load()
		if err != nil {
			return nil, err
		}
		if k, err := trend.ParseKey(data); err == nil && sha256.Sum256(k.Public()) == q.Record.QuerierKey {
			return k, nil
		}
	}
	return nil, nil
}

// warnOfOmittedPauses reports the epochs whose pauses are counted, but missing from the list.
func (c *checker) warnOfOmittedPauses(patient string, stays []trend.Trend) {
	n := 0
	for _, opened := range stays {
		for _, p := range opened.Points {
			if p.PausesOmitted() {
				n++
			}
		}
	}
	if n > 0 {
		c.warn("%s: the result has no room to list the pauses of %d five-minute epochs, which are counted only", patient, n)
	}
}

// decryptStays decrypts and verifies the parts of one patient, of which no two may have an epoch in
// common. With an error it returns the id of the gateway at fault.
func decryptStays(q *fsm.Query, key *trend.Key, blobs []Blob, r *patientRecord) (stays []trend.Trend, gateway string, err error) {
	seen := map[uint32]bool{}
	for _, part := range r.parts {
		gateway = gatewayID(part.gateway)
		c, err := decryptTrend(q, key, blobs, part, r)
		if err != nil {
			return nil, gateway, err
		}
		for _, p := range c.Points[1:] {
			if seen[p.Epoch] {
				return nil, gateway, fmt.Errorf("%s has opened the same five minutes twice", gateway)
			}
			seen[p.Epoch] = true
		}
		stays = append(stays, c)
	}
	return stays, "", nil
}

// decryptTrend decrypts and verifies one part, whose states must lie in the patient's segments at its gateway.
func decryptTrend(q *fsm.Query, key *trend.Key, blobs []Blob, part sealedPart, r *patientRecord) (c trend.Trend, err error) {
	gateway := gatewayID(part.gateway)
	i, ok := slices.BinarySearchFunc(blobs, Blob{Digest: part.Ciphertext}, byDigest)
	if !ok {
		return c, fmt.Errorf("what %s has sealed is not here", gateway)
	}
	sealed, err := blobs[i].load()
	if err != nil {
		return c, err
	}
	plain, err := key.Open(sealed, trend.Context{Query: q.ID, Gateway: part.gateway, Patient: part.Patients[0]})
	if err == nil {
		c, err = validate.TrendFormat(q).Decode(plain)
	}
	if err != nil {
		return c, fmt.Errorf("%s: %w", gateway, err)
	}
	outside := func(p trend.Point) bool { return !r.hasEpoch(part.gateway, p.Epoch) }
	switch {
	case q.Proven() && c.Chain().Digest() != part.Proof:
		return c, fmt.Errorf("%s has opened other states than it had committed to", gateway)
	case len(c.Points) == 0 || slices.ContainsFunc(c.Points[1:], outside):
		return c, fmt.Errorf("%s has opened states of another time than the query's", gateway)
	}
	for _, s := range c.Strips {
		digest := sha256.Sum256(s)
		if !slices.ContainsFunc(c.Points, func(p trend.Point) bool { return p.Notes.Notes.Strip == digest }) {
			return c, fmt.Errorf("%s has sent another ECG than it had committed to", gateway)
		}
	}
	return c, nil
}

// describeTrend converts a patient's decrypted states and ECG strips to the clinical result. Each
// stay brings its own selection of strips, and all are kept.
func describeTrend(of stat.PatientTrend, stays []trend.Trend, q *record.Query) stat.PatientTrend {
	of = trend.Describe(of.Patient, of.Gateway, unixTime(q.From), unixTime(q.To), stays...)
	for _, c := range stays {
		for _, packed := range c.Strips {
			// A strip in a later build's format is skipped, and so is one whose time no output could write.
			if s, err := strip.Decode(packed); err == nil && time.UnixMicro(s.From).UTC().Year() < 9999 {
				of.ECG = append(of.ECG, stat.ECG{From: time.UnixMicro(s.From).UTC(), RateHz: float64(s.RateMilliHz) / 1000, Microvolts: s.Microvolts})
			}
		}
	}
	slices.SortFunc(of.ECG, func(a, b stat.ECG) int { return a.From.Compare(b.From) })
	return of
}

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
