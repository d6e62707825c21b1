// Package ecgtest finds the real recordings that tests are checked against. README.md says where they come
// from, and when a test without them is skipped or fails. Only tests import this package.
package ecgtest

import (
	"cmp"
	_ "embed"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/test/must"
)

// Env names the data directory. The default is ../shared/data, and a relative path starts at the module.
const Env = "STATNET_DATA"

// manifest is a file that only the maintainers' full collection has.
const manifest = "ecg/MANIFEST"

//go:embed SHA256SUMS
var checksums string

// Names lists the records in ecg/mitdb.
var Names = []string{"100", "104", "108", "113", "116", "119", "200", "203", "207", "208", "222", "232"}

// Dir returns the directory that holds mitdb, with the records of [Names].
func Dir(t testing.TB) string {
	t.Helper()
	return filepath.Dir(filepath.Dir(Glob(t, "ecg/mitdb/*")[0]))
}

// File returns the path of a file in the data directory, and ends the test if it is missing.
func File(t testing.TB, name ...string) string {
	t.Helper()
	file := filepath.Join(dataDir(t), filepath.Join(name...))
	if _, err := os.Stat(file); err != nil {
		missing(t, path.Join(name...))
	}
	return file
}

// Glob returns the files in the data directory that match a pattern with slashes. It ends the test if
// there are none, or if the download of the matching files is incomplete.
func Glob(t testing.TB, pattern string) []string {
	t.Helper()
	for _, name := range downloads() {
		if ok, _ := path.Match(pattern, name); ok {
			File(t, name)
		}
	}
	files, err := filepath.Glob(filepath.Join(dataDir(t), pattern))
	must.OK(t, err)
	if len(files) == 0 {
		missing(t, pattern)
	}
	return files
}

// Records returns the WFDB records in the directories that match a pattern, by path without extension.
func Records(t testing.TB, dirs string) (records []string) {
	t.Helper()
	for _, file := range Glob(t, dirs+"/*") {
		if record, ok := strings.CutSuffix(file, ".hea"); ok {
			records = append(records, record)
		}
	}
	return records
}

// Monitors lists the records of disturbed monitors, by path without extension.
func Monitors(t testing.TB) []string {
	t.Helper()
	return Records(t, "ecg/cinc2014")
}

// downloads lists the files that download.sh fetches.
func downloads() (names []string) {
	for line := range strings.Lines(checksums) {
		names = append(names, strings.Fields(line)[1])
	}
	return names
}

// missing ends a test that lacks a file. The test fails if CI should have had the file, and is skipped otherwise.
func missing(t testing.TB, name string) {
	t.Helper()
	dir := dataDir(t)
	_, err := os.Stat(filepath.Join(dir, manifest))
	expected, advice := err == nil, "only the maintainers' full collection has it (see test/ecgtest/README.md)"
	if slices.Contains(downloads(), name) {
		expected, advice = true, "run `make data`, or set "+Env
	}
	end := t.Skipf
	if expected && os.Getenv("CI") == "true" {
		end = t.Fatalf
	}
	end("%s is missing: %s", filepath.Join(dir, name), advice)
}

func dataDir(t testing.TB) string {
	t.Helper()
	dir := cmp.Or(os.Getenv(Env), "../shared/data")
	if filepath.IsAbs(dir) {
		return dir
	}
	return filepath.Join(moduleRoot(t), dir)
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
