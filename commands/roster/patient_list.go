package roster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/numbered"
)

// Patients is the output of `statnet patient list`.
type Patients struct {
	Schema   string          `json:"schema"` // "statnet.patients.v1"
	Patients []Patient       `json:"patients"`
	Former   []PastAdmission `json:"former,omitempty"` // the last to expire comes first
}

// PastAdmission is an admission that has ended, and that a doctor may still query by name.
type PastAdmission struct {
	Patient   string         `json:"patient"`
	Admission int            `json:"admission"` // counts from 1
	Doctors   []FormerDoctor `json:"doctors"`
}

// FormerDoctor is a querier with a right to a [PastAdmission].
type FormerDoctor struct {
	ID    string    `json:"doctor"`
	Until time.Time `json:"until"` // ledger time
}

// maxPastNotes is the number of past admissions that the table shows below the admitted patients.
const maxPastNotes = 10

// Patient is an admitted patient under the policy in force.
type Patient struct {
	ID             string   `json:"patient"`
	Gateway        string   `json:"gateway"`
	GatewayRemoved bool     `json:"gateway_removed,omitempty"` // from the roster: no gateway answers for the patient
	Cohorts        []string `json:"cohorts"`
	Doctors        []string `json:"doctors"` // the queriers who may name the patient

	Numbers []numbered.Patch `json:"straps,omitempty"` // that the policy lends her; more than one records nobody
}

func patientsOf(c *config.Cluster, now time.Time) Patients {
	out := Patients{Schema: "statnet.patients.v1", Patients: []Patient{}, Former: pastAdmissions(c, now)}
	for _, id := range patientIDs(c) {
		g, _ := c.GatewayOf(id)
		out.Patients = append(out.Patients, Patient{id, g.ID, g.Removed, append([]string{}, cohortsOf(c, id)...), append([]string{}, doctorsOf(c, id)...), numbered.LentTo(c, id)})
	}
	return out
}

// pastAdmissions lists the rights to former patients that queriers in the roster have at a ledger time.
func pastAdmissions(c *config.Cluster, now time.Time) (out []PastAdmission) {
	for _, id := range c.MemberIDs(config.RoleQuerier) {
		for _, f := range formerRights(c.Rules(id), now) {
			i := slices.IndexFunc(out, func(x PastAdmission) bool { return x.Patient == f.Patient && x.Admission == f.Admission })
			if i < 0 {
				i, out = len(out), append(out, PastAdmission{Patient: f.Patient, Admission: f.Admission})
			}
			out[i].Doctors = append(out[i].Doctors, FormerDoctor{id, f.Until})
		}
	}
	slices.SortStableFunc(out, func(a, b PastAdmission) int { return b.expiry().Compare(a.expiry()) })
	return out
}

// expiry returns the time at which the last right to the admission ends.
func (x PastAdmission) expiry() time.Time {
	return slices.MaxFunc(x.Doctors, func(a, b FormerDoctor) int { return a.Until.Compare(b.Until) }).Until
}

func (x PastAdmission) note() string {
	var rights []string
	for _, d := range x.Doctors {
		rights = append(rights, d.ID+" until "+d.Until.Format(time.RFC3339))
	}
	return fmt.Sprintf("former patient %s, admission %d: %s", x.Patient, x.Admission, strings.Join(rights, ", "))
}

func (p Patient) patchNumbers() string {
	var numbers []string
	for _, n := range p.Numbers {
		numbers = append(numbers, strconv.Itoa(int(n)))
	}
	return cmp.Or(joinNames(numbers), "-")
}

func (l Patients) rows() cli.Rows {
	r := cli.Rows{Head: []string{"patient", "gateway", "cohorts", "doctors"}}
	lends := slices.ContainsFunc(l.Patients, func(p Patient) bool { return len(p.Numbers) > 0 })
	if lends {
		r.Head = append(r.Head, "strap")
	}
	for _, p := range l.Patients {
		cells := []any{p.ID, p.Gateway, cmp.Or(strings.Join(p.Cohorts, " "), "-"), cmp.Or(strings.Join(p.Doctors, " "), "-")}
		if lends {
			cells = append(cells, p.patchNumbers())
		}
		r.Add(cells...)
		if p.GatewayRemoved {
			r.Notes = append(r.Notes, p.Gateway+" has left the roster: statnet patient move "+p.ID+" --gateway ID")
		}
	}
	for _, x := range l.Former[:min(len(l.Former), maxPastNotes)] {
		r.Notes = append(r.Notes, x.note())
	}
	if more := len(l.Former) - maxPastNotes; more > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("and %d more: --output json lists them all", more))
	}
	return r
}
