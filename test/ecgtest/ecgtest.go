// Package ecgtest finds the real recordings that tests are checked against. Only
// tests import it.
package ecgtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/test/must"
)

// Env names the directory with shared data; without it, ../shared/data beside
// the module is taken.
const Env = "STATNET_DATA"

// Dir returns the directory with the ECG records: mitdb, mitdb130, cinc2014 and
// hrv_reference.json.
func Dir(t testing.TB) string {
	t.Helper()
	return filepath.Dir(filepath.Dir(File(t, "ecg", "mitdb", "100.hea")))
}

// File returns a file of the shared data. Without it a test is skipped, in CI it fails.
func File(t testing.TB, name ...string) string {
	t.Helper()
	dir := os.Getenv(Env)
	if dir == "" {
		dir = filepath.Join(moduleRoot(t), "..", "shared", "data")
	}
	path := filepath.Join(dir, filepath.Join(name...))
	if _, err := os.Stat(path); err != nil {
		without(t, err.Error())
	}
	return path
}

func without(t testing.TB, what string) {
	t.Helper()
	end := t.Skipf
	if os.Getenv("CI") == "true" {
		end = t.Fatalf
	}
	end("%s: set %s to the shared data", what, Env)
}

// Monitors lists the records of disturbed monitors, by path without extension.
func Monitors(t testing.TB) []string {
	t.Helper()
	dir := filepath.Join(Dir(t), "cinc2014")
	files, err := filepath.Glob(filepath.Join(dir, "*.hea"))
	must.OK(t, err)
	if len(files) == 0 {
		without(t, "no records in "+dir)
	}
	for i := range files {
		files[i] = strings.TrimSuffix(files[i], ".hea")
	}
	return files
}

// moduleRoot walks up from the test's directory to go.mod.
func moduleRoot(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	must.OK(t, err)
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		up := filepath.Dir(dir)
		if up == dir {
			t.Fatal("no go.mod above the test's directory")
		}
		dir = up
	}
}

// Names lists the shared records.
var Names = []string{"100", "104", "108", "113", "116", "119", "200", "203", "207", "208", "222", "232"}

// Case returns the path, without extension, of a short record whose events are known.
func Case(t testing.TB, name string) string {
	t.Helper()
	return strings.TrimSuffix(File(t, "..", "cases", "events", name+".hea"), ".hea")
}
