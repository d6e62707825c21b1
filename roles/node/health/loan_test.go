package health

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/nodestate"
	"statnet/roles/node/numbered"
	"statnet/test/must"
)

const waits = "waiting: the policy does not give its patient to this gateway"

// loans holds the patients to whom a policy lends each patch.
type loans map[numbered.Patch][]string

// lendingRoster returns the current roster of a ward with p-1 and p-2 at gw-1, and nobody at gw-2.
func lendingRoster(reader string, lent loans) Roster {
	c := &config.Cluster{Gateways: []config.Gateway{{ID: "gw-1", Patients: []string{"p-1", "p-2"}}, {ID: "gw-2"}},
		Operators: []config.Operator{{ID: "op-1"}}, Queriers: []config.Querier{{ID: "dr-a"}},
		Policy: []config.Rule{{Querier: "dr-a", Patients: []string{"p-1"}, Cohorts: []string{"strap-99"}}}}
	for n, patients := range lent {
		c.Cohorts = append(c.Cohorts, config.Cohort{ID: n.Label(), Patients: patients})
	}
	return Roster{cluster: c, reader: reader, isCurrent: true}
}

func inStock(n numbered.Patch) Patch {
	return Patch{PatchState{Patient: n.Label(), Patch: n.Label(), Number: n, State: waits}, "gw-1", noon}
}

// lentTo returns the report of a patch that has recorded a patient for an hour.
func lentTo(patient string, n numbered.Patch) Patch {
	return Patch{PatchState{Patient: patient, Patch: n.Label(), Number: n, State: "connected", LentSince: noon.Add(-time.Hour), LastBeat: noon}, "gw-1", noon}
}

func changed(x Patch, change func(*Patch)) Patch {
	change(&x)
	return x
}

var (
	withoutPatch    = Patch{PatchState{Patient: "p-1", State: NoPatchState}, "gw-1", noon}
	ownEntry        = Patch{PatchState{Patient: "p-1", Patch: "patch-1", State: "connected", LastBeat: noon}, "gw-1", noon}
	patch7OfPatient = loans{7: {"p-1"}}
)

func TestAPatientIsRecordedOnlyByThePatchOfThePolicy(t *testing.T) {
	lentAgo := func(lent, beat time.Duration) Patch {
		return changed(lentTo("p-1", 7), func(x *Patch) { x.LentSince, x.LastBeat = noon.Add(-lent), noon.Add(-beat) })
	}
	for name, tt := range map[string]struct {
		lent      loans
		report    []Patch
		condition Condition
		obstacle  Obstacle
		cause     string
	}{
		"confirmed":          {patch7OfPatient, []Patch{lentTo("p-1", 7)}, Recorded, NoObstacle, ""},
		"her own entry wins": {patch7OfPatient, []Patch{ownEntry, inStock(7)}, Recorded, NoObstacle, ""},
		"no patch":           {nil, []Patch{withoutPatch, inStock(7)}, Silent, NoLoan, "no patch"},
		"a new loan":         {patch7OfPatient, []Patch{withoutPatch, inStock(7)}, Silent, Unconfirmed, "the loan of strap-7 is not confirmed"},
		"a swap": {patch7OfPatient, []Patch{lentTo("p-1", 8), inStock(7)}, Unknown, Unconfirmed,
			"the loan of strap-7 is not confirmed; gw-1 still records strap-8 for this patient"},
		"a return": {nil, []Patch{lentTo("p-1", 8)}, Unknown, Unconfirmed,
			"the return of the patch is not confirmed; gw-1 still records strap-8 for this patient"},
		"two wearers": {loans{7: {"p-1", "p-2"}}, []Patch{withoutPatch, inStock(7)}, Silent, InDoubt, "the policy lends strap 7 to more than one patient"},
		"two patches": {loans{7: {"p-1"}, 8: {"p-1"}}, []Patch{lentTo("p-1", 7)}, Unknown, InDoubt,
			"the policy lends this patient strap 7 and strap 8; gw-1 still records strap-7 for this patient"},
		"withheld": {patch7OfPatient, []Patch{changed(withoutPatch, func(x *Patch) { x.Withheld = "it is synthetic" }), inStock(7)}, Silent, Withheld,
			"gw-1 does not record strap-7: it is synthetic"},
		"a patch of another gateway": {patch7OfPatient, []Patch{withoutPatch, changed(inStock(7), func(x *Patch) { x.Gateway = "gw-2" })}, Silent, NotInStock,
			"gw-1 has no strap-7"},
		"withheld for lack of it": {patch7OfPatient, []Patch{changed(withoutPatch, func(x *Patch) { x.Withheld = "it is missing" })}, Silent, NotInStock, "gw-1 has no strap-7"},
		"withheld, and returned": {nil, []Patch{changed(withoutPatch, func(x *Patch) { x.Withheld = "it is missing" })}, Silent, Unconfirmed,
			"the return of the patch is not confirmed"},
		"an old report": {patch7OfPatient, []Patch{changed(lentTo("p-1", 8), func(x *Patch) { x.At = noon.Add(-time.Hour) })}, Unreported, NoObstacle,
			"the last report of gw-1 is 60 min old by this machine's clock"},
		"no beat ever": {patch7OfPatient, []Patch{changed(lentTo("p-1", 7), func(x *Patch) { x.LastBeat = time.Time{} })}, Silent, NoBeatYet,
			"no heartbeat from strap-7 yet (connected)"},
		"a beat of the former patch": {patch7OfPatient, []Patch{lentAgo(time.Minute, time.Minute)}, Silent, NoBeatYet,
			"no heartbeat for 1 min, and none from strap-7 since it was lent or the gateway started (connected)"},
		"the first beat": {patch7OfPatient, []Patch{lentAgo(time.Minute, time.Minute-time.Second)}, Recorded, NoObstacle, ""},
		"a restart during a silence": {patch7OfPatient, []Patch{lentAgo(time.Minute, 3*time.Hour)}, Silent, NoBeatYet,
			"no heartbeat for 3 h, and none from strap-7 since it was lent or the gateway started (connected)"},
		"an ordinary silence": {patch7OfPatient, []Patch{lentAgo(4*time.Hour, 3*time.Hour)}, Silent, NoObstacle, "no heartbeat for 3 h (connected)"},
	} {
		got := lendingRoster("operator/op-1", tt.lent).census(&Patches{Patches: tt.report}, noon).Judged[0]
		if got.Condition != tt.condition || got.Obstacle != tt.obstacle || got.Cause != tt.cause {
			t.Errorf("%s: condition %d, obstacle %d, %q; want %d, %d, %q", name, got.Condition, got.Obstacle, got.Cause, tt.condition, tt.obstacle, tt.cause)
		}
	}
}

func TestADoctorDoesNotMissAPatchThatHerReportOmits(t *testing.T) {
	got := lendingRoster("querier/dr-a", patch7OfPatient).census(&Patches{Patches: []Patch{withoutPatch}}, noon).Judged[0]
	must.Equal(t, got.Obstacle, Unconfirmed)
	must.Equal(t, got.Number, 7)
}

func TestAPatchIsFreeOnlyByPolicyAndReport(t *testing.T) {
	offline := func(x *Patch) { x.State = offlinePrefix + "gw-1 does not run" }
	for name, tt := range map[string]struct {
		lent   loans
		report []Patch
		want   string
	}{
		"free":               {nil, []Patch{inStock(7)}, "gw-1: strap-7 is free"},
		"worn":               {patch7OfPatient, []Patch{lentTo("p-1", 7)}, ""},
		"lent":               {patch7OfPatient, []Patch{inStock(7)}, "gw-1: strap-7: the policy lends it to p-1, but it records nobody"},
		"discharged offline": {nil, []Patch{changed(lentTo("p-9", 7), offline)}, "gw-1: strap-7: gw-1 may still record it for p-9"},
		"lent to the next":   {patch7OfPatient, []Patch{lentTo("p-2", 7)}, "gw-1: strap-7: gw-1 may still record it for p-2"},
		"she has moved":      {patch7OfPatient, []Patch{changed(lentTo("p-1", 7), func(x *Patch) { x.Gateway = "gw-2" })}, "gw-2: strap-7: gw-2 may still record it for p-1"},
		"offline":            {nil, []Patch{changed(inStock(7), offline)}, "gw-1: strap-7: there is no current report of gw-1"},
		"an old report":      {nil, []Patch{changed(inStock(7), func(x *Patch) { x.At = noon.Add(-time.Hour) })}, "gw-1: strap-7: there is no current report of gw-1"},
		"a granted cohort":   {nil, []Patch{inStock(99)}, "gw-1: strap-99: strap-99 is the id of a patient or of a granted cohort"},
		"one number twice": {nil, []Patch{inStock(7), changed(inStock(7), func(x *Patch) { x.Gateway = "gw-2" })},
			"gw-1: strap-7: gw-2 has a patch with the same number|gw-2: strap-7: gw-1 has a patch with the same number"},
	} {
		c := &Cluster{}
		c.Judge(lendingRoster("operator/op-1", tt.lent), &Patches{Patches: tt.report}, noon)
		var got []string
		for _, s := range c.Patients.Free {
			got = append(got, fmt.Sprintf("%s: %s is free", s.Gateway, s.Number))
		}
		for _, s := range c.Patients.Unavailable {
			got = append(got, fmt.Sprintf("%s: %s: %s", s.Gateway, s.Number, s.Cause))
		}
		if strings.Join(got, "|") != tt.want || len(c.Patients.Spare)+len(c.Waiting) > 0 {
			t.Errorf("%s: %q, spare %v, waiting %q; want only %q", name, got, c.Patients.Spare, c.Waiting, tt.want)
		}
	}
	old := lendingRoster("operator/op-1", nil)
	old.isCurrent = false
	must.Equal(t, len(old.census(&Patches{Patches: []Patch{inStock(7)}}, noon).Free), 0)
}

func TestStatusNamesWornAndFreePatches(t *testing.T) {
	p := &Patches{Patches: []Patch{ownEntry, lentTo("p-2", 8), inStock(7), inStock(9)}}
	p.census = lendingRoster("operator/op-1", loans{7: {"p-1"}, 8: {"p-2"}}).census(p, noon)
	exceptions := []string{
		"gw-1: strap-7 is not free: the policy lends it to p-1, but it records nobody",
		"gw-1: patient p-1 has the patch patch-1, which overrides strap-7; to use the latter, on that gateway: sudo statnet patch remove p-1",
	}
	must.Equal(t, p.census.notes(), []string{"At gw-1, p-2 has strap-8, strap-9 is free.", exceptions[0], exceptions[1], "2 of 2 patients are recorded."})

	table := p.Rows(cli.Table, noon)
	must.Equal(t, table.Cells[1][:4], []string{"p-2", "strap-8", "gw-1", "connected"})
	must.Equal(t, table.Cells[2][:4], []string{"-", "strap-7", "gw-1", "not free"})
	must.Equal(t, table.Cells[3], []string{"-", "strap-9", "gw-1", "free", "-", "-", "-"})
	must.Equal(t, table.Notes, exceptions)
	must.Equal(t, p.Rows(cli.CSV, noon).Cells[3], []string{"strap-9", "strap-9", "gw-1", waits, "-", "never", "-"})
}

func TestTheTableOfPatchesExplainsAnUnconfirmedSwap(t *testing.T) {
	p := &Patches{Patches: []Patch{lentTo("p-1", 8), inStock(7)}}
	p.census = lendingRoster("operator/op-1", patch7OfPatient).census(p, noon)
	must.Equal(t, p.Rows(cli.Table, noon).Notes[0], "gw-1: patient p-1 (strap-7): the loan of strap-7 is not confirmed; gw-1 still records strap-8 for this patient")
}

func TestAGatewayWithOnlyFreePatchesIsHealthy(t *testing.T) {
	for _, isCurrent := range []bool{true, false} {
		c := &Cluster{Nodes: []Node{{Path: "gateway/gw-1", Health: nodestate.NotCommittedText}, {Path: "gateway/gw-2", Health: nodestate.NotCommittedText, Remedy: "wait"}}}
		r := lendingRoster("operator/op-1", nil)
		r.isCurrent = isCurrent
		c.Judge(r, &Patches{Patches: []Patch{changed(inStock(7), func(x *Patch) { x.Gateway = "gw-2" })}}, noon)
		must.Equal(t, c.Nodes[0].OK(), false) // it has patients
		must.Equal(t, c.Nodes[1].OK(), isCurrent)
		must.Equal(t, c.Nodes[1].Remedy == "", isCurrent)
	}
}
