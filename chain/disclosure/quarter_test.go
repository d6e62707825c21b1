package disclosure

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
)

// hospital simulates a ward of six beds, in which patients record one epoch an hour.
type hospital struct {
	*cluster
	*wearTimes
	r       *rand.Rand
	begin   uint64 // epoch
	beds    []int  // patients by number
	waiting []int
	on      map[int]bool // patches
}

// recordDay has the patients of a day record, now and then without a patch, and commits to it.
func (h *hospital) recordDay() {
	h.T.Helper()
	var all []*record.Sample
	var by []string
	own := map[string][]record.Pseudonym{}
	for hour := range 24 {
		clear(own)
		for _, i := range h.beds {
			if h.r.IntN(12) == 0 {
				h.on[i] = !h.on[i]
			}
			if h.on[i] || h.r.IntN(3) > 0 {
				g := h.Gateways[i/3]
				own[g] = append(own[g], h.patient(i))
				h.worn[i][len(h.worn[i])-24+hour] = true
			}
		}
		for _, g := range h.Gateways {
			if len(own[g]) > 0 && h.State.Proofs() {
				at := h.NowMS/300_000 + uint64(hour)*12
				by, all = append(by, g), append(all, h.SampleOf(g, at, record.SortPseudonyms(own[g])...))
			}
		}
	}
	if h.Cut(oneDay); h.State.Proofs() {
		h.Batch(by, all...)
	}
	h.Cut(1000)
}

const oneDay = 24 * 3600_000

func (h *hospital) patient(i int) record.Pseudonym {
	return record.PseudonymOf(h.Cluster.Name, fmt.Sprintf("p-%04d", i+1))
}

// admit gives a bed to a new patient.
func (h *hospital) admit() {
	bed := h.r.IntN(len(h.beds))
	h.beds[bed], h.waiting = h.waiting[0], append(h.waiting[1:], h.beds[bed])
	var ward []string
	for _, i := range h.beds {
		ward = append(ward, fmt.Sprintf("p-%04d", i+1))
	}
	h.wardOf(ward, patientList(len(h.worn)))
}

// TestQuarter runs the queries of a quarter of a year, while patients come and go and gateways
// fail. Cohort-only queriers are refused at most 2 % of the time, and no combination of their
// results isolates fewer than three patients. Without disclosure control some do. The treating
// doctor sends the same queries, which are never refused and have no patient suppressed.
func TestQuarter(t *testing.T) {
	if testing.Short() {
		t.Skip("audits three months of queries")
	}
	inBothModes(t, "", quarter)
}

func quarter(t *testing.T, proofs bool) {
	days := 90
	if testing.Short() {
		days = 42
	}
	h := &hospital{cluster: newCluster(t, fsmtest.Options{Proofs: proofs, Gateways: 4, Patients: 3}), wearTimes: &wearTimes{worn: make([][]bool, 12)},
		r: rand.New(rand.NewPCG(90, 0)), beds: []int{0, 1, 2, 3, 4, 6}, waiting: []int{5, 7, 8, 9, 10, 11}, on: map[int]bool{}}
	h.Cut(oneDay - h.NowMS%oneDay)
	h.begin = h.NowMS / 300_000
	number := map[record.Pseudonym]int{}
	for i := range h.worn {
		number[h.patient(i)] = i
	}
	h.Worn = func(p record.Pseudonym, e uint64) bool {
		return e >= h.begin && e%12 == 0 && h.worn[number[p]][(e-h.begin)/12]
	}
	var cohortOnly, treating outcomes
	for day := range days {
		for i := range h.worn {
			h.worn[i] = append(h.worn[i], make([]bool, 24)...)
		}
		if h.r.IntN(7) == 0 || day == 0 {
			h.admit()
		}
		h.recordDay()
		queries := []*record.Query{h.want(24, 0, mean())}
		if from := 1 + h.r.IntN(23); h.r.IntN(3) == 0 {
			queries = append(queries, h.want(from, from-1, mean()))
		}
		if day%7 == 6 {
			queries = append(queries, h.want(7*24, 0, mean()))
		}
		if day%14 == 3 {
			queries = append(queries, h.want(24, 0, profile(1<<24-1)))
		}
		for _, want := range queries {
			gateways := slices.DeleteFunc(slices.Clone(h.Gateways), func(string) bool { return h.r.IntN(40) == 0 })
			h.count(&cohortOnly, colleague, want, gateways...)
			h.count(&treating, doctor, want, gateways...)
		}
	}
	isolated, unguarded := len(h.isolatedPatients(cohortOnly.released)), len(h.isolatedPatients(cohortOnly.untrimmed))
	t.Logf("treating doctor: %v", &treating)
	t.Logf("cohort only: %v; %d patients isolated, %d without the rule", &cohortOnly, isolated, unguarded)
	treating.wantWhole(t)
	cohortOnly.wantMostlyAnswered(t)
	if isolated > 0 || unguarded == 0 {
		t.Errorf("%d patients are isolated, %d without the rule; want none and some", isolated, unguarded)
	}
}

// isolatedPatients runs the differencing adversary on a set of sums.
func (h *hospital) isolatedPatients(sums []Sum) []record.Pseudonym {
	var hourly []Sum
	for _, s := range sums {
		out := Sum{}
		for i := range h.worn {
			for _, x := range s[h.patient(i)] {
				out[patient(i)] = append(out[patient(i)], Span{(x.From - h.begin + 11) / 12, (x.To - h.begin + 11) / 12})
			}
		}
		hourly = append(hourly, out)
	}
	return isolatedSets(columns(newWearTimes(h.worn), hourly, knowsNoPatient), len(hourly), k)
}
