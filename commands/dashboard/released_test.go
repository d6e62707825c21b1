package dashboard

import (
	"path/filepath"
	"testing"
	"time"

	"statnet/test/released"
)

// TestReleasedFilesOpen reads the names and the reading that a dashboard of fa279e18 used.
func TestReleasedFilesOpen(t *testing.T) {
	dir := filepath.Join(released.Unpack(t, "../../testdata/released-fa279e18.tar.gz"), "dr-a/data")
	known, err := readNames(filepath.Join(dir, namesFile))
	if got, want := known.of("p-0002"), (person{Name: "Synthetic Patient Two", Born: "1940-05-17", Place: "bed 2"}); err != nil || got != want {
		t.Errorf("p-0002 is %+v, %v; want %+v", got, err, want)
	}
	all, err := (&readings{path: filepath.Join(dir, "queries/read.json")}).all()
	if err != nil || len(all) != 1 {
		t.Fatalf("readings %+v, %v; want one", all, err)
	}
	first := time.Date(2026, 12, 26, 12, 25, 0, 0, time.UTC)
	if r := all[0]; r.Patient != "p-0002" || r.Finding != pauses || r.Verdict != confirmed || !r.covers([]time.Time{first, first.Add(5 * time.Minute)}) {
		t.Errorf("reading %+v, want the confirmed pauses of p-0002 in two epochs from %v", r, first)
	}
}
