package roster

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/health"
	"statnet/roles/node/numbered"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func admissionOf(patient string, n numbered.Patch) Request {
	return Request{Action: Admit, Patient: patient, Gateway: "gw-1", Doctors: ids("dr-a"), ECG: ids("dr-a"), Patch: n}
}

func (h *patchHome) preview(r Request) *Change {
	h.t.Helper()
	shown, err := h.desk.Preview(h.t.Context(), r)
	must.OK(h.t, err)
	return shown
}

// stored returns a change as it now stands.
func (h *patchHome) stored(shown *Change) *Change {
	h.t.Helper()
	all, err := h.desk.Changes()
	must.OK(h.t, err)
	return all[slices.IndexFunc(all, func(c *Change) bool { return c.Fingerprint == shown.Fingerprint })]
}

// sign does what a press of the page's button does, and reports whether the ledger has taken the change.
func (h *patchHome) sign(shown *Change, officer string) (isTaken bool, err error) {
	if c := h.stored(shown); c.Stage != Taken {
		err = h.desk.Sign(h.t.Context(), c, fsmtest.Signer("officer/"+officer))
	}
	if c := h.stored(shown); c.Stage == Undecided {
		err = h.desk.Submit(h.t.Context(), c)
	}
	return h.stored(shown).Stage == Taken, err
}

func (h *patchHome) mustSign(shown *Change, officer string, wantInForce bool) {
	h.t.Helper()
	inForce, err := h.sign(shown, officer)
	must.OK(h.t, err)
	must.Equal(h.t, inForce, wantInForce)
}

func TestTheDeskShowsWhatTheCommandDoes(t *testing.T) {
	level.SkipIfQuick(t)
	h := newPatchHome(t, oneOfficer, treating)
	for _, step := range []struct {
		Request
		command  amendment
		returned []numbered.Patch
	}{
		{admissionOf("p-0010", 1), withECG(admitWith("p-0010", "gw-1", 1), "p-0010", ids("dr-a")), nil},
		{Request{Action: ChangePatch, Patient: "p-0010", Patch: 2}, admitWith("p-0010", "gw-1", 2), []numbered.Patch{1}},
		{Request{Action: Move, Patient: "p-0010", Gateway: "gw-2", Patch: 4}, withPatch(movePatient("p-0010", "gw-2"), "p-0010", 4), []numbered.Patch{2}},
		{Request{Action: Discharge, Patient: "p-0010"}, dischargePatient("p-0010", defaultAccess), []numbered.Patch{4}},
	} {
		seq := h.State.Policy().Seq
		byCommand, err := amend(t.Context(), h.desk.ledger, step.command, signing{})
		must.OK(t, err)
		shown := h.preview(step.Request)
		wantLines(t, shown.Lines, without(byCommand.Changes, linesWith("! p-0010 is already admitted", byCommand.Changes))...)
		must.Equal(t, shown.Patient, "p-0010")
		must.Equal(t, shown.Returned, step.returned)
		h.mustSign(shown, "dpo-1", true)
		h.mustSign(shown, "dpo-1", true) // a double click
		must.Equal(t, h.State.Policy().Seq, seq+1)
		must.Equal(t, numbered.WornBy(h.State.Cluster(), "p-0010"), step.Patch)
	}
}

func TestADoctorGetsTheECGOnlyIfItIsTicked(t *testing.T) {
	for name, rules := range map[string][]string{
		"in her only rule": {strings.Replace(treating, "[mean]", "[mean, course, ecg], signals: [rr, hr]", 1)},
		"in a second rule": {strings.Replace(treating, "[mean]", "[mean, course], signals: [rr, hr]", 1), "querier: dr-a, statistics: [course, ecg], signals: [rr, hr], patients: [" + sixPatients + "]"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newPatchHome(t, oneOfficer, rules...)
			for i, ecg := range []string{"dr-a", "", "", "dr-a"} {
				r := admissionOf(fmt.Sprintf("p-001%d", i), numbered.None)
				r.ECG = ids(ecg)
				shown := h.preview(r)
				wantLines(t, linesWith("! dr-a", shown.Lines))
				wantLines(t, linesWith("+ dr-a", shown.Summary.Notes))
				h.mustSign(shown, "dpo-1", true)
				must.Equal(t, readersOf(h.State.Cluster(), r.Patient), []Reader{{ID: "dr-a", ECG: ecg != ""}})
			}
			h.mustRun(admitPatient("p-0010", "gw-1", ids("room-1"), ids("dr-a")))
			must.Equal(t, readersOf(h.State.Cluster(), "p-0010"), []Reader{{ID: "dr-a", ECG: true}})
			rules := h.State.Cluster().Rules("dr-a")
			must.Equal(t, len(rules), 2)
			must.Equal(t, max(len(rules[0].Patients), len(rules[1].Patients)), 10) // so that one query can have all
		})
	}
}

func TestTheTwinOfARuleWithTheECG(t *testing.T) {
	withECG := config.Rule{Querier: "dr-a", Purpose: clinical, Statistics: ids("mean ecg"), Patients: ids("p-1"), Budget: 1000}
	twin := withECG
	twin.Statistics, twin.Patients = ids("mean"), ids("p-1 p-2")
	strict := twin
	strict.Patients, strict.Budget = ids("p-2"), 5
	clusterOf := func(rules ...config.Rule) *config.Cluster {
		return &config.Cluster{Queriers: []config.Querier{{ID: "dr-a"}}, Policy: rules}
	}

	c := clusterOf(withECG, strict, twin)
	joinECGRules(c, "dr-a", "p-2")
	must.Equal(t, c.Policy[0].Patients, ids("p-1")) // it would lift her stricter limits

	must.Equal(t, remainingNames(clusterOf(withECG, twin), clusterOf(twin)), []string{"  dr-a may still query p-1 by another rule"})
	must.Equal(t, remainingNames(clusterOf(withECG, twin), clusterOf(strict)), nil)
}

func TestTwoAdmissionsUnderOnePseudonymAreNoSwap(t *testing.T) {
	level.SkipIfQuick(t)
	h := newPatchHome(t, oneOfficer, treating)
	first, second := h.preview(admissionOf("p-0010", 1)), h.preview(admissionOf("p-0010", 2))
	h.mustSign(first, "dpo-1", true)
	_, err := h.sign(second, "dpo-1")
	wantReport(t, err, cli.Refused, "the policy has changed since this preview")
	_, err = h.desk.Preview(t.Context(), admissionOf("p-0010", 2))
	wantReport(t, err, cli.Usage, "the pseudonym p-0010 is taken")
	must.Equal(t, numbered.WornBy(h.State.Cluster(), "p-0010"), 1)

	h.mustRun(dischargePatient("p-0010", 0))
	_, err = h.desk.Preview(t.Context(), admissionOf("p-0010", 2))
	wantReport(t, err, cli.Usage, "the pseudonym p-0010 is taken")
}

func TestTheDeskChecksAgainWhenItSigns(t *testing.T) {
	h := newPatchHome(t, oneOfficer, treating)
	seq, shown := h.State.Policy().Seq, h.preview(admissionOf("p-0010", 1))
	h.alter = func([]health.Patch) []health.Patch { return nil }
	_, err := h.sign(shown, "dpo-1")
	wantReport(t, err, cli.Unavailable, "gw-1 has reported no patch")

	h.alter = nil
	signedBy(t, h.Ledger, leaves("officer/dpo-1"), "officer/dpo-2", "operator/op-1")
	_, err = h.sign(shown, "dpo-1")
	wantReport(t, err, cli.NotAuthorised, "is revoked")
	must.Equal(t, h.State.Policy().Seq, seq)
}

func TestOfficersSignInTurnAtTheDesk(t *testing.T) {
	level.SkipIfQuick(t)
	h := newPatchHome(t, fsmtest.Options{Approvals: 2}, treating)
	shown := h.preview(admissionOf("p-0010", 1))
	h.mustSign(shown, "dpo-1", false)
	h.mustSign(shown, "dpo-1", false)
	h.Cut(3_600_000)

	h.desk = &Desk{ledger: h.desk.ledger, followed: h.desk.followed, folder: h.desk.folder} // the service has restarted
	must.Equal(t, h.stored(shown).Signed, ids("officer/dpo-1"))
	must.Equal(t, h.preview(admissionOf("p-0010", 1)).Fingerprint, shown.Fingerprint)
	_, err := h.desk.Preview(t.Context(), admissionOf("p-0010", 2))
	wantReport(t, err, cli.Usage, "an officer has signed another change for this resident or strap")
	_, err = h.desk.Preview(t.Context(), admissionOf("p-0011", 1)) // with her patch
	wantReport(t, err, cli.Usage, "an officer has signed another change for this resident or strap")
	other := h.preview(Request{Action: Discharge, Patient: "p-0001"})
	wantLines(t, linesWith("! a change", h.stored(other).Lines), "! a change for p-0010 is signed but not finished: whichever is completed first cancels the other")
	h.mustSign(other, "dpo-1", false)

	h.mustSign(shown, "dpo-2", true)
	h.edit(func(c *config.Cluster) { must.OK(t, numbered.Lend(c, 2, "p-0010")) }) // a later policy changes neither verdict
	must.Equal(t, h.stored(shown).Stage, Taken)
	dropped := h.stored(other)
	must.Equal(t, dropped.Stage, Dropped)
	must.Equal(t, dropped.Patient, "p-0001")
	must.Equal(t, dropped.Action, Discharge)
}

func TestOnlyTheLedgersRefusalReopensASignedChange(t *testing.T) {
	level.SkipIfQuick(t)
	h := newPatchHome(t, oneOfficer, treating)
	shown := h.preview(admissionOf("p-0010", 1))
	for _, tt := range []struct {
		answer error
		want   Stage
	}{
		{&fsm.Refusal{Code: fsm.WrongPhase}, Open},
		{context.DeadlineExceeded, Undecided},
	} {
		h.desk.ledger.submit = func(context.Context, []byte) (uint64, error) {
			must.Equal(t, h.stored(shown).Stage, Undecided)
			return 0, tt.answer
		}
		_, err := h.sign(shown, "dpo-1")
		must.Is(t, err, tt.answer)
		must.Equal(t, h.stored(shown).Stage, tt.want)
	}
}

func TestACopyOfTheLedgerThatIsBehindDecidesNothing(t *testing.T) {
	level.SkipIfQuick(t)
	h := newPatchHome(t, oneOfficer, treating)
	h.mustRun(dischargePatient("p-0001", 0))
	signed, unsigned := h.preview(admissionOf("p-0010", 1)), h.preview(admissionOf("p-0011", 2))
	must.OK(t, h.desk.Sign(t.Context(), signed, fsmtest.Signer("officer/dpo-1")))
	h.desk.followed = living{newPatchHome(t, oneOfficer, treating).Ledger}
	must.Equal(t, h.stored(signed).Stage, Undecided)
	must.Equal(t, h.stored(unsigned).Stage, Open)
	_, err := h.sign(unsigned, "dpo-1") // no page has described it
	wantReport(t, err, cli.Refused, "nothing was changed")
}

func TestADamagedChangeIsReportedAndStopsNoOther(t *testing.T) {
	h := newPatchHome(t, oneOfficer, treating)
	testkit.Write(t, h.desk.fileOf(h.preview(admissionOf("p-0010", 1))), "{")
	h.preview(admissionOf("p-0011", 2))
	all, err := h.desk.Changes()
	must.Contains(t, fmt.Sprint(err), "is not a proposal")
	must.Equal(t, len(all), 1)
}

func TestTheKeysOfAStoredChangeStay(t *testing.T) {
	testkit.StoredKeys(t, "testdata/stored-keys.txt", "json", map[string]reflect.Type{"desk": reflect.TypeFor[deskEntry]()})
	must.Equal(t, []Action{Admit, ChangePatch, Move, Discharge}, []Action{0, 1, 2, 3})
}
