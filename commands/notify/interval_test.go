package notify

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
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
)

const noInterim = " queried every 15 min instead of every 5, because a rule of the policy has a budget under 576. Tell the operator."

var intervals = []time.Duration{roundEvery, epoch}

// newInterimWard returns a ward whose watch runs with --every 5m.
func newInterimWard(t *testing.T) *ward {
	w := newWard(t)
	w.restartWith(epoch)
	return w
}

// limitBudget gives a doctor's rule about some patients a budget.
func (w *ward) limitBudget(budget int, patients ...string) {
	w.config.Policy = append(w.config.Policy[:1], config.Rule{Querier: "dr-a", Patients: patients, Budget: budget})
}

func TestEveryIsFifteenOrFiveMinutes(t *testing.T) {
	for _, value := range []string{"0s", "-5m", "1m", "10m", "1h"} {
		cmd := Command()
		cmd.SetArgs([]string{"--every=" + value})
		cmd.SetOut(io.Discard)
		cmd.SetErr(io.Discard)
		if err := cmd.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), "must be 15m or 5m") {
			t.Errorf("--every %s: got %v", value, err)
		}
	}
	must.Equal(t, Command().Flag("every").DefValue, "15m0s")
}

func TestInterimRoundsTellAFindingWithinEightMinutes(t *testing.T) {
	level.SkipIfQuick(t)
	for clock, want := range map[string]string{"1:15": "01:23", "1:19": "01:23", "1:20": "01:28", "1:25": "01:33"} {
		w := newInterimWard(t)
		w.happens("p-0001", vf, clock, 0, 20*second, 0)
		w.runUntil("2:40")
		w.expect(want + finding)
	}
}

func TestADeferralLastsAsLongWithInterimRounds(t *testing.T) {
	level.SkipIfQuick(t)
	w := newInterimWard(t)
	w.happens("p-0001", vf, "1:01", 0, 20*second, 0)
	w.happens("p-0001", vf, "1:06", 0, 20*second, 0)
	w.runUntil("1:14")
	w.restartWith(roundEvery)
	w.runUntil("1:20")
	w.restartWith(epoch)
	w.runUntil("2:30")
	w.expect("01:08"+finding, "01:38"+finding)
}

func TestABudgetUnder576KeepsAPatientAtFifteenMinutes(t *testing.T) {
	const all, others = "[p-0001 p-0002 p-0003]", "[p-0001 p-0003]"
	for budget, tt := range map[int]struct {
		regular, interim string
		notices          []string
	}{
		576: {all, all, []string{"01:08" + finding}},
		575: {all, others, []string{"01:03 1 patient is" + noInterim, "01:18" + finding}},
		192: {all, others, []string{"01:03 1 patient is" + noInterim, "01:18" + finding}},
		191: {others, others, []string{"01:03 1 patient is not watched, because a rule of the policy has a budget under 192. Tell the operator."}},
	} {
		w := newInterimWard(t)
		w.limitBudget(budget, "p-0002")
		w.happens("p-0002", vf, "1:01", 0, minute, 0)
		w.runUntil("1:10")
		w.restartWith(epoch)
		w.runUntil("1:20")
		must.Equal(t, w.queries, []string{"00:00-01:00" + tt.regular, "00:05-01:05" + tt.interim, "00:10-01:10" + tt.interim, "00:15-01:15" + tt.regular})
		isSlowed := tt.regular != tt.interim
		must.ContainsIf(t, fmt.Sprint(w.notices.got), noInterim, isSlowed)
		must.ContainsIf(t, w.logged.String(), "least_budget=576", isSlowed)
		must.Lacks(t, w.logged.String(), "failed")
		w.expect(tt.notices...)
	}
}

func TestTheSummaryRepeatsThatABudgetPreventsInterimRounds(t *testing.T) {
	w := newInterimWard(t)
	w.limitBudget(200, "p-0001", "p-0002", "p-0003")
	w.clock = at("7:48").Add(10 * second)
	w.runUntil("8:10")
	w.expect("07:48 3 patients are"+noInterim,
		"08:03 Daily summary. 3 of 3 patients had a reliable heart rate in the last hour with a result. Since the last summary, 0 had events that need no notice. 3 patients are"+noInterim)
	must.Equal(t, len(w.takeQueries()), 2)

	w.limitBudget(576, "p-0001", "p-0002", "p-0003")
	w.runUntil("8:15")
	must.Equal(t, w.queries, []string{"07:10-08:10[p-0001 p-0002 p-0003]"})
}

func TestAPatientWhomThePolicyAdmitsBetweenRegularRoundsIsQueriedAtOnce(t *testing.T) {
	w := newInterimWard(t)
	w.limitBudget(100, "p-0002")
	w.happens("p-0002", vf, "1:20", 0, minute, 0)
	w.runUntil("2:05")
	w.limitBudget(200, "p-0002")
	w.runUntil("2:30")
	w.expect("01:03 1 patient is not watched", "02:08"+finding+" 1 patient is"+noInterim)
}

func TestACoarseGrainAllowsNoRoundAtEitherInterval(t *testing.T) {
	w := newSplitWard(t)
	w.restartWith(epoch)
	w.config.Policy[1] = watchRule("p-0003")
	w.config.Policy[1].Grain = config.Duration(15 * minute)
	w.runUntil("1:10")
	must.Equal(t, w.queries, []string{"00:00-01:00[p-0001 p-0002]", "00:05-01:05[p-0001 p-0002]"})
	w.expect("01:03 1 patient is not watched, because a rule for watch has a grain over 5 min.")
}

func TestOnlyARegularRoundIsRepeated(t *testing.T) {
	w := newInterimWard(t)
	w.happens("p-0002", vf, "1:12", 0, minute, 0)
	w.happens("p-0003", vf, "1:16", 0, minute, 0)
	w.runUntil("1:15")
	w.queries = nil
	for _, until := range []string{"1:19", "1:24"} { // the regular round at 1:18 fails, and the interim one at 1:23
		w.down = true
		w.runUntil(until)
		must.Equal(t, w.state.Worked, false)
		w.down = false
		w.step(t.Context())
	}
	w.runUntil("1:30")
	must.Equal(t, w.queries, []string{"00:15-01:15[p-0001 p-0002 p-0003]", "00:15-01:15[p-0001 p-0002]", "00:15-01:15[p-0003]",
		"00:20-01:20[p-0001 p-0002 p-0003]", "00:25-01:25[p-0001 p-0002 p-0003]"})
	w.expect("01:19"+finding, "01:28"+finding)
}

func TestARoundThatOutlastsItsEpochLosesNoRegularRoundOrRepeat(t *testing.T) {
	w := newInterimWard(t)
	w.limitBudget(200, "p-0003")
	w.runUntil("1:14")
	w.queries = nil
	for _, clock := range []string{"1:39", "1:45", "1:49"} {
		w.clock, w.down = at(clock), clock == "1:39"
		w.step(t.Context())
	}
	must.Equal(t, w.queries, []string{"00:35-01:35[p-0001 p-0002 p-0003]", "00:40-01:40[p-0001 p-0002]", "00:40-01:40[p-0003]",
		"00:45-01:45[p-0001 p-0002 p-0003]"})
}

func TestInterimRoundsLeaveOutAPatientWhoMakesQueriesFail(t *testing.T) {
	w := newInterimWard(t)
	w.happens("p-0002", vf, "1:31", 0, minute, 0)
	w.runUntil("1:05")
	w.inject(failing(errors.New("a trend does not decode"), "p-0001"))
	w.runUntil("2:00")
	w.expect("01:38"+finding, "01:48 1 patient has not been watched for 45 min or more")
}

func TestAGatewayThatIsAlwaysTenMinutesLateStaysWatched(t *testing.T) {
	w := newInterimWard(t)
	w.happens("p-0002", vf, "1:21", 0, minute, 0)
	for ; w.clock.Before(at("2:10")); w.clock = w.clock.Add(epoch) {
		end := w.clock.Truncate(epoch)
		w.missing["p-0002"] = stat.Absence{Reason: string(fsm.NotCommitted), From: end.Add(-10 * minute), To: end}
		w.step(t.Context())
	}
	w.expect("01:38" + finding)
	must.Equal(t, w.logged.String(), "")
}

func TestAnOutageIsToldAndCaughtUpAlikeAtBothIntervals(t *testing.T) {
	level.SkipIfQuick(t)
	for _, every := range intervals {
		w := newWard(t)
		w.restartWith(every)
		w.happens("p-0002", event.Asystole, "1:20", 0, 15*second, 0)
		w.runUntil("1:05")
		w.missing["p-0002"] = stat.Absence{Reason: string(fsm.GatewaySilent), From: midnight, To: at("24:00")}
		w.runUntil("3:05")
		clear(w.missing)
		w.queries = nil
		w.runUntil("3:40")
		w.expect("01:48 1 patient has not been watched for 45 min or more", "03:18"+finding)
		must.Equal(t, slices.Contains(w.queries, "00:45-03:15[p-0002]"), true)
		must.Equal(t, w.pings.got, []string{"01:03", "01:33", "02:03", "02:33", "03:03", "03:33"})
	}
}

func TestAnInterimRoundWithoutQueriesDoesNotSayThatTheWatchWorks(t *testing.T) {
	w := newInterimWard(t)
	w.runUntil("1:05")
	w.down = true
	w.runUntil("2:30")
	must.Equal(t, w.pings.got, []string{"01:03"})
}

// The second notice is for a graver grade: a doctor may have dismissed the pause.
func TestAPauseThatGrowsIntoAnAsystoleIsToldAsBoth(t *testing.T) {
	for every, again := range map[time.Duration]string{roundEvery: "01:33", epoch: "01:23"} {
		w := newWard(t)
		w.restartWith(every)
		w.happens("p-0001", event.Asystole, "1:15", -9*second, 25*minute, 0)
		w.runUntil("2:00")
		w.expect("01:18"+finding, again+finding)
	}
}

// danger is a trend of events that gives exactly one notice.
type danger struct {
	kind         event.Kind
	length, loss time.Duration // loss is that of the signal after the event
	rate         int
	evident      time.Duration // after its beginning
}

var dangers = []danger{
	{kind: vf, length: 40 * second, evident: 40 * second},
	{kind: vf, length: 20 * second, loss: 20 * minute, evident: 20 * second},
	{kind: event.Asystole, length: 25 * minute, evident: minute},
	{kind: vt, length: 40 * second, rate: 150, evident: 40 * second},
	{kind: event.Pause, length: 4 * second, loss: 20 * minute, evident: 6*second + stat.DangerousLossFrom},
}

// endanger gives each patient a danger every two hours, often across the end of an epoch. It returns when each becomes evident.
func (w *ward) endanger(random *rand.Rand, until time.Time) (evident map[string][]time.Time) {
	evident = map[string][]time.Time{}
	for _, id := range w.config.Gateways[0].Patients {
		for from := at("1:10"); from.Before(until); from = from.Add(2 * hour) {
			d := dangers[random.IntN(len(dangers))]
			offset := []time.Duration{0, -2 * second, -15 * second, time.Duration(random.IntN(285)) * second}[random.IntN(4)]
			begin := from.Sub(midnight) + time.Duration(random.IntN(6))*epoch + offset
			w.days[id].AddEvent(d.kind, begin, d.length, d.rate)
			if d.loss > 0 {
				w.days[id].AddEvent(event.SignalLost, begin+d.length+2*second, d.loss, 0)
			}
			evident[id] = append(evident[id], midnight.Add(begin+d.evident))
		}
	}
	return evident
}

func TestEveryDangerIsToldOnceAndInTimeWhileTheIntervalChanges(t *testing.T) {
	level.SkipIfQuick(t)
	seeds := uint64(2)
	if level.Long {
		seeds = 100
	}
	for seed := range seeds {
		w, random := newWard(t), rand.New(rand.NewPCG(seed, 1))
		evident := w.endanger(random, at("8:00"))
		every, slowAt, told := roundEvery, map[string]time.Time{}, map[string]time.Time{}
		for ; w.clock.Before(at("9:30")); w.clock = w.clock.Add(minute) {
			switch random.IntN(40) {
			case 0, 1:
				every = intervals[min(random.IntN(3), 1)]
				w.restartWith(every)
			case 2:
				w.limitBudget([]int{192, 575, 576, 1000}[random.IntN(4)], fmt.Sprint("p-000", 1+random.IntN(3)))
			}
			w.step(t.Context())
			for id, p := range w.state.Patients {
				if every == roundEvery || w.config.HasBudgetUnder(id, 576) {
					slowAt[id] = w.clock
				}
				var last time.Time
				for _, at := range p.Told {
					last = latest(last, at)
				}
				if !last.Equal(told[id]) {
					if len(evident[id]) == 0 || w.clock.Before(evident[id][0]) {
						t.Fatalf("seed %d: at %s, a notice about %s has no new danger: %s", seed, w.clock, id, w.saved)
					}
					told[id], evident[id] = last, evident[id][1:]
				}
				if len(evident[id]) == 0 {
					continue
				}
				due := evident[id][0].Add(19 * minute)
				if slowAt[id].Before(evident[id][0]) {
					due = evident[id][0].Add(9 * minute)
				}
				if w.clock.After(due) {
					t.Fatalf("seed %d: at %s, the danger of %s at %s is not told: %s", seed, w.clock, id, evident[id][0], w.saved)
				}
			}
		}
		must.Equal(t, evident, map[string][]time.Time{"p-0001": {}, "p-0002": {}, "p-0003": {}})
	}
}
