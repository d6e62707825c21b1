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

// The receipt of a course holds what gateways have sealed, and the one-time key that opens it: who
// reads it learns what the querier did, and that no gateway could change it after she had asked.

const (
	// MissingData is why nothing is known of a patient whose gateway has answered.
	MissingData = "no_data"
	// MissingCheck is why a patient is not shown whose states are not the accepted ones.
	MissingCheck = "check_failed"

	keyMissing = "the states of each patient: the receipt does not have the key that opens them"
)

// AddCourse puts what was handed in for a course into its receipt, and opens it: see Report.Courses.
func (r *Receipt) AddCourse(report *Report, key *course.Key, sealed map[record.Hash][]byte) error {
	secret, err := key.Bytes()
	if err != nil {
		return err
	}
	report.always = append(report.always, Blob{sha256.Sum256(secret), secret})
	for _, gateway := range report.Query.AcceptedGateways() {
		for _, part := range report.Query.Answers[gateway].Record.Parts {
			if data, ok := sealed[part.Ciphertext]; ok {
				report.always = append(report.always, Blob{part.Ciphertext, data})
			}
		}
	}
	slices.SortFunc(report.always, byDigest)
	r.Trim(report)
	report.NotChecked = slices.DeleteFunc(report.NotChecked, func(s string) bool { return s == keyMissing })
	c := &checker{receipt: r, cluster: report.cluster, state: report.state, report: *report}
	err = c.openCourses()
	*report = c.report
	return err
}

// openCourses opens every patient's states, if the receipt has the key, and compares them with the
// commitments that verifiers had accepted.
func (c *checker) openCourses() error {
	q, blobs := c.report.Query, c.receipt.blobs()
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
	names, missing := c.names(), c.missing()
	c.report.Courses = nil
	states := 0
	for _, p := range q.Patients {
		of := stat.PatientCourse{Patient: names[p], Gateway: missing[p].gateway, Missing: missing[p].why}
		if answer := q.Answers[record.RoleGateway+"/"+of.Gateway]; of.Missing == "" {
			opened, err := openCourse(q, key, blobs, answer.Record, of.Gateway, p)
			if err != nil {
				c.warn("%s: %v", of.Patient, err)
				of.Missing = MissingCheck
			} else {
				of = describe(of, opened, q.Record)
				states += len(opened.Points) - 1
				c.warnOfOmittedPauses(of.Patient, opened)
			}
		}
		c.report.Courses = append(c.report.Courses, of)
	}
	slices.SortFunc(c.report.Courses, func(a, b stat.PatientCourse) int { return cmp.Compare(a.Patient, b.Patient) })
	if q.Proven() {
		c.line("states: %d, as committed to before the question", states)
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

// openCourse opens that of one patient.
func openCourse(q *fsm.Query, key *course.Key, blobs map[record.Hash][]byte, a *record.Answer, gateway string, p record.Pseudonym) (c course.Course, err error) {
	part := a.Parts[slices.IndexFunc(a.Parts, func(x record.Part) bool { return x.Patients[0] == p })]
	sealed, ok := blobs[part.Ciphertext]
	if !ok {
		return c, fmt.Errorf("what %s has sealed is not here", gateway)
	}
	plain, err := key.Open(sealed, course.Of{Query: q.ID, Gateway: record.RoleGateway + "/" + gateway, Patient: p})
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

// describe says in the doctor's terms what was opened of a patient.
func describe(of stat.PatientCourse, c course.Course, q *record.Query) stat.PatientCourse {
	of = c.Describe(of.Patient, of.Gateway, time.Unix(int64(q.From), 0), time.Unix(int64(q.To), 0))
	for _, packed := range c.Strips {
		if s, err := strip.Decode(packed); err == nil { // one that a later build packed is left out
			of.ECG = append(of.ECG, stat.ECG{From: time.UnixMicro(s.From).UTC(), RateHz: float64(s.RateMilliHz) / 1000, Microvolts: s.Microvolts})
		}
	}
	slices.SortFunc(of.ECG, func(a, b stat.ECG) int { return a.From.Compare(b.From) })
	return of
}

// whereabouts say which gateway holds a patient and why nothing is known of her, if so.
type whereabouts struct{ gateway, why string }

// missing finds every patient of the question.
func (c *checker) missing() map[record.Pseudonym]whereabouts {
	q, out := c.report.Query, map[record.Pseudonym]whereabouts{}
	put := func(path, why string, patients []record.Pseudonym) {
		_, id, _ := record.SplitPath(path)
		for _, p := range patients {
			out[p] = whereabouts{id, why}
		}
	}
	for _, g := range q.NotAsked() {
		held, _ := q.Held(g.Path)
		if _, id, _ := record.SplitPath(g.Path); held == nil { // removed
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

// names are the patients' own, for their pseudonyms on the ledger.
func (c *checker) names() map[record.Pseudonym]string {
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
