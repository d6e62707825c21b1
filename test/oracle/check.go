package oracle

import (
	"fmt"
	"slices"
)

// The reasons for which a result may lack data, as they appear in JSON output.
const (
	Silent       = "gateway_silent"
	Lost         = "data_lost"
	NotCommitted = "not_committed"
	Erased       = "erased"
	Suppressed   = "suppressed"
	NoRight      = "no_right"
)

// Question is the subject of a query. It is comparable.
type Question struct {
	Doctor   bool   // the treating doctor asks; otherwise a querier who may query only the cohort
	Patient  string // empty for a cohort
	Cohort   string // one that [Ward.Split] has made; empty for the whole ward
	From, To int64
}

// Query is a question with the circumstances in which it is asked.
type Query struct {
	Question
	Now    int64
	Silent []string // gateways that do not answer
}

// Part is a time of one patient that a result says it lacks.
type Part struct {
	Patient, Gateway string
	From, To         int64
	Reason           string
}

func (p Part) has(r *Recording) bool {
	return p.Patient == r.Patient && p.From <= r.Epoch && r.Epoch < p.To
}

// Result is what a querier receives.
type Result struct {
	Sums
	Within   *uint64 // the sum of squared deviations from each patient's own mean, if it is released
	Patients int
	Missing  []Part
}

// Content divides the recordings of a question by what a result says about them.
type Content struct {
	Covered    []*Recording
	Suppressed []*Recording // those that only disclosure control keeps out
}

// Check checks that a result equals the sums over all that its question is about, less the parts that it
// names as missing. It also checks that each of these parts has a true reason, and that the result covers
// nothing that it must lack.
func (w *Ward) Check(q Query, got Result) (c Content, err error) {
	for _, p := range got.Missing {
		s := w.stayIn(p.Patient, p.From)
		if s == nil || s.gateway != p.Gateway || p.To > s.to || p.From < q.From || p.To > q.To {
			return c, fmt.Errorf("missing part %+v lies in no stay within the window", p)
		}
		if !slices.Contains(w.reasons(q, p.Patient, s, p.From, w.hasPending(p.Patient)), p.Reason) {
			return c, fmt.Errorf("missing part %+v has a false reason", p)
		}
	}
	for _, r := range w.recordingsOf(q.Question) {
		reasons := w.reasons(q, r.Patient, r.stay, r.Epoch, r.Pending)
		switch i := slices.IndexFunc(got.Missing, func(p Part) bool { return p.has(r) }); {
		case i < 0 && slices.ContainsFunc(reasons, r.mustLack):
			return c, fmt.Errorf("epoch %d of %s is not named as missing, want one of %v", r.Epoch, r.Patient, reasons)
		case i < 0:
			c.Covered = append(c.Covered, r)
		case !slices.Contains(reasons, got.Missing[i].Reason):
			return c, fmt.Errorf("epoch %d of %s is in the missing part %+v, want it covered or one of %v", r.Epoch, r.Patient, got.Missing[i], reasons)
		case len(reasons) == 1 && reasons[0] == Suppressed:
			c.Suppressed = append(c.Suppressed, r)
		}
	}
	return c, compare(got, c.Covered)
}

// reasons returns the true reasons for which a result could lack an epoch of a stay.
func (w *Ward) reasons(q Query, patient string, s *stay, epoch int64, pending bool) (out []string) {
	for reason, holds := range map[string]bool{
		Silent:       slices.Contains(q.Silent, s.gateway),
		Lost:         epoch < s.lostBefore || w.mayLack(s.gateway, epoch),
		NotCommitted: pending,
		Erased:       s.erased,
		Suppressed:   !q.Doctor,
		NoRight:      q.Doctor && !w.mayRead(patient, s, q.Now),
	} {
		if holds {
			out = append(out, reason)
		}
	}
	slices.Sort(out)
	return out
}

// mustLack reports whether a result must lack the recording if a reason applies to it.
func (r *Recording) mustLack(reason string) bool {
	if reason == Lost {
		return r.Epoch < r.stay.lostBefore
	}
	return reason != Suppressed && reason != NotCommitted
}

func (w *Ward) hasPending(patient string) bool {
	return slices.ContainsFunc(w.recordings, func(r *Recording) bool { return r.Pending && r.Patient == patient })
}

func (w *Ward) recordingsOf(q Question) (out []*Recording) {
	for _, r := range w.recordings {
		if q.From <= r.Epoch && r.Epoch < q.To && w.isAbout(q, r) {
			out = append(out, r)
		}
	}
	return out
}

// isAbout reports whether a question is about the patient of a recording at its time.
func (w *Ward) isAbout(q Question, r *Recording) bool {
	switch {
	case q.Patient != "":
		return q.Patient == r.Patient
	case q.Cohort != "":
		return slices.Contains(w.cohorts[q.Cohort], r.Patient)
	}
	return w.isMember(r.Patient, r.Epoch)
}

// Available returns the number of patients of whom a result would have heartbeats without disclosure control.
func (w *Ward) Available(q Query) int {
	return len(sumByPatient(slices.DeleteFunc(w.recordingsOf(q.Question), func(r *Recording) bool {
		return r.Pending || slices.ContainsFunc(w.reasons(q, r.Patient, r.stay, r.Epoch, false), r.mustLack)
	})))
}

// Destroyed returns the number of a question's recordings that are erased or lost.
func (w *Ward) Destroyed(q Question) (n int) {
	for _, r := range w.recordingsOf(q) {
		if r.stay.erased || r.Epoch < r.stay.lostBefore {
			n++
		}
	}
	return n
}

func sumByPatient(recordings []*Recording) map[string]*Sums {
	out := map[string]*Sums{}
	for _, r := range recordings {
		if out[r.Patient] == nil {
			out[r.Patient] = &Sums{}
		}
		out[r.Patient].add(r.Sums)
	}
	return out
}

// compare checks that a result is the sum of some recordings.
func compare(got Result, recordings []*Recording) error {
	var want Sums
	var within uint64
	patients := sumByPatient(recordings)
	for _, s := range patients {
		want.add(*s)
		within += s.S2 - s.S1*s.S1/s.N
	}
	switch {
	case got.Sums != want || got.Patients != len(patients):
		return fmt.Errorf("got %+v of %d patients, want %+v of %d", got.Sums, got.Patients, want, len(patients))
	case got.Within != nil && *got.Within != within:
		return fmt.Errorf("got within-patient squares of %d, want %d", *got.Within, within)
	}
	return nil
}
