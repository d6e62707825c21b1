package roster

import (
	"testing"

	"statnet/config"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/wire"
)

func (h *patchHome) addQuerier(id string) {
	h.t.Helper()
	path := "querier/" + id
	signedBy(h.t, h.Ledger, MemberChange{Add: []string{path + "=" + keyOf(path)}}.body, "operator/op-1")
}

// rulesNaming returns the rules in force by which a querier may query a patient by name.
func (h *patchHome) rulesNaming(querier, patient string) (out []config.Rule) {
	for _, r := range h.State.Cluster().Rules(querier) {
		if includes(r.Patients, []string{patient}) {
			out = append(out, r)
		}
	}
	return out
}

func TestAnAdmissionAtTheDeskGivesEveryWatchOnlyTheTrend(t *testing.T) {
	level.SkipIfQuick(t)
	h := newPatchHome(t, oneOfficer, treating)
	for _, id := range ids("watch watch-east watchman") {
		h.addQuerier(id)
	}
	h.edit(func(c *config.Cluster) {
		wide := grant{Querier: "watch", Patients: ids("p-0001"), Statistics: ids("course mean")}.withDefaults(nil)
		wide.Budget = config.DefaultBudget
		c.Policy = append(c.Policy, wide)
	})
	ticked := admissionOf("p-0011", 2)
	ticked.Doctors = ids("dr-a watch")
	h.mustSign(h.preview(admissionOf("p-0010", 1)), "dpo-1", true)
	h.mustSign(h.preview(ticked), "dpo-1", true)

	for _, id := range ids("watch watch-east") {
		rules := h.rulesNaming(id, "p-0011")
		must.Equal(t, len(rules), 1)
		must.Equal(t, rules[0].Patients, ids("p-0010 p-0011"))
		must.Equal(t, rules[0].Statistics, ids("course"))
		must.Equal(t, rules[0].Budget, 2000)
	}
	must.Equal(t, len(h.rulesNaming("watchman", "p-0011")), 0)
}

func TestEveryCommandThatAdmitsIncludesTheWatch(t *testing.T) {
	level.SkipIfQuick(t)
	joining := asks("gateway/gw-1", func(j *wire.JoinRequest) { j.Patients = ids("p-0010") })
	for name, a := range map[string]amendment{
		"patient admit":                admitPatient("p-0010", "gw-1", nil, ids("dr-a")),
		"patient admit --doctor watch": admitPatient("p-0010", "gw-1", nil, ids("dr-a watch")),
		"roster approve":               placePatients(*joining, ids("dr-a"), false),
	} {
		t.Run(name, func(t *testing.T) {
			h := newPatchHome(t, oneOfficer, treating)
			h.addQuerier("watch")
			wantLines(t, linesWith("! no ", h.mustRun(a).Changes))
			must.Equal(t, IsWatched(h.State.Cluster(), "p-0010"), true)
			rules := h.State.Cluster().Rules("watch")
			must.Equal(t, len(rules), 1)
			must.Equal(t, rules[0].Statistics, ids("course"))
			must.Equal(t, rules[0].Patients, ids("p-0010"))
		})
	}
}

func TestARepeatedAdmissionRestoresAWatchOnlyIfAsked(t *testing.T) {
	level.SkipIfQuick(t)
	h := newPatchHome(t, oneOfficer, treating)
	h.addQuerier("watch")
	lines := h.mustRun(admitPatient("p-0010", "gw-1", nil, nil)).Changes
	wantLines(t, linesWith("! no ", lines), "! no doctor may see p-0010, only watch")
	h.mustRun(revokeRights(grant{Querier: "watch"}))
	h.mustRun(admitPatient("p-0010", "gw-1", nil, ids("dr-a")))
	must.Equal(t, IsWatched(h.State.Cluster(), "p-0010"), false)
	h.mustRun(admitPatient("p-0010", "gw-1", nil, ids("watch")))
	must.Equal(t, IsWatched(h.State.Cluster(), "p-0010"), true)
}

func TestAnAdmissionWarnsIfADoctorsBudgetKeepsTheWatchOut(t *testing.T) {
	h := newPatchHome(t, oneOfficer, treating+", budget: 100")
	h.addQuerier("watch")
	shown := h.preview(admissionOf("p-0010", 1))
	must.Equal(t, shown.IsWatched, false)
	must.Equal(t, len(linesWith("no notice is sent about p-0010, because", shown.Warnings)), 1)
}
