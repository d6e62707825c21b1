package roster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/grants"
	"statnet/stat"
)

// grantDoctors lets the doctors query the patients by name in next, in which the patients have
// already joined their cohorts. The doctors of an empty ward's first patients may also query the
// cohort "all" that begins with them, because no rule could name it earlier. Only the doctors
// in ecg join a rule that has the ECG.
func grantDoctors(s *fsm.State, next *config.Cluster, doctors, patients []string, firstPatients bool, ecg ...string) error {
	now := s.Cluster()
	for _, doctor := range doctors {
		if err := checkQuerier(next, "--doctor", doctor); err != nil {
			return err
		}
		if config.IsWatch(doctor) {
			for _, p := range without(patients, namedPatients(next, doctor)) {
				addToWatch(next, doctor, p)
			}
			continue
		}
		if _, hasAll := next.Cohort(cohortAll); firstPatients && hasAll && len(clinicalRules(next, doctor)) == 0 {
			addFirstRule(next, grant{Querier: doctor, Cohorts: []string{cohortAll}, Patients: patients})
		}
		for _, p := range patients {
			if !slices.Contains(namedPatients(next, doctor), p) {
				addToTreatingRules(now, next, doctor, p)
			}
			keepIndividualLevel(now, next, doctor, p)
			if !slices.Contains(ecg, doctor) && !slices.Contains(patientsWithECG(now.Rules(doctor)), p) {
				withholdECG(next, doctor, p)
			}
		}
	}
	return nil
}

// withholdECG moves a patient from each of a doctor's rules that has the ECG to one that differs only in lacking it. That
// names the other patients too, because a query must fit one rule.
func withholdECG(c *config.Cluster, doctor, patient string) {
	var plain []config.Rule
	for _, r := range clinicalRules(c, doctor) {
		if slices.Contains(r.Statistics, config.ECG) && slices.Contains(r.Patients, patient) {
			own := *r
			own.Cohorts, own.Former = nil, nil
			own.Statistics = without(r.Statistics, []string{config.ECG})
			r.Patients, plain = without(r.Patients, []string{patient}), append(plain, own)
		}
	}
	for _, r := range plain {
		c.Policy = addRule(c.Policy, r, false)
	}
}

// joinECGRules is the reverse of [withholdECG]. It names a patient in each of a doctor's rules that adds only the ECG to her rights.
func joinECGRules(c *config.Cluster, doctor, patient string) {
	for _, r := range clinicalRules(c, doctor) {
		isHerTwin := func(o config.Rule) bool {
			return slices.Contains(o.Patients, patient) && o.Purpose == clinical && sameLimits(o, *r) && sameSet(o.Signals, r.Signals) &&
				sameSet(o.Statistics, without(r.Statistics, []string{config.ECG}))
		}
		hasOtherLimits := func(o config.Rule) bool { return slices.Contains(o.Patients, patient) && !sameLimits(o, *r) }
		addsOnlyECG := slices.ContainsFunc(c.Rules(doctor), isHerTwin) && !slices.ContainsFunc(c.Rules(doctor), hasOtherLimits)
		if addsOnlyECG && len(r.Patients) > 0 && slices.Contains(r.Statistics, config.ECG) {
			r.Patients = union(r.Patients, []string{patient})
		}
	}
}

// addFirstRule adds a rule for a querier who treats nobody. It has only the statistics and signals of her remaining
// rules, such as those about former patients, and never the ECG or the statistic patients. Without such rules it
// has the defaults.
func addFirstRule(c *config.Cluster, g grant) {
	remaining := c.Rules(g.Querier)
	for _, r := range remaining {
		g.Statistics, g.Signals = union(g.Statistics, without(r.Statistics, []string{config.PerPatient})), union(g.Signals, r.Signals)
	}
	if slices.Contains(g.Statistics, config.ECG) {
		g.Statistics = union(without(g.Statistics, []string{config.ECG}), []string{string(stat.Trend)})
	}
	c.Policy = addRule(c.Policy, g.withDefaults(remaining), false)
}

// addToTreatingRules names a patient in the rules by which a doctor treats the patient's cohorts.
// It leaves alone a rule that gives more rights over a few patients, such as their ECG.
func addToTreatingRules(now, next *config.Cluster, doctor, patient string) {
	cohorts, held := cohortsOf(next, patient), heldPatients(now)
	own := clinicalRules(next, doctor)
	if len(own) == 0 {
		addFirstRule(next, grant{Querier: doctor, Patients: []string{patient}})
		return
	}
	namesCohort := func(r *config.Rule) bool {
		return slices.ContainsFunc(cohorts, func(id string) bool {
			h, ok := now.Cohort(id)
			return ok && len(r.Patients) > 0 && includes(r.Patients, without(common(h.Patients, held), []string{patient}))
		})
	}
	chosen := slices.DeleteFunc(slices.Clone(own), func(r *config.Rule) bool { return !namesCohort(r) })
	if len(chosen) == 0 { // the rule with the most patients, else one about the patient's cohorts, else the first
		chosen = append(chosen, slices.MaxFunc(own, func(a, b *config.Rule) int {
			if n := len(a.Patients) - len(b.Patients); n != 0 {
				return n
			}
			return len(common(a.Cohorts, cohorts)) - len(common(b.Cohorts, cohorts))
		}))
	}
	for _, r := range chosen {
		r.Patients = union(r.Patients, []string{patient})
	}
}

// keepIndividualLevel adds a patient to as many further rules of a doctor as are needed for the
// doctor's individual-level queries to remain individual-level. This matters where several rules
// together name a cohort's patients.
func keepIndividualLevel(now, next *config.Cluster, doctor, patient string) {
	for _, id := range cohortsOf(next, patient) {
		h, ok := now.Cohort(id)
		if !ok {
			continue
		}
		before := common(h.Patients, heldPatients(now))
		for _, spec := range grants.CohortQueries() {
			if unnamed, allowed := grants.UnnamedIn(now.Rules(doctor), spec, id, before); !allowed || len(unnamed) > 0 {
				continue
			}
			for _, r := range clinicalRules(next, doctor) {
				unnamed, _ := grants.UnnamedIn(next.Rules(doctor), spec, id, []string{patient})
				if len(unnamed) > 0 && grants.AllowsClinical(*r, spec) && len(common(r.Patients, before)) > 0 {
					r.Patients = union(r.Patients, unnamed)
				}
			}
		}
	}
}

// clinicalRules returns pointers into the policy of c. It omits a rule that has only former patients,
// whose statistics were not meant for anyone else, and one that [isForWholeDays].
func clinicalRules(c *config.Cluster, querier string) (out []*config.Rule) {
	for i, r := range c.Policy {
		takesPatients := len(r.Cohorts)+len(r.Patients) > 0 && !isForWholeDays(r)
		if r.Querier == querier && r.Purpose == clinical && takesPatients {
			out = append(out, &c.Policy[i])
		}
	}
	return out
}

// withoutDoctor returns those of the patients whom no querier but a watch may query by name.
func withoutDoctor(c *config.Cluster, patients []string) []string {
	for _, q := range c.Queriers {
		if !config.IsWatch(q.ID) {
			patients = without(patients, namedPatients(c, q.ID))
		}
	}
	return patients
}

// adviseOnDoctors returns the step that gives a doctor to a gateway's patients, or none if all have one.
func adviseOnDoctors(c *config.Cluster, gateway string, patients []string) []string {
	untreated := withoutDoctor(c, patients)
	if len(untreated) == 0 {
		return nil
	}
	_, id, _ := strings.Cut(gateway, "/")
	return []string{"no doctor may query " + joinNames(untreated) + " by name; to name one: sudo statnet roster approve " + id + " --doctor DOCTOR --officer-key KEY --yes"}
}

// addDoctors gives the doctors of a repeated approval those patients of the gateway who have no doctor. A
// patient who has one may have been admitted since, so the outcome only says how to add another. unchanged
// is the outcome of an approval without doctors.
func (a *admission) addDoctors(ctx context.Context, name string, unchanged *Outcome) (*Outcome, error) {
	id := strings.TrimPrefix(name, config.RoleGateway+"/")
	var others []string
	edit := func(s *fsm.State, c *config.Cluster, _ time.Time) error {
		g, ok := c.Gateway(id)
		if !ok {
			return cli.Usagef("statnet policy grant --help", "--doctor: is for a gateway's patients, and %s is no gateway", name)
		}
		untreated := withoutDoctor(c, g.Patients)
		others = nil
		for _, doctor := range a.doctors {
			for _, p := range without(g.Patients, union(untreated, namedPatients(c, doctor))) {
				others = append(others, fmt.Sprintf("%s has another doctor; to add %s: sudo statnet patient admit %[1]s --gateway %[3]s --doctor %[2]s", p, doctor, id))
			}
		}
		if len(untreated) == 0 {
			return nil
		}
		_, hasAll := c.Cohort(cohortAll)
		firstPatients := hasAll && len(c.Policy) == 0 && includes(untreated, heldPatients(c))
		return grantDoctors(s, c, a.doctors, untreated, firstPatients)
	}
	out, err := amend(ctx, a.ledger, amendment{name: id + "-doctors", edit: edit}, signing{keys: a.officerKeys, yes: a.yes})
	if err != nil {
		return nil, err
	}
	if out.Unchanged {
		out = unchanged
	}
	out.Next = append(out.Next, others...)
	if out.Preview {
		return out, a.showUnsigned(out)
	}
	return out, nil
}
