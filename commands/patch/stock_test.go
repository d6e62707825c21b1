package patch

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"statnet/config"
	"statnet/ecg/ble/bluez"
	"statnet/internal/cli"
	"statnet/roles/node/health"
	"statnet/test/must"
	"statnet/test/testkit"
)

const (
	addressOf7   = "c0:00:00:00:00:07"
	otherAddress = "c0:00:00:00:00:09"
)

func TestAssignMakesAStockPatch(t *testing.T) {
	file := gatewayFile(t, "patches: []")
	r := radio{open: playedDaemon{method: bluez.SecureConnections}.open}
	out, err := typePatch(t, r, file, "assign strap-7 c0:00:00:00:00:01")
	must.OK(t, err)
	if !strings.Contains(out, "strap-7 is in the stock of gw-1") || strings.Contains(out, "admit strap-7") {
		t.Errorf("got %q, want a numbered patch and no admission", out)
	}
	must.Contains(t, string(testkit.Read(t, file)), "{id: strap-7, patient: strap-7,")

	for args, want := range map[string]string{
		"assign strap-07 --synthetic": "strap-07 counts as a patient; for a numbered patch: sudo statnet patch remove strap-07, then assign it as strap-7",
		"assign strap7 --synthetic":   "then assign it as strap-7",
		"assign p-0001 --synthetic":   "this entry overrides any patch that the policy lends to p-0001",
		"remove strap-8":              "this gateway has no strap-8",
	} {
		if out, err := typePatch(t, r, file, args); err != nil || !strings.Contains(out, want) {
			t.Errorf("%s: %q, %v, want %q", args, out, err, want)
		}
	}
}

func TestAStockPatchKeepsItsDevice(t *testing.T) {
	var (
		free     = health.PatchState{Patient: "strap-7", Patch: "strap-7", Number: 7, State: "waiting: the policy"}
		worn     = health.PatchState{Patient: "p-1", Patch: "strap-7", Number: 7, State: "connected"}
		withheld = health.PatchState{Patient: "p-1", State: health.NoPatchState, Withheld: "the gateway has not caught up"}
		lacking  = health.PatchState{Patient: "p-1", State: health.NoPatchState, Withheld: "strap 8 is not in this gateway's stock"} // as 0.12 sends it
		patient  = health.PatchState{Patient: "strap-7", Patch: "patch-1", State: "connected"}
	)
	for name, tt := range map[string]struct {
		states           gatewayStates
		patient, address string
		refusal          string // without --reassign
		note             string // with it
	}{
		"a free one for a patient":     {gatewayStates{free}, "p-2", addressOf7, "it is strap-7 of the stock", "strap-7 has left the stock"},
		"a free one for a number":      {gatewayStates{free}, "strap-8", addressOf7, "it is strap-7 of the stock", "strap-8 is in the stock"},
		"a worn one for a patient":     {gatewayStates{worn}, "p-2", addressOf7, "p-1 wears it", "p-1, who wore it, is no longer recorded"},
		"a worn one for its wearer":    {gatewayStates{worn}, "p-1", addressOf7, "p-1 wears it", "strap-7 has left the stock; take"},
		"the same device again":        {gatewayStates{worn}, "strap-7", addressOf7, "", ""},
		"a new device for a free one":  {gatewayStates{free}, "strap-7", otherAddress, "", "take the number off that patch"},
		"a new device for a worn one":  {gatewayStates{worn}, "strap-7", otherAddress, "p-1 wears it", ""},
		"while a loan is withheld":     {gatewayStates{free, withheld}, "strap-7", otherAddress, "a patient may wear it", ""},
		"while the gateway is stopped": {nil, "strap-7", otherAddress, "a patient may wear it", ""},
		"a new number that is lent":    {gatewayStates{free, lacking}, "strap-8", otherAddress, "the policy lends that number to p-1", ""},
		"another new number":           {gatewayStates{free, lacking}, "strap-9", otherAddress, "", "strap-9 is in the stock"},
		"a patient named like a patch": {gatewayStates{patient}, "strap-7", otherAddress, "", "the recording of strap-7 continues"},
		"an entry for the wearer":      {gatewayStates{worn}, "p-1", otherAddress, "", "overrides the loan of strap-7"},
	} {
		stock := []config.Patch{{ID: "patch-1", Patient: "strap-7", Address: addressOf7}}
		a := &assignment{node: &config.Node{Patches: stock}, patient: tt.patient, states: tt.states}
		entry, out := config.Patch{Patient: tt.patient, Address: tt.address}, Assigned{Patient: tt.patient}
		_, err := a.insertEntry(slices.Clone(stock), entry, new(Assigned))
		var refusal string
		if e, ok := errors.AsType[*cli.Error](err); ok && e.Code == cli.Refused {
			refusal = e.What + ": " + e.Cause
		}
		if (err == nil) != (tt.refusal == "") || !strings.Contains(refusal, tt.refusal) {
			t.Errorf("%s: %v, want the refusal %q", name, err, tt.refusal)
		}

		a.reassign = true
		_, err = a.insertEntry(slices.Clone(stock), entry, &out)
		must.OK(t, err)
		a.noteStock(&out)
		if notes := strings.Join(out.rows(cli.Table).Notes, "\n"); !strings.Contains(notes, tt.note) {
			t.Errorf("%s: the notes %q lack %q", name, notes, tt.note)
		}
	}
}

func TestRemoveSaysWhoIsStillRecorded(t *testing.T) {
	must.HasPrefix(t, Removed{Patient: "p-1", after: health.PatchState{Number: 7}}.rows().Notes[0], "p-1 is recorded by strap-7")
	must.HasPrefix(t, Removed{Changed: true, patch: 7, formerWearer: "p-1"}.rows().Notes[0], "p-1 wore strap-7 and is no longer recorded")
}

func TestTestFindsAStockPatchByItsLabel(t *testing.T) {
	s := settings{node: &config.Node{Patches: []config.Patch{{ID: "patch-1", Patient: "strap-7", Address: addressOf7}}}}
	found, err := s.findNodePatch("strap-7")
	must.OK(t, err)
	must.Equal(t, found.Address, addressOf7)
}
