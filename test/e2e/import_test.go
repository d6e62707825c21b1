//go:build e2e

package e2e

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/program"
	"statnet/test/rrlists"
	"statnet/test/testkit"
)

// outcome is what a build makes of a list.
type outcome string

const (
	isRight      outcome = "right"
	rightInDoubt outcome = "right, with a doubt"
	isRefused    outcome = "refused"
	wrongInDoubt outcome = "wrong, with a doubt"
	isWrong      outcome = "wrong"
)

func (o outcome) right() bool { return o == isRight || o == rightInDoubt }

// readList runs `ecg hrv` on a list. why is the build's standard error.
func readList(t *testing.T, build, path string, l rrlists.List) (_ outcome, why string) {
	out, why, code := program.Run(time.Minute, build, "ecg", "hrv", path, "--beats", "all", "--output", "json")
	if code != 0 {
		must.Equal(t, code, 2)
		return isRefused, why
	}
	var got struct {
		Doubt string
		Sums  struct{ N, Sum int }
	}
	must.OK(t, json.Unmarshal([]byte(out), &got))
	switch right := got.Sums.N == len(l.Intervals) && got.Sums.Sum == l.Sum(); {
	case right && got.Doubt == "":
		return isRight, why
	case right:
		return rightInDoubt, why
	case got.Doubt != "":
		return wrongInDoubt, why
	}
	return isWrong, why
}

// TestWhatReleasesReadIsStillRead gives ordinary lists to eight releases and to this build.
// It begins with those whose titles name a duration, which 0.10.0 took for the unit of their times.
// The last ones have a few impossible numbers. This build must read those if it reads the list without them.
func TestWhatReleasesReadIsStillRead(t *testing.T) {
	level.SkipUnlessLong(t, "builds eight releases, and runs nine builds on 3,600 files")
	const ordinary, lists = 3000, 3600
	releases := []string{harness.Protocol7Release, harness.BackupRelease, harness.DeskRelease, harness.DayHoursRelease, harness.ResearchRelease, harness.AuditRelease, harness.Protocol8Release, harness.MachinesRelease}
	builds := map[string]string{"this build": harness.Binary}
	counts := map[string]map[outcome]int{"this build": {}}
	for _, commit := range releases {
		builds[commit], counts[commit] = harness.Released(t, commit), map[outcome]int{}
	}
	path := filepath.Join(t.TempDir(), "list.csv")
	for _, l := range rrlists.Titled() {
		testkit.Write(t, path, l.Text)
		for _, name := range []string{harness.ResearchRelease, "this build"} {
			if got, why := readList(t, builds[name], path, l); got != isRight {
				t.Errorf("%s: %v: %s\n%s", name, l, got, why)
			}
		}
	}
	for seed := range uint64(lists) {
		l, got, why := rrlists.New(seed), map[string]outcome{}, map[string]string{}
		if seed >= ordinary {
			l = rrlists.WithFaults(seed)
		}
		testkit.Write(t, path, l.Text)
		for name, build := range builds {
			got[name], why[name] = readList(t, build, path, l)
			counts[name][got[name]]++
		}
		now := got["this build"]
		lost := !now.right() && slices.ContainsFunc(releases, func(commit string) bool { return got[commit].right() })
		newlyWrong := now == isWrong && slices.ContainsFunc(releases, func(commit string) bool { return got[commit] != isWrong })
		if len(l.Faults) > 0 && !now.right() {
			clean := rrlists.New(seed)
			without, _ := readList(t, harness.Binary, testkit.Write(t, path, clean.Text), clean)
			lost = lost || without.right()
		}
		if lost || newlyWrong {
			t.Errorf("seed %d: %v: %v\n%s", seed, l, got, why["this build"])
		}
	}
	for name, c := range counts {
		t.Logf("%s: %v", name, c)
		if 2*c[isRight] < lists {
			t.Errorf("%s read few lists correctly, so the comparison shows nothing", name)
		}
	}
}
