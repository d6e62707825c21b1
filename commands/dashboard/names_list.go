package dashboard

import (
	"maps"
	"net/http"
	"slices"

	"statnet/commands/dashboard/web"
	"statnet/roles/querier/report/names"
)

// namesPage lists the patients whom the user can name.
type namesPage struct {
	web.Frame
	Present []namedPatient
	Former  []namedPatient // those who have an entry
	Faults  []string
	Folder  string
}

type namedPatient struct {
	names.Person
	Patient string
	InTable bool // the details come from names.TableFile
}

// presentPatients returns the pseudonyms that the user may see on the page Ward.
func (d *workspace) presentPatients() (patients []string) {
	cluster := d.roster()
	if d.querier == nil {
		for _, g := range cluster.Gateways {
			patients = append(patients, g.Patients...)
		}
	} else {
		for _, rule := range cluster.Rules(d.querier.ID) {
			patients = append(patients, rule.Patients...)
		}
	}
	slices.SortFunc(patients, web.CompareNatural)
	return slices.Compact(patients)
}

// mayName reports whether the user's pages show a patient: she is present, has an entry, or is in a result of the
// page Today or in the result with the id of.
func (d *workspace) mayName(patient, of string, entered names.Persons) bool {
	if _, ok := entered[patient]; ok || slices.Contains(d.presentPatients(), patient) {
		return true
	}
	if d.querier == nil {
		return false
	}
	results, _ := d.listEntries(0, of) // a result that cannot be read shows no patient
	return slices.ContainsFunc(results, func(e entry) bool { return e.includes(patient) })
}

func (s *server) serveNames(w http.ResponseWriter, _ *http.Request) {
	files, present := s.workspace.readNames(), s.workspace.presentPatients()
	p := namesPage{Frame: s.frame("Names"), Faults: files.Faults(), Folder: files.Dir}
	known := files.All()
	for _, id := range present {
		_, isEntered := files.Entered[id]
		p.Present = append(p.Present, namedPatient{known[id], id, !isEntered && known[id] != names.Person{}})
	}
	for _, id := range slices.SortedFunc(maps.Keys(files.Entered), web.CompareNatural) {
		if !slices.Contains(present, id) {
			p.Former = append(p.Former, namedPatient{Person: known[id], Patient: id})
		}
	}
	s.pages.Render(w, "names", p)
}

// detailsOf returns all but the name, as written.
func detailsOf(p names.Person) string {
	if p.Born != "" {
		p.Born = "born " + p.Born
	}
	return joinDetails(p.Born, p.Place, p.Background())
}
