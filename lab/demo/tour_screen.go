package demo

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"statnet/chain/record"
	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/stat"
)

// indent precedes every line below a heading.
const indent = "   "

// labelWidth is the width of the first column of quoted rows.
const labelWidth = len(acceptedRow + "  ")

// commandOutput holds what a command of the tour wrote.
type commandOutput struct {
	text, errs string
	fields     map[string]json.RawMessage // of a query's result; nil if there is none
}

// decode reads one field of a query's result.
func (o commandOutput) decode(name string, into any) error {
	if err := json.Unmarshal(o.fields[name], into); err != nil {
		return fmt.Errorf("read %q of the result: %w", name, err)
	}
	return nil
}

func (o commandOutput) queryID() (id record.Hash, err error) {
	var text string
	if err := o.decode("query_id", &text); err != nil {
		return id, err
	}
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != len(id) {
		return id, fmt.Errorf("query_id %q: want %d bytes in hexadecimal", text, len(id))
	}
	return record.Hash(raw), nil
}

// tachycardiaOnset returns the ECG around the most urgent event of one patient's
// trend, which must be a ventricular tachycardia.
func (o commandOutput) tachycardiaOnset() ([]int32, error) {
	var trends []stat.PatientTrend
	if err := o.decode("value", &trends); err != nil {
		return nil, err
	}
	if len(trends) != 1 || len(trends[0].Events) == 0 || trends[0].Events[0].Kind != event.VentricularTachycardia {
		return nil, fmt.Errorf("the trend does not begin with a ventricular tachycardia:\n%s", o.text)
	}
	samples := samplesAround(trends[0].ECG, trends[0].Events[0].From, traceLength)
	if len(samples) == 0 {
		return nil, errors.New("no ECG strip shows the onset of the tachycardia")
	}
	return samples, nil
}

func (t *tour) heading(text string) { fmt.Fprintf(t.Out, "\n%s\n", text) }

func (t *tour) print(lines ...string) {
	for _, line := range lines {
		fmt.Fprintln(t.Out, indent+line)
	}
}

// command prints a command line, and runs it as the querier in the cluster's
// directory. It returns an error unless the command ends with the code want.
func (t *tour) command(ctx context.Context, querier string, want cli.Code, args ...string) (o commandOutput, err error) {
	line := "statnet " + strings.Join(args, " ")
	t.print(querier + "$ " + line)
	args = append(slices.Clone(args), "--config", nodeFile(t.written, querier))
	result := ""
	if args[0] == "query" && hasResult(want) {
		result = filepath.Join(t.Dir, "result.json")
		args = append(args, "--copy", result)
	}
	var out, errs bytes.Buffer
	own := *t.Demo
	own.Err, own.workDir = &errs, t.Dir
	code, err := own.runCommand(ctx, &out, args...)
	if err != nil {
		return o, err
	}
	if code != want {
		return o, fmt.Errorf("%s ended with exit code %d, want %d:\n%s%s", line, code, want, &out, &errs)
	}
	o = commandOutput{text: out.String(), errs: errs.String()}
	if result != "" {
		o.fields, err = readCopy(result)
	}
	return o, err
}

func nodeFile(written *provision.Written, id string) string {
	return filepath.Join(written.Dir, id, provision.NodeFile)
}

// quoteRows prints the first row of a result's table for each label.
func (t *tour) quoteRows(table string, labels ...string) error {
	for _, label := range labels {
		value, ok := findRow(table, label)
		if !ok {
			return fmt.Errorf("the result has no row %q:\n%s", label, table)
		}
		t.print(fmt.Sprintf("%-*s%s", labelWidth, label, value))
	}
	return nil
}

// findRow returns the value of a table's first row with the label. It joins the
// lines of a wrapped value, which are indented as far as its first line.
func findRow(table, label string) (value string, ok bool) {
	margin := ""
	for line := range strings.Lines(table) {
		if ok {
			if !strings.HasPrefix(line, margin) {
				break
			}
			value += " " + strings.TrimSpace(line)
		} else if rest, found := strings.CutPrefix(strings.TrimLeft(line, " "), label+"  "); found {
			rest = strings.TrimLeft(rest, " ")
			value, margin, ok = strings.TrimSpace(rest), strings.Repeat(" ", len(line)-len(rest)), true
		}
	}
	return value, ok
}

// quoteLines prints the first line of text that begins with each prefix.
func (t *tour) quoteLines(text string, prefixes ...string) error {
	lines := strings.Split(text, "\n")
	for _, prefix := range prefixes {
		i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, prefix) })
		if i < 0 {
			return fmt.Errorf("no line begins with %q:\n%s", prefix, text)
		}
		t.print(lines[i])
	}
	return nil
}
