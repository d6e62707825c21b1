//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/stat"
	"statnet/store"
	"statnet/test/ecgtest"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// opened holds the fields of a query result that these tests read.
type opened struct {
	QueryID string `json:"query_id"`
	Window  struct{ From, To time.Time }
	Value   json.RawMessage
	Notes   []string
}

// computed is the value that a gateway's file gives for the same patient and window, in
// the open.
func computed(t *testing.T, ward string, spec stat.Spec, a opened) string {
	t.Helper()
	st, err := store.Open(filepath.Join(ward, "gw-1", "data", "gateway.db"), store.Options{})
	must.OK(t, err)
	defer st.Close()
	closed, err := st.ClosedThrough("p-0001")
	must.OK(t, err)
	window := func(from, to int64) stat.Totals {
		if from, to = from/stat.EpochSeconds, min(to/stat.EpochSeconds, closed); from >= to {
			return stat.Totals{}
		}
		w, err := st.Window("p-0001", from, to)
		must.OK(t, err)
		return w
	}
	var cells []stat.CellSums
	var counts []uint64
	if spec.Statistic == stat.Profile {
		windows, err := stat.Cells(a.Window.From.Unix(), a.Window.To.Unix())
		must.OK(t, err)
		spec.Cells = 1<<len(windows) - 1
		for _, w := range windows {
			sums := window(w.From, w.To)
			cells, counts = append(cells, stat.SumCell([]stat.Totals{sums})), append(counts, min(sums.N, 1))
		}
	}
	p, err := stat.EncodeProfile([]stat.Totals{window(a.Window.From.Unix(), a.Window.To.Unix())}, cells, spec.Selection())
	must.OK(t, err)
	coefficients := make([]uint32, len(p))
	for i, v := range p {
		coefficients[i] = uint32(v)
	}
	sums, err := stat.Decode(coefficients, spec.Selection())
	must.OK(t, err)
	r, err := stat.Compute(spec, sums)
	if err == nil {
		err = r.Date(a.Window.From.Unix(), a.Window.To.Unix(), counts, 1)
	}
	must.OK(t, err)
	text, err := json.Marshal(r.Value)
	must.OK(t, err)
	return string(text)
}

// TestRhythmOfRecordings checks that the system's result equals the plaintext analysis of the
// gateway's file. The tests of package stat compare that analysis with reference annotations.
func TestRhythmOfRecordings(t *testing.T) {
	t.Parallel()
	dir := ecgtest.File(t, "af")
	proofs := "--proofs=false"
	if level.Long {
		proofs = "--proofs"
	}
	for name, statistic := range map[string]stat.Statistic{"06995": stat.Profile, "08215": stat.Burden} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ward := filepath.Join(t.TempDir(), "ward")
			out, _ := harness.Succeeds(t, "demo", "--keep", ward, "--rr", filepath.Join(dir, name+".csv"), "--patient", "p-0001", "--stat", string(statistic), "--output", "json", proofs)
			a := harness.Decode[opened](t, out)
			spec := stat.Spec{Statistic: statistic, Signal: stat.RR, Rhythm: statistic == stat.Profile}
			var got strings.Builder
			must.OK(t, json.NewEncoder(&got).Encode(a.Value))
			if want := computed(t, ward, spec, a); strings.TrimSpace(got.String()) != want {
				t.Errorf("answer %s, the gateway's file gives %s", got.String(), want)
			}
		})
	}
}

// TestAnHourOfOnePatientStaysClosed checks that an hour recorded by a single patient is not released.
// Two of the three patients have no heartbeats in the second of four hours.
func TestAnHourOfOnePatientStaysClosed(t *testing.T) {
	t.Parallel()
	args := []string{"demo", "--stat", "profile", "--output", "json", "--proofs=false"}
	end := time.Now().Add(-5 * time.Minute)
	closed := end.Truncate(time.Hour).Add(-3 * time.Hour) // the hour that begins then
	for i := range 3 {
		list := []byte(harness.ListHead)
		for at := int64(0); at < (5 * time.Hour).Milliseconds(); {
			rr := int64(800 + 10*i + int(at/1000)%7)
			at += rr
			if when := end.Add(time.Duration(at)*time.Millisecond - 5*time.Hour); i > 0 && when.After(closed.Add(-20*time.Minute)) && when.Before(closed.Add(80*time.Minute)) {
				continue
			}
			list = fmt.Appendf(list, "%d,%d\n", at, rr)
		}
		args = append(args, "--rr", testkit.Write(t, filepath.Join(t.TempDir(), fmt.Sprintf("heart-%d.csv", i)), list))
	}
	out, _ := harness.Ends(t, 3, "disclosure control suppressed it", args...)
	a := harness.Decode[opened](t, out)
	type cell struct {
		From  int64
		Beats *uint64
	}
	for _, c := range harness.Decode[[]cell](t, string(a.Value)) {
		if (c.Beats == nil) != (c.From == closed.Unix()) {
			t.Errorf("hour from %s: opened %t; only that from %s must stay closed", time.Unix(c.From, 0), c.Beats != nil, closed)
		}
	}
}
