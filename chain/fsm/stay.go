package fsm

import (
	"maps"
	"slices"

	"statnet/chain/record"
)

// The state keeps every stay of every patient, so a gateway answers for the time in which it held a
// patient, wherever she is now:
//
//	POLICY: p at gw-1 ─▶ POLICY: p at gw-2 ─▶ POLICY: p discharged ─▶ POLICY: p at gw-1
//	        admission 1 ──────────────────────────────┘                       admission 2
//
// Stays follow the time at which a change is logged, not the time that a POLICY states. A stay
// keeps the epoch in which it ends, because its gateway has recorded the beginning of that epoch.
// A patient's first stay reaches back to the beginning of time, so that imported history counts.

// Period is a part of the ledger's history.
type Period struct {
	Began   uint64 `cbor:"Began"`   // ledger time in Unix seconds; 0 if it began with cluster.yaml
	Ended   uint64 `cbor:"Ended"`   // likewise; [record.Always] while it lasts
	Leaf    uint64 `cbor:"Leaf"`    // of the record that began it
	EndLeaf uint64 `cbor:"EndLeaf"` // of the record that ended it; [record.Always] while it lasts
}

// Lasts reports whether the period has not ended.
func (p Period) Lasts() bool { return p.EndLeaf == record.Always }

// Stay is a period in which the policy assigned a patient to one gateway.
type Stay struct {
	Period
	Patient   string `cbor:"Patient"`   // id, "p-0001"
	Gateway   string `cbor:"Gateway"`   // path
	Admission int    `cbor:"Admission"` // counts from 1; a move does not change it

	// From and To enclose the epochs, in Unix seconds, for which the gateway commits and answers. They
	// overlap in no two stays of a patient. Before [Stays] only the present gateway answers, for all
	// time, so both are 0 in a stay that ended then.
	From uint64 `cbor:"From"`
	To   uint64 `cbor:"To"`
}

// Span returns the time for which the gateway commits and answers.
func (x Stay) Span() record.Span { return record.Span{From: x.From, To: x.To} }

// endedBeforeUpgrade reports whether the stay ended before the ledger had [Stays].
func (x Stay) endedBeforeUpgrade() bool { return x.To == 0 }

// placement is a patient's entry in the policy.
type placement struct {
	id      string
	gateway string // path
}

func epochStart(at uint64) uint64 { return at / record.WindowGrain * record.WindowGrain }

func epochEnd(at uint64) uint64 { return epochStart(at) + record.WindowGrain }

// newPeriod returns a period that the record being applied begins.
func (d *data) newPeriod() Period {
	p := Period{Leaf: d.Size - 1, Ended: record.Always, EndLeaf: record.Always}
	if p.Leaf != 0 {
		p.Began = d.LedgerMS / 1000
	}
	return p
}

// updateStays ends the stays that cfg no longer has, and begins its new ones. It returns their patients.
func (d *data) updateStays(cfg *settings) (changed []record.Pseudonym) {
	now := d.newPeriod()
	if cfg.has(Stays) && d.StaysFromMS == 0 {
		d.StaysFromMS = d.LedgerMS
	}
	for p, stays := range d.Stays {
		last := &stays[len(stays)-1]
		if !last.Lasts() || cfg.placements[p].gateway == last.Gateway {
			continue
		}
		last.Ended, last.EndLeaf, last.To = now.Began, now.Leaf, 0
		changed = append(changed, p)
		if cfg.has(Stays) {
			last.To = max(last.From, epochEnd(now.Began))
			d.Departed = append(d.Departed, p)
		}
	}
	d.Departed = record.SortPseudonyms(d.Departed)
	for p, at := range cfg.placements {
		next := Stay{Period: now, Patient: at.id, Gateway: at.gateway, Admission: 1, To: record.Always}
		if stays := d.Stays[p]; len(stays) > 0 {
			last := stays[len(stays)-1]
			if last.Lasts() {
				continue
			}
			if next.Admission = last.Admission; last.EndLeaf != now.Leaf {
				next.Admission++
			}
			if cfg.has(Stays) {
				next.From = max(epochStart(now.Began), last.To)
			}
		}
		d.Stays[p], changed = append(d.Stays[p], next), append(changed, p)
	}
	return changed
}

// dateDepartures corrects the end of the stays that ended since the previous CUT. Ledger time stands
// still between CUTs for up to an epoch, so only the next CUT shows in which epoch a change was
// logged. No query or commitment has reached that epoch yet; see [State.checkCommitments].
func (d *data) dateDepartures(previousCut uint64) {
	for _, p := range d.Departed {
		stays := d.Stays[p]
		for i := range stays {
			x := &stays[i]
			if i > 0 {
				x.From = max(x.From, stays[i-1].To)
			}
			if !x.Lasts() && x.EndLeaf > previousCut && !x.endedBeforeUpgrade() {
				x.To = max(x.From, min(epochEnd(d.LedgerMS/1000), epochEnd(x.Ended)+record.WindowGrain))
			}
		}
	}
	d.Departed = nil
}

// StaysOf returns a patient's stays, oldest first.
func (s *State) StaysOf(p record.Pseudonym) []Stay { return slices.Clone(s.d.Stays[p]) }

// indexStays builds the indexes of all stays.
func (s *State) indexStays() {
	s.held, s.moved = map[string][]record.Pseudonym{}, map[record.Pseudonym]bool{}
	for _, p := range record.SortPseudonyms(slices.Collect(maps.Keys(s.d.Stays))) { // in this order each is appended
		s.indexStaysOf(p)
	}
}

// indexStaysOf must follow every beginning and end of a patient's stay.
func (s *State) indexStaysOf(p record.Pseudonym) {
	stays := s.d.Stays[p]
	if !stays[0].Lasts() {
		s.moved[p] = true
	}
	for _, x := range stays {
		if i, found := searchPatients(s.held[x.Gateway], p); !found {
			s.held[x.Gateway] = slices.Insert(s.held[x.Gateway], i, p)
		}
	}
}

// StaysAt returns the stays at a gateway, sorted by pseudonym and time. Its cost does not grow with the
// cluster.
func (s *State) StaysAt(gateway string) (out []Stay) {
	for _, p := range s.held[gateway] {
		for _, x := range s.d.Stays[p] {
			if x.Gateway == gateway {
				out = append(out, x)
			}
		}
	}
	return out
}

// stayAt returns the patient's stay that has the epoch of a Unix time.
func (s *State) stayAt(p record.Pseudonym, at uint64) (Stay, bool) {
	for _, x := range s.d.Stays[p] {
		if x.From <= at && at < x.To {
			return x, true
		}
	}
	return Stay{}, false
}

// PatientID returns the id behind the pseudonym of a present or former patient. A replay knows the
// patients of the policies that it has seen.
func (s *State) PatientID(p record.Pseudonym) (id string, ok bool) {
	if stays := s.d.Stays[p]; len(stays) > 0 {
		return stays[0].Patient, true
	}
	for _, rule := range s.settings.cluster.Policy {
		for _, f := range rule.Former {
			if record.PseudonymOf(s.settings.cluster.Name, f.Patient) == p {
				return f.Patient, true
			}
		}
	}
	return "", false
}
