package notify

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have no zones

	"statnet/internal/cli"
	"statnet/test/level"
	"statnet/test/must"
)

const guideSilence = 30 * minute

func TestDayHoursAreReadOrRefused(t *testing.T) {
	for text, want := range map[string]dayHours{"07:00-20:00": byDay, "7:30-24:00": {7*hour + 30*minute, 24 * hour}} {
		got, err := parseDayHours(text)
		must.OK(t, err)
		must.Equal(t, got == want, true)
	}
	for _, text := range []string{"", "7-20", "07:00", "07:00-", "07:00-25:00", "20:00-07:00", "07:00-07:00", "07:00-12:00-20:00"} {
		_, err := parseDayHours(text)
		must.Equal(t, cli.CodeOf(err), cli.Usage)
	}
}

func TestWhenASilenceIsReportedByDay(t *testing.T) {
	level.SkipIfQuick(t)
	const rest = 12 * hour
	for name, tt := range map[string]struct {
		day      dayHours
		absences []absence
		want     string
	}{
		"lunch without the option":       {dayHours{}, []absence{{12 * hour, hour, linkDown}}, "12:30"},
		"lunch":                          {byDay, []absence{{12 * hour, hour, linkDown}}, ""},
		"not back from lunch":            {byDay, []absence{{12 * hour, rest, linkDown}}, "14:00 20:00"},
		"back without a heartbeat":       {byDay, []absence{{12 * hour, 40 * minute, linkDown}, {12 * hour, rest, "connected"}}, "12:45 20:00"},
		"an arrest, and then no link":    {byDay, []absence{{12 * hour, 10 * minute, "connected"}, {12 * hour, rest, linkDown}}, "12:30 20:00"},
		"an arrest at night":             {byDay, []absence{{3 * hour, rest, linkDown}}, "03:30"},
		"gone just before the day":       {byDay, []absence{{6*hour + 59*minute, rest, linkDown}}, "07:29"},
		"gone as the day begins":         {byDay, []absence{{7 * hour, rest, linkDown}}, "09:00"},
		"gone just before the day's end": {byDay, []absence{{19*hour + 50*minute, 4 * hour, linkDown}}, "20:20"},
		"a link that comes and goes": {byDay, []absence{{12*hour + 10*minute, 3 * minute, "connected"}, {12*hour + 40*minute, 3 * minute, "connected"},
			{12 * hour, rest, linkDown}}, "12:42 20:00"},
	} {
		t.Run(name, func(t *testing.T) {
			s := nursesWatch(t, guideSilence, tt.day, living(tt.absences...))
			s.runUntil("12:20")
			s.restart()
			var times []string
			for _, notice := range s.told("21:00", "No heartbeat") {
				if !strings.Contains(notice, "Daily summary") {
					times = append(times, notice[:5])
				}
			}
			must.Equal(t, strings.Join(times, " "), tt.want)
		})
	}
}

func TestOneNoticeNamesAllWhoAreAwayWhenTheDayEnds(t *testing.T) {
	level.SkipIfQuick(t)
	var all []*resident
	for i := range 30 {
		all = append(all, living(absence{18*hour + 30*minute + time.Duration(i)*minute, 4 * hour, linkDown}))
	}
	all[0] = living(absence{12 * hour, 12 * hour, linkDown})
	got := nursesWatch(t, guideSilence, byDay, all...).told("22:00", "No heartbeat")
	must.Equal(t, len(got), 2)
	must.HasPrefix(t, got[1], "20:00")
	must.Equal(t, strings.Count(got[1], "gw-1 bed-"), len(all))
}

// TestTheDayFollowsSummerTime runs a watch in Berlin on the days on which its clocks change.
func TestTheDayFollowsSummerTime(t *testing.T) {
	level.SkipIfQuick(t)
	berlin, err := time.LoadLocation("Europe/Berlin")
	must.OK(t, err)
	for zone, date := range map[string]time.Time{"CEST": time.Date(2027, 3, 28, 0, 0, 0, 0, berlin), "CET": time.Date(2027, 10, 31, 0, 0, 0, 0, berlin)} {
		local := func(h, m int) time.Time { return time.Date(date.Year(), date.Month(), date.Day(), h, m, 0, 0, berlin) }
		for gone, want := range map[time.Time]string{local(6, 50): "07:20", local(7, 10): "09:10", local(19, 0): "20:00"} {
			h := newHome(t, guideSilence)
			h.observer = &devices{silence: guideSilence, day: byDay, examine: h.examine}
			h.straps[1].State, h.silent["patch-7"] = linkDown, gone.UTC()
			for h.clock = date; h.clock.Before(local(21, 0)); h.clock = h.clock.Add(minute) {
				h.step(t.Context())
			}
			alerts := slices.DeleteFunc(slices.Clone(h.notices.got), func(n string) bool { return strings.Contains(n, "Daily summary") })
			must.HasPrefix(t, alerts[0], want+" No heartbeat")
			must.HasPrefix(t, alerts[len(alerts)-1], "20:00 No heartbeat")
			all := strings.Join(h.notices.got, "\n")
			must.Contains(t, all, "From 07:00 to 20:00 "+zone+", a resident may be out of range for 2 h.")
		}
	}
}

// modelDay returns the absences of 30 residents. Each washes without her strap, 25 leave for three meals, and 15 for the afternoon.
func modelDay(seed uint64) (plans [][]absence) {
	random := rand.New(rand.NewPCG(seed, 1))
	between := func(a, b int) time.Duration { return time.Duration(a+random.IntN(b-a+1)) * minute }
	for i := range 30 {
		plan := []absence{{6*hour + between(0, 70), between(8, 25), "connected"}}
		if i < 25 {
			plan = append(plan, absence{7*hour + between(45, 75), between(30, 50), linkDown},
				absence{11*hour + between(45, 70), between(45, 75), linkDown}, absence{17*hour + between(15, 40), between(35, 60), linkDown})
		}
		if i%2 == 0 {
			plan = append(plan, absence{14*hour + between(0, 45), between(60, 100), linkDown})
		}
		for range 33 { // a lost link of 15 to 45 s, which costs no report a heartbeat
			plan = append(plan, absence{between(0, 24*60) + 5*second, time.Duration(15+random.IntN(31)) * second, linkDown})
		}
		plans = append(plans, plan)
	}
	return plans
}

// wearing returns a resident whose signal passes through a gateway's analysis. Her strap sends faint noise while
// it is off, and has motion noise in the minute before she leaves and after she returns.
func wearing(t *testing.T, plan []absence, ecg, off, motion trace) *resident {
	const length = 24 * hour
	parts, walking := make([]trace, length/second+120), ecg.plus(motion)
	fill := func(from, to time.Duration, s trace) {
		for i := max(from/second, 0); i < min(to/second, time.Duration(len(parts))); i++ {
			parts[i] = s
		}
	}
	fill(0, 2*length, ecg)
	for _, a := range slices.Backward(plan) {
		if a.length > minute {
			fill(a.from-minute, a.from+a.length+minute, walking)
		}
		fill(a.from, a.from+a.length, map[string]trace{linkDown: outOfRange, "connected": off}[a.state])
	}
	r := wear(t, func(i int) float64 { return parts[i/strapHz](i) }, length)
	r.states = living(plan...).states
	return r
}

// TestAModelDayIsQuiet logs the figures of docs/accuracy.md. The long form analyses each resident's signal.
func TestAModelDayIsQuiet(t *testing.T) {
	live := func(plan []absence) *resident { return living(plan...) }
	if level.Long {
		ecg, off, motion := sinus(), recordedNoise(t, "ma", 20).plus(hiss(8)), recordedNoise(t, "em", 300)
		live = func(plan []absence) *resident { return wearing(t, plan, ecg, off, motion) }
	}
	var all []*resident
	for _, plan := range modelDay(1) {
		all = append(all, live(plan))
	}
	count := func(silence time.Duration, day dayHours) int {
		got := nursesWatch(t, silence, day, all...).told("24:00", "No heartbeat")
		got = slices.DeleteFunc(got, func(notice string) bool { return strings.Contains(notice, "Daily summary") })
		t.Logf("--silence %v, with --day %t: %d notices", silence, day.isSet(), len(got))
		return len(got)
	}
	if level.Long {
		count(guideSilence, dayHours{})
		count(90*minute, dayHours{})
		count(outageAfter, byDay)
	}
	if n := count(outageAfter, dayHours{}); n < 50 {
		t.Errorf("the default options send only %d notices, so this day tests nothing", n)
	}
	if n := count(guideSilence, byDay); n > 2 {
		t.Errorf("the guide's options send %d notices, want at most 2", n)
	}
}
