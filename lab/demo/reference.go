package demo

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/config"
	"statnet/crypto/zk"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/stat"
	"statnet/store"
)

// queryWithCopy runs the main query and also returns the fields of its JSON
// result, or nil if there is no result.
func (d *Demo) queryWithCopy(ctx context.Context, written *provision.Written) (map[string]json.RawMessage, cli.Code, error) {
	dir, err := os.MkdirTemp("", "statnet-demo-answer-")
	if err != nil {
		return nil, cli.Unexpected, err
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "answer.json")
	code, err := d.runMainQuery(ctx, written, "--copy", file)
	if err != nil || !hasResult(code) {
		return nil, code, err
	}
	a, err := readCopy(file)
	if err != nil {
		return nil, cli.Unexpected, err
	}
	return a, code, nil
}

// readCopy returns the fields of the JSON result that `query --copy` wrote.
func readCopy(file string) (fields map[string]json.RawMessage, err error) {
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &fields)
	}
	if err != nil {
		return nil, fmt.Errorf("read the copy of the result: %w", err)
	}
	return fields, nil
}

// comparison is the outcome of comparing a result with its plaintext
// recomputation.
type comparison struct {
	summary string
	wrong   bool
}

// compareWithStores recomputes the result in plaintext from the stores of the
// stopped gateways and compares it with a. Only a demo has access to all of
// them.
func compareWithStores(written *provision.Written, l *findings, a map[string]json.RawMessage) (comparison, error) {
	q := l.query
	spec, err := stat.ParseSpec(q.Record.Statistic, q.Record.Params)
	if err != nil {
		return comparison{}, err
	}
	total := make([]uint32, stat.K)
	patients := 0
	for _, path := range q.AcceptedGateways() {
		id := strings.TrimPrefix(path, record.RoleGateway+"/")
		sums, err := storedTotals(written, id, l, spec, q.Record.From, q.Record.To)
		if err != nil {
			return comparison{}, fmt.Errorf("store of %s: %w", id, err)
		}
		patients += len(sums)
		cells, err := storedCells(written, id, l, spec)
		if err != nil {
			return comparison{}, err
		}
		part, err := stat.EncodeProfile(sums, cells, spec.Selection())
		if err != nil {
			return comparison{}, err
		}
		for i, c := range part {
			total[i] += uint32(c)
		}
	}
	opened, err := stat.Decode(total, spec.Selection())
	if err != nil {
		return comparison{}, err
	}
	want, err := stat.ComputeCohort(spec, opened, q.Minimum)
	if err != nil {
		return comparison{}, err
	}
	if err := want.Date(int64(q.Record.From), int64(q.Record.To), q.CellPatients(), q.Minimum); err != nil {
		return comparison{}, err
	}
	return compareFields(want, a, patients, len(q.AcceptedGateways()))
}

// storedCells returns the cells of a profile, each read as a separate window,
// or nil for other statistics.
func storedCells(written *provision.Written, id string, l *findings, spec stat.Spec) (out []stat.CellSums, err error) {
	if spec.Statistic != stat.Profile {
		return nil, nil
	}
	cells, err := stat.Cells(int64(l.query.Record.From), int64(l.query.Record.To))
	if err != nil {
		return nil, err
	}
	for _, c := range cells {
		sums, err := storedTotals(written, id, l, spec, uint64(c.From), uint64(c.To))
		if err != nil {
			return nil, err
		}
		out = append(out, stat.SumCell(sums))
	}
	return out, nil
}

// compareFields compares every field of want with the same field of a.
func compareFields(want stat.Result, a map[string]json.RawMessage, patients, gateways int) (comparison, error) {
	text, err := json.Marshal(want)
	if err != nil {
		return comparison{}, err
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return comparison{}, err
	}
	for name, value := range fields {
		var got, exp bytes.Buffer
		if json.Compact(&exp, value) != nil || json.Compact(&got, a[name]) != nil || got.String() != exp.String() {
			return comparison{wrong: true, summary: fmt.Sprintf("WRONG: %s is %s, the stores of the gateways give %s", name, got.String(), exp.String())}, nil
		}
	}
	return comparison{summary: fmt.Sprintf("correct: the stores of %s give the same for %s, computed in plaintext", cli.Count(gateways, "gateway"), cli.Count(patients, "patient"))}, nil
}

// storedTotals reads from a gateway's store the totals over [from, to) of the
// patients in its answer. If one of its SAMPLEs was rejected, the totals come
// from the commitments, because that epoch's beats count nowhere.
func storedTotals(written *provision.Written, id string, l *findings, spec stat.Spec, from, to uint64) (sums []stat.Totals, err error) {
	path := record.RoleGateway + "/" + id
	cfg, err := config.ReadNode(nodeFile(written, id))
	if err != nil {
		return nil, err
	}
	st, err := store.Open(filepath.Join(cfg.DataDir, "gateway.db"), store.Options{Cluster: record.Origin(written.Cluster.Name, written.Genesis)})
	if err != nil {
		return nil, err
	}
	defer st.Close()
	g, _ := written.Cluster.Gateway(id)
	for _, p := range l.query.Answers[path].Record.AllPatients() {
		for _, patient := range g.Patients {
			if record.PseudonymOf(written.Cluster.Name, patient) != p {
				continue
			}
			t, err := windowTotals(st, patient, l.query, from, to)
			if err == nil && spec.All {
				t.All, err = allIntervals(st, patient, from, to)
			}
			if l.rejected[path] {
				t, err = committedTotals(st, patient, l.query, from, to)
			}
			if err != nil {
				return nil, err
			}
			sums = append(sums, t)
		}
	}
	return sums, nil
}

// windowTotals returns a patient's totals up to the last closed epoch. Proven
// and declared sums consist of recorded epochs only.
func windowTotals(st *store.Store, patient string, q *fsm.Query, from, to uint64) (stat.Totals, error) {
	closed, err := st.ClosedThrough(patient)
	if err != nil {
		return stat.Totals{}, err
	}
	first, end := int64(from/record.WindowGrain), min(int64(to/record.WindowGrain), closed)
	if first >= end {
		return stat.Totals{}, nil
	}
	if q.Proven() || q.Declares() {
		return st.RecordedWindow(patient, first, end)
	}
	return st.Window(patient, first, end)
}

// allIntervals returns the sums of all intervals of a patient's closed epochs in [from, to). It
// computes them from the stored beats, and so depends on neither prefix sums nor commitments.
func allIntervals(st *store.Store, patient string, from, to uint64) (stat.Moments, error) {
	var sum stat.Totals
	var after store.Chain
	for k := int64(0); ; k++ {
		next, ok, err := st.NextEpoch(patient, k)
		if err != nil || !ok || next >= int64(to/record.WindowGrain) {
			return sum.All, err
		}
		e, _, err := st.Epoch(patient, next, after)
		if err != nil {
			return stat.Moments{}, err
		}
		if next >= int64(from/record.WindowGrain) {
			sum.Add(e.Totals)
		}
		k, after = next, e.End
	}
}

// committedTotals returns the difference of the two committed states that an
// answer about the patient must open.
func committedTotals(st *store.Store, patient string, q *fsm.Query, from, to uint64) (stat.Totals, error) {
	end, err := stateAt(st, patient, q, to)
	if err != nil {
		return stat.Totals{}, err
	}
	start, err := stateAt(st, patient, q, from)
	if err != nil {
		return stat.Totals{}, err
	}
	return end.Sub(start)
}

// stateAt returns the totals of the newest state before at that had been
// accepted when q was submitted.
func stateAt(st *store.Store, patient string, q *fsm.Query, at uint64) (stat.Totals, error) {
	c, _, ok, err := st.NewestAccepted(patient, int64(at/record.WindowGrain), q.Leaf)
	if err != nil || !ok {
		return stat.Totals{}, err
	}
	s, err := zk.ParseState(c.State)
	return trend.Totals(s), err
}
