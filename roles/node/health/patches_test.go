package health

import (
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/test/must"
)

// TestPatchesTable checks that stale heartbeats are flagged, and that the patches of an
// unresponsive gateway do not appear healthy.
func TestPatchesTable(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	battery := 7
	p := &Patches{UnreachableServers: []string{"s2"}}
	state := func(patient, state string, last time.Time) PatchState {
		return PatchState{Patient: patient, Patch: "patch-1", State: state, LastBeat: last}
	}
	worn := state("p-1", "connected", now.Add(-time.Minute))
	yes, no := true, false
	worn.Battery, worn.Encrypted = &battery, &yes
	link := func(s PatchState, encrypted *bool) PatchState {
		s.Encrypted = encrypted
		return s
	}
	p.add(&PatchReport{Gateway: "gw-1", At: now.Add(-time.Hour), Patches: []PatchState{state("p-1", "old", now)}})
	p.add(&PatchReport{Gateway: "gw-1", At: now, Patches: []PatchState{worn, state("p-2", "down: out of range", now.Add(-3*time.Hour)), {Patient: "p-3", State: "no patch"}}})
	p.add(&PatchReport{Gateway: "gw-1", At: now.Add(-time.Minute), Patches: []PatchState{state("p-1", "late", now)}})
	p.add(&PatchReport{Gateway: "gw-2", At: now.Add(-72 * time.Hour), Patches: []PatchState{link(state("p-4", "connected", now.Add(-72*time.Hour)), &yes)}})
	p.add(&PatchReport{Gateway: "gw-5", At: now, Patches: []PatchState{link(state("p-7", "running", now), &yes)}})
	p.add(&PatchReport{Gateway: "gw-6", At: now, Patches: []PatchState{link(state("p-8", "connected", now), &no)}})
	p.markOffline(map[string]bool{"gw-1": false, "gw-5": true})
	rows := p.Rows(cli.Table, now)
	var lines []string
	for _, c := range rows.Cells {
		lines = append(lines, strings.Join(c, " | "))
	}
	want := []string{
		"p-1 | patch-1 | gw-1 | connected | 7 % | 2026-12-22T11:59:00Z | yes",
		"p-2 | patch-1 | gw-1 | down: out of range | - | 2026-12-22T09:00:00Z, silent for 3 h | -",
		"p-3 | - | gw-1 | no patch | - | never | -",
		"p-4 | patch-1 | gw-2 | unknown: nothing heard of gw-2 for 3 days | - | 2026-12-19T12:00:00Z, silent for 3 days | -",
		"p-7 | patch-1 | gw-5 | unknown: gw-5 does not run, or does not reach its server | - | 2026-12-22T12:00:00Z | -",
		"p-8 | patch-1 | gw-6 | connected | - | 2026-12-22T12:00:00Z | no",
	}
	if got := strings.Join(lines, "\n"); got != strings.Join(want, "\n") {
		t.Errorf("table\n%s\nwant\n%s", got, strings.Join(want, "\n"))
	}
	if len(rows.Notes) != 1 || !strings.Contains(rows.Notes[0], "s2 does not answer") {
		t.Errorf("notes %q", rows.Notes)
	}
	p.add(&PatchReport{Gateway: "gw-3", At: now, Patches: []PatchState{state("p-5", OmittedPrefix+"store is damaged", now), state("p-6", "failed: no such file", now)}})
	lost := strings.Join(p.lostPatients(), "\n")
	must.Equal(t, lost, "gw-3: patient p-5: in no answer: store is damaged\ngw-3: patient p-6: failed: no such file")
	p.add(&PatchReport{Gateway: "gw-4", At: now, Patches: []PatchState{{Patient: "p-7", Patch: "patch-7", State: "waiting: the policy"}}})
	if got := strings.Join(p.waitingPatches(Census{}), "\n"); got != "gw-4: patch-7: waiting: the policy" || !strings.Contains(p.Rows(cli.Table, now).Notes[0], "patch remove") {
		t.Errorf("waiting are %q, with the notes %q", got, p.Rows(cli.Table, now).Notes)
	}
	if notes := (&Patches{}).Rows(cli.Table, now).Notes; len(notes) != 1 || !strings.Contains(notes[0], "a rule of the policy names") {
		t.Errorf("notes without a patch %q", notes)
	}
}
