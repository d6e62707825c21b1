package ward

import (
	"net/http"
	"net/url"
	"path/filepath"
	"testing"

	"statnet/chain/fsm"
	"statnet/roles/querier/report/names"
	"statnet/test/must"
	"statnet/test/testkit"
)

func returnOf(patient string) url.Values {
	return url.Values{"action": {"readmit"}, "patient": {patient}, "room": {"30"}, "gateway": {"gw-2"}, "doctor": {"dr-a"}, "none": {"on"}}
}

func dischargeOf(patient string) url.Values {
	return url.Values{"action": {"discharge"}, "patient": {patient}}
}

func TestAFormerResidentIsAdmittedAgain(t *testing.T) {
	r := openStaffRoom(t, 1)
	r.insert("dpo-1")
	first := admissionTo("12")
	first.Set("ecg", "dr-a")
	r.sign(r.preview(first), "dpo-1")
	discharge := r.preview(dischargeOf("p-0005"))
	mustHave(t, r.visible(discharge), "Keep her pseudonym, p-0005,")
	r.sign(discharge, "dpo-1")
	mustHave(t, r.page("/ward/patients/p-0005"), "Keep her pseudonym, p-0005,")
	for _, path := range []string{"/ward", "/ward/admit", "/ward/readmit?patient=p-0005"} {
		page := r.page(path)
		mustHave(t, page, "Admit again")
		must.Lacks(t, page, "p-0005")
	}

	for typed, want := range map[string]string{
		"p-0050":  "No resident has had the pseudonym p-0050.",
		"12":      "No resident has had the pseudonym 12.",
		"p-0001":  "A present resident has the pseudonym p-0001.",
		"p-0003":  "A present resident has the pseudonym p-0003.", // at the chosen gateway
		"Room 12": "“Room 12” is not a pseudonym.",
		"":        "Her pseudonym is missing.",
	} {
		code, page := r.post("/ward/preview", returnOf(typed))
		must.Equal(t, code, http.StatusUnprocessableEntity)
		mustHave(t, page, want, `name="patient" value="`+typed+`"`, `"patient-how wrong" aria-invalid="true"`)
	}
	_, page := r.post("/ward/preview", admissionOf("p-0005"))
	mustHave(t, page, "The pseudonym p-0005 is taken.")

	overtaken := r.preview(returnOf(" P-0005 "))
	r.sign(r.preview(dischargeOf("p-0002")), "dpo-1")
	r.policies()
	change := r.send(http.MethodPost, overtaken+"/again", nil).Header().Get("Location")
	var stay fsm.Holding
	r.server.ledger.View(func(s *fsm.State) { stay = s.Holdings("p-0005")[0] })
	dates := "from " + stay.From.Local().Format(dateLayout) + " to " + stay.To.Local().Format(dateLayout)
	mustHave(t, r.visible(change), "Admit p-0005 again, to Room 30?", "Her last stay was "+dates, "She gets no strap",
		"She was discharged at "+stay.To.Local().Format("15:04"), ", from gateway "+stay.Gateway+".",
		"dr-a may query all her earlier recordings (1 stay), without ECG.", "dr-a may still query her stay "+dates+", with ECG.")
	r.sign(change, "dpo-1")
	r.policies()
	must.Equal(t, r.server.roster().PatientsAt("gw-2"), []string{"p-0003", "p-0004", "p-0005"})
	must.Equal(t, r.roomOf("p-0005"), "30")
	mustHave(t, r.page("/ward/patients/p-0005"), "She has returned")
	must.Lacks(t, r.page("/ward/patients/p-0001"), "She has returned")
	must.Lacks(t, r.page("/ward"), "was not made")
}

func TestAdmitAgainProposesHerOwnDoctors(t *testing.T) {
	r := openStaffRoom(t, 1, "dr-b")
	r.insert("dpo-1")
	first := admissionTo("12")
	first.Set("doctor", "dr-b")
	first.Set("ecg", "dr-b")
	r.sign(r.preview(first), "dpo-1")
	r.sign(r.preview(dischargeOf("p-0005")), "dpo-1")
	admitAgain := func(patient string) string {
		return r.fill(r.open("/ward/readmit"), "patient", patient, "room", "30", "gateway", "gw-1").page
	}
	page := admitAgain("p-0005")
	mustHave(t, page, "dr-b may query all her earlier recordings (1 stay), with ECG.")
	must.Lacks(t, page, "dr-a may query all")
	mustHave(t, admitAgain("p-0050"), "No resident has had the pseudonym p-0050.")
	mustHave(t, admitAgain("p-0001"), "A present resident has the pseudonym p-0001.")
}

func TestHerOldRoomDoesNotSurviveAReturnThatNamesNone(t *testing.T) {
	r := openStaffRoom(t, 2)
	r.insert("dpo-1", "dpo-2")
	testkit.Write(t, filepath.Join(r.server.node.Config.DataDir, names.TableFile), "patient,name,place\np-0002,,12\n")
	must.Equal(t, r.roomOf("p-0002"), "12")
	discharge := r.preview(dischargeOf("p-0002"))
	r.sign(discharge, "dpo-1")
	r.sign(discharge, "dpo-2")
	withoutRoom := returnOf("p-0002") // as in a proposal of 0.11
	withoutRoom.Del("room")
	change := r.preview(withoutRoom)
	r.sign(change, "dpo-1")
	r.start(t)
	mustHave(t, r.visible(change), "Admit p-0002 again?", "Her last stay was from the ward’s first day to")
	r.sign(change, "dpo-2")
	mustHave(t, r.page("/ward/patients/p-0002"), "Her room is not known here.")
}
