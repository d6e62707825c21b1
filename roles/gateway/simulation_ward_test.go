package gateway

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/ecg"
	"statnet/store"
	"statnet/test/must"
)

// The methods of this file apply each event of a simulated ward both to the cluster and to the oracle.

const (
	epochsPerHour = 12
	epochsPerDay  = 24 * epochsPerHour

	fewestPatients, mostPatients = 8, 12
)

func (s *simulation) now() time.Time { return time.UnixMilli(int64(s.NowMS)) }

func (s *simulation) epoch() int64 { return s.now().Unix() / record.WindowGrain }

// advance sets all clocks and ledger time to some time after the start of an epoch.
func (s *simulation) advance(epoch int64, after time.Duration) {
	s.passUntil(epoch, after)
	s.Cut(0)
}

// passUntil is advance without a CUT.
func (s *simulation) passUntil(epoch int64, after time.Duration) {
	d := endOf(epoch - 1).Add(after).Sub(s.now())
	must.Equal(s.t, d >= 0, true)
	pass(d)
	s.NowMS += uint64(d.Milliseconds())
}

// oneIn returns true with probability 1/n.
func (s *simulation) oneIn(n int) bool { return s.r.IntN(n) == 0 }

func pick[T any](s *simulation, from []T) T { return from[s.r.IntN(len(from))] }

func (s *simulation) present() []string { return slices.Sorted(maps.Keys(s.At)) }

func (s *simulation) gateway(id string) *simGateway {
	return s.gateways[slices.IndexFunc(s.gateways, func(g *simGateway) bool { return g.id == id })]
}

// maybeChange sometimes admits, moves or discharges a patient.
func (s *simulation) maybeChange() {
	switch kind := s.r.IntN(9); {
	case kind == 0:
		s.move(pick(s, s.present()))
	case kind == 1 && len(s.At) < mostPatients:
		s.admit()
	case kind == 2 && len(s.At) > fewestPatients:
		s.discharge(pick(s, s.present()))
	}
}

func (s *simulation) admit() {
	patient, kind := fmt.Sprintf("p-%04d", len(s.At)+len(s.discharged)+1), "admissions"
	if n := len(s.discharged); n > 0 && s.oneIn(3) {
		i := n - 1 - s.r.IntN(min(n, 4))
		patient, kind = s.discharged[i], "readmissions"
		s.discharged = slices.Delete(s.discharged, i, i+1)
	}
	s.At[patient] = pick(s, s.gateways).id
	s.truth.Admit(patient, s.At[patient], s.epoch())
	s.amend(s.now())
	s.counts[kind]++
}

func (s *simulation) move(patient string) {
	for from := s.At[patient]; s.At[patient] == from; {
		s.At[patient] = pick(s, s.gateways).id
	}
	s.truth.Move(patient, s.At[patient], s.epoch())
	s.amend(s.now())
	s.counts["moves"]++
}

// discharge usually lets the doctor read the admission for two more weeks. The officers sign some discharges
// hours after they were proposed.
func (s *simulation) discharge(patient string) {
	var until int64
	if !s.oneIn(5) {
		until = (s.epoch()/epochsPerDay + 15) * epochsPerDay
		s.Former = append(s.Former, config.FormerPatient{Patient: patient, Admission: s.truth.Admissions(patient), Until: endOf(until - 1)})
	}
	delete(s.At, patient)
	s.discharged = append(s.discharged, patient)
	s.truth.Discharge(patient, s.epoch(), until)
	proposed := s.now()
	if hours := int(proposed.Sub(s.amended).Hours()); hours >= 2 && s.oneIn(2) {
		proposed = proposed.Add(-time.Duration(2+s.r.IntN(min(hours, 24)-1)) * time.Hour)
		s.counts["discharges signed late"]++
	}
	s.amend(proposed)
	s.counts["discharges"]++
}

// amend logs a POLICY that was proposed at some time. It lets the doctor name every present patient.
func (s *simulation) amend(proposed time.Time) {
	s.Named = s.present()
	s.Former = slices.DeleteFunc(s.Former, func(f config.FormerPatient) bool { return f.Until.Before(s.now()) })
	body := record.PolicyBody{Seq: s.State.Policy().Seq + 1, Document: []byte(s.Document()), From: uint64(proposed.Unix())}
	s.Must("operator/op-1", s.PolicyOf(body))
	s.Cut(20)
	s.amended = s.now()
}

// erase erases one of the last patients to be discharged, at every gateway of her stays.
func (s *simulation) erase() {
	if len(s.discharged) == 0 || len(s.offline()) > 0 {
		return
	}
	patient := pick(s, s.discharged[max(len(s.discharged)-6, 0):])
	gateways := s.truth.Erase(patient)
	for _, id := range gateways {
		e, err := s.gateway(id).erasePatient(s.t.Context(), patient)
		must.OK(s.t, err)
		must.Equal(s.t, e.Pending, "")
	}
	if s.counts["erasures"]++; len(gateways) > 1 {
		s.counts["erasures at several gateways"]++
	}
}

func (s *simulation) loseDisk(g *simGateway) {
	g.offline = false
	s.newDisk(g)
	s.truth.LoseDisk(g.id, s.epoch())
	s.counts["lost disks"]++
}

func (s *simulation) offline() (ids []string) {
	for _, g := range s.gateways {
		if g.offline {
			ids = append(ids, g.id)
		}
	}
	return ids
}

// record stores an epoch that has ended, of the patients who wore a patch. A gateway to which a patient has
// moved in that epoch records her too, but does not answer for it.
func (s *simulation) record(k int64, wearing []string) {
	batches := map[string]store.Batch{}
	for _, g := range s.gateways {
		batches[g.id] = store.Batch{}
	}
	for _, patient := range wearing {
		id := s.truth.GatewayIn(patient, k)
		if now := s.At[patient]; now != "" && now != id {
			batches[now][patient], _ = s.heartbeats(k)
		}
		if id != "" {
			var intervals []int32
			batches[id][patient], intervals = s.heartbeats(k)
			g := s.gateway(id)
			g.open[patient] = append(g.open[patient], s.truth.Record(patient, k, intervals))
			s.counts["recorded epochs"]++
		}
	}
	for _, g := range s.gateways {
		s.deliver(g, k, batches[g.id])
	}
}

// heartbeats returns a few seconds of heartbeats in an epoch, and their intervals.
func (s *simulation) heartbeats(k int64) (b store.PatientBatch, intervals []int32) {
	from := k*microsPerEpoch + (1+s.r.Int64N(200))*microsPerSecond
	at := from
	for range 3 + s.r.IntN(10) {
		rr := 500 + s.r.Int32N(700)
		at += int64(rr) * 1000
		b.Beats, intervals = append(b.Beats, ecg.Beat{At: at, RR: rr}), append(intervals, rr)
	}
	b.Segments = []store.Segment{{From: from, To: at + 1}}
	return b, intervals
}

// deliver stores a batch with the watermarks that close epoch k. A patient who has left gets none, so her
// gateway must close her stay by itself. Neither does one whose patch has failed.
func (s *simulation) deliver(g *simGateway, k int64, batch store.Batch) {
	for patient, id := range s.At {
		if id == g.id && patient != s.failedPatch {
			b := batch[patient]
			b.Until = (k+1)*microsPerEpoch + microsPerSecond
			batch[patient] = b
		}
	}
	_, err := g.Store.Append(batch)
	must.OK(s.t, err)
	for patient, open := range g.open {
		if patient == s.failedPatch {
			continue
		}
		delete(g.open, patient)
		for _, r := range open {
			if r.Pending = s.State.Proofs(); r.Epoch == k { // an earlier epoch may have missed its SAMPLE
				g.closed = append(g.closed, r)
			}
		}
	}
}

// settle lets the gateways that are online commit all that they can, and learn that a BATCH has accepted it.
func (s *simulation) settle() {
	if !s.State.Proofs() {
		return
	}
	online := slices.DeleteFunc(slices.Clone(s.gateways), func(g *simGateway) bool { return g.offline })
	for _, g := range online {
		s.commit(g)
	}
	s.batch()
	for _, g := range online {
		s.commit(g)
		for _, r := range g.closed {
			r.Pending = false
		}
		g.closed = nil
	}
}
