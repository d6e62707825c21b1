package founding

import (
	"path/filepath"
	"strings"
	"testing"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
)

const hospitals = `version: 1
name: study.example
verifiers: [{id: v1, host: a.example}, {id: v2, host: b.example}, {id: v3, address: "c.example:7100", raft: "c.example:7200"}]
servers: [{id: s1, host: A.example}, {id: s2, host: b.example}, {id: s3, host: c.example}]
operators: [{id: op-b, host: b.example}, {id: op-a, host: a.example}, {id: op-c, host: c.example}]
officers: [{id: dpo-a, host: a.example}, {id: dpo-b}, {id: dpo-c, host: c.example}]
approvals: {operators: 2, officers: 2}
queriers: [{id: res}]
gateways: [{id: gw-b, host: b.example}, {id: pi}]
`

func readPlan(t *testing.T, text string) (*Plan, error) {
	return ReadPlan(testkit.Write(t, filepath.Join(t.TempDir(), "study.yaml"), text))
}

func TestEntriesWithOneHostFormAMachine(t *testing.T) {
	plan, err := readPlan(t, hospitals)
	must.OK(t, err)
	var got []string
	for _, m := range plan.Machines {
		got = append(got, m.String())
	}
	must.Equal(t, got, []string{"b.example (v2 s2 gw-b op-b dpo-b)", "a.example (v1 s1 op-a dpo-a)", "c.example (v3 s3 op-c dpo-c)", "pi", "res"})
}

func TestAFileThatFoundsNothingIsRefused(t *testing.T) {
	for name, tt := range map[string]struct{ old, replacement, want string }{
		"no coordinator":         {"{id: op-b, host: b.example}", "{id: op-b}", "operators[0].host: required"},
		"no operator":            {"{id: op-c, host: c.example}", "{id: op-c}", "c.example (v3 s3 dpo-c): has several entries"},
		"only an officer":        {"{id: dpo-b}", "{id: dpo-b, host: d.example}", "d.example (dpo-b): has only officers"},
		"a host like an id":      {"{id: res}", "{id: res, host: pi}", "pi: is both a host and the id"},
		"a host like a path":     {"{id: res}", "{id: res, host: ..}", "queriers[0].host"},
		"a server's host as one": {"{id: s3, host: c.example}", "{id: s3, host: ..}", `host "..": is not the name`},
		"a shared computer":      {"version: 1", "version: 1\nhost: b.example", "has no meaning in a file with a top-level host"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := readPlan(t, edited(t, hospitals, tt.old, tt.replacement))
			var report strings.Builder
			must.Equal(t, cli.Report(&report, err), cli.Usage)
			must.Contains(t, report.String(), tt.want)
		})
	}
}

func TestTheSummaryNamesWhatOneMachineCanDo(t *testing.T) {
	const onA = "{id: v2, address: \"a.example:7101\", raft: \"a.example:7201\"}"
	for name, tt := range map[string]struct {
		edits []string
		want  []string
	}{
		"nothing":                {},
		"one operator":           {[]string{"operators: 2", "operators: 1"}, []string{"b.example alone can change the roster.", "a.example alone can change the roster.", "c.example alone can change the roster."}},
		"two officers":           {[]string{"{id: dpo-a, host: a.example}", "{id: dpo-a}"}, []string{"b.example alone can grant access to any patient."}},
		"two servers":            {[]string{"{id: s2, host: b.example}", `{id: s2, address: "a.example:7001"}`}, []string{"a.example alone can decrypt every gateway's sums."}},
		"two of three verifiers": {[]string{"{id: v2, host: b.example}", onA}, nil},
		"two of four verifiers":  {[]string{"{id: v2, host: b.example}", onA + ", {id: v4, host: b.example}"}, []string{"a.example alone can fork the ledger."}},
	} {
		t.Run(name, func(t *testing.T) {
			plan, err := readPlan(t, strings.NewReplacer(tt.edits...).Replace(hospitals))
			must.OK(t, err)
			f := &Founder{Plan: plan, Machine: plan.Machines[0]}
			lines := f.describe(plan.cluster(provision.PublicKeys{}, [32]byte{}))
			var got []string
			for _, line := range lines {
				if strings.Contains(line, " alone ") {
					got = append(got, line)
				}
			}
			must.Equal(t, got, tt.want)
			must.Contains(t, strings.Join(lines, "\n"), "2 of 3 officers can grant any querier access")
		})
	}
}

func TestWithoutApprovalsNoMachineSignsAlone(t *testing.T) {
	const approvals = "approvals: {operators: 2, officers: 2}\n"
	for name, tt := range map[string]struct {
		edits []string
		want  string
	}{
		"one of each on every machine": {[]string{approvals, ""}, "2 of 3 operators can change the roster, and 2 of 3 officers"},
		"two officers on one":          {[]string{approvals, "", "{id: dpo-a, host: a.example}", "{id: dpo-a}"}, "2 of 3 operators can change the roster, and 3 of 3 officers"},
		"two operators on one":         {[]string{approvals, "", "{id: op-c,", "{id: op-d, host: c.example}, {id: op-c,"}, "3 of 4 operators can change the roster, and 2 of 3 officers"},
		"all officers on one":          {[]string{approvals, "", "dpo-a, host: a.example", "dpo-a", "dpo-c, host: c.example", "dpo-c"}, "2 of 3 operators can change the roster, and 1 of 3 officers"},
		"the file sets one number":     {[]string{approvals, "approvals: {officers: 1}\n"}, "2 of 3 operators can change the roster, and 1 of 3 officers"},
		"every operator":               {[]string{"operators: 2", "operators: 3"}, "Every operator must sign"},
	} {
		t.Run(name, func(t *testing.T) {
			plan, err := readPlan(t, strings.NewReplacer(tt.edits...).Replace(hospitals))
			must.OK(t, err)
			f := &Founder{Plan: plan, Machine: plan.Machines[0]}
			must.Contains(t, strings.Join(f.describe(plan.cluster(provision.PublicKeys{}, [32]byte{})), "\n"), tt.want)
		})
	}
}

func TestAMachineWithSeveralEntriesIsToldTheCoordinatorsFolder(t *testing.T) {
	hospital := Machine{Nodes: make([]config.Member, 2)}
	for dir, want := range map[string]string{"study": " --dir study", "./study/": " --dir study", "ward": "", "../study": "", t.TempDir(): ""} {
		must.Equal(t, dirFlag(dir, hospital), want)
	}
	must.Equal(t, dirFlag("study", Machine{Nodes: make([]config.Member, 1)}), "")
}
