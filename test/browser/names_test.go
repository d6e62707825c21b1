//go:build e2e

package browser

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"statnet/test/must"
	"statnet/test/trends"
)

// TestNames adds the name of the one patient whom namesCSV lacks, and deletes it.
func TestNames(t *testing.T) {
	entrance := offline(t, 11, func(data string, to time.Time) {
		_, err := trends.Keep(data, time.Now(), to, append(trends.Ward(to), trends.Case("healthy", "p-0011", to)))
		must.OK(t, err)
	})
	const name = `=O'Neill, "Mia" <b>李</b>`
	b := launch(t, strings.Split(entrance, "/")[2])
	b.do("enter", chromedp.Navigate(entrance), chromedp.WaitVisible(".add-name"))
	b.do("type a name", clickAndLoad(".add-name"), chromedp.SendKeys("[name=name]", name), chromedp.SendKeys("[name=place]", "bed 2"))
	b.look("names-form")
	b.do("save it", clickAndLoad("form .btn"), chromedp.WaitVisible(".who"))
	must.Equal(t, b.text(`.who a[href$="/patients/p-0011"]`), name)
	b.open("/names/p-0001")
	b.do("correct a line by hand", chromedp.SendKeys("[name=known]", "pacemaker"), clickAndLoad("form .btn"))
	b.shows(".named", "This entry overrules names.csv")
	b.look("names")
	b.do("delete it", clickAndLoad(`a[href$="/names/p-0011"]`), clickAndLoad(".delete"), chromedp.WaitVisible(".named"))
	must.Equal(t, b.text(`a[href$="/names/p-0011"]`), "Add name")
}
