package config

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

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
		case "ward.yaml", "research.yaml", "study.yaml", "stream.yaml":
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

// TestValuesNameEveryKey checks that Values lists each key that a sample sets, with the sample's
// text. The YAML library's own decoder supplies the keys.
func TestValuesNameEveryKey(t *testing.T) {
	const optionalZero = "patches[1].source.signal" // Values omits a zero unless its key is required
	for _, name := range []string{"cluster", RoleGateway, RoleServer, RoleVerifier, RoleQuerier, RoleOperator} {
		t.Run(name, func(t *testing.T) {
			data := testkit.Read(t, "../deploy/"+name+".yaml")
			var file interface{ Values() []Value }
			var err error
			if name == "cluster" {
				file, err = ParseCluster(name, data)
			} else {
				file, err = ParseNode(name, data)
			}
			must.OK(t, err)
			var tree any
			must.OK(t, yaml.Unmarshal(data, &tree))
			got, want := map[string]string{}, map[string]string{}
			addScalars(want, "", tree)
			must.Equal(t, want["version"], "1")
			for _, v := range file.Values() {
				if _, set := want[v.Key]; set { // the others are defaults
					got[v.Key] = v.Text
				}
			}
			delete(want, optionalZero)
			must.Equal(t, got, want)
		})
	}
}

// addScalars adds to texts every scalar of a decoded YAML tree, under a key like patches[0].id.
func addScalars(texts map[string]string, path string, tree any) {
	switch tree := tree.(type) {
	case map[string]any:
		for key, value := range tree {
			addScalars(texts, path+"."+key, value)
		}
	case []any:
		for i, value := range tree {
			addScalars(texts, fmt.Sprintf("%s[%d]", path, i), value)
		}
	default:
		texts[strings.TrimPrefix(path, ".")] = fmt.Sprint(tree)
	}
}
