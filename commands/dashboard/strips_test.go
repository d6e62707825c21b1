package dashboard

import (
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/ecg/synth"
	"statnet/ecg/wfdb"
	"statnet/internal/chart"
	"statnet/stat"
	"statnet/test/courses"
	"statnet/test/ecgtest"
	"statnet/test/testkit"
)

// recorded is a shared record's strips of 30 s, by their begin in seconds.
func recorded(t *testing.T, name string) func(from float64) stat.ECG {
	t.Helper()
	rec, err := wfdb.Open(filepath.Join(ecgtest.Dir(t), "mitdb", name))
	if err != nil {
		t.Fatal(err)
	}
	counts, err := rec.Counts(0)
	if err != nil {
		t.Fatal(err)
	}
	return func(from float64) stat.ECG {
		e := stat.ECG{From: time.Unix(1_800_000_000, 0).Add(time.Duration(from * 1e9)), RateHz: float64(rec.Rate(0)) / 1000}
		for _, c := range counts[int(from*e.RateHz):int((from+30)*e.RateHz)] {
			e.Microvolts = append(e.Microvolts, int32(1000*float64(c-rec.Signals[0].Baseline)/rec.Signals[0].Gain))
		}
		return e
	}
}

// TestHeartbeatsOnAStrip are where a cardiologist's labels have them, in records of many rhythms,
// or none is shown.
func TestHeartbeatsOnAStrip(t *testing.T) {
	strips, shown, wrong, all := 0, 0, 0, 0
	for _, name := range ecgtest.Names {
		labels, err := wfdb.ReadAnnotations(filepath.Join(ecgtest.Dir(t), "mitdb", name+".atr"))
		if err != nil {
			t.Fatal(err)
		}
		strip := recorded(t, name)
		for from := 60.0; from < 1700; from += 300 {
			strips++
			beats := beatsOf(strip(from), nil)
			if beats == nil {
				continue
			}
			shown++
			var want []float64
			for _, a := range labels {
				if at := float64(a.Sample)/360 - from; a.IsBeat() && at > 0 && at < 30 {
					want = append(want, at)
				}
			}
			near := func(x, y float64) bool { return math.Abs(x-y) < .15 }
			for _, at := range want {
				if all++; at > .5 && at < 29.5 && !slices.ContainsFunc(beats, func(b chart.Beat) bool { return near(b.At, at) }) {
					wrong++
				}
			}
			for _, b := range beats {
				if b.At > .5 && b.At < 29.5 && !slices.ContainsFunc(want, func(at float64) bool { return near(b.At, at) }) {
					wrong++
				}
			}
		}
	}
	t.Logf("%d of %d strips have heartbeats: of %d, %d are missing or none", shown, strips, all, wrong)
	if shown < strips*3/4 || 100*wrong > all {
		t.Errorf("%d of %d strips have heartbeats, %d of %d are wrong", shown, strips, wrong, all)
	}
}

// TestUnsureHeartbeats are not shown: none where a gateway noted a pause, none in a bad signal.
func TestUnsureHeartbeats(t *testing.T) {
	e := courses.ECG(time.Unix(1_800_000_000, 0), synth.Sinus, 70, 5873)
	pause := stat.Pause{From: e.From.Add(12 * time.Second), Ms: 5873}
	beats := beatsOf(e, []stat.Pause{pause})
	if i := slices.IndexFunc(beats, func(b chart.Beat) bool { return b.RR > 3000 }); i < 0 || math.Abs(float64(beats[i].RR-5873)) > 30 {
		t.Fatalf("the pause is not found: %v", beats)
	}
	pause.From = pause.From.Add(-3 * time.Second)
	if beats := beatsOf(e, []stat.Pause{pause}); beats != nil {
		t.Errorf("heartbeats in a pause: %v", beats)
	}
	for _, broken := range []stat.ECG{{}, {RateHz: 20, Microvolts: e.Microvolts}, {RateHz: math.NaN(), Microvolts: e.Microvolts}} {
		if beats := beatsOf(broken, nil); beats != nil {
			t.Errorf("%g Hz: %v", broken.RateHz, beats)
		}
	}
}

// TestUnclearPauses rank behind all findings, and their reason is said.
func TestUnclearPauses(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		keepDay(t, s, time.Now(), func(to time.Time) []stat.PatientCourse {
			all := courses.Ward(to)
			for i := range all[1].Pauses {
				all[1].Pauses[i].Disturbed = true
			}
			all[1].Episodes = nil
			for i := range all[1].FiveMinutes {
				all[1].FiveMinutes[i].Irregular = false
			}
			all[4].FiveMinutes[100].Pauses, all[4].Pauses = 1, []stat.Pause{{From: all[4].FiveMinutes[100].From, Ms: 3100, NoECG: true}}
			return all
		})
		text := b.page("/")
		compare(t, listed(text)[:5], "p-0005: Pause of 3.1 s", "p-0001: .*", "p-0003: .*", "p-0004: .*", "p-0002: Unclear pause of 7.2 s")
		for _, want := range []string{"without ECG", "an electrode may have moved. So it does in 29 more"} {
			if !strings.Contains(text, want) {
				t.Errorf("today does not say %q", want)
			}
		}
		if text := b.page("/patients/p-0002"); !strings.Contains(text, "Unclear pause") || !strings.Contains(text, "30 unclear") {
			t.Errorf("her page:\n%s", text)
		}
	})
}

// TestMayECG: one rule must let her see the ECG of all of them, beside their course.
func TestMayECG(t *testing.T) {
	c := &config.Cluster{Policy: []config.Rule{
		{Querier: "dr-a", Statistics: []string{"course", "ecg"}, Signals: []string{"rr"}, Patients: []string{"p-1", "p-2"}},
		{Querier: "dr-a", Statistics: []string{"course"}, Signals: []string{"rr"}, Patients: []string{"p-3"}},
		{Querier: "dr-b", Statistics: []string{"course"}, Signals: []string{"rr"}, Patients: []string{"p-1"}},
	}}
	for _, tt := range []struct {
		who, patients string
		want          bool
	}{{"dr-a", "p-1", true}, {"dr-a", "p-1 p-2", true}, {"dr-a", "p-1 p-3", false}, {"dr-a", "p-3", false}, {"dr-b", "p-1", false}, {"dr-c", "p-1", false}} {
		if got := mayECG(c, tt.who, strings.Fields(tt.patients)); got != tt.want {
			t.Errorf("%s may see the ECG of %s: %t", tt.who, tt.patients, got)
		}
	}
}

// TestOneStripOneEvent: an extreme on the ECG of a pause is not shown once more.
func TestOneStripOneEvent(t *testing.T) {
	to := eightOClock
	c := courses.Ward(to)[1]
	kinds := func() (out string) {
		for _, e := range patientOf(c, person{}, nil, to.Add(-24*time.Hour), to).events() {
			out += e.Kind + " "
		}
		return out
	}
	if got := kinds(); got != "irregular fast slow pauses " {
		t.Errorf("with a strip each: %s", got)
	}
	longest := patient{PatientCourse: c}.longest()
	c.Slowest = &stat.Extreme{From: longest.From.Truncate(5 * time.Minute), HeartRate: c.Slowest.HeartRate}
	if got := kinds(); got != "irregular fast pauses " {
		t.Errorf("the slowest time on the strip of the pause: %s", got)
	}
}

// TestWhyNoECG: who has no right hears whom to ask; who has one, that the patch sends none.
func TestWhyNoECG(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		keepDay(t, s, time.Now(), func(to time.Time) []stat.PatientCourse {
			all := courses.Ward(to)
			for i := range all {
				all[i].ECG = nil
			}
			return all
		})
		why := func() string {
			text := b.page("/patients/p-0002")
			m := regexp.MustCompile(`<p class="small soft none">(.*?)</p>`).FindStringSubmatch(text)
			if m == nil {
				t.Fatalf("no reason on\n%s", text)
			}
			return m[1]
		}
		policy := s.desk.node.Cluster.Policy
		policy[0].Statistics = slices.DeleteFunc(policy[0].Statistics, func(s string) bool { return s == "ecg" })
		if got := why(); got != "The policy gives you no right to see ECG. Ask dpo-1, who signs it." {
			t.Errorf("without the right: %q", got)
		}
		policy[0].Statistics = append(policy[0].Statistics, "ecg")
		if got := why(); got != "This patch sends no ECG." {
			t.Errorf("with the right: %q", got)
		}
	})
}
