package health

import (
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/node/clock"
	"statnet/test/must"
)

func TestNoPatientOfAGatewayWithAClockConflictIsRecorded(t *testing.T) {
	now := time.Date(2027, 4, 9, 5, 20, 0, 0, time.UTC)
	conflict := clock.Conflict{Gateway: now.Add(-3 * time.Hour), Server: now}
	c := &Cluster{Nodes: []Node{{Path: "gateway/gw-1", Role: "gateway", Health: conflict.Health(), Detail: map[string]string{attachedTo: "s1"}}}}
	roster := Roster{reader: "operator/op-1", isCurrent: true, cluster: &config.Cluster{Operators: []config.Operator{{ID: "op-1"}},
		Gateways: []config.Gateway{{ID: "gw-1", Patients: []string{"p-0001"}}}}}
	for _, reported := range []time.Time{conflict.Gateway, now} { // while the verifiers hold, and afterwards
		state := PatchState{Patient: "p-0001", State: "connected", LastBeat: conflict.Gateway}
		c.Judge(roster, &Patches{Patches: []Patch{{PatchState: state, Gateway: "gw-1", At: reported}}}, now)
		must.Equal(t, c.Patients.NotRecorded()[0].String(), "gw-1: patient p-0001: gw-1 records nothing while its clock differs from its server's")
	}
	must.Equal(t, c.firstRemedy(), ConflictRemedy("gw-1"))
}
