package roster

import (
	"cmp"
	"strings"

	"statnet/config"
	"statnet/internal/cli"
)

// Patients is the output of `statnet patient list`.
type Patients struct {
	Schema   string    `json:"schema"` // "statnet.patients.v1"
	Patients []Patient `json:"patients"`
}

// Patient is an admitted patient under the policy in force.
type Patient struct {
	ID             string   `json:"patient"`
	Gateway        string   `json:"gateway"`
	GatewayRemoved bool     `json:"gateway_removed,omitempty"` // from the roster: no gateway answers for the patient
	Cohorts        []string `json:"cohorts"`
	Doctors        []string `json:"doctors"` // the queriers who may name the patient
}

func patientsOf(c *config.Cluster) Patients {
	out := Patients{Schema: "statnet.patients.v1", Patients: []Patient{}}
	for _, id := range patientIDs(c) {
		g, _ := c.GatewayOf(id)
		out.Patients = append(out.Patients, Patient{id, g.ID, g.Removed, append([]string{}, cohortsOf(c, id)...), append([]string{}, doctorsOf(c, id)...)})
	}
	return out
}

func (l Patients) rows() cli.Rows {
	r := cli.Rows{Head: []string{"patient", "gateway", "cohorts", "doctors"}}
	for _, p := range l.Patients {
		r.Add(p.ID, p.Gateway, cmp.Or(strings.Join(p.Cohorts, " "), "-"), cmp.Or(strings.Join(p.Doctors, " "), "-"))
		if p.GatewayRemoved {
			r.Notes = append(r.Notes, p.Gateway+" has left the roster: statnet patient move "+p.ID+" --gateway ID")
		}
	}
	return r
}
