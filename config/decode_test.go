package config

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// gateway is a node.yaml with these lines more.
func gateway(t *testing.T, lines string) *Node {
	t.Helper()
	n, err := ParseNode("node.yaml", []byte("version: 1\nrole: gateway\nid: gw-1\n"+lines))
	must.OK(t, err)
	return n
}

func TestAStoredCompleteAnswersIsIgnored(t *testing.T) {
	must.Equal(t, gateway(t, "complete_answers: true\nkeep_beats: 9d\n"), gateway(t, "keep_beats: 9d\n"))
	_, err := ParseNode("node.yaml", []byte("version: 1\nrole: gateway\nid: gw-1\nlog: {complete_answers: true}\n"))
	must.Contains(t, fmt.Sprint(err), "unknown key")
}

// TestDigitsOfAKeyStayDigits checks that a key is kept as text even if YAML would read it as a
// number, such as 1e10 as 10000000000.
func TestDigitsOfAKeyStayDigits(t *testing.T) {
	type file struct {
		Key Hex `yaml:"key"`
	}
	for _, digits := range []string{
		strings.Repeat("0123456789", 6) + "0123",
		"0" + strings.Repeat("7", 63),
		"1e" + strings.Repeat("1", 62),
		strings.Repeat("1", 62) + "e1",
		"0b10", "00", "0123", "1234567890", "9999999999999999999999", "12e4", "0e00",
	} {
		for _, text := range []string{digits, `"` + digits + `"`, "'" + digits + "'"} {
			var got file
			if _, err := decode("f", []byte("key: "+text+"\n"), &got); err != nil || got.Key.String() != digits {
				t.Errorf("key: %s is read as %q (%v)", text, got.Key, err)
			}
		}
	}
}

func TestDefaultsAreFilled(t *testing.T) {
	n := gateway(t, "patches: [{id: a, patient: p-1, source: {kind: synth, live: true}}]\n")
	if got, want := n.FlushInterval.String(), "1m"; got != want {
		t.Errorf("flush_interval = %s, want %s", got, want)
	}
	if got, want := n.Keys.RecordKeyFile+" "+n.DataDir+" "+n.Log.Level+" "+n.Keys.CosignKeyFile, "record.key data info "; got != want {
		t.Errorf("defaults = %q, want %q", got, want)
	}
	if got, want := n.Patches[0].Source, (Source{Kind: "synth", RateHz: 250, Rhythm: "sinus", Live: true}); got != want {
		t.Errorf("source = %+v, want %+v", got, want)
	}
	var zero Node
	must.Equal(t, zero.WithDefaults().WithDefaults(), zero.WithDefaults())
}

// TestDefaultsFitTheirKeys checks that every default and every enumerated word is a valid value.
func TestDefaultsFitTheirKeys(t *testing.T) {
	for _, k := range NodeScalars() {
		words := k.Enum
		if k.Default != "" {
			words = append(words, k.Default)
		}
		for _, w := range words {
			if err := k.CheckText("test", w); err != nil {
				t.Errorf("%s: %v", k.Path, err)
			}
		}
	}
	for _, k := range append(NodeKeys(), ClusterKeys()...) {
		if k.Doc == "" || k.Example == "" {
			t.Errorf("%s: doc %q, example %q, want both", k.Path, k.Doc, k.Example)
		}
	}
}

// TestKeysRefuseTextOfAnotherType checks that flags and environment variables must have the type of
// their key.
func TestKeysRefuseTextOfAnotherType(t *testing.T) {
	wrong := map[string]string{"true or false": "yes", "a whole number": "1.5", "a duration": "30", "a size": "16GB"}
	seen := map[string]bool{}
	for _, k := range NodeScalars() {
		text, ok := wrong[k.Type]
		if !ok {
			continue
		}
		seen[k.Type] = true
		if err := k.CheckText("flag", text); err == nil || !strings.Contains(err.Error(), k.Example) {
			t.Errorf("%s = %s: %v, want a refusal with the example %s", k.Path, text, err, k.Example)
		}
	}
	if !seen["true or false"] || !seen["a duration"] || !seen["a size"] {
		t.Errorf("types of keys = %v, want each of them", seen)
	}
}

func TestTooLongAFileIsNotRead(t *testing.T) {
	level.SkipIfQuick(t)
	path := filepath.Join(t.TempDir(), "big.yaml")
	testkit.Write(t, path, bytes.Repeat([]byte("#"), MaxClusterBytes))
	if _, err := ReadCluster(path); len(AsProblems(err)) != 1 {
		t.Errorf("ReadCluster of %d bytes = %v, want it read and found empty", MaxClusterBytes, err)
	}
	testkit.Write(t, path, bytes.Repeat([]byte("#"), MaxClusterBytes+1))
	if _, err := ReadCluster(path); err == nil || !strings.Contains(err.Error(), "read cluster file") {
		t.Errorf("ReadCluster of %d bytes = %v, want a refusal", MaxClusterBytes+1, err)
	}
}

func TestClusterKeepsItsBytes(t *testing.T) {
	data := testkit.Read(t, "../deploy/cluster.yaml")
	c := sample(t)
	if !bytes.Equal(c.Raw, data) || c.Digest == [32]byte{} {
		t.Errorf("Raw or Digest is not that of the file")
	}
	if got, want := c.FaultModel(), "byzantine f=1"; got != want {
		t.Errorf("FaultModel = %q, want %q", got, want)
	}
	if g, ok := c.GatewayOf("p-0007"); !ok || g.ID != "gw-2" {
		t.Errorf("GatewayOf(p-0007) = %v, %t, want gw-2", g, ok)
	}
	if key, ok := c.RecordKey("querier/dr-a"); !ok || !bytes.Equal(key, c.Queriers[0].RecordKey) {
		t.Errorf("RecordKey(querier/dr-a) = %s, %t", key, ok)
	}
	if _, ok := c.RecordKey("server/dr-a"); ok {
		t.Error("RecordKey(server/dr-a) was found; a key belongs to a role")
	}
}

// FuzzDecode checks that no input makes the decoder panic, and that every problem has a position in
// the file.
func FuzzDecode(f *testing.F) {
	for _, data := range wrong(f) {
		f.Add(data)
	}
	files, _ := filepath.Glob("../deploy/*.yaml")
	for _, file := range files {
		data := testkit.Read(f, file)
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if n, err := ParseNode("f", data); err == nil && n.problems() != nil {
			t.Errorf("accepted, but invalid: %v", n.problems())
		}
		c, err := ParseCluster("f", data)
		if err == nil && c.Validate() != nil {
			t.Errorf("accepted, but invalid: %v", c.Validate())
		}
		problems, _ := err.(Problems)
		for _, p := range problems {
			if p.Line > 0 && (p.Col < 1 || p.Col > len([]rune(p.Source))+1) {
				t.Errorf("column %d of %q", p.Col, p.Source)
			}
			_ = p.Error()
		}
	})
}

func TestAListInUTF16NeedsItsMark(t *testing.T) {
	var list []struct {
		ID string `yaml:"id"`
	}
	wide := strings.ReplaceAll("- id: a\n", "", "\x00")[1:]
	must.OK(t, DecodeList("list.yaml", []byte("\xff\xfe"+wide), &list, nil))
	must.Equal(t, list[0].ID, "a")
	must.Contains(t, DecodeList("list.yaml", []byte(wide), &list, nil).Error(), "UTF-16 without a byte order mark")
}
