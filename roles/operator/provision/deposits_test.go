package provision

import (
	"path/filepath"
	"testing"

	"statnet/config"
	"statnet/test/must"
)

func TestAGatewaysOptOutReachesItsOwnFile(t *testing.T) {
	ward, err := config.ParseWard("ward.yaml", []byte("version: 1\nname: w.example\nhost: 127.0.0.1\n"+
		"gateways: [{id: gw-1, patients: [p-1], deposits: false}, {id: gw-2, patients: [p-2]}]\n"))
	must.OK(t, err)
	w, err := Write(filepath.Join(t.TempDir(), "ward"), Spec{Ward: ward})
	must.OK(t, err)
	kept, err := config.ReadWard(filepath.Join(w.Dir, WardFile))
	must.OK(t, err)
	for i, want := range []bool{false, true} {
		n, err := config.ReadNode(w.Of(config.RoleGateway)[i].File)
		must.OK(t, err)
		must.Equal(t, n.Deposits.On(), want)
		must.Equal(t, kept.Gateways[i].Deposits.On(), want)
	}
}
