package gateway

import (
	"testing"

	"statnet/config"
	"statnet/test/must"
)

// strap returns the entry of a Bluetooth patch whose address ends in a hexadecimal digit.
func strap(id, patient, digit string) config.Patch {
	return config.Patch{ID: id, Patient: patient, Address: "c0:11:22:33:44:0" + digit, AddressType: "random", Profile: "polar-pmd"}
}

func TestARestoreHasTheAssignmentsOfTheLastDeposit(t *testing.T) {
	onCardWard(t, func(w *cardWard, g *simGateway) {
		for _, want := range [][]config.Patch{{strap("patch-1", "p-0001", "a")}, {strap("patch-1", "p-0001", "b"), strap("patch-2", "p-0002", "a")}, {}} {
			g.assigned.set(want)
			w.deposit(g)
			w.loseCard(g)
			got := w.restoreCard(g).Assignments
			must.Equal(w.t, got != nil, true)
			must.Equal(w.t, config.FormatPatches(got.Patches), config.FormatPatches(want))
		}
	})
}
