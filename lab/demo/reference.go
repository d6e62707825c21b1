package demo

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"statnet/chain/course"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/zk"
	"statnet/internal/cli"
	"statnet/internal/provision"
	"statnet/stat"
	"statnet/store"
)

// askCopied asks, and returns the answer, too; nil if there is none.
func (d *Demo) askCopied(ctx context.Context, written *provision.Written) (map[string]json.RawMessage, cli.Code, error) {
	dir, err := os.MkdirTemp("", "statnet-demo-answer-")
	if err != nil {
		return nil, cli.Unexpected, err
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "answer.json")
	code, err := d.ask(ctx, written, "--copy", file)
	if err != nil || !answered(code) {
		return nil, code, err
	}
	var a map[string]json.RawMessage
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &a)
	}
	if err != nil {
		return nil, cli.Unexpected, fmt.Errorf("read the answer's copy: %w", err)
	}
	return a, code, nil
}

// compared is how an answer stands beside plain arithmetic.
type compared struct {
	says  string
	wrong bool
}

// compare computes the answer once more, from the files of the stopped gateways:
// no encryption, no proof, and only a demonstration can do it.
func compare(written *provision.Written, l *findings, a map[string]json.RawMessage) (compared, error) {
	q := l.question
	question, err := stat.ParseQuestion(q.Record.Statistic, q.Record.Params)
	if err != nil {
		return compared{}, err
	}
	total := make([]uint32, stat.K)
	patients := 0
	for _, path := range q.AcceptedGateways() {
		id := strings.TrimPrefix(path, record.RoleGateway+"/")
		sums, err := storedTotals(written, id, l, q.Record.From, q.Record.To)
		if err != nil {
			return compared{}, fmt.Errorf("store of %s: %w", id, err)
		}
		patients += len(sums)
		cells, err := storedCells(written, id, l, question)
		if err != nil {
			return compared{}, err
		}
		part, err := stat.EncodeProfile(sums, cells, question.Selection())
		if err != nil {
			return compared{}, err
		}
		for i, c := range part {
			total[i] += uint32(c)
		}
	}
	opened, err := stat.Decode(total, question.Selection())
	if err != nil {
		return compared{}, err
	}
	want, err := stat.ComputeCohort(question, opened, q.Minimum)
	if err != nil {
		return compared{}, err
	}
	if err := want.Date(int64(q.Record.From), int64(q.Record.To), q.CellPatients(), q.Minimum); err != nil {
		return compared{}, err
	}
	return beside(want, a, patients, len(q.AcceptedGateways()))
}

// storedCells are the cells of a profile, each read as a window of its own.
func storedCells(written *provision.Written, id string, l *findings, question stat.Question) (out []stat.CellSums, err error) {
	if question.Statistic != stat.Profile {
		return nil, nil
	}
	cells, err := stat.Cells(int64(l.question.Record.From), int64(l.question.Record.To))
	if err != nil {
		return nil, err
	}
	for _, c := range cells {
		sums, err := storedTotals(written, id, l, uint64(c.From), uint64(c.To))
		if err != nil {
			return nil, err
		}
		out = append(out, stat.SumCell(sums))
	}
	return out, nil
}

// beside compares every field of a result with the answer's.
func beside(want stat.Result, a map[string]json.RawMessage, patients, gateways int) (compared, error) {
	text, err := json.Marshal(want)
	if err != nil {
		return compared{}, err
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return compared{}, err
	}
	for name, value := range fields {
		var got, exp bytes.Buffer
		if json.Compact(&exp, value) != nil || json.Compact(&got, a[name]) != nil || got.String() != exp.String() {
			return compared{wrong: true, says: fmt.Sprintf("WRONG: %s is %s, the stores of the gateways give %s", name, got.String(), exp.String())}, nil
		}
	}
	return compared{says: fmt.Sprintf("right: it is what the files of %s give for %s, computed in the open", cli.Count(gateways, "gateway"), cli.Count(patients, "patient"))}, nil
}

// storedTotals reads what a gateway's file holds of the patients in its answer, in a window.
// Where a SAMPLE was rejected the sums are those of the commitments, as the
// epoch's heartbeats count nowhere.
func storedTotals(written *provision.Written, id string, l *findings, from, to uint64) (sums []stat.Totals, err error) {
	path := record.RoleGateway + "/" + id
	cfg, err := config.ReadNode(filepath.Join(written.Dir, id, provision.NodeFile))
	if err != nil {
		return nil, err
	}
	st, err := store.Open(filepath.Join(cfg.DataDir, "gateway.db"), store.Options{Cluster: record.Origin(written.Cluster.Name, written.Genesis)})
	if err != nil {
		return nil, err
	}
	defer st.Close()
	g, _ := written.Cluster.Gateway(id)
	for _, p := range l.question.Answers[path].Record.AllPatients() {
		for _, patient := range g.Patients {
			if record.PseudonymOf(written.Cluster.Name, patient) != p {
				continue
			}
			t, err := window(st, patient, l.question, from, to)
			if l.rejected[path] {
				t, err = committed(st, patient, l.question, from, to)
			}
			if err != nil {
				return nil, err
			}
			sums = append(sums, t)
		}
	}
	return sums, nil
}

// window is a patient's totals; behind the last epoch there are none. Proven and declared sums
// consist of recorded epochs only.
func window(st *store.Store, patient string, q *fsm.Query, from, to uint64) (stat.Totals, error) {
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

// committed is the difference of the states that an answer about the patient must open.
func committed(st *store.Store, patient string, q *fsm.Query, from, to uint64) (stat.Totals, error) {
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

// stateAt is the newest one before a time that was accepted when the question was asked.
func stateAt(st *store.Store, patient string, q *fsm.Query, at uint64) (stat.Totals, error) {
	c, _, ok, err := st.NewestAccepted(patient, int64(at/record.WindowGrain), q.Leaf)
	if err != nil || !ok {
		return stat.Totals{}, err
	}
	s, err := zk.ParseState(c.State)
	return course.Totals(s), err
}
