package dashboard

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/roles/querier/report/names"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/trends"
)

func TestPagesShowAFAndSVT(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := treating(t, "p-0001", "p-0002")
		keepDay(t, s, time.Now(), func(to time.Time) []stat.PatientTrend {
			return []stat.PatientTrend{trends.Case("paroxysmal", "p-0001", to), trends.Case("svt", "p-0002", to)}
		})
		const burden = `AF burden 13\.\d % of .*: 3 episodes, longest 3 h`
		for _, path := range []string{"/", first} {
			b.shows(path, "Suspected AF, .* for 3 h.*"+burden)
			must.Contains(t, b.page(path), "AF timeline. ")
			must.Lacks(t, b.page(path), "Irregular rhythm")
		}
		b.shows("/", `p-0002 .*\d+ short SVT runs`)
		b.read("Suspected AF, all 3", confirmed)
		b.shows("/", "Nothing new .*p-0001 .*"+burden)
		b.read("Suspected AF, all 3", "")
		compare(t, listed(b.page("/")), "p-0001: Suspected AF.*", "p-0002: .*")
		testkit.Write(t, filepath.Join(s.workspace.querier.Dir, names.TableFile), "patient,known\np-0001,AF\n")
		b.shows("/", "Nothing new .*p-0001 .*"+burden)
	})
}

// TestAFSinceYesterday: the patient has a pause on both days, so the number of findings does not change.
func TestAFSinceYesterday(t *testing.T) {
	level.SkipIfQuick(t)
	const h = time.Hour
	yesterday, today := episode{event.AtrialFibrillation, -8 * h, 6 * h, 100}, episode{event.AtrialFibrillation, 10 * h, 3 * h, 100}
	for _, tt := range []struct {
		name           string
		af             []episode
		unsearched     int // yesterday's first epochs
		today, results string
	}{
		{"new", []episode{today}, 0, `The AF is new. Before \(24 h up to Tue 22 Dec 08:00\): no AF in the 24 h searched`, "What changed.*new suspected AF in p-0001.*as many patients with a finding; new suspected AF in p-0001"},
		{"again", []episode{yesterday, today}, 0, "Before .*: AF burden 25.0 %", "as many patients with a finding Verified"},
		{"ended", []episode{yesterday}, 0, "Before .*: AF burden 25.0 %", "as many patients with a finding Verified"},
		{"updated today", []episode{today}, days.Epochs, "Before .*: not searched for AF", "as many patients with a finding; the earlier result was not fully searched"},
		{"updated yesterday", []episode{today}, days.Epochs - 12, "Before .*: no AF in the 1 h searched", "as many patients with a finding; the earlier result was not fully searched"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			testkit.At(t, eightOClock, func(t *testing.T) {
				s, b := entered(t, "dr-a")
				query := func(unsearched int) {
					keepDay(t, s, time.Now(), func(to time.Time) []stat.PatientTrend {
						d := dayWith(to, tt.af...)
						d.AddEvent(event.Pause, h, 4*time.Second, 0)
						for _, e := range d.Epoch[unsearched:] {
							e.ECG.Scope = event.WholeECG
						}
						return []stat.PatientTrend{d.Trend("p-0001")}
					})
				}
				query(tt.unsearched)
				time.Sleep(24 * h)
				query(0)
				b.shows("/answers", tt.results)
				time.Sleep(h)
				query(0) // a repetition does not become the previous day
				b.shows("/", tt.today)
				b.shows(first, tt.today)
				must.ContainsIf(t, b.page("/"), "AF is new", tt.name == "new")
			})
		})
	}
}

// TestConfirmedAFExplainsRejectedBeats: AF holds about 18 % of this day's beats.
func TestConfirmedAFExplainsRejectedBeats(t *testing.T) {
	for _, tt := range []struct {
		known, verdict  string
		rejectedPercent uint64
		want            int
	}{{"AF", "", 13, nothingNew}, {"", confirmed, 13, nothingNew}, {"", notSo, 13, unjudged}, {"", confirmed, 40, unjudged}} {
		c := trends.Case("paroxysmal", "p-1", eightOClock)
		c.RejectedBeats = c.Beats * tt.rejectedPercent / 100
		read := []reading{{Patient: "p-1", Verdict: tt.verdict, Events: c.Events, Times: epochsOf(c.Events...)}}
		p := patientOf(c, names.Person{Known: tt.known}, read, eightOClock.Add(-24*time.Hour), eightOClock)
		if text := p.Head() + ". " + p.Text(); p.group() != tt.want || strings.Count(text, "do not fit") != 1 {
			t.Errorf("%+v: got group %d and %q", tt, p.group(), text)
		}
	}
}
