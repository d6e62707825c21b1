// Package trends builds trend results for synthetic patients and stores them
// as the querier does, for tests of the pages that show them.
package trends

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/internal/disk"
	"statnet/roles/querier/outcome"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/fsmtest"
)

// hours is a time of the window, in hours since its beginning.
type hours struct{ from, to float64 }

func (h hours) has(i int) bool { return float64(i) >= 12*h.from && float64(i) < 12*h.to }

// heart describes a synthetic patient.
type heart struct {
	rate      float64 // at rest, 1/min
	irregular hours
	in        float64 // rate in it
	pauses    hours
	recorded  hours
	list      bool // of intervals: there is no ECG
}

var all = hours{0, 24}

// hearts lists a ward's patients. The most severe case is deliberately not the
// first.
var hearts = []heart{
	{rate: 68, irregular: hours{19, 23.1}, in: 112, recorded: all},
	{rate: 66, irregular: hours{14.25, 18.35}, in: 74, pauses: hours{21, 21.5}, recorded: all},
	{rate: 84, irregular: hours{22.5, 23}, in: 98, recorded: all, list: true},
	{rate: 62, irregular: all, in: 64, recorded: all},
	{rate: 61, recorded: all},
	{rate: 60, recorded: hours{0, 10}},
	{rate: 78, recorded: hours{0.5, 24}},
	{rate: 70, recorded: all},
	{rate: 74, recorded: all},
	{},
}

// Ward returns the trends of ten patients, p-0001 to p-0010, over the 24 hours
// before to. The last one has no data.
func Ward(to time.Time) (out []stat.PatientTrend) {
	first := to.Add(-24*time.Hour).Unix() / stat.EpochSeconds
	for n, h := range hearts {
		id, gateway := fmt.Sprintf("p-%04d", n+1), fmt.Sprintf("gw-%d", 1+n/4)
		var epochs []stat.Epoch
		for i := range 288 {
			if h.recorded.has(i) {
				epochs = append(epochs, h.epoch(first+int64(i), i, n))
			}
		}
		c := stat.TrendOf(id, gateway, epochs)
		if len(epochs) == 0 {
			c.Missing = "no_answer"
		}
		h.record(&c)
		c.FindEvents(epochs, to.Add(-24*time.Hour), to)
		out = append(out, c)
	}
	return out
}

func (h heart) epoch(number int64, i, n int) stat.Epoch {
	e := stat.Epoch{Number: number, OBS: stat.EpochSeconds, Analysable: 1}
	x := float64(i*(n+3)) * 0.7
	noise := 3*math.Sin(x) + 2*math.Sin(2.3*x+1) + 14*math.Pow(math.Sin(float64(i+29*n)/17), 16)
	rate := h.rate + noise - 6*math.Exp(-math.Pow(float64(i-230)/50, 2))
	if h.irregular.has(i) {
		e.Irregular, rate = 1, h.in+2.2*noise
	}
	if h.pauses.has(i) {
		e.Pauses = uint64(3 + i%5)
	}
	e.N = uint64(rate * stat.EpochSeconds / 60)
	e.S1 = e.N * uint64(60000/rate)
	return e
}

// Pack returns trends over a window of the given length as a result holds them.
func Pack(window time.Duration, patients ...stat.PatientTrend) (all report.Trends) {
	for _, c := range patients {
		packed, err := report.PackTrend(c, window)
		if err != nil {
			panic(err) // the test has made an invalid trend
		}
		all = append(all, packed)
	}
	return all
}

// Keep stores a query of dr-a and its result in the data_dir dir, and returns
// the query's ID.
func Keep(dir string, asked, to time.Time, patients []stat.PatientTrend) (string, error) {
	return KeepWindow(dir, asked, to.Add(-24*time.Hour), to, patients)
}

// KeepWindow is [Keep] for another window than a day. The query asks for ECG if a patient has any.
func KeepWindow(dir string, asked, from, to time.Time, patients []stat.PatientTrend) (string, error) {
	hasECG := func(c stat.PatientTrend) bool { return len(c.ECG) > 0 }
	spec := stat.Spec{Statistic: stat.Trend, Signal: stat.RR, ECG: slices.ContainsFunc(patients, hasECG)}
	rec := &record.Query{Statistic: "course", Params: spec.Params(), From: uint64(from.Unix()), To: uint64(to.Unix()), MinCohort: 1,
		Purpose: "clinical", NotAfter: uint64(asked.Add(5 * time.Minute).UnixMilli()), TimeoutMS: 60_000, Coordinator: "server/s1"}
	var names []string
	for _, p := range patients {
		names, rec.Pseudonyms = append(names, p.Patient), append(rec.Pseudonyms, record.PseudonymOf("ward", p.Patient))
	}
	rec.Pseudonyms = record.SortPseudonyms(rec.Pseudonyms)
	leaf, err := record.Seal("ward/00", fsmtest.Signer("querier/dr-a"), rec)
	if err != nil {
		return "", err
	}
	e, err := record.Decode(leaf)
	if err != nil {
		return "", err
	}
	id := fmt.Sprintf("%x", e.QueryID())
	answer := outcome.Stored{From: from, To: to, Trends: Pack(to.Sub(from), patients...), Page: &report.Page{Title: "Heart rhythm, 24 hours",
		Badge:    report.Badge{Icon: report.IconOK, Title: "Verified by 3 of 4 verifiers", Text: "Fixed before you asked."},
		Warnings: []report.Message{{Title: "Synthetic patients: 10 of 10.", Text: "Their heartbeats are simulated."}},
		Origin: []report.Line{{Name: "Queried", Text: "by dr-a, for treatment"},
			{Name: "Proofs", Text: "full: every epoch, answer, sub-key and share, checked by the verifiers"},
			{Name: "Not proven", Text: "that the beats come from a heart, and that none was omitted"},
			{Name: "Query ID", Text: id, Code: true},
			{Name: "To verify", Text: "statnet ledger verify " + filepath.Join(dir, "queries", id, "receipt.tar"), Code: true},
			{Name: "Receipt", Text: "Keep the receipt file with this report. It can be verified offline, even years from now."}}}}
	folder := filepath.Join(dir, "queries", id)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return "", err
	}
	request, err := json.Marshal(map[string]any{"from": from, "to": to, "patients": names})
	if err != nil {
		return "", err
	}
	answer.Bundle = &report.BundleHeader{QueryID: id, Cluster: "ward", Title: answer.Page.Title, From: from, To: to, Issued: asked}
	if err := errors.Join(os.WriteFile(filepath.Join(folder, "asked.json"), request, 0o600), disk.WriteStream(filepath.Join(folder, "answer.json"), answer.Encode)); err != nil {
		return "", err
	}
	return id, os.WriteFile(filepath.Join(folder, "query.cbor"), leaf, 0o600)
}
