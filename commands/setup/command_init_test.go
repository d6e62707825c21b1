package setup

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// firstWard is a ward.yaml without a policy or an operator's host. Its recording is left open.
const firstWard = `version: 1
name: first.example
proofs: manual
verifiers: [{id: v1, host: 192.0.2.11}]
servers: [{id: s1, host: 192.0.2.21}]
gateways:
  - id: gw-1
    patches: [{id: patch-1, patient: p-0001, source: {kind: wfdb, file: %q, start: 2026-11-20T00:00:00Z}}]
queriers: [{id: dr-a}]
`

func TestInitWarnsOfARecordingThatTheGatewayWillNotFind(t *testing.T) {
	level.SkipIfQuick(t)
	dir := t.TempDir()
	testkit.Write(t, filepath.Join(dir, "100.hea"), "")
	testkit.Write(t, filepath.Join(dir, "ecg.csv"), "")
	for i, tt := range []struct {
		file     string
		isWarned bool
	}{{"100", true}, {"ecg.csv", true}, {"../../ecg.csv", false}, {filepath.Join(dir, "ecg.csv"), false}, {"later.csv", false}} {
		ward := filepath.Join(dir, fmt.Sprint("ward", i))
		_, stderr, err := run(t, "init", "-f", testkit.Write(t, ward+".yaml", fmt.Sprintf(firstWard, tt.file)), ward)
		must.OK(t, err)
		must.ContainsIf(t, stderr, "copy the recording to "+filepath.Join(ward, "gw-1", tt.file), tt.isWarned)
	}
}

func TestInitNamesWhatAFirstWardLacks(t *testing.T) {
	file := testkit.Write(t, filepath.Join(t.TempDir(), "ward.yaml"), fmt.Sprintf(firstWard, "100"))
	_, _, err := run(t, "init", file)
	refusal, ok := errors.AsType[*cli.Error](err)
	must.Equal(t, ok, true)
	must.Equal(t, refusal.Next, "statnet init -f "+cli.QuotePath(file)+" DIR")

	out, stderr, err := run(t, "init", "-f", file, filepath.Join(t.TempDir(), "ward"))
	must.OK(t, err)
	must.Contains(t, stderr, "the policy has no rule, so every query will be refused")
	must.Contains(t, out, "nothing renews them, because the first operator has no host")
}

// oneComputer is a ward.yaml with patients, but without a querier or a rule.
const oneComputer = `version: 1
name: first.example
host: 192.0.2.1
gateways: [{id: gw-1, patients: [a, b]}]
`

func TestTheLinesThatValidateProposesEndItsWarning(t *testing.T) {
	for _, text := range []string{oneComputer, oneComputer + "queriers: [{id: dr-b}]\n"} {
		file := testkit.Write(t, filepath.Join(t.TempDir(), "ward.yaml"), text)
		_, stderr, err := run(t, "config", "validate", file)
		must.OK(t, err)
		must.Contains(t, stderr, "the policy has no rule")

		for line := range strings.Lines(stderr) {
			if proposed, ok := strings.CutPrefix(line, "  "); ok {
				text += proposed
			}
		}
		testkit.Write(t, file, text)
		_, stderr, err = run(t, "config", "validate", file)
		must.OK(t, err)
		must.Lacks(t, stderr, "no rule")
	}
}

func TestTheFaultModelOfOneComputerComesWithAWarning(t *testing.T) {
	level.SkipIfQuick(t)
	for text, isShared := range map[string]bool{oneComputer: true, fmt.Sprintf(firstWard, "100"): false} {
		dir := filepath.Join(t.TempDir(), "ward")
		for _, args := range [][]string{{"init", "-f", testkit.Write(t, dir+".yaml", text), dir}, {"config", "validate", filepath.Join(dir, "cluster.yaml")}} {
			_, stderr, err := run(t, args...)
			must.OK(t, err)
			must.ContainsIf(t, stderr, "All servers run on one computer", isShared)
		}
	}
}
