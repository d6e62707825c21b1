package querier

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/stat"
)

// adviseGrant returns the command with which an operator can have the policy allow a query. A
// placeholder stands for a name that the querier did not give or that the policy does not know.
func (q *Querier) adviseGrant(ask Request) string {
	if slices.ContainsFunc(ask.Patients, q.isFormerPatient) {
		return askOfficer
	}
	statistics := string(ask.Spec.Statistic)
	if ask.Spec.ECG {
		statistics += "," + config.ECG
	}
	command := fmt.Sprintf("statnet policy grant %s %s --stat %s --signal %s", q.ID, q.subjectFlag(ask), statistics, ask.Spec.Signal)
	if ask.Purpose == "research" && len(ask.Patients) == 0 && ask.Spec.Statistic != stat.Course {
		command += " --purpose research"
	}
	return "ask an operator to run: " + command
}

// subjectFlag returns the flag of `policy grant` that names the cohort or the patients of a query.
func (q *Querier) subjectFlag(ask Request) string {
	if len(ask.Patients) > 0 || ask.Spec.Statistic == stat.Course {
		unknown := func(p string) bool { _, ok := q.Cluster.GatewayOf(p); return !ok }
		if len(ask.Patients) == 0 || slices.ContainsFunc(ask.Patients, unknown) {
			return "--patient PATIENT"
		}
		return "--patient " + strings.Join(ask.Patients, ",")
	}
	if ask.Cohort == "" && len(q.Cluster.Cohorts) > 0 {
		ask.Cohort = q.Cluster.Cohorts[0].ID
	}
	if _, ok := q.Cluster.Cohort(ask.Cohort); !ok {
		return "--cohort COHORT"
	}
	return "--cohort " + ask.Cohort
}

// explainRefusedDraft explains the policy's refusal of a drafted query. If no rule of the querier allows
// the query, the advice also says how to get one.
func (q *Querier) explainRefusedDraft(ask Request, rec *record.Query, refusal error) error {
	ask.Cohort, ask.Purpose = rec.Cohort, rec.Purpose
	if err := q.explainStays(ask, rec, refusal); err != nil {
		return err
	}
	err := q.explainRefusal("plan the query", refusal)
	ask.Purpose = ""
	granted := slices.ContainsFunc(q.rules(), ask.allowedBy) // for some purpose
	if r, ok := refusalOf(refusal); ok && (r.Rule == "P1" || r.Rule == "P2") && !granted {
		if e, ok := errors.AsType[*cli.Error](err); ok {
			ask.Purpose = rec.Purpose
			e.Next += "; or " + q.adviseGrant(ask)
		}
	}
	return err
}

// notAdmittedError returns the usage error for a patient who was never admitted.
func (q *Querier) notAdmittedError(patient string) error {
	e := UsageErrorf("%s: is not admitted", Arg{"patient", patient})
	e.Cause = "the policy in force has no such patient"
	if !config.ValidID(patient) {
		patient = "PATIENT"
	}
	e.Next = fmt.Sprintf("statnet patient list shows who is admitted; for a new patient, ask an operator to run: statnet patient admit %s --gateway GATEWAY --doctor %s", patient, q.ID)
	return e
}
