package fsm_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
)

// TestHoldingsNameEveryGateway follows a patient through a move, the replacement of the gateway, a
// discharge and a readmission, in a fully applied and in a restored state.
func TestHoldingsNameEveryGateway(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	begin := time.UnixMilli(l.State.LedgerTime())
	place := func(first, second string) {
		l.Must("operator/op-1", l.PolicyOf(record.PolicyBody{Seq: l.State.Policy().Seq + 1, From: l.State.Policy().From, // proposed long before
			Document: fmt.Appendf(nil, `version: 1
gateways: [{id: gw-1, server: s1, patients: [p-0002%s]}, {id: gw-2, server: s2, patients: [p-0003, p-0004%s]}]
cohorts: [{id: ward-a, patients: [p-0002, p-0003]}]
policy: [{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 1, purpose: clinical}]
`, first, second)}))
	}
	roster := func(b record.RosterBody) {
		b.Kind = record.RosterMembers
		l.Must("operator/op-1", l.Roster(b))
	}
	newKey := record.Member{Path: "gateway/gw-2", Key: fsmtest.Member("gateway/spare").Key}
	for _, change := range []func(){
		func() { place("", ", p-0001") },
		func() { place("", ", p-0001, p-0010") },
		func() { roster(record.RosterBody{Removed: []string{newKey.Path}, Added: []record.Member{newKey}}) },
		func() { place("", "") },
		func() { place(", p-0001", "") },
		func() { roster(record.RosterBody{Removed: []string{"gateway/gw-3"}}) },
	} {
		l.Cut(3_600_000)
		change()
	}
	hour := func(at time.Time) string {
		if at.IsZero() {
			return ""
		}
		return fmt.Sprint(at.Sub(begin).Round(time.Hour).Hours())
	}
	for _, tt := range []struct {
		patient string
		want    []string
	}{
		{"p-0001", []string{"gw-1 -1 ", "gw-2 1-3 replaced", "gw-2 3-4 ", "gw-1 5- "}},
		{"p-0002", []string{"gw-1 - "}},
		{"p-0005", []string{"gw-3 -6 removed"}},
		{"p-9999", nil},
	} {
		for _, s := range []*fsm.State{l.State, l.Restored()} {
			var got []string
			for _, h := range s.Holdings(tt.patient) {
				got = append(got, fmt.Sprintf("%s %s-%s %s", h.Gateway, hour(h.From), hour(h.To), h.Retired))
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("%s: got %q, want %q", tt.patient, got, tt.want)
			}
		}
	}
}
