package config

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"statnet/test/must"
)

func sample(t *testing.T) *Cluster {
	t.Helper()
	c, err := ReadCluster("../deploy/cluster.yaml")
	must.OK(t, err)
	return c
}

// TestMembersComeAndGo checks the roster after each change, and the changes that are refused.
func TestMembersComeAndGo(t *testing.T) {
	key := Hex(bytes.Repeat([]byte{7}, 32))
	before := sample(t)
	for _, tt := range []struct {
		name     string
		added    []Member
		removed  []string
		in, out  string // a path that is in the roster afterwards, one that is not
		problems string // part of the error
	}{
		{"gateway goes", nil, []string{"gateway/gw-2"}, "gateway/gw-1", "gateway/gw-2", ""},
		{"querier goes", nil, []string{"querier/dr-a"}, "querier/study-1", "querier/dr-a", ""},
		{"gateway comes", []Member{{Role: RoleGateway, ID: "gw-3", RecordKey: key}}, nil, "gateway/gw-3", "gateway/gw-4", ""},
		{"querier comes", []Member{{Role: RoleQuerier, ID: "dr-b", RecordKey: key}}, nil, "querier/dr-b", "gateway/dr-b", ""},
		{"operator comes", []Member{{Role: RoleOperator, ID: "op-2", RecordKey: key}}, nil, "operator/op-2", "querier/op-2", ""},
		{"new key", []Member{{Role: RoleGateway, ID: "gw-1", RecordKey: key}}, []string{"gateway/gw-1"}, "gateway/gw-1", "gateway/gw-3", ""},
		{"unknown", nil, []string{"gateway/gw-9"}, "", "", "gateway/gw-9 is not in the roster"},
		{"there already", []Member{{Role: RoleGateway, ID: "gw-1", RecordKey: key}}, nil, "", "", "gateway/gw-1 is in the roster already"},
		{"server", nil, []string{"server/s1"}, "", "", "server/s1: only gateways"},
		{"key of another", []Member{{Role: RoleQuerier, ID: "dr-b", RecordKey: before.Servers[0].RecordKey}}, nil, "", "", "already used by servers[0]"},
	} {
		after, err := before.WithMembers(tt.added, tt.removed)
		if tt.problems != "" {
			if err == nil || !strings.Contains(err.Error(), tt.problems) {
				t.Errorf("%s: error = %v, want %q", tt.name, err, tt.problems)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", tt.name, err)
			continue
		}
		got, ok := after.RecordKey(tt.in)
		if _, still := after.RecordKey(tt.out); !ok || still {
			t.Errorf("%s: %s is in the roster: %t, %s: %t, want true, false", tt.name, tt.in, ok, tt.out, still)
		}
		if len(tt.added) > 0 && !bytes.Equal(got, key) {
			t.Errorf("%s: key = %s, want %s", tt.name, got, key)
		}
	}
	if got, want := before.Members(), sample(t).Members(); !slices.EqualFunc(got, want, func(a, b Member) bool { return a.Path() == b.Path() && bytes.Equal(a.RecordKey, b.RecordKey) }) {
		t.Errorf("members of the cluster before the changes = %v, want %v", got, want)
	}
}

func TestVerifiersAreReplaced(t *testing.T) {
	before := sample(t)
	after, err := before.WithVerifiers(before.Verifiers[:3], 1, 3)
	if err != nil || after.N() != 3 || after.F() != 1 || after.Q() != 3 {
		t.Fatalf("3 of 4 verifiers: %+v, %v, want n, f, q = 3, 1, 3", after, err)
	}
	if before.N() != 4 {
		t.Errorf("the cluster before the change has %d verifiers, want 4", before.N())
	}
	if _, err := before.WithVerifiers(before.Verifiers[:3], 1, 2); len(AsProblems(err)) != 1 || !strings.Contains(err.Error(), "2q > n+f") {
		t.Errorf("2 of 3 signatures: %v, want the broken rule", err)
	}
}

func TestPolicyDocumentReplacesThePolicy(t *testing.T) {
	before := sample(t)
	const text = `version: 1
gateways: [{id: gw-1, server: s3, patients: [p-0001, p-0002, p-0099]}]
cohorts: [{id: ward-b, patients: [p-0007, p-0099]}]
policy:
  - {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-b], min_cohort: 2, purpose: clinical}
  - {querier: study-1, statistics: [mean], signals: [rr], cohorts: [ward-b], min_cohort: 10, purpose: research}
  - {querier: dr-a, statistics: [count], signals: [hr], patients: [p-0099], min_cohort: 1, purpose: clinical}
`
	d, err := ParseDocument("policy.yaml", []byte(text))
	must.OK(t, err)
	after, err := before.WithDocument(d)
	must.OK(t, err)
	if g, ok := after.GatewayOf("p-0099"); !ok || g.ID != "gw-1" || g.Server != "s3" {
		t.Errorf("gateway of p-0099 = %+v, %t, want gw-1 at s3", g, ok)
	}
	if _, ok := after.GatewayOf("p-0006"); ok {
		t.Error("p-0006 has a gateway, which the document took away")
	}
	if _, ok := after.Cohort("home"); ok {
		t.Error("cohort home is there, which the document does not name")
	}
	rules := after.Rules("dr-a")
	if len(rules) != 2 || rules[0].Statistics[0] != "mean" || rules[1].Statistics[0] != "count" {
		t.Errorf("rules of dr-a = %+v, want the first and the third of the document", rules)
	}
	if r := after.Rules("study-1"); len(r) != 1 || r[0].Grain.String() != "1h" || r[0].MaxRepeats != 32 || r[0].Budget != 1000 {
		t.Errorf("rule of study-1 = %+v, want the defaults of research: 1h, 32, 1000", r)
	}
	if g, ok := before.GatewayOf("p-0006"); !ok || g.Server != "s1" {
		t.Errorf("the cluster before the change has p-0006 at %+v, %t", g, ok)
	}
	for _, tt := range []struct{ from, to, want string }{
		{"id: gw-1", "id: gw-9", `gateways[0].id: "gw-9" is not the id of a gateway`},
		{"p-0007, p-0099]", "p-0008, p-0098]", `cohorts[0].patients[1]: patient "p-0098" is not assigned to a gateway`},
		{"querier: dr-a", "querier: dr-z", `policy[0].querier: "dr-z" is not the id of a querier`},
	} {
		d, err := ParseDocument("policy.yaml", []byte(strings.Replace(text, tt.from, tt.to, 1)))
		must.OK(t, err)
		if _, err := before.WithDocument(d); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %s", tt.to, err, tt.want)
		}
	}
	long := []byte(text + strings.Repeat("#", MaxPolicyBytes-len(text)))
	if _, err := ParseDocument("policy.yaml", long); err != nil {
		t.Errorf("document of %d bytes: %v", len(long), err)
	}
	if _, err := ParseDocument("policy.yaml", append(long, '#')); len(AsProblems(err)) != 1 {
		t.Errorf("document of %d bytes: %v, want a problem", len(long)+1, err)
	}
}

// A running process applies some changed keys, and needs a restart for others.
func TestDiff(t *testing.T) {
	got := Diff(gateway(t, "metrics: 127.0.0.1:7300\nflush_interval: 1m\nproofs: {manifest: a/manifest.json}\n"), gateway(t, "log: {level: debug}\nflush_interval: 2m\nrenew: {issuer: op-1, address: ca:1}\n"))
	want := []Change{
		{"log.level", "info", "debug", true}, {"renew.issuer", "", "op-1", true}, {"renew.address", "", "ca:1", true},
		{"flush_interval", "1m", "2m", false}, {"metrics", "127.0.0.1:7300", "", true}, {"proofs.manifest", "a/manifest.json", "", false},
	}
	if !slices.Equal(got, want) {
		t.Errorf("Diff = %+v, want %+v", got, want)
	}
	if same := Diff(gateway(t, ""), gateway(t, "log: {level: info}\n")); len(same) != 0 {
		t.Errorf("Diff of equal files = %+v", same)
	}
}
