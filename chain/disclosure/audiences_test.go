package disclosure

import (
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// patientsIn returns a sum in which the given patients have the same span.
func patientsIn(x Span, patients ...int) Sum {
	s := Sum{}
	for _, i := range patients {
		s.Add(patient(i), x)
	}
	return s
}

// knowsFirst describes a reader that may query the first n patients by name.
func knowsFirst(n int) func(record.Pseudonym) uint64 {
	return always(8, 0).reader("", 0, n).KnownBefore
}

// TestAudiencesOfAResult checks against whom a result for dr-a about eight patients is audited.
func TestAudiencesOfAResult(t *testing.T) {
	type audience struct {
		AllResults bool // false: only those of the querier
		K, Named   int
	}
	ward := always(8, 0).all()
	reader := func(name string, k, named int) Reader {
		return Reader{Name: name, K: k, Cohorts: [][]record.Pseudonym{ward}, KnownBefore: knowsFirst(named)}
	}
	outsider, querier := audience{true, 3, 0}, audience{false, 3, 0}
	for _, tt := range []struct {
		name               string
		colleague, querier Reader
		want               []audience
	}{
		{"nobody knows a patient", reader("dr-b", 3, 0), reader("dr-a", 3, 0), []audience{outsider, querier}},
		{"the querier has the smaller k", reader("dr-b", 5, 0), reader("dr-a", 3, 0), []audience{outsider, querier}},
		{"the querier has the larger k", reader("dr-b", 3, 0), reader("dr-a", 5, 0), []audience{outsider, {false, 5, 0}}},
		{"2k patients are unknown to a colleague", reader("dr-b", 3, 2), reader("dr-a", 3, 0), []audience{outsider, {true, 3, 2}, querier}},
		{"fewer are unknown to a colleague", reader("dr-b", 3, 3), reader("dr-a", 3, 0), []audience{outsider, querier}},
		{"fewer are unknown to the querier", reader("dr-b", 3, 0), reader("dr-a", 3, 3), []audience{outsider, {false, 3, 3}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := NewHistory()
			var got []audience
			for _, a := range h.Audiences("dr-a", []Reader{tt.colleague, tt.querier}) {
				unknown := Reader{KnownBefore: a.KnownBefore}.countUnknown(ward)
				got = append(got, audience{a.Groups == h.all.Groups, a.K, len(ward) - unknown})
			}
			must.Equal(t, got, tt.want)
		})
	}
}

// TestReadersIncludeColleagues checks that everybody who may query a cohort is a reader of its
// results, and that the querier comes last, with the minimum of the rule that allows the query.
func TestReadersIncludeColleagues(t *testing.T) {
	c := newCluster(t, fsmtest.Options{Gateways: 3, Patients: 2})
	c.policy(6, "p-0001")
	ward := c.Cohort("ward-a")
	readers := readersOf(c.State, colleague, 5, ward)
	must.Equal(t, len(readers), 2)
	must.Equal(t, readers[0].Name, doctor)
	must.Equal(t, readers[0].countUnknown(ward), 5)
	must.Equal(t, readers[1].Name, colleague)
	must.Equal(t, readers[1].K, 5)
}

// TestBlindResultBindsEveryAudience checks that a blind result can be divided neither for its own
// querier nor for others, and cannot be repeated for a reader that knows one of its k patients.
func TestBlindResultBindsEveryAudience(t *testing.T) {
	day := Span{0, 288}
	whole, half := patientsIn(day, 0, 1, 2), patientsIn(Span{0, 144}, 0, 1, 2)
	h := NewHistory()
	h.addBlindResult(doctor, blindResult{covered: whole}, []Span{day})
	for _, seen := range []releases{h.all, h.releasedTo(doctor)} {
		must.Equal(t, Plan(whole, []Audience{seen.audience(3, knowsNoPatient)}), whole)
		must.Equal(t, Plan(half, []Audience{seen.audience(3, knowsNoPatient)}), Sum{})
		must.Equal(t, Plan(whole, []Audience{seen.audience(3, knowsFirst(1))}), Sum{})
	}
}

// TestTentativeSumsLeaveTheHistory checks that a sum added to a clone does not reach the original.
func TestTentativeSumsLeaveTheHistory(t *testing.T) {
	h, want := NewHistory(), NewHistory()
	h.AddResult(doctor, patientsIn(Span{0, 10}, 0, 1, 2, 3, 4, 5), true)
	want.AddResult(doctor, patientsIn(Span{0, 10}, 0, 1, 2, 3, 4, 5), true)
	h.clone(doctor).AddResult(doctor, patientsIn(Span{0, 10}, 0, 1, 2), true)
	must.Equal(t, h, want)
}

// TestCellsAreAuditedTogether checks that each cell of a profile counts as released for the next
// one. Either cell alone is safe, but the earlier total minus both is one patient's data.
func TestCellsAreAuditedTogether(t *testing.T) {
	total := patientsIn(Span{0, 24}, 0, 1, 2, 3)
	total.Add(patient(0), Span{24, 25})
	h := NewHistory()
	h.AddResult(doctor, total, false)
	a := &audit{query: &fsm.Query{Record: new(record.Query), Querier: doctor, Minimum: 3}, history: h, readers: []Reader{{Name: doctor, K: 3, KnownBefore: knowsNoPatient}}}
	first, second := total.within(Span{0, 12}), total.within(Span{12, 24})
	must.Equal(t, a.releasableWhole([]Sum{first, second}), []bool{true, false})
	must.Equal(t, a.releasableWhole([]Sum{second, first}), []bool{true, false})
}

// TestCellsNeedTheMinimumCohort checks the minimum of an individual-level profile, which has no history.
func TestCellsNeedTheMinimumCohort(t *testing.T) {
	a := &audit{query: &fsm.Query{Minimum: 3}}
	cells := []Sum{patientsIn(Span{0, 12}, 0, 1, 2), patientsIn(Span{12, 24}, 0, 1), {}}
	must.Equal(t, a.releasableWhole(cells), []bool{true, false, true})
}

// TestSquaresKeepKUniqueSelections checks both halves of the rule of [Squares], after a result about
// patients 0 to 5: the new result and the earlier one each need k selections of their own.
func TestSquaresKeepKUniqueSelections(t *testing.T) {
	day := Span{0, 288}
	earlier := patientsIn(day, 0, 1, 2, 3, 4, 5)
	shorter := patientsIn(day, 0, 1, 2, 3, 4)
	shorter.Add(patient(5), Span{0, 144})
	for _, tt := range []struct {
		name  string
		next  Sum
		named int
		want  bool
	}{
		{"the same again", earlier, 0, true},
		{"other epochs of one patient", shorter, 0, false},
		{"other epochs of all", earlier.within(Span{0, 144}), 0, true},
		{"both keep three", patientsIn(day, 3, 4, 5, 6, 7, 8), 0, true},
		{"the new one has two", patientsIn(day, 3, 4, 5, 6, 7), 0, false},
		{"the earlier one keeps two", patientsIn(day, 2, 3, 4, 5, 6, 7, 8), 0, false},
		{"one that it keeps is known by name", patientsIn(day, 3, 4, 5, 6, 7, 8), 1, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			a := newAudience(3, knowsFirst(tt.named))
			a.Squares.Add(earlier)
			must.Equal(t, MayReleaseSquares(tt.next, []Audience{a}), tt.want)
		})
	}
}

// TestAuditWithholdsSquares checks that the audit consults the released squares, and withholds the
// squares of a patient who has a gap between recorded epochs.
func TestAuditWithholdsSquares(t *testing.T) {
	const grain = record.WindowGrain
	a := &audit{query: &fsm.Query{Record: new(record.Query), Querier: doctor}, history: NewHistory(), readers: []Reader{{Name: doctor, K: 3, KnownBefore: knowsNoPatient}}}
	all, q := patientsIn(Span{0, 12}, 0, 1, 2, 3), &record.Query{To: 12 * grain}
	must.Equal(t, a.mayReleaseSquares(q, all), true)

	withGap := patientsIn(Span{0, 12}, 1, 2, 3)
	withGap[patient(0)] = []Span{{0, 4}, {8, 12}}
	gap := record.Gap{Patient: patient(0), From: 4 * grain, To: 8 * grain}
	must.Equal(t, a.mayReleaseSquares(&record.Query{To: q.To, Without: []record.Gap{gap}}, withGap), false)

	a.history.AddResult(doctor, all, true)
	must.Equal(t, a.mayReleaseSquares(q, patientsIn(Span{0, 12}, 1, 2, 3)), false)
}

// TestAuditNeedsTheCommitments checks that a verifier whose index is behind neither plans a proven
// query nor records its result, as it would take every patient to have no data.
func TestAuditNeedsTheCommitments(t *testing.T) {
	c := newCluster(t, fsmtest.Options{Proofs: true, Gateways: 3, Patients: 2})
	c.wear([]int{1}, []int{1}, []int{1}, []int{1}, []int{1}, []int{1})
	behind := NewPlanner(fsmtest.New(t, fsmtest.Options{Proofs: true}).Index)
	_, err := behind.Plan(c.State, doctor, c.want(1, 0, mean()), nil)
	must.Is(t, err, ErrBehind)

	_, err = c.ask(doctor, c.want(1, 0, mean()), c.Gateways...)
	must.OK(t, err)
	must.Is(t, behind.Update(c.State), ErrBehind)
}

// TestIndividualLevelProfileKeepsItsMinimum checks that a cell with two patients is not decrypted,
// even for a querier who may query both by name.
func TestIndividualLevelProfileKeepsItsMinimum(t *testing.T) {
	c := newCluster(t, fsmtest.Options{Gateways: 3, Patients: 2})
	c.policy(6, patientList(6))
	c.wear([]int{2, 1}, []int{2, 1}, []int{2}, []int{2}, []int{2}, []int{2})
	id := c.Ask(c.want(2, 0, profile(0b11)))
	q := c.Taken(id, c.Replies(id))
	must.Equal(t, q.Individual, true)
	_, stands, err := c.planner.MayDecrypt(c.State, q, nil)
	must.OK(t, err)
	must.Equal(t, stands, false)
}

// TestSuppressionMustLeaveTheMinimumCohort checks that a plan is refused if it retains too few
// patients, even though it retains most epochs.
func TestSuppressionMustLeaveTheMinimumCohort(t *testing.T) {
	p := &Planned{Left: 90, availableEpochs: 100, availablePatients: 6, retainedPatients: 4}
	must.OK(t, p.checkRemainingData(4))
	r, refused := fsm.AsRefusal(p.checkRemainingData(5))
	must.Equal(t, refused, true)
	must.Equal(t, r.Rule, "P3")
}
