package notify

import (
	"path/filepath"
	"testing"
	"time"

	"statnet/test/must"
	"statnet/test/released"
)

// loadReleased returns the state that the watch of d9791532 has left on a node.
func loadReleased(t *testing.T, node string) state {
	t.Helper()
	dir := released.Unpack(t, "../../testdata/released-d9791532-no-proofs.tar.gz")
	w := &watch{file: filepath.Join(dir, "cluster", node, "data", "notify.json"), now: func() time.Time { return onReleaseDay(t, "18:00:00") }}
	must.OK(t, w.load())
	return w.state
}

// onReleaseDay returns a time of the day on which those watches ran.
func onReleaseDay(t *testing.T, clock string) time.Time {
	t.Helper()
	at, err := time.Parse(time.RFC3339, "2026-12-30T"+clock+"Z")
	must.OK(t, err)
	return at
}

// TestAReleasedOperatorsWatchKeepsItsMemory loads a watch that has told of a silent strap, and whose URL did not answer.
func TestAReleasedOperatorsWatchKeepsItsMemory(t *testing.T) {
	s := loadReleased(t, "op-1")
	must.Equal(t, s.Channel, "30e76a430e7fba40a827f63ffd071e76876153cf5e1933bcf262e065dda3527a")
	must.Equal(t, s.Round, onReleaseDay(t, "17:59:00"))
	must.Equal(t, s.Worked, true)
	must.Equal(t, s.Summary, "2026-12-30")

	must.Equal(t, len(s.Pending), 2) // the first is the test of the URL
	must.Equal(t, s.Pending[1].At, onReleaseDay(t, "17:58:57.218545659"))
	must.Equal(t, s.Pending[1].Text, "No heartbeat at gw-1 patch-3 for 33 min. Check the resident first, then the strap.")

	must.Equal(t, len(s.Problems), 1)
	for key, p := range s.Problems {
		must.Equal(t, key, "silent gw-1 patch-3")
		must.Equal(t, p.Kind, "silent")
		must.Equal(t, p.Device, "gw-1 patch-3")
		must.Equal(t, p.Gateway, "gw-1")
		must.Equal(t, p.Since, onReleaseDay(t, "17:24:59"))
		must.Equal(t, p.Told, true)
	}
}

// TestAReleasedQueriersWatchKeepsItsMemory loads a watch of three patients that has told of the long pauses of one.
func TestAReleasedQueriersWatchKeepsItsMemory(t *testing.T) {
	s, round := loadReleased(t, "dr-a"), onReleaseDay(t, "17:45:00")
	must.Equal(t, s.Round, round)
	must.Equal(t, len(s.Pending), 0)
	must.Equal(t, len(s.Patients), 3)
	for _, p := range s.Patients {
		must.Equal(t, p.Since, round)
		must.Equal(t, p.SeenUntil, round)
		must.Equal(t, p.Recorded, true)
	}

	p := s.Patients["p-0002"]
	must.Equal(t, p.OtherEvents, true)
	must.Equal(t, p.Told["pause"], round)
	must.Equal(t, len(p.Known), 4)
	must.Equal(t, p.Known[0].Grade, "pause")
	must.Equal(t, p.Known[0].From, onReleaseDay(t, "17:29:42.1"))
	must.Equal(t, p.Known[0].To, onReleaseDay(t, "17:29:48.08"))
}

// TestAReleasedWatchKeepsAnAbsence loads a watch of 16354a25. A strap's link was down, and has been
// up for one round without a heartbeat. A verifier's disk is filling up.
func TestAReleasedWatchKeepsAnAbsence(t *testing.T) {
	dir := released.Unpack(t, "../../testdata/released-16354a25-no-proofs.tar.gz")
	now := time.Date(2027, 1, 2, 11, 0, 0, 0, time.UTC)
	w := &watch{file: filepath.Join(dir, "op-1", "data", stateFile), now: func() time.Time { return now }}
	must.OK(t, w.load())
	must.Equal(t, len(w.state.Problems), 2)
	must.Equal(t, w.state.Problems["disk verifier v1"].Kind, lowDisk)

	silence := w.state.Problems[strapKey("p-0002")]
	must.Equal(t, silence.Linked, 1)
	must.Equal(t, byDay.excuses(silence, now), true)
}
