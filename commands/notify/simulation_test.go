package notify

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/roles/node/health"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/wardsim"
)

// watchedWard is a simulated ward with the operator's watch, which is stopped and cut off at times.
type watchedWard struct {
	*simulation
	ward *wardsim.Ward

	isStopped, isCutOff bool
	ableSince           time.Time            // when the watch last could not run or deliver
	hiddenUntil         map[string]time.Time // when its ledger last lacked a patient
	told                map[string]bool      // whether a notice has covered a patient since she was last seen well
}

func watchWard(t *testing.T, w *wardsim.Ward, o devices) *watchedWard {
	o.examine = func(context.Context) *health.Cluster { return w.Verdict() }
	return &watchedWard{simulation: simulate(t, &o), ward: w, hiddenUntil: map[string]time.Time{}, told: map[string]bool{}}
}

// upset may stop the watch or cut it off from its push service, and may end either.
func (w *watchedWard) upset() {
	switch {
	case w.isStopped && w.ward.Once(5):
		w.isStopped = false
		w.restart()
	case w.isCutOff && w.ward.Once(10):
		w.isCutOff = false
	case w.ward.Once(200):
		w.isStopped = true
	case w.ward.Once(200):
		w.isCutOff = true
	case w.ward.Once(20):
		w.restart()
	}
	w.notices.fault = nil
	if w.isCutOff {
		w.notices.fault = errors.New("no route")
	}
}

// passMinute runs the ward and the watch, and notes whom the delivered notices cover.
func (w *watchedWard) passMinute() {
	w.ward.Step()
	w.clock, w.notices.got, w.pings.got = w.ward.Clock(), nil, nil
	if w.isStopped || w.isCutOff {
		w.ableSince = w.ward.Now
	}
	if w.isStopped {
		return
	}
	w.step(w.t.Context())
	for id, p := range w.ward.Patients {
		if p.IsHidden {
			w.hiddenUntil[id] = w.ward.Now
		}
		if p.IsObserved {
			w.told[id] = false
		}
		for _, text := range w.notices.got {
			w.told[id] = w.told[id] || covers(text, p)
		}
	}
}

var unwatchedGateways = regexp.MustCompile(`gateway ([-\w, ]+), so its residents are not watched`)

// covers reports whether a notice sends staff to a patient. The summary comes too late for that.
func covers(notice string, p *wardsim.Patient) bool {
	if strings.Contains(notice, "Daily summary") {
		return false
	}
	for _, match := range unwatchedGateways.FindAllStringSubmatch(notice, -1) {
		if strings.Contains(match[1], p.Gateway) {
			return true
		}
	}
	return strings.Contains(notice, p.Patch)
}

func TestEveryPatientWhoIsNotRecordedGivesANotice(t *testing.T) {
	level.SkipIfQuick(t)
	checkNotices(t, devices{silence: outageAfter}, wardsim.NoticeDelay, wardsim.NoticeDelay)
}

func TestByDayEveryPatientWhoIsNotRecordedGivesANotice(t *testing.T) {
	level.SkipIfQuick(t)
	checkNotices(t, devices{silence: guideSilence, day: dayHours{0, 24 * hour}}, wardsim.GuideDelay, wardsim.AwayDelay)
}

// checkNotices simulates wards under a watch with some options. awayDelay applies to a patient whose link has been down.
func checkNotices(t *testing.T, options devices, delay, awayDelay time.Duration) {
	wardsim.Days(t, func(t *testing.T, ward *wardsim.Ward, minutes int) {
		w, checked := watchWard(t, ward, options), 0
		for range minutes {
			w.upset()
			w.passMinute()
			if len(w.state.Pending) > 0 && len(w.pings.got) > 0 {
				t.Fatalf("at %s, the watch says that it works while it cannot deliver %v", ward.Now, w.state.Pending)
			}
			for _, p := range ward.Overdue(delay) {
				mayBeAway := p.LinkDown.After(p.Recorded) && !slices.Contains(ward.Overdue(awayDelay), p)
				if mayBeAway || ward.Now.Sub(latest(w.ableSince, w.hiddenUntil[p.ID])) <= delay {
					continue
				}
				if checked++; !w.told[p.ID] {
					t.Fatalf("at %s, no notice has covered %+v; the state is %s", ward.Now, p, w.saved)
				}
			}
		}
		if checked == 0 {
			t.Error("no notice was due, so this seed tests nothing")
		}
	})
}

func TestAHealthyDaySendsOnlyTheSummary(t *testing.T) {
	level.SkipUnlessHeavy(t, "seals and opens the reports of a whole day")
	w := watchWard(t, wardsim.Calm(t), devices{silence: outageAfter})
	var notices []string
	pings := 0
	for minute := range 24 * 60 {
		if minute%100 == 0 {
			w.restart()
		}
		w.passMinute()
		notices, pings = append(notices, w.notices.got...), pings+len(w.pings.got)
	}
	must.Equal(t, len(notices), 1)
	if !regexp.MustCompile(`^08:00 Daily summary. Heartbeats come from \d straps.$`).MatchString(notices[0]) || pings < 48 {
		t.Errorf("got %q and %d pings, want the summary and a ping every 30 minutes", notices[0], pings)
	}
}
