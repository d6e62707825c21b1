package ecg

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/level"
	"statnet/test/testkit"
)

// spikes returns 20 s of a crude ECG at 250 Hz as positive counts, one row for each sample.
func spikes(row func(count int) string) string {
	var b strings.Builder
	for i := range 5000 {
		b.WriteString(row(max(1000-200*max(i%200-100, 100-i%200), 0)+i*37%23+540) + "\n")
	}
	return b.String()
}

// splitByShell returns the words that a POSIX shell makes of a command line.
func splitByShell(t *testing.T, line string) []string {
	t.Helper()
	testkit.NeedProgram(t, "sh")
	out, err := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\0' `+line).Output()
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00")
}

// TestEveryOfferedCommandWorks after it has passed through a shell, whatever the file is called.
func TestEveryOfferedCommandWorks(t *testing.T) {
	level.SkipIfQuick(t)
	text := spikes(func(count int) string { return fmt.Sprint(count) })
	for command, name := range map[string]string{"hrv": "Anna's  $HOME; *.txt", "events": "a\tb \"c\".txt", "detect": "März (1).txt"} {
		_, err := run(command, written(t, name, text), "--output", "json")
		var report strings.Builder
		if code := cli.Report(&report, err); code != cli.Usage || !strings.Contains(report.String(), "columns found:\n  1") {
			t.Fatalf("%s: exit code %d with %s; want a usage error that lists the columns", command, code, &report)
		}
		offered := 0
		for line := range strings.Lines(report.String()) {
			if _, rest, found := strings.Cut(line, " ecg "); found && strings.HasPrefix(line, "  statnet ") {
				offered++
				words := splitByShell(t, strings.Replace(strings.TrimSpace(rest), "--rate HZ", "--rate 250", 1))
				if out, err := run(words...); err != nil || words[0] == command && !json.Valid([]byte(out)) {
					t.Errorf("%s: %v, output %.40q; want it to work with the flags as typed", line, err, out)
				}
			}
		}
		if offered == 0 {
			t.Errorf("%s offers no command: %s", command, &report)
		}
	}
}

// TestWarningsAreInTheResult as well as on standard error.
func TestWarningsAreInTheResult(t *testing.T) {
	level.SkipIfQuick(t)
	flat := written(t, "flat.csv", "ECG uV\n"+spikes(func(count int) string { return fmt.Sprint(count%3 - 1) }))
	for _, command := range []string{"hrv", "events", "detect"} {
		out, notes, err := execute(command, flat, "--rate", "250", "--output", "json")
		var got struct{ Warnings []string }
		if err == nil {
			err = json.Unmarshal([]byte(strings.Trim(out, "[]\n")), &got)
		}
		if err != nil || !slices.ContainsFunc(got.Warnings, func(w string) bool { return strings.Contains(w, "QRS") }) {
			t.Fatalf("%s: warnings %q, %v; want one about QRS complexes", command, got.Warnings, err)
		}
		_, besideTable, _ := execute(command, flat, "--rate", "250", "--output", "table")
		for _, w := range got.Warnings {
			if line := "warning: " + flat + ": " + w + "\n"; !strings.Contains(notes, line) || !strings.Contains(besideTable, line) {
				t.Errorf("%s: standard error lacks %q", command, line)
			}
		}
	}
}

// TestDoubtPrecedesTheFindings in every format, and a file without one has none.
func TestDoubtPrecedesTheFindings(t *testing.T) {
	level.SkipIfQuick(t)
	walk := testFile("walk.csv") // an accelerometer
	var irregular strings.Builder
	for i := range 4000 {
		fmt.Fprintf(&irregular, "%.0f\n", 520+120*math.Sin(float64(i*i)))
	}
	for _, c := range []struct{ path, doubt, finding string }{
		{walk, "the signal may be no ECG", "tachycardia"},
		{written(t, "x.csv", "# Sampling rate: 1000 Hz\n"+irregular.String()), "the numbers may be no RR intervals", "AF"},
	} {
		for _, format := range []string{"table", "json", "yaml", "csv"} {
			for command, finding := range map[string]string{"events": c.finding, "hrv": "beats"} {
				out, err := run(command, c.path, "--output", format)
				if command == "events" && format == "csv" { // its first column is for programs
					out = out[strings.Index(out, `"`)+1:]
				}
				if before, _, found := strings.Cut(out, finding); err != nil || !found || !strings.Contains(before, c.doubt) {
					t.Errorf("%s as %s: %v, %.600q; want %q before %q", command, format, err, out, c.doubt, finding)
				}
			}
		}
	}
	for _, format := range []string{"table", "json"} {
		if out, err := run("detect", walk, "--output", format); err != nil || !strings.Contains(out, "may be no ECG") {
			t.Errorf("detect as %s: %v, %.300q; want a doubt", format, err, out)
		}
		if out, err := run("events", written(t, "x.csv", "RR\n"+irregular.String()), "--output", format); err != nil || strings.Contains(strings.ToLower(out), "doubt") {
			t.Errorf("a declared list as %s: %v, %.300q; want no doubt", format, err, out)
		}
	}
}

// TestAdviceKeepsTheDeclarations without which the advised command would refuse the file.
func TestAdviceKeepsTheDeclarations(t *testing.T) {
	_, err := run("detect", written(t, "paced.txt", strings.Repeat("1000\n", 60)), "--content", "rr")
	refusal, ok := errors.AsType[*cli.Error](err)
	if !ok {
		t.Fatalf("detect: %v, want a refusal", err)
	}
	if _, err := run(splitByShell(t, refusal.Next)[2:]...); err != nil {
		t.Errorf("%s: %v", refusal.Next, err)
	}
}
