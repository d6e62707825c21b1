// Package oracle computes in the clear what the results of a simulated ward must be. It imports no other
// package of statnet, so that it shares no mistake with the code that it judges.
//
//	Admit, Move, Discharge, Split, Revoke, Record, Erase, LoseDisk ─▶ Ward ─▶ Check, for each result ─▶ Differencing, for all
//
// All times are epochs, and ranges are half open.
package oracle

import (
	"math"
	"slices"
)

const never = math.MaxInt64

// Sums are the number of some RR intervals, their sum and the sum of their squares.
type Sums struct{ N, S1, S2 uint64 }

func (s *Sums) add(o Sums) { s.N, s.S1, s.S2 = s.N+o.N, s.S1+o.S1, s.S2+o.S2 }

// Recording holds the heartbeats of one patient in one epoch.
type Recording struct {
	Patient string
	Epoch   int64
	Sums
	// Pending reports whether the gateway has had no chance to close or commit the epoch, so that a result
	// may lack it. The caller maintains it.
	Pending bool

	stay *stay
}

// admission is a period in which a patient is a member of the ward's cohort.
type admission struct {
	from, to   int64
	rightUntil int64 // the treating doctor may read it before this epoch
}

// stay is a period in which one gateway answers for a patient.
type stay struct {
	admission  *admission
	gateway    string
	from, to   int64
	erased     bool
	lostBefore int64
}

// Ward is the history of a ward. The zero value is an empty ward.
type Ward struct {
	stays      map[string][]*stay  // by patient, oldest first
	cohorts    map[string][]string // see [Ward.Split]
	recordings []*Recording
	unsaved    []Part // the epochs of a gateway that may have died with its card
}

// Admit admits a patient in an epoch. Her first stay reaches back to the beginning of time.
func (w *Ward) Admit(patient, gateway string, epoch int64) {
	next := &stay{admission: &admission{from: epoch, to: never}, gateway: gateway, to: never}
	if w.stays == nil {
		w.stays = map[string][]*stay{}
	}
	if len(w.stays[patient]) > 0 {
		next.from = max(epoch, w.latest(patient).to)
	}
	w.stays[patient] = append(w.stays[patient], next)
}

// Move moves a patient. The epoch of the move stays with her former gateway.
func (w *Ward) Move(patient, gateway string, epoch int64) {
	last := w.latest(patient)
	last.to = epoch + 1
	w.stays[patient] = append(w.stays[patient], &stay{admission: last.admission, gateway: gateway, from: last.to, to: never})
}

// Discharge discharges a patient, and lets the treating doctor read the admission before the epoch
// rightUntil. The epoch of the discharge belongs to her stay, but not to the cohort.
func (w *Ward) Discharge(patient string, epoch, rightUntil int64) {
	last := w.latest(patient)
	last.to, last.admission.to, last.admission.rightUntil = epoch+1, epoch, rightUntil
}

// Split makes a new cohort of some patients, who count as its members for all earlier time.
func (w *Ward) Split(cohort string, patients []string) {
	if w.cohorts == nil {
		w.cohorts = map[string][]string{}
	}
	w.cohorts[cohort] = patients
}

// Revoke ends the treating doctor's right to the past admissions of a patient.
func (w *Ward) Revoke(patient string) {
	for _, s := range w.stays[patient] {
		s.admission.rightUntil = 0
	}
}

func (w *Ward) latest(patient string) *stay { return w.stays[patient][len(w.stays[patient])-1] }

// Admissions returns how often a patient has been admitted.
func (w *Ward) Admissions(patient string) (n int) {
	for i, s := range w.stays[patient] {
		if i == 0 || s.admission != w.stays[patient][i-1].admission {
			n++
		}
	}
	return n
}

// GatewayIn returns the gateway that answers for an epoch of a patient, or "".
func (w *Ward) GatewayIn(patient string, epoch int64) string {
	if s := w.stayIn(patient, epoch); s != nil {
		return s.gateway
	}
	return ""
}

func (w *Ward) stayIn(patient string, epoch int64) *stay {
	for _, s := range w.stays[patient] {
		if s.from <= epoch && epoch < s.to {
			return s
		}
	}
	return nil
}

// Record adds a pending recording of RR intervals in an epoch of one of the patient's stays.
func (w *Ward) Record(patient string, epoch int64, intervals []int32) *Recording {
	r := &Recording{Patient: patient, Epoch: epoch, Pending: true, stay: w.stayIn(patient, epoch)}
	for _, rr := range intervals {
		r.add(Sums{1, uint64(rr), uint64(rr) * uint64(rr)})
	}
	w.recordings = append(w.recordings, r)
	return r
}

// Erase erases a discharged patient, and returns the gateways of her stays.
func (w *Ward) Erase(patient string) (gateways []string) {
	for _, s := range w.stays[patient] {
		s.erased, gateways = true, append(gateways, s.gateway)
	}
	slices.Sort(gateways)
	return slices.Compact(gateways)
}

// LoseDisk destroys what a gateway has recorded before an epoch.
func (w *Ward) LoseDisk(gateway string, epoch int64) {
	for _, stays := range w.stays {
		for _, s := range stays {
			if s.gateway == gateway {
				s.lostBefore = epoch
			}
		}
	}
}

// RestoreCard allows a gateway to have lost some epochs, as long as results say so.
func (w *Ward) RestoreCard(gateway string, from, to int64) {
	w.unsaved = append(w.unsaved, Part{Gateway: gateway, From: from, To: to})
}

func (w *Ward) mayLack(gateway string, epoch int64) bool {
	return slices.ContainsFunc(w.unsaved, func(p Part) bool { return p.Gateway == gateway && p.From <= epoch && epoch < p.To })
}

// MayName reports whether the treating doctor may read one of a patient's stays in the epoch now.
func (w *Ward) MayName(patient string, now int64) bool {
	return slices.ContainsFunc(w.stays[patient], func(s *stay) bool { return w.mayRead(patient, s, now) })
}

// mayRead reports whether the treating doctor may read a stay. She may read all stays of a present patient.
func (w *Ward) mayRead(patient string, s *stay, now int64) bool {
	return w.latest(patient).to == never || now < s.admission.rightUntil
}

func (w *Ward) isMember(patient string, epoch int64) bool {
	return slices.ContainsFunc(w.stays[patient], func(s *stay) bool { return s.admission.from <= epoch && epoch < s.admission.to })
}
