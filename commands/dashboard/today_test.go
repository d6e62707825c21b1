package dashboard

import (
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/roles/querier/report/names"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/trends"
)

// morning serves the dashboard of a doctor who has queried ten patients.
func morning(t *testing.T) (*server, *browser) {
	t.Helper()
	s, b := entered(t, "dr-a")
	keepDay(t, s, time.Now(), trends.Ward)
	return s, b
}

// keepDay stores a result for the 24 hours before to, and returns its ID.
func keepDay(t *testing.T, s *server, to time.Time, ward func(time.Time) []stat.PatientTrend) string {
	t.Helper()
	to = to.Truncate(5 * time.Minute)
	id, err := trends.Keep(s.workspace.querier.Dir, to, to, ward(to))
	must.OK(t, err)
	return id
}

var heads = regexp.MustCompile(`(?s)<article class="who"><div class="name"><a href="/patients/([^"?]*).*?<div class="found"><b>(.*?)</b>`)

// listed returns the patients of a page with their headlines, in page order.
func listed(page string) (out []string) {
	for _, m := range heads.FindAllStringSubmatch(page, -1) {
		out = append(out, m[1]+": "+m[2])
	}
	return out
}

func compare(t *testing.T, got []string, want ...string) {
	t.Helper()
	for i := range max(len(got), len(want)) {
		if i >= len(got) || i >= len(want) || !regexp.MustCompile("^"+want[i]+"$").MatchString(got[i]) {
			t.Fatalf("line %d of\n%s\nwant\n%s", i+1, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
}

// TestToday checks that the most urgent patient comes first and that reviewed findings move down. An
// epoch, a day or a year may end while the doctor reads.
func TestToday(t *testing.T) {
	for name, start := range level.Cases(t, map[string]time.Time{
		"a morning":      eightOClock,
		"an epoch's end": eightOClock.Add(5*time.Minute - time.Second),
		"a year's end":   time.Date(2026, 12, 31, 23, 59, 59, 0, time.Local),
	}, "a morning") {
		t.Run(name, func(t *testing.T) { testkit.At(t, start, readToday) })
	}
}

func readToday(t *testing.T) {
	start := time.Now()
	s, b := morning(t)
	time.Sleep(2 * time.Second)
	text := b.page("/")
	compare(t, listed(text), "p-0002: Pause, 5.8 s at .*", "p-0006: No signal since .*", "p-0001: Tachycardia, .*", "p-0004: Irregular rhythm.*",
		"p-0003: Irregular rhythm.* 30 min from .*", "p-0010: Nothing is known .*",
		"p-0005: Nothing found in 24 h", "p-0007: Nothing found in 23 h 30 min", "p-0008: Nothing found in 24 h", "p-0009: Nothing found in 24 h")
	for _, want := range []string{"<h1>5 of 10 patients to review</h1>", "Synthetic patients: 10 of 10.", "Gateway gw-3 did not answer", "<strong>Check the patient first",
		"Not read: 30 min without signal", "From five-minute means. Not looked for: ventricular rhythms", "no alarm system"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q:\n%s", want, text)
		}
	}
	read := func(patient, finding, verdict string) {
		t.Helper()
		if code, text := b.post("/patients/"+patient+"/read", url.Values{"finding": {finding}, "verdict": {verdict}}); code != http.StatusSeeOther {
			t.Fatalf("%s of %s is %s: %d %s", finding, patient, verdict, code, text)
		}
	}
	read("p-0002", "pauses", "confirmed")
	read("p-0002", "irregular", "cannot tell")
	read("p-0001", "irregular", "confirmed")
	read("p-0001", "fast", "not so")
	read("p-0003", "irregular", "not so")
	compare(t, listed(b.page("/"))[:4], "p-0006: .*", "p-0004: .*", "p-0010: .*", "p-000[12]: .*")
	read("p-0003", "irregular", "") // taken back
	compare(t, listed(b.page("/"))[:3], "p-0006: .*", "p-0004: .*", "p-0003: Irregular .*")

	// An hour later nothing is new; a day later every event is.
	read("p-0003", "irregular", "not so")
	time.Sleep(time.Hour)
	keepDay(t, s, time.Now(), func(time.Time) []stat.PatientTrend { return trends.Ward(start.Truncate(5 * time.Minute)) })
	compare(t, listed(b.page("/"))[:2], "p-0006: .*", "p-0004: .*")
	time.Sleep(23 * time.Hour)
	keepDay(t, s, time.Now(), trends.Ward)
	compare(t, listed(b.page("/"))[:5], "p-0002: Pause, .*", "p-0006: .*", "p-0001: Tachycardia, .*", "p-0004: .*", "p-0003: Irregular .*")
}

// TestAFastDayWithoutEvents checks that a tachycardic mean rate is listed first until it is reviewed.
func TestAFastDayWithoutEvents(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := treating(t, "p-0001")
		keepDay(t, s, time.Now(), func(to time.Time) []stat.PatientTrend {
			d := days.New(to.Add(-24*time.Hour), true)
			d.SetRate(0, 288, 115)
			return []stat.PatientTrend{d.Trend("p-0001")}
		})
		text := b.page("/")
		compare(t, listed(text), "p-0001: Mean rate in the tachycardic range, 115/min in 24 h")
		if !strings.Contains(text, "Review first") {
			t.Errorf("the patient is not under Review first:\n%s", text)
		}
		if code, text := b.post("/patients/p-0001/read", url.Values{"finding": {"fast"}, "verdict": {"confirmed"}}); code != http.StatusSeeOther {
			t.Fatalf("reading = %d %s", code, text)
		}
		if text = b.page("/"); strings.Contains(text, "Review first") || !strings.Contains(b.page("/patients/p-0001"), "Mean rate in the tachycardic range") {
			t.Errorf("after the reading, the patient is under Review first or has lost the finding:\n%s", text)
		}
	})
}

func TestASlowRowSaysThatGapsMayLowerTheRate(t *testing.T) {
	for observed, want := range map[uint64]bool{240: true, 300: false} {
		d := days.New(eightOClock.Add(-24*time.Hour), true)
		for _, e := range d.Epoch[12:24] {
			e.Totals = stat.Totals{REJ: 42 * observed / 60, OBS: observed}
		}
		p := patientOf(d.Trend("p-0001"), names.Person{}, nil, d.From, eightOClock)
		must.Equal(t, p.group(), lookFirst)
		must.ContainsIf(t, p.Text(), "Gaps may lower the rate.", want)
	}
}

// TestWrongReadings checks that invalid readings are not stored and a damaged file is not overwritten.
func TestWrongReadings(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := morning(t)
		for path, want := range map[string]int{"p-0002": http.StatusUnprocessableEntity, "p-0099": http.StatusNotFound, "p-0010": http.StatusUnprocessableEntity, "..%2fx": http.StatusNotFound} {
			if code, _ := b.post("/patients/"+path+"/read", url.Values{"finding": {"pauses"}, "verdict": {"<b>"}}); code != want {
				t.Errorf("a reading of %s: %d, want %d", path, code, want)
			}
		}
		if all, err := s.workspace.readings.all(); len(all) != 0 || err != nil {
			t.Errorf("kept %v, %v", all, err)
		}
		testkit.Write(t, s.workspace.readings.path, "{")
		if code, _ := b.post("/patients/p-0002/read", url.Values{"finding": {"pauses"}, "verdict": {"confirmed"}}); code != http.StatusInternalServerError {
			t.Errorf("with a damaged file: %d", code)
		}
		if data, _ := os.ReadFile(s.workspace.readings.path); string(data) != "{" {
			t.Errorf("the damaged file is now %s", data)
		}
		if text := b.page("/"); !strings.Contains(text, "Your earlier readings could not be loaded") {
			t.Errorf("today does not say so:\n%s", text)
		}
	})
}

// TestNamesStay checks that names are escaped on pages and written to no file.
func TestNamesStay(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := morning(t)
		const name = `Hübner <script>alert("x")</script>`
		table := "patient;name;place;known\np-0002;\"" + strings.ReplaceAll(name, `"`, `""`) + "\";bed 12;\np-0004;Steiner;;AF\n"
		testkit.Write(t, filepath.Join(s.workspace.querier.Dir, names.TableFile), table)
		text := b.page("/")
		compare(t, listed(text)[:4], "p-0002: .*", "p-0006: .*", "p-0001: .*", "p-0003: .*") // p-0004 is known
		if !strings.Contains(text, "Hübner &lt;script&gt;") || !strings.Contains(text, "bed 12") || strings.Contains(text, "<script>alert") {
			t.Errorf("today:\n%s", text)
		}
		text = b.page("/patients/p-0002")
		if !strings.Contains(text, "<h1>Hübner &lt;script&gt;") || !strings.Contains(text, "<title>p-0002 · statnet</title>") {
			t.Errorf("her page:\n%s", text)
		}
		b.post("/patients/p-0002/read", url.Values{"finding": {"pauses"}, "verdict": {"confirmed"}})
		b.post("/today", nil)
		err := filepath.WalkDir(filepath.Dir(filepath.Dir(s.workspace.querier.Dir)), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || d.Name() == names.TableFile {
				return err
			}
			data, err := os.ReadFile(path)
			if strings.Contains(string(data), "Hübner") {
				t.Errorf("%s has a patient's name", path)
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
	})
}

// TestAskDay checks that Today is the first page if the policy grants trends, and queries all named patients.
func TestAskDay(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		policy := s.workspace.node.Cluster.Policy
		policy[0].Statistics = slices.DeleteFunc(policy[0].Statistics, func(s string) bool { return s == string(stat.Trend) })
		if text := b.page("/"); !strings.Contains(text, "<h1>New query</h1>") || strings.Contains(text, ">Today</a>") || !strings.Contains(text, `value="patient p-0001"`) {
			t.Errorf("without that right:\n%s", text)
		}
		policy[0].Statistics = append(policy[0].Statistics, string(stat.Trend))
		if text := b.page("/"); !strings.Contains(text, "<h1>Your 3 patients</h1>") || !strings.Contains(text, `>Today</a>`) {
			t.Errorf("before the first query:\n%s", text)
		}
		wantAll(t, b.page("/ask"), `value="cohort all" checked`, `<details class="or"><summary>`, `value="patient p-0001"`)
		wantAll(t, b.page("/ask?whom=patient+p-0002&what=course"), `<details class="or" open>`, `value="patient p-0002" checked`, `value="course" checked`)
		if code, _ := b.post("/today", nil); code != http.StatusSeeOther {
			t.Fatalf("asking: %d", code)
		}
		if tasks := s.workspace.currentTasks(); len(tasks) != 1 || tasks[0].Title != "the last 24 hours of 3 patients" || tasks[0].Statistic != stat.Trend || len(tasks[0].Steps()) != 4 {
			t.Errorf("asked %+v", tasks)
		}
		if text := b.page("/"); !strings.Contains(text, "Queued: the last 24 hours") || !strings.Contains(text, `data-renew="/" data-every="1"`) {
			t.Errorf("while it runs:\n%s", text)
		}
	})
}

// TestOtherDays checks that an earlier result opens from the list with its patients, and that a query
// for one patient does not replace the ward on the first page.
func TestOtherDays(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := morning(t)
		old := keepDay(t, s, time.Now().Add(-30*time.Hour), trends.Ward)
		keepDay(t, s, time.Now().Add(time.Hour), func(to time.Time) []stat.PatientTrend { return trends.Ward(to)[4:5] })
		s.workspace.node.Cluster.Policy[0].Statistics = append(s.workspace.node.Cluster.Policy[0].Statistics, string(stat.Trend))
		if text := b.page("/"); len(listed(text)) != 10 {
			t.Errorf("the first page has %q", listed(text))
		}
		if text := b.page("/answers"); !strings.Contains(text, "Patients with a finding: 5 of 10") {
			t.Errorf("the list says\n%s", text)
		}
		text := b.page("/answers/" + old)
		if !strings.Contains(text, `href="/patients/p-0002?of=`+old+`"`) || !strings.Contains(text, "30 hours old: repeat the query") {
			t.Errorf("an earlier answer:\n%s", text)
		}
		text = b.page("/patients/p-0002?of=" + old)
		if !strings.Contains(text, `action="/patients/p-0002/read?of=`+old+`"`) || !strings.Contains(text, `href="/answers/`+old+`">All patients`) {
			t.Errorf("a patient of it:\n%s", text)
		}
		for _, path := range []string{"/patients/p-0099", "/patients/p-0002?of=12"} {
			if code, _ := b.get(path); code != http.StatusNotFound {
				t.Errorf("%s: %d", path, code)
			}
		}
	})
}

// TestMissingPatients checks that a missing patient has a reason and no figures.
func TestMissingPatients(t *testing.T) {
	now := eightOClock
	for reason, want := range map[string]string{"no_answer": "Gateway gw-1 did not answer", "no_data": "Nothing was recorded", "check_failed": "A check failed",
		"declined_clock": "No data from gateway gw-1"} {
		p := patientOf(stat.PatientTrend{Patient: "p-1", Gateway: "gw-1", Missing: reason}, names.Person{}, nil, now.Add(-24*time.Hour), now)
		if p.group() != unjudged || !strings.HasPrefix(p.Text(), want) || p.Page(holterID).Figures != nil || (p.Advice() != "") != (reason == "no_data") || strings.Contains(p.Text(), "%") {
			t.Errorf("%s: group %d, %q, %q", reason, p.group(), p.Head(), p.Text())
		}
	}
}
