package config

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

// TestSamplesAreValid checks that the shipped samples are valid, name their schema, and describe
// nodes of the sample cluster.
func TestSamplesAreValid(t *testing.T) {
	cluster := sample(t)
	files, _ := filepath.Glob("../deploy/*.yaml")
	roles := map[string]bool{}
	for _, file := range files {
		if filepath.Base(file) == "alerts.yaml" { // rules for Prometheus
			continue
		}
		data := testkit.Read(t, file)
		kind := NodeSchema
		switch filepath.Base(file) {
		case "cluster.yaml":
			kind = ClusterSchema
		case "ward.yaml":
			kind = WardSchema
		}
		if want := "# yaml-language-server: $schema=" + kind + ".schema.json\n"; !bytes.HasPrefix(data, []byte(want)) {
			t.Errorf("%s does not begin with %q", file, want)
		}
		if kind == ClusterSchema {
			continue
		}
		if kind == WardSchema {
			if _, err := ParseWard(file, data); err != nil {
				t.Error(err)
			}
			continue
		}
		n, err := ParseNode(file, data)
		if err != nil {
			t.Error(err)
			continue
		}
		roles[n.Role] = true
		if err := n.CheckMember(cluster); err != nil {
			t.Error(err)
		}
	}
	for _, role := range []string{RoleGateway, RoleServer, RoleVerifier, RoleQuerier, RoleOperator} {
		if !roles[role] {
			t.Errorf("deploy has no sample for role %s", role)
		}
	}
}

// TestClusterName checks the rules for the name, which appears in certificates and in the ledger's
// origin.
func TestClusterName(t *testing.T) {
	data := testkit.Read(t, "../deploy/cluster.yaml")
	for _, name := range []string{"Ward", "ward a", "ward/a", strings.Repeat("w", 101)} {
		wrong := bytes.Replace(data, []byte("\nname: ward.example"), []byte("\nname: "+name), 1)
		if _, err := ParseCluster("cluster.yaml", wrong); err == nil || !strings.Contains(err.Error(), "must be lower-case letters") {
			t.Errorf("name %q: %v, want it refused", name, err)
		}
	}
}

// TestSchemasAreGenerated checks that `make generate` was run.
func TestSchemasAreGenerated(t *testing.T) {
	for _, kind := range []string{NodeSchema, ClusterSchema, WardSchema} {
		text, err := Schema(kind)
		must.OK(t, err)
		testkit.Golden(t, "../deploy/"+kind+".schema.json", string(text)+"\n")
		var got struct {
			Required   []string
			Properties map[string]any
			Closed     *bool `json:"additionalProperties"`
		}
		must.OK(t, json.Unmarshal(text, &got))
		if got.Closed == nil || *got.Closed || len(got.Required) == 0 || got.Properties["version"] == nil {
			t.Errorf("schema of %s lets unknown keys in or requires nothing", kind)
		}
	}
}

// TestValuesNameEveryKey that the sample sets.
func TestValuesNameEveryKey(t *testing.T) {
	n, err := ParseNode("gateway.yaml", testkit.Read(t, "../deploy/gateway.yaml"))
	must.OK(t, err)
	var lines []string
	for _, v := range n.Values() {
		lines = append(lines, v.Key+"="+v.Text)
	}
	text := strings.Join(lines, "\n")
	for _, want := range []string{"flush_interval=1m", "patches[1].source.start=2026-11-20T00:00:00Z", "patches[0].source.live=true", "keys.tls_key_file=node.key"} {
		if !strings.Contains(text, want) {
			t.Errorf("Values lacks %s:\n%s", want, text)
		}
	}
}
