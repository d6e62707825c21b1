package notify

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

const (
	second, minute, hour = time.Second, time.Minute, time.Hour
	vf, vt               = event.VentricularFibrillation, event.VentricularTachycardia

	finding = " 1 patient has a new finding. Open Today and repeat the query. Notices come late and miss events."
)

// happens adds an event that begins some time after a clock time.
func (w *ward) happens(patient string, kind event.Kind, clock string, after, length time.Duration, rate int) {
	w.days[patient].AddEvent(kind, at(clock).Sub(midnight)+after, length, rate)
}

func TestWhatNotifies(t *testing.T) {
	cases := map[string]struct {
		kind          event.Kind
		after, length time.Duration // from 2:00
		rate          int
		notice        string // its time
	}{
		"VF":                              {vf, minute, 20 * second, 0, "02:18"},
		"asystole":                        {event.Asystole, 14 * minute, 12 * second, 0, "02:18"},
		"asystole for an hour":            {event.Asystole, minute, hour, 0, "02:18"},
		"sustained VT":                    {vt, minute, 30 * second, 150, "02:18"},
		"non-sustained VT":                {vt, minute, 29 * second, 150, ""},
		"VT at 181/min for 15 s":          {vt, minute, 15 * second, 181, "02:18"},
		"VT at 181/min for 14.9 s":        {vt, minute, 14900 * time.Millisecond, 181, ""},
		"VT at 180/min for 29 s":          {vt, minute, 29 * second, 180, ""},
		"fast VT across a window's end":   {vt, -10 * second, 20 * second, 220, "02:18"},
		"a run that a window cuts off":    {vt, -3 * second, 6 * second, 150, ""},
		"sustained VT across its end":     {vt, -20 * second, 40 * second, 150, "02:18"},
		"a pause of 5.1 s":                {event.Pause, minute, 5100 * time.Millisecond, 0, "02:18"},
		"a pause of 5 s":                  {event.Pause, minute, 5 * second, 0, ""},
		"a pause, most before that end":   {event.Pause, -6 * second, 8 * second, 0, "02:03"},
		"a pause, half before that end":   {event.Pause, -4 * second, 8 * second, 0, "02:18"},
		"34/min for five hours":           {event.Bradycardia, minute, 5 * hour, 34, "02:18"},
		"35/min":                          {event.Bradycardia, minute, minute, 35, ""},
		"181/min":                         {event.Tachycardia, minute, minute, 181, "02:18"},
		"180/min":                         {event.Tachycardia, minute, minute, 180, ""},
		"a strap that is off for a while": {event.SignalLost, minute, 3 * hour, 0, ""},
	}
	for name, tt := range level.Cases(t, cases, "VF", "non-sustained VT") {
		t.Run(name, func(t *testing.T) {
			w := newWard(t)
			w.happens("p-0001", tt.kind, "2:00", tt.after, tt.length, tt.rate)
			w.runUntil("23:00")
			w.notices.got = slices.DeleteFunc(w.notices.got, func(s string) bool { return strings.Contains(s, "Daily summary") })
			if tt.notice == "" {
				w.expect()
			} else {
				w.expect(tt.notice + finding)
			}
		})
	}
}

func TestAVTThatEndsWithTheSignalNotifies(t *testing.T) {
	level.SkipIfQuick(t)
	w := newWard(t)
	w.happens("p-0001", vt, "2:05", 0, 10*second, 200)
	w.happens("p-0001", event.SignalLost, "2:05", 10*second, 3*hour, 0)
	w.runUntil("7:00")
	w.expect("02:18" + finding)
}

func TestALossOfSignalAfterAnUrgentEvent(t *testing.T) {
	level.SkipIfQuick(t)
	const pause, ms = event.Pause, time.Millisecond
	for name, tt := range map[string]struct {
		kind              event.Kind
		clock             string
		length, gap, loss time.Duration
		rate              int
		want              []string
	}{
		"of five minutes":                     {pause, "2:01", 4 * second, 2 * second, 5 * minute, 0, []string{"02:18"}},
		"just shorter":                        {pause, "2:01", 4 * second, 2 * second, 5*minute - second, 0, nil},
		"of hours notifies once":              {pause, "2:01", 4 * second, 2 * second, 10 * hour, 0, []string{"02:18"}},
		"of five minutes at a window's end":   {pause, "2:09", 4 * second, 56 * second, hour, 0, []string{"02:18"}},
		"that a window cuts short":            {pause, "2:09", 4 * second, 57 * second, hour, 0, []string{"02:33"}},
		"a minute later":                      {pause, "2:01", 4 * second, minute, hour, 0, []string{"02:18"}},
		"over a minute later":                 {pause, "2:01", 4 * second, minute + second, hour, 0, nil},
		"after VT for 10 s":                   {vt, "2:01", 10 * second, 2 * second, hour, 150, []string{"02:18"}},
		"after VT for 9.9 s":                  {vt, "2:01", 9900 * ms, 2 * second, hour, 150, nil},
		"that cuts off VT of 4 s":             {vt, "2:01", 4 * second, 0, hour, 150, []string{"02:18"}},
		"after 150/min":                       {event.Tachycardia, "2:01", 5 * minute, 2 * second, hour, 150, []string{"02:18"}},
		"after 149/min":                       {event.Tachycardia, "2:01", 5 * minute, 2 * second, hour, 149, nil},
		"after VF adds no second notice":      {vf, "2:13", 20 * second, 2 * second, 10 * hour, 0, []string{"02:18"}},
		"nor when a later window cuts the VT": {vt, "2:14", 75 * second, 2 * second, 10 * hour, 150, []string{"02:18"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWard(t)
			w.happens("p-0001", tt.kind, tt.clock, 0, tt.length, tt.rate)
			w.happens("p-0001", event.SignalLost, tt.clock, tt.length+tt.gap, tt.loss, 0)
			w.runUntil("2:40")
			w.restart()
			w.runUntil("5:00")
			w.expect(tt.want...)
		})
	}
}

func TestALossOfSignalThatTurnsIntoArtefactNotifies(t *testing.T) {
	level.SkipIfQuick(t)
	w := newWard(t)
	w.happens("p-0001", event.Pause, "2:01", 0, 4*second, 0)
	w.happens("p-0001", event.SignalLost, "2:01", 6*second, 54*second, 0)
	w.happens("p-0001", event.Artefact, "2:02", 0, 10*hour, 0)
	w.runUntil("5:00")
	w.expect("02:18" + finding)
}

func TestALossOfSignalHasAGradeOfItsOwn(t *testing.T) {
	level.SkipIfQuick(t)
	w := newWard(t)
	w.happens("p-0001", event.Pause, "1:20", 0, 6*second, 0)
	w.happens("p-0001", event.Pause, "2:01", 0, 6*second, 0) // alone, it would wait for six hours
	w.happens("p-0001", event.SignalLost, "2:01", 8*second, 6*minute, 0)
	w.happens("p-0001", event.Asystole, "2:20", 0, 15*second, 0)
	w.happens("p-0002", event.Pause, "3:01", 0, 4*second, 0)
	w.happens("p-0002", event.SignalLost, "3:01", 6*second, 6*minute, 0)
	w.happens("p-0002", event.Pause, "3:16", 0, 4*second, 0)
	w.happens("p-0002", event.SignalLost, "3:16", 6*second, 6*minute, 0)
	w.runUntil("8:00")
	w.expect("01:33", "02:18", "02:33", "03:18", "03:48")
}

func TestAnEpisodeIsGradedByItsWorstFiveMinutes(t *testing.T) {
	level.SkipIfQuick(t)
	const slow, fast = event.Bradycardia, event.Tachycardia
	asItIs := func(*stat.Epoch) {}
	for name, tt := range map[string]struct {
		kind        event.Kind
		mean, worst int
		epoch       int // the episode has 12 to 59
		change      func(*stat.Epoch)
		want        []string
	}{
		"34/min":               {slow, 38, 34, 36, asItIs, []string{"03:18"}},
		"35/min":               {slow, 38, 35, 36, asItIs, nil},
		"181/min":              {fast, 155, 181, 36, asItIs, []string{"03:18"}},
		"180/min":              {fast, 155, 180, 36, asItIs, nil},
		"its first epoch":      {slow, 38, 22, 12, asItIs, []string{"01:18"}},
		"the epoch before it":  {slow, 38, 22, 11, asItIs, []string{"01:03"}}, // as the pattern "Slow rate"
		"its last epoch":       {slow, 38, 22, 59, asItIs, []string{"05:03"}},
		"the epoch after it":   {fast, 155, 230, 60, asItIs, nil},
		"an epoch of artefact": {fast, 155, 230, 36, func(e *stat.Epoch) { e.ECG.Totals[event.Artefact].Seconds = 200 }, nil},
		"just enough signal":   {slow, 38, 22, 36, func(e *stat.Epoch) { e.OBS = stat.MinRhythmSeconds }, []string{"03:18"}},
		"too little signal":    {slow, 38, 22, 36, func(e *stat.Epoch) { e.OBS = stat.MinRhythmSeconds - 1 }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWard(t)
			w.happens("p-0001", tt.kind, "1:00", 0, 4*hour, tt.mean)
			day := w.days["p-0001"]
			day.SetRate(12, 60, uint64(tt.mean))
			day.SetRate(tt.epoch, tt.epoch+1, uint64(tt.worst))
			tt.change(day.Epoch[tt.epoch])
			w.runUntil("6:00")
			w.expect(tt.want...)
		})
	}
}

func TestDeferral(t *testing.T) {
	level.SkipIfQuick(t)
	type happening struct {
		kind  event.Kind
		clock string
	}
	for name, tt := range map[string]struct {
		events []happening
		want   []string
	}{
		"a second pause waits six hours":   {[]happening{{event.Pause, "1:20"}, {event.Pause, "2:05"}, {event.Pause, "3:05"}}, []string{"01:33", "07:33"}},
		"a lower grade does not wait":      {[]happening{{event.Asystole, "1:20"}, {event.Pause, "2:05"}}, []string{"01:33", "02:18"}},
		"nor does a higher one":            {[]happening{{event.Bradycardia, "1:20"}, {event.Pause, "1:35"}}, []string{"01:33", "01:48"}},
		"no kind defers another grave one": {[]happening{{vf, "1:20"}, {event.Asystole, "1:35"}, {vt, "1:50"}}, []string{"01:33", "01:48", "02:03"}},
		"a grave one defers its own kind":  {[]happening{{vf, "1:20"}, {vf, "1:35"}, {vf, "2:35"}}, []string{"01:33", "02:03", "02:48"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWard(t)
			for _, e := range tt.events {
				length := 40 * second
				if e.kind == event.Pause {
					length = 6 * second
				}
				w.happens("p-0001", e.kind, e.clock, 0, length, 30)
			}
			w.runUntil("8:00")
			w.expect(tt.want...)
		})
	}
}

func TestOneRoundHasOneNotice(t *testing.T) {
	w := newWard(t)
	w.happens("p-0001", vf, "2:01", 0, minute, 0)
	w.happens("p-0002", event.Asystole, "2:05", 0, minute, 0)
	w.runUntil("3:00")
	w.expect("02:18 2 patients have a new finding.")
}

func TestTheQueriesDoNotDependOnFindings(t *testing.T) {
	level.SkipIfQuick(t)
	quiet, ill := newWard(t), newWard(t)
	ill.happens("p-0001", vf, "2:01", 0, minute, 0)
	ill.happens("p-0002", event.Pause, "3:00", -2*second, 8*second, 0)
	for _, w := range []*ward{quiet, ill} {
		w.runUntil("23:03")
	}
	must.Equal(t, ill.queries, quiet.queries)
	must.Equal(t, len(quiet.queries), 22*4)
	must.Equal(t, quiet.queries[1], "00:15-01:15[p-0001 p-0002 p-0003]")
}

func TestTheDailySummary(t *testing.T) {
	level.SkipIfQuick(t)
	w := newWard(t)
	w.known = map[string]bool{"p-0002": true}
	w.happens("p-0001", event.Pause, "2:01", 0, 4*second, 0)
	for _, e := range w.days["p-0002"].Epoch {
		e.ECG.Scope = event.WholeECG
	}
	w.happens("p-0002", event.AtrialFibrillation, "2:01", 0, hour, 110)
	clear(w.days["p-0003"].Epoch[:])
	w.runUntil("12:00")
	w.restart()
	w.runUntil("23:00")
	w.expect("08:03 Daily summary. 2 of 3 patients had a reliable heart rate in the last hour with a result. Since the last summary, 1 had events that need no notice.")
}

func TestAGatewayThatWasAwayIsCaughtUpOnce(t *testing.T) {
	w := newWard(t)
	w.happens("p-0002", event.Asystole, "2:20", 0, 15*second, 0)
	w.runUntil("2:05")
	w.missing["p-0002"] = stat.Absence{Reason: string(fsm.GatewaySilent), From: midnight, To: at("24:00")}
	w.runUntil("5:05")
	w.expect("02:48 1 patient has not been watched for 45 min or more")
	clear(w.missing)
	w.queries = nil
	w.runUntil("6:00")
	w.expect("05:18" + finding)
	must.Equal(t, w.queries[:3], []string{"04:15-05:15[p-0001 p-0002 p-0003]", "01:45-05:15[p-0002]", "04:30-05:30[p-0001 p-0002 p-0003]"})
}

func TestMissingTime(t *testing.T) {
	level.SkipIfQuick(t)
	for reason, want := range map[fsm.Reason][]string{
		fsm.DataLost:        nil,
		fsm.Erased:          nil,
		fsm.GatewayExcluded: {"02:48 1 patient has not been watched", "03:18 1 patient is watched again, but not all of the time in between was seen."},
	} {
		w := newWard(t)
		w.missing["p-0002"] = stat.Absence{Reason: string(reason), From: at("2:00"), To: at("2:10")}
		w.runUntil("7:00")
		w.expect(want...)
	}
}

func TestALateEpochIsJudgedInTheNextRound(t *testing.T) {
	w := newWard(t)
	w.happens("p-0001", event.Asystole, "2:11", 0, 15*second, 0)
	w.missing["p-0001"] = stat.Absence{Reason: string(fsm.NotCommitted), From: at("2:10"), To: at("2:15")}
	w.runUntil("2:20")
	clear(w.missing)
	w.runUntil("4:00")
	w.expect("02:33" + finding)
}

func TestAWatchThatWasOffLooksAtOneDayAndSaysSo(t *testing.T) {
	w := newWard(t)
	w.clock = w.clock.Add(-72 * hour)
	w.step(t.Context())
	w.happens("p-0001", vf, "0:30", 0, minute, 0)
	w.clock, w.queries = at("3:04"), nil
	w.restart()
	w.runUntil("4:00")
	w.expect("03:04"+finding+" 3 patients are watched again, but not all", "03:04 Daily summary.")
	must.Equal(t, w.queries[1], "03:00-03:00[p-0001 p-0002 p-0003]")
}

func TestAWardThatIsDownFromTheStart(t *testing.T) {
	w := newWard(t)
	w.down = true
	w.runUntil("5:00")
	w.expect("01:48 3 patients have not been watched")
	must.Equal(t, w.pings.got, nil)
}

func TestAnAdmissionWithoutAGrantIsReported(t *testing.T) {
	level.SkipIfQuick(t)
	w := newWard(t)
	w.runUntil("2:00")
	w.config.Gateways[0].Patients = append(w.config.Gateways[0].Patients, "p-0004")
	w.runUntil("9:00")
	w.expect("02:03 1 patient is not watched, for lack of a grant to watch.",
		"08:03 Daily summary. 3 of 4 patients had a reliable heart rate in the last hour with a result. Since the last summary, 0 had events that need no notice. 1 patient is not watched")
	w.config.Policy[0].Patients = append(w.config.Policy[0].Patients, "p-0004")
	w.happens("p-0004", vf, "9:05", 0, minute, 0)
	w.runUntil("12:00")
	w.expect("09:18" + finding)
}

func TestAClockThatWasAheadHoldsNothingBack(t *testing.T) {
	w := newWard(t)
	w.happens("p-0001", event.Pause, "20:05", 0, 6*second, 0)
	w.happens("p-0001", event.Pause, "2:05", 0, 6*second, 0)
	w.clock = at("20:19")
	w.step(t.Context())
	w.clock, w.notices.got = at("1:50"), nil
	w.runUntil("3:00")
	w.expect("01:50 Daily summary.", "02:19"+finding)
}

func TestTheStateStaysSmallForAYear(t *testing.T) {
	w := newWard(t)
	for day := range time.Duration(365) {
		for i := range time.Duration(20) {
			begin := midnight.Add(day*24*hour + i*hour)
			p := enrol(w.state.Patients, nil, []string{"p-0001"}, begin.Add(hour))
			p["p-0001"].note(episode{longPause, begin, begin.Add(6 * second)})
			p["p-0001"].advance(begin.Add(hour))
			w.state.Patients = p
		}
	}
	must.OK(t, w.save())
	if info, err := os.Stat(w.file); err != nil || info.Size() > 1000 {
		t.Errorf("the state is %s, %v", w.saved, err)
	}
}

func TestTheWatchNeedsARuleThatSuitsIt(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*config.Rule)
		want   string
	}{
		"a budget of 192":          {func(r *config.Rule) { r.Budget = 192 }, ""},
		"a budget of 191":          {func(r *config.Rule) { r.Budget = 191 }, "use up the budget of watch"},
		"windows of whole hours":   {func(r *config.Rule) { r.Grain = config.Duration(hour) }, "cannot query every 15 minutes"},
		"no right to query trends": {func(r *config.Rule) { r.Statistics = []string{"mean"} }, "may query no patient's trend"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWard(t)
			tt.change(&w.config.Policy[0])
			err := checkPolicy(w.config, "watch")
			if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
			w.step(t.Context())
			must.Equal(t, len(w.queries) > 0, err == nil)
		})
	}
}

func TestTheWatchLeavesTheDoctorsTheirBudget(t *testing.T) {
	const all, leftOut = "00:00-01:00[p-0001 p-0002 p-0003]", " not watched, because a rule of the policy has a budget under 192. Tell the operator."
	for name, tt := range map[string]struct {
		rule             config.Rule
		queries, notices []string
	}{
		"half is left":          {config.Rule{Patients: []string{"p-0002"}, Budget: 192}, []string{all}, nil},
		"less is left":          {config.Rule{Patients: []string{"p-0002"}, Budget: 191}, []string{"00:00-01:00[p-0001 p-0003]"}, []string{"01:03 1 patient is" + leftOut}},
		"a rule about a cohort": {config.Rule{Cohorts: []string{"all"}, Budget: 50}, nil, []string{"01:03 3 patients are" + leftOut}},
		"a rule about others":   {config.Rule{Patients: []string{"p-0009"}, Budget: 50}, []string{all}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWard(t)
			tt.rule.Querier = "dr-a"
			w.config.Policy = append(w.config.Policy, tt.rule)
			must.OK(t, checkPolicy(w.config, "watch"))
			w.runUntil("1:18")
			must.Equal(t, w.queries, tt.queries)
			must.Equal(t, len(w.pings.got), len(tt.queries))
			w.expect(tt.notices...)
		})
	}
}

func TestAPatientIsWatchedAgainOnceHerBudgetIsRaised(t *testing.T) {
	level.SkipIfQuick(t)
	w := newWard(t)
	w.happens("p-0003", vf, "5:05", 0, minute, 0)
	w.runUntil("2:00")
	w.config.Policy = append(w.config.Policy, config.Rule{Querier: "dr-b", Patients: []string{"p-0003"}, Budget: 100})
	w.runUntil("4:00")
	w.restart()
	w.runUntil("9:00")
	w.expect("02:03 1 patient is not watched, because a rule",
		"08:03 Daily summary. 2 of 3 patients had a reliable heart rate in the last hour with a result. Since the last summary, 0 had events that need no notice. 1 patient is not watched, because a rule")
	w.config.Policy[1].Budget = 192
	w.runUntil("11:00")
	w.expect("09:03" + finding)
}

func TestAStateWithoutCausesRepeatsNoNotice(t *testing.T) {
	w := newWard(t)
	w.config.Gateways[0].Patients = append(w.config.Gateways[0].Patients, "p-0004")
	testkit.Write(t, w.file, `{"version":1,"worked":true,"patients":{"p-0004":{"unwatched":true}}}`)
	w.restart()
	w.runUntil("2:00")
	w.expect()
}
