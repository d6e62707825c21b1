//go:build e2e

package browser

import (
	"math"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"statnet/internal/provision"
	"statnet/test/courses"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// namesCSV is as a spreadsheet in Germany saves it.
const namesCSV = "\xef\xbb\xbfname;patient;born;place;known\r\n" +
	"\"Huber, Maria\";p-0002;12.03.1950;bed 12;\r\n\"Keller, Josef\";P-0001;1955-06-01;bed 4;\r\n\"Novak, Lena\";p-0003;3/4/2003;bed 3;\r\n" +
	"\"Steiner, Karl\";p-0004;1945-01-31;bed 9;atrial fibrillation\r\n\"Aydin, Selim\";p-0005;1967-02-02;bed 1;\r\n\"Meier, Anna\";p-0006;1960-05-05;bed 7;\r\n" +
	"<b>Brunner</b>;p-0007;1963;bed 10;\r\n\"Costa, Rui\";p-0008;1946-09-09;bed 5;\r\n\"Frei, Hans\";p-0009;1952-08-01;bed 6;\r\n\"Weiss, Paul\";p-0010;1957-11-11;bed 15;\r\n"

// silent is the address of a machine that answers nobody.
func silent(t *testing.T) string {
	t.Helper()
	lis := testkit.Listen(t)
	testkit.Accept(t, lis, func(net.Conn) {})
	return lis.Addr().String()
}

// morning starts the pages of a doctor who asked before the network went away.
func morning(t *testing.T) (entrance string) {
	t.Helper()
	w := wardtest.Write(t, provision.Spec{Gateways: 3, Servers: 1, Verifiers: 1, Patients: 10,
		Addresses: &provision.Addresses{Verifiers: []string{silent(t)}, Servers: []string{silent(t)}, Raft: []string{silent(t)}}})
	data := filepath.Join(w.Dir, "dr-a", "data")
	now := time.Now()
	if _, err := courses.Keep(data, now, now.Truncate(5*time.Minute), courses.Ward(now)); err != nil {
		t.Fatal(err)
	}
	testkit.Write(t, filepath.Join(data, "names.csv"), namesCSV)
	return pages(t, "dashboard", "--config", wardtest.File(w, "dr-a"), "--browser=false")()
}

// toScale: on paper 30 seconds of ECG are 750 mm long, and a millivolt is 10 mm high.
func (b *tab) toScale() {
	b.Helper()
	if _, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: "print"}); err != nil {
		b.Fatal(err)
	}
	const mm = 96 / 25.4 // CSS pixels
	sizes := get(b, "measure the ECG", chromedp.Evaluate[[]float64](`[...document.querySelectorAll(".ecg.onpaper")].flatMap(s =>
		[s.querySelector("use").getBoundingClientRect().width, s.querySelector(".mark").getBoundingClientRect().height])`))
	if len(sizes) != 8 {
		b.Errorf("%d numbers, want those of 4 strips", len(sizes))
	}
	for i, got := range sizes {
		if want := []float64{750, 10}[i%2]; math.Abs(got/mm-want) > .5 {
			b.Errorf("%.1f mm on paper, want %.1f", got/mm, want)
		}
	}
	if _, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{}); err != nil {
		b.Fatal(err)
	}
}

// TestDemo opens on made-up patients, those who need a look first.
func TestDemo(t *testing.T) {
	entrance := demo(t)()
	b := launch(t, strings.Split(entrance, "/")[2])
	b.do("enter", chromedp.Navigate(entrance), chromedp.WaitVisible(".who"))
	if got := b.text("main"); !regexp.MustCompile(`(?s)2 of 9 patients to look at.*Synthetic patients: 9 of 9.*Look first\s.*p-0002.*[Pp]ause.*p-0005\s+Irregular.*Cannot be judged\s.*p-0007.*Nothing new\s`).MatchString(got) {
		t.Errorf("the demonstration opens on\n%s", got)
	}
	b.look("demo")
	b.do("open the first patient", chromedp.Click(".who a"), chromedp.WaitVisible(".events"))
	b.look("demo-patient")
	b.printed("demo-patient")
}

// TestToday: a doctor sees who needs her first, reads a finding, and finds it moved down.
func TestToday(t *testing.T) {
	entrance := morning(t)
	b := launch(t, strings.Split(entrance, "/")[2])
	b.do("enter", chromedp.Navigate(entrance), chromedp.WaitVisible(".who"))
	if got := b.text("h1"); got != "3 of 10 patients to look at" {
		t.Errorf("the page begins with %q", got)
	}
	if got := b.text(".who"); !strings.Contains(got, "Huber, Maria") || !strings.Contains(got, "Pause of 5.9 s") {
		t.Errorf("the first patient:\n%s", got)
	}
	if got := b.text(".head .handling"); !strings.HasSuffix(got, "pass it on only as you would a patient's record") {
		t.Errorf("the head of the page is marked %q", got)
	}
	b.look("today")
	b.printed("today")
	b.do("open the first patient", chromedp.Click(".who a"), chromedp.WaitVisible(".events"))
	if got := get(b, "title", chromedp.Title()); strings.Contains(got, "Huber") {
		t.Errorf("the browser keeps the name of a patient: %q", got)
	}
	b.look("patient")
	b.printed("patient")
	b.toScale()
	b.do("read a finding", chromedp.Click(`#pauses button[value=confirmed]`), chromedp.WaitVisible(`#pauses button[aria-pressed=true]`),
		chromedp.Click(`.ev[href="#irregular"]`), chromedp.WaitVisible(`#irregular`), chromedp.Click(`#irregular button[value="not so"]`), chromedp.WaitVisible(`#irregular button[aria-pressed=true]`))
	b.look("reading")
	b.open("/patients/p-0003")
	if got := b.text(".pane.open .none"); got != "This patch sends no ECG." {
		t.Errorf("without ECG: %q", got)
	}
	b.look("list")
	b.printed("list")
	b.open("/")
	if got := b.text("h1"); got != "2 of 10 patients to look at" {
		t.Errorf("after reading, the page begins with %q", got)
	}
	if got := b.text(".calm"); !regexp.MustCompile(`(?s)Huber, Maria.*Confirmed, today`).MatchString(got) {
		t.Errorf("what was read is not under what is known:\n%s", got)
	}
	b.look("read")
}
