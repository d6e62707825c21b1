package querier

import (
	"bytes"
	"compress/gzip"
	"flag"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"
	"time"

	"github.com/fxamacker/cbor/v2"

	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
	"statnet/test/testkit"
)

var freeze = flag.Bool("freeze", false, "add the missing receipts to "+frozenFile)

// frozenFile holds receipts with their keys, which every later release must confirm. Their encryption is real,
// and their heartbeats and proofs are synthetic.
const frozenFile = "testdata/receipts.cbor.gz"

// frozenReceipts stores equal blocks once. All sums were encrypted with the same randomness, so most are equal.
type frozenReceipts struct {
	Blocks   [][]byte
	Receipts map[string][]int
}

func readFrozen(t *testing.T) (f frozenReceipts) {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(testkit.Read(t, frozenFile)))
	must.OK(t, err)
	must.OK(t, cbor.NewDecoder(r).Decode(&f))
	return f
}

func (f *frozenReceipts) archive(name string) (data []byte) {
	for _, i := range f.Receipts[name] {
		data = append(data, f.Blocks[i]...)
	}
	return data
}

func (f *frozenReceipts) add(t *testing.T, name string, archive []byte) {
	for block := range slices.Chunk(archive, 512) {
		i := slices.IndexFunc(f.Blocks, func(b []byte) bool { return bytes.Equal(b, block) })
		if i < 0 {
			i, f.Blocks = len(f.Blocks), append(f.Blocks, block)
		}
		f.Receipts[name] = append(f.Receipts[name], i)
	}
	var file bytes.Buffer
	w := gzip.NewWriter(&file)
	must.OK(t, cbor.NewEncoder(w).Encode(f))
	must.OK(t, w.Close())
	must.OK(t, os.WriteFile(frozenFile, file.Bytes(), 0o644))
}

// study is a proven sum over one hour of a ward with six patients, whose receipt is requested with its key.
type study struct {
	spec    stat.Spec
	named   []string
	hasMove bool               // of p-0001, within the hour
	silent  string             // a gateway that does not answer
	amend   func(*stat.Totals) // changes the first patient's heartbeats
}

func studiesToFreeze() map[string]study {
	rr := func(s stat.Statistic) stat.Spec { return stat.Spec{Statistic: s, Signal: stat.RR} }
	all := map[string]study{
		"moved":         {spec: rr(stat.Summary), hasMove: true},
		"partial":       {spec: rr(stat.Variance), silent: "gateway/gw-3"},
		"named":         {spec: rr(stat.StdDev), named: []string{"p-0003", "p-0001"}},
		"named profile": {spec: rr(stat.Profile), named: []string{"p-0001"}},
		"patients":      {spec: rr(stat.Patients)},

		// Since protocol version 8, these statistics also have the sums of all intervals.
		"variance, all intervals": {spec: rr(stat.Variance)},
		"stddev, all intervals":   {spec: rr(stat.StdDev)},
		"course, all intervals":   {spec: rr(stat.Trend)},
	}
	for _, s := range stat.Statistics() {
		spec := rr(s)
		if s == stat.Quantile {
			spec.QuantilePPM = 900_000
		}
		all[string(s)] = study{spec: spec}
		if spec.Signal = stat.HR; spec.Validate() == nil {
			all[string(s)+" of hr"] = study{spec: spec}
		}
	}
	return all
}

func (s study) run(t *testing.T) *Result {
	t.Helper()
	cryptotest.SetGlobalRandom(t, 1)
	l := fsmtest.New(t, fsmtest.Options{Proofs: true})
	w := &provenCluster{world: fsmtest.NewReal(l)}
	ward := queriertest.TreatAll(l)
	hour := time.UnixMilli(int64(l.NowMS)).Truncate(time.Hour)
	ward.Cut(15 * 60_000)
	w.commit(l.LastEpoch())
	if s.hasMove {
		ward.Place("p-0001", "gw-2")
	}
	granted := config.Statistics()
	if s.spec.Statistic == stat.Patients {
		granted = append(granted, config.PerPatient)
	}
	grantAll := strings.NewReplacer("mean, variance, series, course", strings.Join(granted, ", "), "[rr]", "[rr, hr]")
	l.Must("operator/op-1", l.Policy(grantAll.Replace(ward.Document())))
	ward.Cut(60 * 60_000)
	w.commit(uint64(hour.Add(55*time.Minute).Unix()) / record.WindowGrain)
	var q *Querier
	w.fakeCluster, q = fakeClusterOf(t, l)
	w.Blobs, q.Proofs = w.world.Blobs, acceptingKeys
	w.OnQuery = func(id record.Hash) { w.Change(func(*fsmtest.Ledger) { s.play(t, w, id) }) }
	a, err := q.Run(t.Context(), Request{Spec: s.spec, Patients: s.named, From: hour, To: hour.Add(time.Hour), Timeout: time.Minute, WithBlobs: true, WithKey: true})
	must.OK(t, err)
	return a
}

func (s study) play(t *testing.T, w *provenCluster, id record.Hash) {
	rec := w.world.Query(id).Record
	to, err := w.world.HE.ParseQuerierBlob(1, w.Blobs[rec.QuerierKey])
	must.OK(t, err)
	mean := int32(560)
	w.world.Play(id, to, func(gateway string) []uint16 {
		if gateway == s.silent {
			return nil
		}
		var slots []stat.Totals
		for range w.world.AnswerRecord(id, gateway).AllPatients() {
			slots = append(slots, variedEpoch(mean))
			mean += 117
		}
		if s.amend != nil && gateway == gw1 {
			s.amend(&slots[0])
		}
		values, err := stat.EncodeProfile(slots, []stat.CellSums{stat.SumCell(slots)}, StoredQuery{Record: rec}.Spec().Selection())
		must.OK(t, err)
		return values[:]
	})
	w.Hold(w.Blobs[w.world.Query(id).LatestTally().List])
}

// variedEpoch returns five minutes with a pause, rejected beats, and small and large differences.
func variedEpoch(mean int32) stat.Totals {
	one, previous := stat.Totals{OBS: 300, REJ: 7, Pauses: 1}, int32(0)
	for k := range 280_000 / mean {
		rr := mean + []int32{-31, 2, 60, 19, -44}[k%5]
		one.Accept(rr, previous)
		previous = rr
	}
	one.CountRhythm()
	return queriertest.WithEctopy(one)
}

func (s study) archive(t *testing.T) []byte {
	if s.spec.Statistic == stat.Trend {
		q := querierOf(t, queriertest.NewTrends(t, true).Cluster)
		ask := lastHour(q)
		ask.Spec, q.Proofs = s.spec, acceptingKeys
		a, err := q.Run(t.Context(), ask)
		must.OK(t, err)
		return testkit.Read(t, a.Receipt)
	}
	var archive bytes.Buffer
	must.OK(t, s.run(t).ReceiptWithKey.Write(&archive))
	return archive.Bytes()
}

func TestEveryStatisticHasAFrozenReceipt(t *testing.T) {
	frozen, studies := readFrozen(t), studiesToFreeze()
	for _, name := range slices.Sorted(maps.Keys(studies)) {
		switch {
		case frozen.Receipts[name] != nil: // it is never written again
		case *freeze:
			t.Run(name, func(t *testing.T) { frozen.add(t, name, studies[name].archive(t)) })
		default:
			t.Errorf("%s has no frozen receipt; run this test with -freeze", name)
		}
	}
}
