package notify

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/test/level"
)

func TestClinicMealsSendNoNotices(t *testing.T) {
	level.SkipIfQuick(t)
	random := rand.New(rand.NewPCG(1, 1))
	between := func(a, b int) time.Duration { return time.Duration(a+random.IntN(b-a+1)) * minute }
	var all []*resident
	for range 25 {
		all = append(all, living(absence{7*hour + between(45, 75), between(30, 50), linkDown},
			absence{11*hour + between(45, 70), between(45, 75), linkDown}, absence{17*hour + between(15, 40), between(35, 60), linkDown}))
	}
	if got := nursesWatch(t, outageAfter, byDay, all...).told("23:00", "No heartbeat"); len(got) > 0 {
		t.Errorf("three meals of 25 residents send %d notices, want none", len(got))
	}
}

func TestClinicSilenceOutsideMealsIsReported(t *testing.T) {
	for name, tt := range map[string]struct {
		absence     absence
		after, till string
	}{
		"an arrest at night":                 {absence{3 * hour, 20 * hour, "connected"}, "3:00", "3:21"},
		"a lost link at night":               {absence{3 * hour, 20 * hour, linkDown}, "3:00", "3:21"},
		"an arrest in her room at noon":      {absence{12 * hour, 12 * hour, "connected"}, "12:00", "12:21"},
		"not back from lunch":                {absence{12 * hour, 12 * hour, linkDown}, "13:30", "14:06"},
		"not back from supper, and so night": {absence{18*hour + 30*minute, 12 * hour, linkDown}, "19:45", "20:06"},
	} {
		t.Run(name, func(t *testing.T) {
			nursesWatch(t, outageAfter, byDay, living(tt.absence)).expectNotice(tt.after, tt.till, "No heartbeat")
		})
	}
}

func TestClinicAFallingRateNotifiesAgain(t *testing.T) {
	for name, first := range map[string]time.Duration{"within one episode": hour, "after a minute at 34/min": minute} {
		t.Run(name, func(t *testing.T) {
			w := newWard(t)
			w.happens("p-0001", event.Bradycardia, "1:10", 0, first, 34)
			w.happens("p-0001", event.Bradycardia, "2:10", 0, 16*hour, 18)
			w.days["p-0001"].SetRate(26, 218, 18)
			w.expectNotice("2:10", "2:35", "finding")
		})
	}
}

func TestClinicTodayAsksForACheckWithoutHeartbeats(t *testing.T) {
	level.SkipIfQuick(t)
	const stop = 31*minute + 40*second
	motion := recordedNoise(t, "em", 500)
	fall := func(i int) float64 { return motion(5000 + i - sampleAt(stop+2*second)) }
	faint := recordedNoise(t, "ma", 20).plus(hiss(8))
	for name, rest := range map[string]trace{
		"muscle noise of 100 µV":  recordedNoise(t, "ma", 100),
		"muscle noise of 300 µV":  recordedNoise(t, "ma", 300),
		"a fall, and faint noise": faint.during(stop+2*second, stop+6*second, faint.plus(fall)),
	} {
		t.Run(name, func(t *testing.T) {
			r := wear(t, sinus().during(stop, 9*hour, rest), 3*hour)
			if last := r.heartbeat[150]; last.After(at("0:40")) {
				t.Fatalf("Ward has a heartbeat at %v", last)
			}
			if got := r.today("2:30").Title; !strings.Contains(got, "Check the patient") || !strings.Contains(got, " since ") {
				t.Errorf("after two hours without a heartbeat Today says %q, want since when, and a check of the patient", got)
			}
		})
	}
}

func TestClinicTheSummaryCountsOnlyThoseWhoAreWatched(t *testing.T) {
	level.SkipIfQuick(t)
	for name, rest := range map[string]trace{"out of range": outOfRange, "noise": recordedNoise(t, "ma", 100)} {
		t.Run(name, func(t *testing.T) {
			got := doctorsWatch(t, wear(t, sinus().during(10*minute, 99*hour, rest), 9*hour)).told("9:00", "Daily summary")
			if len(got) != 1 || !strings.Contains(got[0], "0 of 1 patient had a reliable heart rate") {
				t.Errorf("the last heartbeat was at 00:10, and the summary is %q", got)
			}
		})
	}
}

func TestClinicAVerySlowPatternNotifies(t *testing.T) {
	level.SkipIfQuick(t)
	block := beating(2*hour, func(at time.Duration) float64 {
		if at > 70*minute {
			return 60.0 / 22
		}
		return 60.0 / 70
	})
	doctorsWatch(t, wear(t, block.losing(20), 2*hour)).expectNotice("1:10", "1:35", "finding")
}

func TestARateAroundThirtySendsNoSeriesOfNotices(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		rates []int // of each half hour from 1:00
		want  []string
	}{
		"from above": {[]int{31, 29, 31, 29, 31, 29, 32, 28, 30, 29}, []string{"01:18", "01:48"}},
		"from below": {[]int{29, 31, 29, 33, 33, 33, 33, 33, 33, 33}, []string{"01:18"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWard(t)
			for i, rate := range tt.rates {
				w.happens("p-0001", event.Bradycardia, "1:00", time.Duration(i)*30*minute, 30*minute, rate)
				w.days["p-0001"].SetRate(12+6*i, 18+6*i, uint64(rate))
			}
			w.runUntil("8:00") // past the deferral
			w.expect(tt.want...)
		})
	}
}

func TestADipDoesNotStandForALaterFall(t *testing.T) {
	level.SkipIfQuick(t)
	w := newWard(t)
	w.happens("p-0001", event.Bradycardia, "1:00", 0, 90*minute, 32)
	w.happens("p-0001", event.Bradycardia, "2:30", 0, 16*hour, 15)
	day := w.days["p-0001"]
	day.SetRate(12, 30, 32)
	day.SetRate(13, 14, 29)
	day.SetRate(30, 222, 15)
	w.runUntil("8:00")
	w.expect("01:18", "02:48")
}

func TestOneFailedRoundDoesNotEmptyTheSummary(t *testing.T) {
	level.SkipIfQuick(t)
	w := newWard(t)
	w.runUntil("8:00")
	w.down = true
	w.runUntil("8:04")
	w.expect("08:03 Daily summary. 3 of 3 patients had a reliable heart rate")
}
