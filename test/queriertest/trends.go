package queriertest

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/chain/validate"
	"statnet/crypto/zk"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// Trends is a cluster whose gateways commit to their patients' states and seal them to the querier.
// p-0004 has no recording.
type Trends struct {
	*Cluster
	States       map[record.Pseudonym][]zk.State
	Unresponsive string             // a gateway
	Falsified    []record.Pseudonym // whose states are changed after they were committed to
}

// NewTrends returns a cluster with 15 epochs of each patient, which answers every query.
func NewTrends(t *testing.T, proofs bool) *Trends {
	t.Helper()
	l := fsmtest.New(t, fsmtest.Options{Proofs: proofs})
	l.Keygen()
	l.Must("operator/op-1", l.Policy(TrendPolicy))
	states := map[record.Pseudonym][]zk.State{}
	last := l.LastEpoch()
	for i := 1; i <= 6; i++ {
		if id := fmt.Sprintf("p-%04d", i); i != 4 {
			states[record.PseudonymOf(l.Cluster.Name, id)] = Beating(last-14, 15, i == 3)
		}
	}
	for k := last - 14; k <= last && proofs; k++ {
		var all []*record.Sample
		for _, g := range l.Gateways {
			s := l.SampleOf(g, k, slices.DeleteFunc(l.Own(g), func(p record.Pseudonym) bool { return states[p] == nil })...)
			for i, c := range s.Patients {
				com := states[c.Patient][k-last+15].Commit()
				s.Patients[i].Commitment = com[:]
			}
			all = append(all, s)
		}
		l.Batch(l.Gateways, all...)
	}
	l.Cut(1000)
	return ServeTrends(t, l, states)
}

// ServeTrends returns a cluster that serves l, and answers every query with the given states.
func ServeTrends(t *testing.T, l *fsmtest.Ledger, states map[record.Pseudonym][]zk.State) *Trends {
	m := &Trends{Cluster: New(l), States: states}
	m.OnQuery = func(id record.Hash) { m.Change(func(*fsmtest.Ledger) { m.answer(t, id) }) }
	return m
}

// Beating returns the states of a heart from an epoch on, the one at enrolment before them.
func Beating(first uint64, epochs int, ill bool) []zk.State {
	states, sum := []zk.State{{}}, stat.Totals{}
	for i := range epochs {
		one := stat.Totals{OBS: 300, Analysable: 1}
		for range 350 + i {
			one.Accept(800, 800)
		}
		if ill && i > 9 {
			one.Irregular, one.Pauses = 1, 2
		}
		sum.Add(one)
		states = append(states, trend.StateOf(uint32(first)+uint32(i), sum))
	}
	return states
}

// answer has every gateway but the unresponsive one seal the requested states.
func (m *Trends) answer(t *testing.T, id record.Hash) {
	t.Helper()
	query, answers := m.L.Query(id), map[string]*record.Answer{}
	rec := query.Record
	for _, g := range query.Asked {
		if g == m.Unresponsive {
			continue
		}
		a := m.L.AnswerRecord(id, g)
		a.Parts = slices.DeleteFunc(a.Parts, func(p record.Part) bool { return m.States[p.Patients[0]] == nil })
		for i, p := range a.Parts {
			who := p.Patients[0]
			var in []zk.State
			for j, s := range m.States[who] {
				if before := uint64(s.Epoch) < rec.From/record.WindowGrain; !before && uint64(s.Epoch) < rec.To/record.WindowGrain {
					in = append(in, s)
				} else if before {
					in = m.States[who][j : j+1 : j+1]
				}
			}
			if slices.Contains(m.Falsified, who) {
				in[2].Pauses = in[1].Pauses
				in[2].Rho[0]++
			}
			var c trend.Trend
			for _, s := range in {
				c.Points = append(c.Points, trend.Point{State: s})
			}
			plain, err := validate.TrendFormat(query).Encode(c, int((rec.To-rec.From)/record.WindowGrain), false)
			must.OK(t, err)
			sealed, err := trend.Seal(m.Blobs[rec.QuerierKey], plain, trend.Context{Query: id, Gateway: g, Patient: who})
			must.OK(t, err)
			a.Parts[i].Ciphertext = sha256.Sum256(sealed)
			m.Blobs[a.Parts[i].Ciphertext] = sealed
		}
		answers[g] = a
	}
	list := m.L.RepliesOf(id, answers)
	m.Hold(list)
	m.Settle(id, list)
}

// Keys are proof keys that accept every proof.
type Keys struct {
	Digest  [32]byte
	Checked int
}

func (k *Keys) Manifest() [32]byte { return k.Digest }
func (k *Keys) Insecure() bool     { return true }
func (k *Keys) VerifyBatch(items []zk.Item) ([]int, error) {
	k.Checked += len(items)
	return nil, nil
}
