package disclosure

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

const changingSize = 60

// changingStudy is a study whose files come late and whose patients withdraw. It keeps its own account of
// who is in which result, from which it derives the cells without the planner.
type changingStudy struct {
	*cluster
	random    *rand.Rand
	cohorts   map[string][]int
	fileAt    map[record.Pseudonym]uint64 // the only epoch of each patient's file
	withdrawn []int
	results   [][]int
}

func newChangingStudy(t *testing.T, proofs bool, seed uint64) *changingStudy {
	t.Helper()
	s := &changingStudy{cluster: newCluster(t, fsmtest.Options{Proofs: proofs, Gateways: 4, Patients: changingSize / 4}),
		random: rand.New(rand.NewPCG(seed, 12)), cohorts: map[string][]int{}, fileAt: map[record.Pseudonym]uint64{}}
	for i := 1; i <= changingSize; i++ {
		ids := []string{"all", []string{"women", "men"}[i%2], []string{"younger", "older"}[(i-1)/30]}
		for id, isMember := range map[string]bool{"pilot": i <= 12, "nearly": i < 30, "third": i%3 == 0} {
			if isMember {
				ids = append(ids, id)
			}
		}
		for _, id := range ids {
			s.cohorts[id] = append(s.cohorts[id], i)
		}
	}
	document := "version: 1\ncohorts:\n"
	for _, id := range s.cohortIDs() {
		document += "  - id: " + id + "\n    patients:\n"
		for _, i := range s.cohorts[id] {
			document += fmt.Sprintf("      - p-%04d\n", i)
		}
	}
	const cohorts = "signals: [rr], cohorts: [all, women, men, younger, older, pilot, nearly, third]"
	s.Must("operator/op-1", s.Policy(document+"policy:\n"+
		"  - {querier: dr-a, statistics: [patients], "+cohorts+", min_cohort: 10, purpose: research}\n"+
		"  - {querier: dr-b, statistics: [patients], "+cohorts+", min_cohort: 11, purpose: research}\n"+
		"  - {querier: dr-a, statistics: [mean], "+cohorts+", min_cohort: 3, purpose: clinical}\n"))
	s.Cut(20)
	s.Worn = func(p record.Pseudonym, epoch uint64) bool { return s.fileAt[p] == epoch }
	s.addFiles(changingSize - []int{0, 0, 1, 12}[seed%4])
	return s
}

func (s *changingStudy) cohortIDs() []string { return slices.Sorted(maps.Keys(s.cohorts)) }

// addFiles gives a file to each patient up to last who has none. Later files lie at later epochs.
func (s *changingStudy) addFiles(last int) {
	epoch := s.NowMS/1000/3600*12 - 5*12 + uint64(len(s.fileAt))/4
	var by []string
	var samples []*record.Sample
	for _, g := range s.Gateways {
		added := slices.DeleteFunc(slices.Clone(s.Own(g)), func(p record.Pseudonym) bool { return s.fileAt[p] != 0 || s.numberOf(p) > last })
		for _, p := range added {
			s.fileAt[p] = epoch
		}
		if len(added) > 0 && s.State.Proofs() {
			by, samples = append(by, g), append(samples, s.SampleOf(g, epoch, added...))
		}
	}
	if len(samples) > 0 {
		s.Batch(by, samples...)
		s.Cut(20)
	}
}

// smallestCellWith returns the size of the smallest cell of the results and one more, and whether that one overlaps
// another without repeating any.
func (s *changingStudy) smallestCellWith(next []int) (size int, isNewOverlap bool) {
	sizes := map[uint64]int{}
	for patient := 1; patient <= changingSize; patient++ {
		var cell uint64
		for i, r := range append(slices.Clone(s.results), next) {
			if slices.Contains(r, patient) {
				cell |= 1 << i
			}
		}
		sizes[cell]++
		isNewOverlap = isNewOverlap || cell > 1<<len(s.results)
	}
	delete(sizes, 0)
	isRepeat := slices.ContainsFunc(s.results, func(r []int) bool { return slices.Equal(r, next) })
	return slices.Min(append(slices.Collect(maps.Values(sizes)), changingSize)), isNewOverlap && !isRepeat
}

// query asks as a modified querier can, without a plan, and returns the patients who answer and whether they are released.
func (s *changingStudy) query(by, cohort string, hours int) (patients []int, isReleased bool) {
	var lacks []int
	for _, i := range s.cohorts[cohort] {
		if s.fileAt[s.pseudonymOf(i)] == 0 || slices.Contains(s.withdrawn, i) {
			lacks = append(lacks, i)
		} else {
			patients = append(patients, i)
		}
	}
	want := s.recordOf(studyQuery{by, perPatient(), cohort, hours, 1})
	want.Batch, want.Tally = s.State.LastBatch(), s.State.LastTally()
	res, err := s.Post(by, want)
	must.OK(s.T, err)
	s.Cut(20)
	q := s.Query(res.Query)
	return patients, s.decideList(q, nil, s.repliesWithout(q, lacks...)).Released()
}

func TestEveryCellHasTenPatients(t *testing.T) {
	level.SkipIfQuick(t)
	inBothModes(t, "seeded", func(t *testing.T, proofs bool) {
		overlaps, accepted := 0, 0
		for seed := range uint64(12) {
			s := newChangingStudy(t, proofs, seed)
			for step := range 10 {
				switch s.random.IntN(12) {
				case 0:
					s.withdrawn = append(s.withdrawn, 1+s.random.IntN(changingSize))
				case 1, 2:
					s.addFiles(changingSize)
				}
				reader, hours := s.random.IntN(2), 5
				if proofs {
					hours += s.random.IntN(3)
				}
				k, cohort := 10+reader, s.cohortIDs()[s.random.IntN(len(s.cohorts))]
				patients, isReleased := s.query([]string{doctor, colleague}[reader], cohort, hours)
				size, isOverlap := s.smallestCellWith(patients)
				// A query with the higher k may leave alone a cell that the lower one has allowed.
				if isReleased && size < 10 || !isReleased && size >= k && len(patients) > 0 {
					t.Fatalf("seed %d, step %d: %s is released: %t, and leaves a cell of %d", seed, step, cohort, isReleased, size)
				}
				if isOverlap {
					overlaps++
				}
				if isReleased {
					if s.results = append(s.results, patients); isOverlap {
						accepted++
					}
				}
			}
		}
		t.Logf("%d of %d overlapping queries are accepted", accepted, overlaps)
		must.Equal(t, 5*accepted > overlaps, true)
	})
}
