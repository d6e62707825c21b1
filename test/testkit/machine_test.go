package testkit

import (
	"fmt"
	"runtime"
	"testing"

	"statnet/test/must"
)

// endingTest records how a helper ends a test.
type endingTest struct {
	testing.TB
	ending string
}

func (e *endingTest) Skipf(format string, args ...any)  { e.end("skipped: "+format, args) }
func (e *endingTest) Fatalf(format string, args ...any) { e.end("failed: "+format, args) }

func (e *endingTest) end(format string, args []any) {
	e.ending = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestAMissingProgramFailsOnlyInCI(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	for ci, want := range map[string]string{
		"":     "skipped: strace is not installed",
		"true": "failed: strace is not installed",
	} {
		t.Setenv("CI", ci)
		test, done := &endingTest{TB: t}, make(chan struct{})
		go func() {
			defer close(done)
			NeedProgram(test, "strace")
		}()
		<-done
		must.Equal(t, test.ending, want)
	}
}
