package disclosure

import (
	"testing"

	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestSquaresProtectAFormerPatient lets a doctor keep two of seven patients. Later, only these two and one other record in
// both of two hours. The within-patient squares of both hours, less those of each, are about these three alone.
func TestSquaresProtectAFormerPatient(t *testing.T) {
	for name, treatedAll := range map[string]bool{"control: she never treated the others": false, "she once treated them": true} {
		inBothModes(t, name, func(t *testing.T, proofs bool) {
			c := newCluster(t, fsmtest.Options{Proofs: proofs, Gateways: 7, Patients: 1})
			if treatedAll {
				c.policy(7, patientList(7))
			}
			c.Cut(3600_000)
			c.policy(7, patientList(2))
			c.Cut(30 * 3600_000)
			c.wear([]int{2, 1}, []int{2, 1}, []int{2, 1}, []int{2}, []int{2}, []int{1}, []int{1})
			squares := 0
			for _, hours := range [][2]int{{2, 1}, {1, 0}, {2, 0}} {
				q, err := c.ask(doctor, c.want(hours[0], hours[1], variance()), c.Gateways...)
				must.OK(t, err)
				if q.Outcome.Opened() && len(q.Record.Without) == 0 && releasesSquares(q.Record) {
					squares++
				}
			}
			if squares == 3 {
				t.Error("all three results have squares: less her two patients, their difference is about p-0003 alone")
			}
		})
	}
}
