//go:build e2e

package browser

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"statnet/stat"
	"statnet/test/courses"
)

// shows checks the text of the first element that a selector finds.
func (b *tab) shows(selector, pattern string) {
	b.Helper()
	if got := b.text(selector); !regexp.MustCompile("(?s)" + pattern).MatchString(got) {
		b.Errorf("%s lacks %q:\n%s", selector, pattern, got)
	}
}

// TestArtefactAndAF marks a VT as artefact, after which its patient ranks by her AF, and undoes that.
func TestArtefactAndAF(t *testing.T) {
	entrance := morning(t, func(to time.Time) []stat.PatientCourse {
		return []stat.PatientCourse{courses.Case("runs", "p-0001", to), courses.Case("af and vt", "p-0002", to), courses.Case("svt", "p-0003", to),
			courses.Case("paroxysmal", "p-0004", to)}
	})
	b := launch(t, strings.Split(entrance, "/")[2])
	b.do("enter", chromedp.Navigate(entrance), chromedp.WaitVisible(".who"))
	b.shows(".who", "Huber.*VT.*AF burden")
	b.shows(".calm", "Steiner.*AF burden .* 3 episodes, longest 3 h")

	const pressed = ` button[aria-pressed=true]`
	b.do("mark the VT", clickAndLoad(".who a"), chromedp.SendKeys(".pane.open textarea", "brushing her teeth"),
		clickAndLoad(".pane.open button[value=artefact]"), chromedp.WaitVisible(".pane:target"+pressed))
	b.shows("section.finding p", "^Suspected AF")
	b.shows("section.finding .dismissed", "^Marked as artefact.*by dr-a.*VT.*brushing her teeth")
	b.look("artefact")
	b.printed("artefact", 4)
	b.open("/")
	b.shows(".look", `^Keller.*Huber.*Suspected AF.*Marked as artefact`)
	b.look("artefact-today")
	b.printed("artefact-today", 1)

	b.open("/patients/p-0002")
	b.shows(".pane.open h3", "Suspected AF")
	b.do("undo", chromedp.Click(".tabs li:last-child a"), clickAndLoad(".pane:target"+pressed), chromedp.WaitVisible(".history li:nth-child(2)"))
	b.open("/")
	b.shows(".who", "Huber.*VT")

	b.open("/patients/p-0001")
	b.do("mark an event without a strip", chromedp.Click(".readings summary"), clickAndLoad(".readings .read:nth-of-type(2) button[value=artefact]"),
		chromedp.WaitVisible(".read:target"+pressed))
	b.shows(".history", "artefact.*Non-sustained VT")
}
