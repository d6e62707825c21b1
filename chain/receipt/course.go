package receipt

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"statnet/chain/course"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/ecg/strip"
	"statnet/stat"
)

// The receipt of a patient trend (a course) holds the states that the gateways sealed, and the
// one-time key that decrypts them. Its reader learns what the querier learnt, and can verify that
// no gateway changed the states after the query was made.

const (
	// MissingData marks a patient for whom the gateway's answer has no data.
	MissingData = "no_data"
	// MissingCheck marks a patient who is not shown because the states failed verification.
	MissingCheck = "check_failed"

	keyMissing = "the states of each patient: the receipt does not have the key that opens them"
)

// AddCourse adds the sealed states of a patient trend and their key to the receipt, and decrypts
// them into report.Courses.
func (r *Receipt) AddCourse(report *Report, key *course.Key, sealed map[record.Hash][]byte) error {
	secret, err := key.Bytes()
	if err != nil {
		return err
	}
	report.baseBlobs = append(report.baseBlobs, Blob{sha256.Sum256(secret), secret})
	for _, gateway := range report.Query.AcceptedGateways() {
		for _, part := range report.Query.Answers[gateway].Record.Parts {
			if data, ok := sealed[part.Ciphertext]; ok {
				report.baseBlobs = append(report.baseBlobs, Blob{part.Ciphertext, data})
			}
		}
	}
	slices.SortFunc(report.baseBlobs, byDigest)
	r.Trim(report)
	report.NotChecked = slices.DeleteFunc(report.NotChecked, func(s string) bool { return s == keyMissing })
	c := &checker{receipt: r, cluster: report.cluster, state: report.state, report: *report}
	err = c.decryptCourses()
	*report = c.report
	return err
}

// decryptCourses decrypts every patient's states, if the receipt has the key, and compares them
// with the commitments that the verifiers had accepted.
func (c *checker) decryptCourses() error {
	q, blobs := c.report.Query, c.receipt.blobsByDigest()
	var key *course.Key
	for _, b := range c.receipt.Blobs {
		if k, err := course.ParseKey(b.Data); err == nil && sha256.Sum256(k.Public()) == q.Record.QuerierKey {
			key = k
		}
	}
	if key == nil {
		c.report.NotChecked = append(c.report.NotChecked, keyMissing)
		return nil
	}
	names, missing := c.patientIDs(), c.locatePatients()
	c.report.Courses = nil
	states := 0
	for _, p := range q.Patients {
		of := stat.PatientCourse{Patient: names[p], Gateway: missing[p].gateway, Missing: missing[p].why}
		if answer := q.Answers[record.RoleGateway+"/"+of.Gateway]; of.Missing == "" {
			opened, err := decryptCourse(q, key, blobs, answer.Record, of.Gateway, p)
			if err != nil {
				c.warn("%s: %v", of.Patient, err)
				of.Missing = MissingCheck
			} else {
				of = describeCourse(of, opened, q.Record)
				states += len(opened.Points) - 1
				c.warnOfOmittedPauses(of.Patient, opened)
			}
		}
		c.report.Courses = append(c.report.Courses, of)
	}
	slices.SortFunc(c.report.Courses, func(a, b stat.PatientCourse) int { return cmp.Compare(a.Patient, b.Patient) })
	if q.Proven() {
		c.addLine("states: %d, as committed to before the question", states)
	}
	return nil
}

// warnOfOmittedPauses reports the epochs whose pauses are counted, but missing from the list.
func (c *checker) warnOfOmittedPauses(patient string, opened course.Course) {
	n := 0
	for _, p := range opened.Points {
		if p.PausesOmitted() {
			n++
		}
	}
	if n > 0 {
		c.warn("%s: the result has no room to list the pauses of %d five-minute epochs, which are counted only", patient, n)
	}
}

// decryptCourse decrypts and verifies the states of one patient.
func decryptCourse(q *fsm.Query, key *course.Key, blobs map[record.Hash][]byte, a *record.Answer, gateway string, p record.Pseudonym) (c course.Course, err error) {
	part := a.Parts[slices.IndexFunc(a.Parts, func(x record.Part) bool { return x.Patients[0] == p })]
	sealed, ok := blobs[part.Ciphertext]
	if !ok {
		return c, fmt.Errorf("what %s has sealed is not here", gateway)
	}
	plain, err := key.Open(sealed, course.Context{Query: q.ID, Gateway: record.RoleGateway + "/" + gateway, Patient: p})
	if err == nil {
		c, err = course.Decode(plain)
	}
	if err != nil {
		return c, fmt.Errorf("%s: %w", gateway, err)
	}
	outside := func(p course.Point) bool {
		at := uint64(p.Epoch) * record.WindowGrain
		return at < q.Record.From || at >= q.Record.To
	}
	switch {
	case q.Proven() && c.Chain().Digest() != part.Proof:
		return c, fmt.Errorf("%s has opened other states than it had committed to", gateway)
	case len(c.Points) == 0 || slices.ContainsFunc(c.Points[1:], outside):
		return c, fmt.Errorf("%s has opened states of another time than the question's", gateway)
	}
	for _, s := range c.Strips {
		digest := sha256.Sum256(s)
		if !slices.ContainsFunc(c.Points, func(p course.Point) bool { return p.Notes.Notes.Strip == digest }) {
			return c, fmt.Errorf("%s has sent another ECG than it had committed to", gateway)
		}
	}
	return c, nil
}

// describeCourse converts a patient's decrypted states and ECG strips to the clinical result.
func describeCourse(of stat.PatientCourse, c course.Course, q *record.Query) stat.PatientCourse {
	of = c.Describe(of.Patient, of.Gateway, time.Unix(int64(q.From), 0), time.Unix(int64(q.To), 0))
	for _, packed := range c.Strips {
		if s, err := strip.Decode(packed); err == nil { // a strip in a later build's format is skipped
			of.ECG = append(of.ECG, stat.ECG{From: time.UnixMicro(s.From).UTC(), RateHz: float64(s.RateMilliHz) / 1000, Microvolts: s.Microvolts})
		}
	}
	slices.SortFunc(of.ECG, func(a, b stat.ECG) int { return a.From.Compare(b.From) })
	return of
}

// whereabouts names a patient's gateway and, if the result has no data on the patient, the reason.
type whereabouts struct{ gateway, why string }

// locatePatients returns the whereabouts of every patient of the query.
func (c *checker) locatePatients() map[record.Pseudonym]whereabouts {
	q, out := c.report.Query, map[record.Pseudonym]whereabouts{}
	put := func(path, why string, patients []record.Pseudonym) {
		_, id, _ := record.SplitPath(path)
		for _, p := range patients {
			out[p] = whereabouts{id, why}
		}
	}
	for _, g := range q.NotAsked() {
		held, _ := q.Held(g.Path)
		if _, id, _ := record.SplitPath(g.Path); held == nil { // the gateway was removed
			for _, p := range c.state.Cluster().PatientsAt(id) {
				held = append(held, record.PseudonymOf(c.cluster.Name, p))
			}
		}
		put(g.Path, g.Reason, held)
	}
	for _, path := range q.Asked {
		held, _ := q.Held(path)
		put(path, MissingData, held)
		if a := q.Answers[path]; a != nil && a.Decision == fsm.Accepted {
			put(path, "", a.Record.AllPatients())
		}
	}
	for _, e := range q.Excluded() {
		held, _ := q.Held(e.Path)
		put(e.Path, e.Code.String(), held)
	}
	return out
}

// patientIDs maps the pseudonyms in the ledger to patient ids, or to their hex form if the roster
// has none.
func (c *checker) patientIDs() map[record.Pseudonym]string {
	out := map[record.Pseudonym]string{}
	for _, p := range c.report.Query.Patients {
		out[p] = hex.EncodeToString(p[:])
	}
	for _, g := range c.state.Cluster().Gateways {
		for _, id := range g.Patients {
			out[record.PseudonymOf(c.cluster.Name, id)] = id
		}
	}
	return out
}
