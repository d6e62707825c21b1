package config_test

import "strings"

// The inputs of TestLedgerLanguageIsFrozen lie on both sides of each limit, and include what a
// friendlier parser might accept.

const frozenCluster = `version: 1
name: ward.example
params: <a0>
roots: [<a1>]
ledger: {fault_model: crash-only, faulty: 0, quorum: 1}
opening: {threshold: 2}
proofs: {manifest: <a2>, system: groth16-bn254/2}
verifiers:
  - {id: v1, address: "v1:7100", raft: "v1:7200", record_key: <b1>, cosign_key: <b2>, instance: b3b3b3b3b3b3b3b3b3b3b3b3b3b3b3b3}
servers:
  - {id: s1, address: "s1:7000", record_key: <c1>}
  - {id: s2, address: "s2:7000", record_key: <c2>}
gateways: [{id: gw-1, server: s1, record_key: <d1>, patients: [p-1, p-2]}]
queriers: [{id: dr-a, record_key: <d2>}]
approvals: {operators: 1, officers: 1}
operators: [{id: op-1, record_key: <d3>}]
officers: [{id: dpo-1, record_key: <d4>}]
shared_computer: [server/s1]
`

const frozenPolicy = `version: 1
gateways: [{id: gw-1, server: s2, patients: [p-1, p-2, p-3]}]
cohorts: [{id: ward-a, patients: [p-2]}, {id: all, patients: [p-1, p-2]}]
policy:
  - querier: dr-a
    statistics: [mean]
    signals: [rr]
    patients: [p-1]
    min_cohort: 3
    purpose: clinical
    grain: 1h
    max_repeats: 5
    budget: 100
    former: [{patient: p-9, admission: 1, until: 2027-03-28T00:00:00Z}]
  - {querier: dr-a, statistics: [sum], signals: [hr], cohorts: [all], min_cohort: 10, purpose: research}
`

// spellings are the texts that replace old in turn, where it first follows before.
type spellings struct {
	before, old string
	texts       []string
}

var (
	fileStartSpellings = []string{"", "version: 0", "version: 2", "\ufeffversion: 1", "---\nversion: 1", "---\n---\nversion: 1",
		"%YAML 1.2\n---\nversion: 1", "'version': 1", "? version\n: 1", "Version: 1", "version:\t1", "version: 1\r",
		"version: 1\nversion: 1", "version: &a 1", "version: !!int 1", "<<: {version: 1}", "version: 1 # é", "version: 1 # \xe9",
		"version:\u00a01", "version: 1\nx-note: a", "version: 1\n---"}
	idSpellings = []string{"", "a", "Ward-A", "a_b", "a.b", "a b", "a/b", "a@b", "a:b", "a+b", "é", "-a", "a-", "a--b", "7", "007", "'7'", "7a",
		"1.5", "1e3", "0x10", "2027-03-28", "null", "~", "no", "true", `"\x61"`, `" a"`, "“a”", strings.Repeat("a", 63), strings.Repeat("a", 64)}
	numberSpellings = []string{"", "0", "1", "2", "3", "-1", "+1", "01", "0x1", "0o1", "0b1", "1_000", "1,000", "1e3", "1.0", `"1"`, "1k",
		"true", "null", "unlimited", "1000000", "1000001"}
	keySpellings = []string{"", "<ab>", "<AB>", "<11>", "'<11>'", "'<00>'", "0x<ab>", "sha256:<ab>", "<ab>a", "<ab>ab", "<zz>", "<b2>", "<c1>",
		strings.Repeat("ab", 31), strings.Repeat("ab:", 31) + "ab"}
	addressSpellings = []string{"", "h", "h:", ":1", "h:0", "h:1", "h:01", "h:+1", "h:65535", "h:65536", "h:https", "H:1", "h_h:1", "h h:1", "h.:1",
		"-h:1", "é:1", " h:1", "h.local:1", "localhost:1", "192.0.2.1:1", "0.0.0.0:1", "[::]:1", "[::1]:1", "::1:1", "[fe80::1%eth0]:1",
		"https://h:1", "h:1/", "s2:7000", "S2:7000"}
)

var policySpellings = []spellings{
	{"", "version: 1", fileStartSpellings},
	{"id: ", "gw-1", []string{"gw-2", "GW-1", "gateway/gw-1"}},
	{"server: ", "s2", []string{"s1", "s3", "server/s1", "''"}},
	{"", "p-3", append([]string{"p-1"}, idSpellings...)},
	{"id: ", "ward-a", append([]string{"all"}, idSpellings...)},
	{"patients: ", "[p-2]", []string{"[]", "p-2", "[p-2, p-2]", "[p-4]", "['*']", "[p-1..p-3]", "[[p-2]]"}},
	{"querier: ", "dr-a", []string{"dr-b", "Dr-A", "querier/dr-a", "[dr-a]", "'*'"}},
	{"statistics: ", "[mean]", []string{"", "mean", "mean, sum", "all", "[all]", "[mean,]", "[Mean]", "[mean, mean]", "[]", "[sdnn]", "[trend]",
		"[ecg]", "[course]", "\n      - mean"}},
	{"signals: ", "[rr]", []string{"rr", "[RR]", "[]", "[hr, rr]", "[rr, rr]"}},
	{"patients: ", "[p-1]", []string{"", "[]", "null", "[p-9]", "[p-1, p-1]"}},
	{"", "min_cohort", []string{"min-cohort", "minCohort", "mincohort", "# min_cohort"}},
	{"min_cohort: ", "3", numberSpellings},
	{"purpose: ", "clinical", []string{"Clinical", `"clinical"`, "|-\n      clinical", ">-\n      clinical", "!!str clinical", "research"}},
	{"grain: ", "1h", []string{"", "0", "0s", "4m", "5m", "6m", "300s", "1.5h", "1,5h", ".5h", "1.h", "1h30m", "30m1h", "1h1h", "1h 30m", "1h30", "1:30",
		"1H", "1 h", "' 1h'", "'1h'", "1hour", "hourly", "60min", "+1h", "-1h", "3600", "h", "1d", "0.5d", "1d12h", "1w", "168h5m", "PT1H"}},
	{"max_repeats: ", "5", numberSpellings},
	{"budget: ", "100", numberSpellings},
	{"patient: ", "p-9", []string{"p-1", "P-9", "p-9, admission: 1, until: 2028-01-01T00:00:00Z}, {patient: p-9"}},
	{"admission: ", "1", numberSpellings},
	{"until: ", "2027-03-28T00:00:00Z", []string{"2027-03-28", "2027-03-28 00:00:00Z", "2027-03-28t00:00:00z", "2027-03-28T00:00:00",
		"2027-03-28T00:00Z", "2027-03-28 00:00", "2027-03-28T0:00:00Z", "2027-03-28T00:00:00.5+02:00", "2027-03-28T00:00:00+0200",
		"2027-03-28T00:00:00+24:00", "1970-01-01T00:00:00Z", "1970-01-01T00:00:01Z", "9999-12-31T23:59:59Z", "1806192000", "90d", "never"}},
	{"cohorts: ", "[all]", []string{"[]", "all", "[none]", "[all, all]", "[all, ward-a]"}},
	{"min_cohort: ", "10", []string{"9", "11", "10, grain: 55m", "10, grain: 65m", "10, patients: [p-1]",
		"10, former: [{patient: p-9, admission: 1, until: 2027-03-28T00:00:00Z}]"}},
}

var clusterSpellings = []spellings{
	{"", "version: 1", fileStartSpellings},
	{"name: ", "ward.example", append([]string{".a", "a.", "a..b", strings.Repeat("a.", 49) + "aa", strings.Repeat("a.", 50) + "a"}, idSpellings...)},
	{"params: ", "<a0>", keySpellings},
	{"roots: ", "[<a1>]", []string{"[]", "<a1>", "[ab]", "[<a1>, <a1>]"}},
	{"fault_model: ", "crash-only", []string{"byzantine", "crash", "crash_only", "Crash-Only"}},
	{"threshold: ", "2", numberSpellings},
	{"manifest: ", "<a2>", []string{"''", "ab"}},
	{"", ", system: groth16-bn254/2", []string{"", ", system: groth16-bn254/1", ", system: groth16"}},
	{"record_key: ", "<b1>", keySpellings},
	{"cosign_key: ", "<b2>", []string{"ab", "<b1>"}},
	{"instance: ", "b3", []string{"", "b4", "b3b3"}},
	{`address: "`, "v1:7100", addressSpellings},
	{"id: ", "s2", append([]string{"s1", "v1"}, idSpellings...)},
	{"server: ", "s1", []string{"s2", "s3"}},
	{"{operators: ", "1", []string{"-1", "0", "2"}},
	{", officers: ", "1", []string{"-1", "0", "2"}},
	{"", "server/s1", []string{"", "s1", "server/s3", "verifier/v1", "gateway/gw-1", "server/s1, server/s1"}},
}

var (
	signalSpellings    = []string{"", "v1", "rr", "v1 rr", "v1 hr", "v1 RR", "v1 nn", "v1 ecg", "v2 rr", "V1 rr", " v1 rr", "v1 rr ", "v1  rr", "v1\trr", "v1 rr\n"}
	parameterSpellings = strings.Fields(`quantile=0 quantile=1 quantile=999999 quantile=1000000 quantile=0.9 quantile=90%
		bins=0 bins=1 bins=2 bins=63 bins=64 bins=65 bins=02 bins=+2 bins=0x2 Bins=2
		rhythm rhythm=0 rhythm=1 rhythm=2 rhythm=true undivided=0 undivided=1 ecg=0 ecg=1 closed=0 closed=1
		cells=0 cells=1 cells=16777215 cells=16777216 other=1`)
)
