package notify

import (
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
)

// expectNotice runs until the first time, and fails unless a notice with some text comes by the second.
func (s *simulation) expectNotice(from, until, text string) {
	s.t.Helper()
	s.runUntil(from)
	s.notices.got, s.pings.got = nil, nil
	s.runUntil(until)
	if !slices.ContainsFunc(s.notices.got, func(n string) bool { return strings.Contains(n, text) }) {
		s.t.Errorf("no notice with %q from %s to %s, only %q; the watch said %d times that it works", text, from, until, s.notices.got, len(s.pings.got))
	}
}

func TestUntoldSignalEndsAfterAnUrgentEvent(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		kind   event.Kind
		length time.Duration
		rate   int
	}{
		"a pause that a fall cuts short": {event.Pause, 3300 * time.Millisecond, 0},
		"VT for 25 s":                    {vt, 25 * second, 170},
		"bradycardia":                    {event.Bradycardia, 2 * minute, 36},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWard(t)
			w.happens("p-0001", tt.kind, "2:06", 0, tt.length, tt.rate)
			w.happens("p-0001", event.SignalLost, "2:06", tt.length+2*second, 10*hour, 0)
			w.expectNotice("2:06", "2:35", "finding")
		})
	}
}

func TestUntoldTheMeanOfAnEpisodeHidesItsWorstPart(t *testing.T) {
	level.SkipIfQuick(t)
	for kind, rate := range map[event.Kind][2]int{event.Bradycardia: {38, 22}, event.Tachycardia: {155, 230}} {
		t.Run(kind.String(), func(t *testing.T) {
			w := newWard(t)
			w.happens("p-0001", kind, "1:00", 0, 2*hour, rate[0])
			w.happens("p-0001", kind, "3:00", 0, 10*minute, rate[1])
			w.happens("p-0001", kind, "3:10", 0, 2*hour, rate[0])
			w.days["p-0001"].SetRate(12, 62, uint64(rate[0]))
			w.days["p-0001"].SetRate(36, 38, uint64(rate[1]))
			w.expectNotice("3:00", "7:00", "finding")
		})
	}
}

func TestUntoldAnotherKindDefersHeartBlock(t *testing.T) {
	level.SkipIfQuick(t)
	w := newWard(t)
	w.happens("p-0001", event.Asystole, "1:20", 0, 10*minute, 0) // the strap is taken off for washing
	w.happens("p-0001", event.Pause, "2:05", 0, 9*second, 0)
	w.happens("p-0001", event.Bradycardia, "2:06", 0, 8*hour, 22)
	w.expectNotice("2:05", "7:30", "finding")
}

func TestUntoldFastVTJustUnder30Seconds(t *testing.T) {
	level.SkipIfQuick(t)
	w := newWard(t)
	for i := range time.Duration(20) { // 25 s of every 30, for ten minutes
		w.happens("p-0001", vt, "2:01", i*30*second, 25*second, 220)
	}
	w.expectNotice("2:01", "7:00", "finding")
}

func TestUntoldASmallBudgetElsewhereEndsTheWatch(t *testing.T) {
	level.SkipIfQuick(t)
	w := newWard(t)
	w.runUntil("2:00")
	w.config.Policy = append(w.config.Policy, config.Rule{Querier: "dr-b", Patients: []string{"p-0003"}, Budget: 100})
	w.happens("p-0001", vf, "2:05", 0, minute, 0)
	w.expectNotice("2:00", "7:00", "finding")
}

func TestUntoldAFailedRoundIsNotRepeated(t *testing.T) {
	w := newWard(t)
	w.happens("p-0001", vf, "2:01", 0, minute, 0)
	w.runUntil("2:18")
	w.down = true
	w.runUntil("2:19")
	w.down = false
	w.expectNotice("2:19", "2:25", "finding")
}

func TestOnlyAFindingIsUrgentForAQuerier(t *testing.T) {
	level.SkipIfQuick(t)
	w := newWard(t)
	w.happens("p-0001", vf, "2:05", 0, minute, 0)
	w.runUntil("9:00")
	w.expect("02:18 1 patient has a new finding", "08:03 Daily summary")
	must.Equal(t, w.notices.urgent, []bool{true, false})
}

func TestANoticeFromHoursAgoDoesNotCoverTheEndOfTheSignal(t *testing.T) {
	level.SkipIfQuick(t)
	w := newWard(t)
	w.happens("p-0001", event.Bradycardia, "2:01", 0, 5*hour, 30)
	w.happens("p-0001", event.SignalLost, "7:01", 2*second, 10*hour, 0)
	w.runUntil("7:55")
	w.expect("02:18 1 patient has a new finding", "07:18 1 patient has a new finding")
}

func TestASignalThatEndsInNoiseIsALoss(t *testing.T) {
	level.SkipIfQuick(t)
	for gap, want := range map[time.Duration][]string{stat.MaxLossGap: {"02:18 1 patient has a new finding"}, stat.MaxLossGap + second: nil} {
		w := newWard(t)
		w.happens("p-0001", vt, "2:06", 0, 25*second, 170)
		w.happens("p-0001", event.Artefact, "2:07", 0, 2*minute, 0)
		w.happens("p-0001", event.SignalLost, "2:09", 0, minute, 0)
		w.happens("p-0001", event.Artefact, "2:10", gap, 3*minute, 0)
		w.runUntil("3:30")
		w.expect(want...)
	}
}

func TestAPatientWhoseDataLagsIsQueriedOnceARound(t *testing.T) {
	w := newWard(t)
	w.missing["p-0003"] = stat.Absence{Reason: "not yet committed", Gateway: "gw-1", From: at("1:00"), To: at("23:59")}
	w.runUntil("2:00")
	w.queries = nil
	w.runUntil("4:00")
	must.Equal(t, len(w.queries), 8)
}
