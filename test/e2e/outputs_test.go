//go:build e2e

package e2e

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestNoOutputReplacesAnotherFile runs every flag that writes a file against a recording, a key, unknown
// files and its own earlier output. It changes the working directory, so it is not parallel.
func TestNoOutputReplacesAnotherFile(t *testing.T) {
	c := harness.Deploy(t, "--gateways", "2", "--servers", "2", "--verifiers", "3", "--patients", "8")
	c.Start("v1", "v2", "v3", "s1", "s2", "gw-1", "gw-2")
	asked, _ := harness.Succeeds(t, "query", "--stat", "mean", "--window", "10m", "--output", "json", "--config", c.File("dr-a"))
	id := harness.Decode[struct {
		ID string `json:"query_id"`
	}](t, asked).ID
	t.Chdir(testkit.PrivateDir(t))
	harness.Succeeds(t, "ecg", "synth", "--out", "in/ecg", "--seconds", "600")
	harness.Succeeds(t, "ecg", "detect", "in/ecg", "--out-dir", "found")
	policy, _ := harness.Succeeds(t, "policy", "show", "--config", c.File("op-1"))
	testkit.Write(t, "policy.yaml", policy)
	others := map[string][]byte{
		"a recording": testkit.Read(t, "in/ecg.dat"),
		"a list":      []byte("rr_ms\n800\n810\n"),
		"a key":       testkit.Read(t, c.Dir, "officers", "dpo-1.key"),
		"a page":      []byte("<!doctype html>\n<title>A letter</title>"),
		"a drawing":   []byte(`<svg xmlns="http://www.w3.org/2000/svg"></svg>`),
		"a bundle":    []byte("{\n  \"resourceType\": \"Bundle\",\n  \"type\": \"collection\"\n}"),
	}
	words := strings.NewReplacer("@dr-a", "--config="+c.File("dr-a"), "@op-1", "--config="+c.File("op-1"), "ID", id)
	for _, o := range outputs {
		file := cmp.Or(o.file, o.name)
		t.Run(o.command+" "+o.flag+" "+file, func(t *testing.T) {
			dir, err := os.MkdirTemp(".", "case")
			must.OK(t, err)
			t.Chdir(dir)
			var args []string
			for word := range strings.FieldsSeq(strings.Join([]string{o.command, o.rest, strings.TrimPrefix(o.flag, "FILE"), o.name}, " ")) {
				args = append(args, words.Replace(word))
			}
			for name, content := range others {
				checkRefusal(t, args, file, name, content)
			}
			checkOwnOutput(t, o, args, file)
		})
	}
	t.Run("a report that is not written is an error", func(t *testing.T) {
		harness.Ends(t, 2, "r.json is not written", "report", id, "--report", "r.json", "--subject", "12345", "--config", c.File("dr-a"))
		harness.Ends(t, 2, "need the ID", "report", "--report", "r.html", "--config", c.File("dr-a"))
	})
	t.Run("a full disk is an error, but does not lose the result", func(t *testing.T) {
		testkit.NeedLinux(t, "/dev/full")
		out, _ := harness.Ends(t, 1, "--receipt FILE --with-key", "report", id, "--receipt", "/dev/full", "--with-key", "--config", c.File("dr-a"))
		must.Contains(t, out, id[:16])
	})
	t.Run("two records of one name share no output", func(t *testing.T) {
		harness.Succeeds(t, "ecg", "synth", "--out", "twin/ecg", "--seconds", "600")
		harness.Ends(t, 2, "twin/ecg is not written", "ecg", "detect", "in/ecg", "twin/ecg", "--out-dir", "both")
	})
}

// checkRefusal checks that a command keeps another file at the name of its output, and writes no other.
func checkRefusal(t *testing.T, args []string, file, name string, content []byte) {
	t.Helper()
	testkit.Write(t, file, content)
	if _, errs, code := harness.Run(t, args...); code != 2 || !strings.Contains(errs, "exists") {
		t.Errorf("over %s: exit code %d, want 2 and a refusal\n%s", name, code, errs)
	}
	must.Equal(t, string(testkit.Read(t, file)) == string(content), true)
	must.OK(t, os.Remove(file))
	left, err := os.ReadDir(".")
	must.OK(t, err)
	must.Equal(t, len(left), 0)
}

// checkOwnOutput runs a command twice, and checks the mode of its file each time.
func checkOwnOutput(t *testing.T, o output, args []string, file string) {
	t.Helper()
	checkMode := func() {
		t.Helper()
		info, err := os.Stat(file)
		must.OK(t, err)
		must.Equal(t, info.Mode().Perm(), o.mode)
	}
	harness.Succeeds(t, args...)
	checkMode()
	if o.isKept {
		first := string(testkit.Read(t, file))
		harness.Run(t, args...)
		must.Equal(t, string(testkit.Read(t, file)) == first, true)
		return
	}
	must.OK(t, os.Chmod(file, 0o644))
	harness.Succeeds(t, args...)
	checkMode()
}
