package roster

import (
	"cmp"
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
)

// A pseudonym is one person: a querier who may name a patient may query all her admissions. The
// ledger cannot tell a return from a pseudonym that is used again, so the commands ask for --again.

// checkNoReturn refuses next if it admits a former patient. otherwise is the remedy if she is not
// the person meant.
func checkNoReturn(s *fsm.State, next *config.Cluster, otherwise string) error {
	admitted := without(patientIDs(next), patientIDs(s.Cluster()))
	former := slices.DeleteFunc(admitted, func(p string) bool { return len(staysOf(s, p)) == 0 })
	if len(former) == 0 {
		return nil
	}
	what := "the pseudonym " + former[0] + " is taken by a former patient (" + describeAdmission(s, lastAdmission(s, former[0])) + ")"
	if len(former) > 1 {
		what = "the pseudonyms " + joinNames(former) + " are taken by former patients"
	}
	return &cli.Error{Code: cli.Usage, What: what, Cause: "a patient's doctors may query all that was ever recorded under her pseudonym",
		Next: otherwise + "; only if the same person returns, add --again"}
}

// returnWarnings names the queriers who gain a patient's earlier admissions under next.
func returnWarnings(s *fsm.State, next *config.Cluster, patient string) []string {
	if len(staysOf(s, patient)) == 0 {
		return nil
	}
	earlier := lastAdmission(s, patient)
	_, isPresent := s.Cluster().GatewayOf(patient)
	if isPresent {
		earlier.Admission--
	}
	if earlier.Admission == 0 {
		return nil
	}
	gainers := without(doctorsOf(next, patient), doctorsOf(s.Cluster(), patient))
	if isPresent && len(gainers) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("! %s was admitted before (%s); %s may query her earlier stays by name",
		patient, describeAdmission(s, earlier), cmp.Or(joinNames(gainers), "no doctor"))}
}

// presenceWarnings says that the patient of an admission is not new, if she is still admitted.
func presenceWarnings(s *fsm.State, next *config.Cluster, patient string) []string {
	if _, isPresent := s.Cluster().GatewayOf(patient); !isPresent {
		return nil
	}
	return []string{fmt.Sprintf("! %s is already admitted, and %s may query all that was recorded of her; another person needs another pseudonym",
		patient, cmp.Or(joinNames(doctorsOf(next, patient)), "no doctor"))}
}

// FormerDoctors returns the doctors who still have a right to a former patient's last admission,
// and those of them whose right includes the ECG. Its errors are those of a [Request] for a return.
func FormerDoctors(s *fsm.State, patient string) (doctors, ecg []string, err error) {
	if len(staysOf(s, patient)) == 0 {
		return nil, nil, ErrNeverAdmitted
	}
	if _, isPresent := s.Cluster().GatewayOf(patient); isPresent {
		return nil, nil, ErrStillAdmitted
	}
	for _, r := range keptRights(s.Cluster(), lastAdmission(s, patient), ledgerTime(s)) {
		if config.IsWatch(r.ID) {
			continue
		}
		if doctors = append(doctors, r.ID); r.ECG {
			ecg = append(ecg, r.ID)
		}
	}
	return doctors, ecg, nil
}
