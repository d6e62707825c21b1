package roster

import (
	"errors"
	"path"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
)

// The refusals of a [Request] for a return.
var (
	ErrNeverAdmitted = errors.New("no patient has had this pseudonym")
	ErrStillAdmitted = errors.New("a present patient has this pseudonym")
)

// Return describes the past of a former patient who is admitted again. Each of [Summary.Readers] may
// query all of it.
type Return struct {
	Admissions []EarlierAdmission // oldest first
}

// EarlierAdmission is the time from an admission to its discharge, with any moves.
type EarlierAdmission struct {
	From, To time.Time // From is zero if the ledger began with the patient
	Gateway  string    // the id of her last one
	Kept     []Reader  // the rights that the discharge has left, if they add to [Summary.Readers]
}

// summariseReturn returns nil for a patient who has had no stay.
func summariseReturn(s *fsm.State, next *config.Cluster, patient string) *Return {
	stays := staysOf(s, patient)
	if len(stays) == 0 {
		return nil
	}
	var all []EarlierAdmission
	for i, stay := range stays {
		if i == 0 || stay.Admission != stays[i-1].Admission {
			a := EarlierAdmission{Kept: keptRights(next, config.FormerPatient{Patient: patient, Admission: stay.Admission}, ledgerTime(s))}
			if stay.Began != 0 {
				a.From = time.Unix(int64(stay.Began), 0)
			}
			all = append(all, a)
		}
		all[len(all)-1].To = time.Unix(int64(stay.Ended), 0)
		all[len(all)-1].Gateway = path.Base(stay.Gateway)
	}
	return &Return{Admissions: all}
}

// keptRights returns [EarlierAdmission.Kept].
func keptRights(c *config.Cluster, admission config.FormerPatient, now time.Time) (out []Reader) {
	present := readersOf(c, admission.Patient)
	lacksECG := func(r config.Rule) bool { return !slices.Contains(r.Statistics, config.ECG) }
	for _, id := range c.MemberIDs(config.RoleQuerier) {
		rights := formerRights(c.Rules(id), now)
		ecgRights := formerRights(slices.DeleteFunc(slices.Clone(c.Rules(id)), lacksECG), now)
		i, hasECG := slices.IndexFunc(rights, admission.SameAdmission), slices.ContainsFunc(ecgRights, admission.SameAdmission)
		isCovered := slices.Contains(present, Reader{ID: id, ECG: true}) || slices.Contains(present, Reader{ID: id, ECG: hasECG})
		if i >= 0 && !isCovered {
			out = append(out, Reader{ID: id, ECG: hasECG, Until: rights[i].Until})
		}
	}
	return out
}
