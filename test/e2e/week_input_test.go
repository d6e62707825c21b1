//go:build e2e && linux

package e2e

import (
	"crypto/sha256"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/ecg/synth"
	"statnet/stat"
	"statnet/store"
	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/trends"
)

const (
	homePatients, patientsPerGateway = 100, 10

	secondUs = 1_000_000
	epochUs  = stat.EpochSeconds * secondUs
)

// writeHome lets a build write the cluster of a care home, and stores the week before to in its gateways.
func writeHome(b *testing.B, build, dir string, patients int, to time.Time) {
	gateways := patients / patientsPerGateway
	initialise := func(args ...string) {
		if _, errs, code := harness.RunAs(b, build, append([]string{"init"}, args...)...); code != 0 {
			b.Fatal(errs)
		}
	}
	draft := filepath.Join(b.TempDir(), "draft")
	initialise(draft, "--gateways", fmt.Sprint(gateways), "--patients", fmt.Sprint(patients), "--issuer=false", "--base-port", fmt.Sprint(harness.FreeBase(b)))
	// The default budget allows five queries about a week in a day.
	ward := strings.NewReplacer("course]", "course, ecg]", "budget: 1000", "budget: 100000").Replace(string(testkit.Read(b, draft, "ward.yaml")))
	ward = strings.ReplaceAll(ward, "proofs: auto", "proofs: manual") // an older build has no flag --proofs
	initialise(dir, "--file", testkit.Write(b, filepath.Join(draft, "ward.yaml"), ward))

	origin := record.Origin("ward.example", testkit.Read(b, dir, "genesis.cbor"))
	for g := range gateways {
		data := filepath.Join(dir, fmt.Sprint("gw-", g+1), "data")
		must.OK(b, os.MkdirAll(data, 0o700))
		s, err := store.Open(filepath.Join(data, "gateway.db"), store.Options{Cluster: origin})
		must.OK(b, err)
		for i := range patientsPerGateway {
			storeWeek(b, s, g*patientsPerGateway+i+1, to.Unix()/stat.EpochSeconds)
		}
		must.OK(b, s.Close())
	}
}

// storeWeek stores the week of patient n that precedes the epoch end.
func storeWeek(b *testing.B, s *store.Store, n int, end int64) {
	const batchEpochs = 36
	r := patient{n: n, random: rand.New(rand.NewPCG(uint64(n), 0)), at: (end - stat.MaxTrend) * epochUs}
	for first := end - stat.MaxTrend; first < end; first += batchEpochs {
		batch, from := store.PatientBatch{}, r.at
		for k := first; k < first+batchEpochs; k++ {
			r.addEpoch(&batch, k)
		}
		batch.Segments, batch.Until = []store.Segment{{From: from, To: r.at}}, r.at
		if first+batchEpochs == end {
			batch.Until += 2 * secondUs // closes the last epoch
		}
		_, err := s.Append(store.Batch{fmt.Sprintf("p-%04d", n): batch})
		must.OK(b, err)
	}
}

// patient generates heartbeats and findings directly, because the analysis of 700 days of ECG takes too long. All have
// a daily rhythm, ectopic beats, short SVT and about 30 artefacts a day. One in five has AF for three hours a day, and
// one in seven has runs of VT.
type patient struct {
	n      int
	random *rand.Rand
	at     int64 // of the last heartbeat, Unix microseconds
}

func (r *patient) addEpoch(batch *store.PatientBatch, k int64) {
	found := &event.Epoch{Number: k, Scope: event.WholeECG}
	rate := float64(58+r.n%20) + 8*math.Sin(2*math.Pi*float64(k)/288) + 6*r.random.Float64()
	rhythm, spread, onset := synth.Sinus, 0.06, k*epochUs+int64(20+r.random.IntN(200))*secondUs
	withStrip := k%144 == 0
	switch ofDay, chance := (k+int64(r.n))%288, r.random.IntN(1000); {
	case r.n%5 == 0 && ofDay < 36:
		rhythm, spread, rate, withStrip = synth.AF, 0.6, rate+35, ofDay == 0
		found.Events = []event.Event{{Kind: event.AtrialFibrillation, From: k * epochUs, To: (k + 1) * epochUs, Rate: int(rate), Continued: ofDay > 0, Continues: ofDay < 35}}
	case chance < 100:
		found.Events = []event.Event{{Kind: event.Artefact, From: onset, To: onset + int64(5+chance/2)*secondUs}}
	case chance < 110:
		found.Events = []event.Event{{Kind: event.SupraventricularTachycardia, From: onset, To: onset + 4*secondUs, Rate: chance + 40}}
	case chance < 113 && r.n%7 == 0:
		found.Events, withStrip = []event.Event{{Kind: event.VentricularTachycardia, From: onset, To: onset + 5*secondUs, Rate: chance + 50}}, true
	}
	for r.at < (k+1)*epochUs {
		switch r.random.IntN(300) {
		case 0:
			found.VentricularBeats = append(found.VentricularBeats, r.at)
		case 1:
			found.SupraventricularBeats = append(found.SupraventricularBeats, r.at)
		}
		rr := int32(60_000 / rate * (1 + spread*(r.random.Float64()-0.5)))
		r.at += int64(rr) * 1000
		batch.Beats = append(batch.Beats, ecg.Beat{At: r.at, RR: rr})
	}
	trace := strip.Trace{Epoch: k, Found: found}
	if withStrip {
		s := trends.ECG(time.UnixMicro(onset-10*secondUs), rhythm, rate, 0)
		for i, v := range s.Microvolts {
			s.Microvolts[i] = v - v%strip.Step
		}
		trace.Strip = strip.Strip{From: s.From.UnixMicro(), RateMilliHz: int64(1000 * s.RateHz), Microvolts: s.Microvolts}.Encode()
		trace.Notes.Strip = sha256.Sum256(trace.Strip)
	}
	batch.Traces = append(batch.Traces, trace)
}
