package config

import (
	"fmt"
	"strings"
	"testing"

	"statnet/test/level"
)

// repeatNumbered repeats a text with # replaced by a counter.
func repeatNumbered(text string, n int) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(strings.ReplaceAll(text, "#", fmt.Sprint(i)))
	}
	return b.String()
}

// oversized returns files with n mistakes each, and the error expected for each.
func oversized(n int) map[string]struct{ text, want string } {
	return map[string]struct{ text, want string }{
		"unknown keys":    {repeatNumbered("k#: 1\n", n), "more than 200 keys in one mapping"},
		"one key again":   {repeatNumbered("version: 1\n", n), "more than 200 keys in one mapping"},
		"nested keys":     {"log:\n" + repeatNumbered("  k#:\n  - a: 1\n", n), "more than 200 keys in one mapping"},
		"keys in braces":  {"{" + repeatNumbered("k#: 1, ", n) + "}", "first 20 of at least 100 problems"},
		"keys in a list":  {"policy:\n" + repeatNumbered("- k#: 1\n", n), "unknown key"},
		"empty values":    {repeatNumbered("- k#:\n", n), "have no value"},
		"empty items":     {repeatNumbered("-\n", n), "have no value"},
		"empty in braces": {"{" + repeatNumbered("k#, ", n) + "}", "have no value"},
		"a long key":      {strings.Repeat("k", n) + ": 1\n", "unknown key of more than 200 bytes"},
		"a long value":    {"version: " + strings.Repeat("v", 40*n) + "\n", "is text, not"},
		"deep keys":       {deepKeys(maxNesting + 2), "nested more than 32 deep"},
	}
}

func deepKeys(depth int) (text string) {
	for i := range depth {
		text += strings.Repeat(" ", i) + "k:\n"
	}
	return text
}

func TestManyMistakesGiveAShortError(t *testing.T) {
	level.SkipIfQuick(t)
	for kind, parse := range map[string]func([]byte) error{
		"node":    func(b []byte) error { _, err := ParseNode("f", b); return err },
		"cluster": func(b []byte) error { _, err := ParseCluster("f", b); return err },
		"ward":    func(b []byte) error { _, err := ParseWard("f", b); return err },
		"policy":  func(b []byte) error { _, err := CheckDocument("f", b); return err },
	} {
		for name, tt := range oversized(500) {
			err := parse([]byte(tt.text))
			if text := fmt.Sprint(err); !strings.Contains(text, tt.want) || len(text) > 16<<10 || len(AsProblems(err)) > maxProblems {
				t.Errorf("%s as %s: %d problems in %d bytes, want few and %q: %.300s", name, kind, len(AsProblems(err)), len(text), tt.want, text)
			}
		}
	}
}

// TestBoundsAdmitLongLists checks that the keys of different list items are not added up, in any
// YAML style.
func TestBoundsAdmitLongLists(t *testing.T) {
	level.SkipIfQuick(t)
	for _, item := range []string{"- id: a#\n  list:\n  - x\n", "-\n  id: a#\n  list:\n    # why\n    - x\n", "- {id: a#, list: []}\n",
		"- {\n  \"id\":\n  \"a#\",\n  \"list\": [x,],\n  }\n", "- id:\n    a#\n  list: [x]\n", "- ? id\n  : a#\n"} {
		var got []struct {
			ID   string   `yaml:"id"`
			List []string `yaml:"list"`
		}
		text := strings.Repeat(strings.Replace(item, "a#", "a", 1), 2*maxKeys)
		if _, problem := parse([]byte(text)); problem != nil {
			t.Errorf("%q: %v", item, problem)
		}
		if err := DecodeList("f", []byte(text), &got, nil); !strings.Contains(item, "?") && (err != nil || len(got) != 2*maxKeys) {
			t.Errorf("%q: %d items, %v", item, len(got), err)
		}
	}
	if _, problem := parse([]byte(repeatNumbered("k#: 1\n", maxKeys))); problem != nil {
		t.Errorf("%d keys: %v", maxKeys, problem)
	}
}

func TestProblemsHaveNoEscapeCodes(t *testing.T) {
	_, err := ParseNode("\x1b[2J.yaml", []byte(`"\e[2J\nerror": 1`))
	if text := fmt.Sprint(err); strings.Contains(text, "\x1b") || !strings.Contains(text, "?[2J?error: unknown key") {
		t.Errorf("got %q", text)
	}
}

func BenchmarkManyMistakes(b *testing.B) {
	for name, tt := range oversized(40_000) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if _, err := ParseCluster("f", []byte(tt.text)); err == nil {
					b.Fatal("accepted")
				}
			}
		})
	}
}
