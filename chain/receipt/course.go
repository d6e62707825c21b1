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
	c.report.Courses = nil
	states, segments := 0, map[record.Pseudonym][]fsm.Segment{}
	for _, x := range q.Segments() {
		segments[x.Patient] = append(segments[x.Patient], x)
	}
	for _, p := range q.Patients {
		of := c.withoutData(p, segments[p])
		switch stays, err := decryptStays(q, key, blobs, segments[p]); {
		case err != nil:
			c.warn("%s: %v", of.Patient, err)
			of.Missing = MissingCheck
		case len(stays) > 0:
			of = describeCourse(of, stays, q.Record)
			for _, opened := range stays {
				states += len(opened.Points) - 1
			}
			c.warnOfOmittedPauses(of.Patient, stays)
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
func (c *checker) warnOfOmittedPauses(patient string, stays []course.Course) {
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

// decryptStays decrypts and verifies the parts that the accepted answers have of one patient's
// segments. With proofs each segment is a part. Without, one part holds all that a gateway has.
func decryptStays(q *fsm.Query, key *course.Key, blobs map[record.Hash][]byte, segments []fsm.Segment) (stays []course.Course, err error) {
	spans := map[string][]record.Span{}
	for _, x := range segments {
		spans[x.Gateway] = append(spans[x.Gateway], x.Span)
	}
	for _, path := range q.AcceptedGateways() {
		for _, part := range q.Answers[path].Record.Parts {
			if spans[path] == nil || part.Patients[0] != segments[0].Patient {
				continue
			}
			c, err := decryptCourse(q, key, blobs, part, path, spans[path])
			if err != nil {
				return nil, err
			}
			stays = append(stays, c)
		}
	}
	return stays, nil
}

// decryptCourse decrypts and verifies one part, whose states must lie in the spans.
func decryptCourse(q *fsm.Query, key *course.Key, blobs map[record.Hash][]byte, part record.Part, path string, spans []record.Span) (c course.Course, err error) {
	_, gateway, _ := record.SplitPath(path)
	sealed, ok := blobs[part.Ciphertext]
	if !ok {
		return c, fmt.Errorf("what %s has sealed is not here", gateway)
	}
	plain, err := key.Open(sealed, course.Context{Query: q.ID, Gateway: path, Patient: part.Patients[0]})
	if err == nil {
		c, err = course.Decode(plain)
	}
	if err != nil {
		return c, fmt.Errorf("%s: %w", gateway, err)
	}
	outside := func(p course.Point) bool {
		at := uint64(p.Epoch) * record.WindowGrain
		return !slices.ContainsFunc(spans, func(s record.Span) bool { return s.From <= at && at < s.To })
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
func describeCourse(of stat.PatientCourse, stays []course.Course, q *record.Query) stat.PatientCourse {
	of = course.Describe(of.Patient, of.Gateway, time.Unix(int64(q.From), 0), time.Unix(int64(q.To), 0), stays...)
	for _, c := range stays {
		for _, packed := range c.Strips {
			if s, err := strip.Decode(packed); err == nil { // a strip in a later build's format is skipped
				of.ECG = append(of.ECG, stat.ECG{From: time.UnixMicro(s.From).UTC(), RateHz: float64(s.RateMilliHz) / 1000, Microvolts: s.Microvolts})
			}
		}
	}
	slices.SortFunc(of.ECG, func(a, b stat.ECG) int { return a.From.Compare(b.From) })
	return of
}

// withoutData returns the course of a patient of whom no answer has data. It names the gateway of her
// last segment, and why that gateway has sent nothing.
func (c *checker) withoutData(p record.Pseudonym, segments []fsm.Segment) stat.PatientCourse {
	q, of := c.report.Query, stat.PatientCourse{Patient: hex.EncodeToString(p[:]), Missing: MissingData}
	if id, ok := c.state.PatientID(p); ok {
		of.Patient = id
	}
	if len(segments) == 0 {
		return of
	}
	path := segments[len(segments)-1].Gateway
	_, of.Gateway, _ = record.SplitPath(path)
	for _, g := range q.NotAsked() {
		if g.Path == path {
			of.Missing = g.Reason
		}
	}
	for _, e := range q.Excluded() {
		if e.Path == path {
			of.Missing = e.Code.String()
		}
	}
	return of
}
