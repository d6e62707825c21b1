package cheat_test

import (
	"strings"
	"testing"

	"statnet/lab/cheat"
	"statnet/test/testkit"
)

var nodes = []string{"gw-1", "gw-2", "s1", "s2", "s3", "v1", "v4"}

func TestParse(t *testing.T) {
	for _, tt := range []struct{ text, node, kind, says string }{
		{text: "gw-1=value", node: "gw-1", kind: "value"},
		{text: "s1=double", node: "s1", kind: "double"},
		{text: "v4=fork", node: "v4", kind: "fork"},
		{text: "", says: "must be WHO=HOW"},
		{text: "gw-1", says: "must be WHO=HOW"},
		{text: "gw-9=value", says: "WHO one of gw-1"},
		{text: "gw-1=", says: "a gateway can cheat by value"},
		{text: "gw-1=fork", says: "a gateway can cheat by value"},
		{text: "v1=drop", says: "a verifier can cheat by approve-all"},
		{text: "s2=drop", says: "try s1=drop"},
		{text: "s1=share", says: "s1 has no occasion for share"},
	} {
		c, err := cheat.Parse(tt.text, nodes)
		if tt.says != "" {
			if err == nil || !strings.Contains(err.Error(), tt.says) {
				t.Errorf("Parse(%q) = %v, want an error that says %q", tt.text, err, tt.says)
			}
			continue
		}
		if err != nil || c.Node != tt.node || c.Kind.Name != tt.kind || c.String() != tt.text {
			t.Errorf("Parse(%q) = %v, %v", tt.text, c, err)
		}
	}
}

// TestPageHasEveryCheat holds docs/cheats.md to the list.
func TestPageHasEveryCheat(t *testing.T) {
	text := testkit.Read(t, "../../docs/cheats.md")
	for _, k := range cheat.Kinds {
		if !strings.Contains(string(text), "| `"+k.Name+"` |") {
			t.Errorf("docs/cheats.md has no row for %s", k.Name)
		}
		for _, s := range []string{k.Attempt, k.Noticed, k.Doctor} {
			if s == "" {
				t.Errorf("%s does not say all", k.Name)
			}
		}
	}
}
