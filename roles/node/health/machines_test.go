package health

import (
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/must"
	"statnet/wire"
)

func TestRealRecordingsNeedEveryMachinesKeysElsewhere(t *testing.T) {
	lacking := func(path string) *Machines {
		return &Machines{Unprotected: []UnprotectedMachine{{Machine: "b.example", Nodes: []string{path}, Remedy: "statnet backup FILE --config b"}}}
	}
	for name, tt := range map[string]struct {
		machines *Machines
		state    wire.ProtectionState
		want     cli.Code
		says     string
	}{
		"all are held":       {&Machines{}, wire.ProtectionHeld, cli.OK, "nodes are healthy"},
		"a verifier":         {lacking("verifier/v2"), wire.ProtectionHeld, cli.Unavailable, "settings of b.example. Run there: statnet backup FILE --config b"},
		"a querier":          {lacking("querier/dr-a"), wire.ProtectionHeld, cli.OK, "UNPROTECTED"},
		"synthetic patients": {lacking("verifier/v2"), wire.ProtectionNeedless, cli.OK, "UNPROTECTED"},
		"a silent issuer":    {&Machines{Unknown: "it is off"}, wire.ProtectionHeld, cli.Unavailable, "It is unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			c := withGateway(wire.Protection{State: tt.state})
			c.Machines = tt.machines
			must.Equal(t, cli.CodeOf(c.Err()), tt.want)
			must.Contains(t, strings.Join(c.notes(), "\n"), tt.says)
		})
	}
}

// A restore would otherwise undo the choice, and send recordings away or stop their deposits.
func TestAMachinesFileMustHaveThePresentChoiceAboutDeposits(t *testing.T) {
	for _, state := range []wire.ProtectionState{wire.ProtectionHeld, wire.ProtectionOff} {
		for _, optedOut := range [][]string{nil, {"gateway/gw-1"}} {
			c := withGateway(wire.Protection{State: state})
			c.Machines = &Machines{all: []HeldMachine{{UnprotectedMachine{Nodes: []string{"gateway/gw-1"}}, true, optedOut}}}
			c.judgeMachines()
			must.Equal(t, c.MachinesErr() == nil, (state == wire.ProtectionOff) == (optedOut != nil))
		}
	}
}
