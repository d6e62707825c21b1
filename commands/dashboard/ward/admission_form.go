package ward

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/commands/dashboard/web"
	"statnet/commands/roster"
	"statnet/config"
	"statnet/roles/node/health"
	"statnet/roles/node/strap"
	"statnet/roles/querier/report/names"
)

// The values of a form's field "action".
const (
	admitForm     = "admit"
	strapForm     = "strap"
	moveForm      = "move"
	dischargeForm = "discharge"
)

var (
	formActions = map[string]roster.Action{admitForm: roster.Admit, strapForm: roster.ChangeStrap, moveForm: roster.Move, dischargeForm: roster.Discharge}
	formTitles  = map[string]string{admitForm: "Admit a resident", strapForm: "Change strap", moveForm: "Move", dischargeForm: "Discharge"}
)

// formPage asks for a change. It never refreshes itself, so nothing that was typed is lost.
type formPage struct {
	web.Frame
	Action   string
	Typed    url.Values
	Whom     string // the resident; "" for an admission
	Present  string // her gateway and strap
	Gateways []string
	Queriers []string
	IsEmpty  bool   // the ward has no resident whose doctors could be proposed
	Pending  []need // admissions that should be finished first
	Wrong    *need
}

// Has reports whether a box or a radio button is ticked.
func (p formPage) Has(field, value string) bool { return slices.Contains(p.Typed[field], value) }

// serveForm returns the handler of a new form.
func (s *Pages) serveForm(action string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		p := s.formOf(action, url.Values{"patient": {r.PathValue("patient")}})
		if action == admitForm {
			s.proposeAdmission(r.Context(), &p)
		}
		if action != admitForm && p.Present == "" {
			s.renderError(w, http.StatusNotFound, "This resident is not admitted", "Ward lists the present residents.")
			return
		}
		if len(p.Gateways) == 1 {
			p.Typed.Set("gateway", p.Gateways[0])
		}
		s.renderer.Render(w, "admission-form", p)
	}
}

// formOf returns a form with the choices of the policy in force.
func (s *Pages) formOf(action string, typed url.Values) formPage {
	c, patient := s.roster(), typed.Get("patient")
	p := formPage{Frame: s.frame("Ward"), Action: action, Typed: typed, Gateways: membersOf(c, config.RoleGateway),
		Queriers: membersOf(c, config.RoleQuerier), IsEmpty: len(residentsOf(c)) == 0}
	p.Title = formTitles[action]
	if action == admitForm {
		return p
	}
	p.Whom = s.nameOf(patient)
	if g, ok := c.GatewayOf(patient); ok {
		p.Present = "Now at gateway " + g.ID
		p.Gateways = slices.DeleteFunc(p.Gateways, func(id string) bool { return id == g.ID })
	}
	if worn := strap.LentTo(c, patient); len(worn) > 0 {
		p.Present += ", with " + joinStraps(worn)
	}
	return p
}

// proposeAdmission fills in a pseudonym and the usual doctors, and names the admissions that are not finished.
func (s *Pages) proposeAdmission(ctx context.Context, p *formPage) {
	census := s.examine(ctx).Patients
	waiting, _ := s.waitingChanges(ctx) // Ward says why they cannot be read
	known := s.residentNames()
	c := s.roster()
	// A name, a patch or a proposal that already has the pseudonym may be meant for another person.
	isTaken := func(id string) bool {
		return s.hadStay(id) || known.Of(id) != names.Person{} ||
			slices.ContainsFunc(census.Spare, func(x health.Patch) bool { return x.Patient == id }) ||
			slices.ContainsFunc(waiting, func(x *roster.Change) bool { return x.Patient == id })
	}
	p.Typed.Set("patient", nextPseudonym(residentsOf(c), isTaken))
	p.Typed["doctor"], p.Typed["ecg"] = usualDoctors(c)
	for _, x := range waiting {
		p.Pending = append(p.Pending, describeWaiting(x, known))
	}
	for _, x := range census.Judged {
		if isUnfinished(x) {
			remains, _ := describeObstacle(x, nameResident(x.ID, known.Of(x.ID)), time.Now())
			p.Pending = append(p.Pending, remains)
		}
	}
}

// hadStay reports whether the ledger has ever assigned a pseudonym to a gateway.
func (s *Pages) hadStay(patient string) (had bool) {
	s.ledger.View(func(state *fsm.State) { had = len(state.Holdings(patient)) > 0 })
	return had
}

// nameOf names a resident for the staff.
func (s *Pages) nameOf(patient string) string {
	known := s.residentNames()
	return nameResident(patient, known.Of(patient))
}

// nextPseudonym returns the first pseudonym above those of the present residents that is not taken.
func nextPseudonym(present []string, isTaken func(id string) bool) string {
	var highest uint64
	for _, id := range present {
		if n, err := strconv.ParseUint(strings.TrimPrefix(id, "p-"), 10, 32); err == nil {
			highest = max(highest, n)
		}
	}
	for n := highest + 1; ; n++ {
		if id := fmt.Sprintf("p-%04d", n); !isTaken(id) {
			return id
		}
	}
}

func residentsOf(c *config.Cluster) (ids []string) {
	for _, g := range c.Gateways {
		ids = append(ids, g.Patients...)
	}
	return ids
}

func membersOf(c *config.Cluster, role string) (ids []string) {
	for _, m := range c.Members() {
		if m.Role == role {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// request reads what was typed, or says what is wrong with it.
func (p formPage) request() (roster.Request, *need) {
	q := roster.Request{Action: formActions[p.Action], Patient: strings.TrimSpace(p.Typed.Get("patient"))}
	if !config.ValidID(q.Patient) {
		return q, &need{"“" + q.Patient + "” cannot be a pseudonym.", "Use small letters, digits and hyphens, such as p-0010. Never use the resident’s name."}
	}
	if p.Action == dischargeForm {
		return q, nil
	}
	if _, isLabel := strap.FromLabel(q.Patient); isLabel && p.Action == admitForm {
		return q, &need{"“" + q.Patient + "” is the label of a strap, and cannot be a pseudonym.", "Use one such as p-0010."}
	}
	if p.Action != strapForm {
		if q.Gateway = p.Typed.Get("gateway"); q.Gateway == "" {
			return q, &need{"No gateway is chosen.", "Choose the gateway near the resident’s room."}
		}
	}
	var wrong *need
	if q.Strap, wrong = p.typedStrap(); wrong != nil || p.Action != admitForm {
		return q, wrong
	}
	q.Doctors, q.ECG = p.Typed["doctor"], p.Typed["ecg"]
	if len(q.Doctors) == 0 && len(p.Queriers) > 0 {
		return q, &need{"No doctor is ticked.", "Tick at least one, or nobody will see this resident’s findings."}
	}
	for _, id := range q.ECG {
		if !slices.Contains(q.Doctors, id) {
			return q, &need{"The ECG is ticked for " + id + ", who is not ticked as a doctor.", "Tick both boxes, or neither."}
		}
	}
	return q, nil
}

// typedStrap reads the strap's number. A field that was forgotten does not mean that the resident gets no strap.
func (p formPage) typedStrap() (strap.Number, *need) {
	text, wantsNone := strings.TrimSpace(p.Typed.Get("strap")), p.Typed.Has("none")
	switch {
	case wantsNone && text == "":
		return strap.None, nil
	case wantsNone:
		return strap.None, &need{"A number is typed, and “No strap for now” is ticked.", "Remove one of them."}
	case text == "":
		return strap.None, &need{"The strap’s number is missing.", "Type the number on the strap in your hand, or tick “No strap for now”."}
	}
	n, err := strap.Parse(text)
	if err != nil {
		return strap.None, &need{"“" + text + "” is not the number of a strap.", "Type the number on the strap in your hand, such as 7."}
	}
	return n, nil
}

// previewChange leads to the change that a form asks for, or shows the form again with the reason for a refusal.
func (s *Pages) previewChange(w http.ResponseWriter, r *http.Request) {
	action := r.PostFormValue("action")
	if _, ok := formActions[action]; !ok {
		s.renderError(w, http.StatusUnprocessableEntity, "There is no such change", "Open Ward, and start again.")
		return
	}
	p := s.formOf(action, r.PostForm)
	q, wrong := p.request()
	if wrong == nil {
		change, err := s.desk.policy.Preview(r.Context(), q)
		if err == nil {
			if q.Action == roster.Admit && ownDoctorCheck(s.roster())(q.Doctors) {
				problem := describeNoOwnDoctor(q.Patient, q.Doctors)
				change.Lines = append(change.Lines, "! "+problem.Title+" "+problem.Text+" To tick one, cancel and start again.")
			}
			s.desk.keep(shownChange{Change: change})
			http.Redirect(w, r, addressOfChange(change), http.StatusSeeOther) //nolint:gosec // the path begins with /ward/changes/, and the rest is a digest
			return
		}
		wrong = explainRefusal(err)
	}
	p.Wrong = wrong
	s.renderer.RenderStatus(w, http.StatusUnprocessableEntity, "admission-form", p)
}
