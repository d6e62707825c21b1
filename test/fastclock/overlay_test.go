package fastclock

import (
	"fmt"
	"path/filepath"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

// The test has a library of its own, so that a new release of Go fails only the users of the clock.
func TestAMovedLineIsNamed(t *testing.T) {
	src := t.TempDir()
	testkit.Write(t, filepath.Join(src, "a.go"), "one() two() two()")
	texts, err := applyEdits(src, []edit{{"a.go", `one\(\)`, "f($0)"}, {"a.go", `f\(`, "g("}})
	must.OK(t, err)
	must.Equal(t, texts, map[string]string{"a.go": "g(one()) two() two()"})

	for e, cause := range map[edit]string{
		{"a.go", "three", ""}: "a.go has 0 matches of three, want 1",
		{"a.go", "two", ""}:   "a.go has 2 matches of two, want 1",
		{"b.go", "one", ""}:   "b.go",
	} {
		_, err := applyEdits(src, []edit{e})
		if err == nil {
			t.Fatalf("%v was applied", e)
		}
		must.Contains(t, err.Error(), cause)
	}
	_, err = writeOverlay(src, t.TempDir(), nil)
	must.Contains(t, fmt.Sprint(err), "this release of Go does not fit the fast clock")
}

func TestTheProgramsOpenTheClocksFile(t *testing.T) {
	must.Contains(t, syscallAddition, `Open("`+Path+`"`)
}
