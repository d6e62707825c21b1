//go:build e2e

package browser

import (
	"strings"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"statnet/test/must"
)

// holdTimers makes the timers of all later pages wait for [tab.passRefreshes].
func (b *tab) holdTimers() {
	b.Helper()
	_, err := chromedp.Call(b.ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
		Source: `window.timers = []; window.setTimeout = run => timers.push(run)`})
	must.OK(b.T, err)
}

// passRefreshes lets the page refresh itself twice. It must not say that the dashboard has stopped, and
// must go on refreshing. A page that leads to another one, as that of a query does, is followed there.
func (b *tab) passRefreshes(name string) {
	b.Helper()
	for range 2 {
		var got string
		awaitSlowly(b.T, "a refresh of "+name, func() bool {
			text, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](`(async () => {
				try { await timers.shift()?.() } catch (error) { reportError(error) }
				return timers.length ? document.title + document.body.innerText : "" })()`, chromedp.EvalAwaitPromise))
			got = text
			return b.Failed() || err == nil && got != "" // a page that is being left returns an error
		})
		if b.Failed() || strings.Contains(got, "has stopped") || strings.Contains(got, "is not responding") {
			b.Fatalf("after its refresh, %s says:\n%s", name, got)
		}
	}
}

// refreshUntil passes refreshes until the page matches a selector.
func (b *tab) refreshUntil(name, selector string) {
	b.Helper()
	awaitSlowly(b.T, name, func() bool {
		b.passRefreshes(name)
		return get(b, "find "+selector, chromedp.Evaluate[bool](`!!document.querySelector("`+selector+`")`))
	})
}

// leaveOpen opens each route, and passes its refreshes.
func (b *tab) leaveOpen(paths ...string) {
	b.Helper()
	for _, path := range paths {
		b.open(path)
		b.passRefreshes(path)
	}
}

func TestEveryPageOfADoctorOutlastsItsRefresh(t *testing.T) {
	entrance := demo(t)()
	b := launch(t, strings.Split(entrance, "/")[2])
	b.holdTimers()
	b.do("open without the address", chromedp.Navigate("http://"+b.host))
	b.passRefreshes("the page of a browser that is not signed in")
	b.do("enter", chromedp.Navigate(entrance), chromedp.WaitVisible(".who"))
	b.leaveOpen("/", "/ward", "/names", "/names/p-0002", "/no-such-page", "/patients/p-9999", "/ask?whom=patient+p-0002")

	b.do("ask for sums", clickAndLoad("form.two .btn"), chromedp.WaitVisible("#awaited"))
	b.refreshUntil("the awaited query and its result of sums", "main.sheet")
	b.passRefreshes("a result of sums")

	b.leaveOpen("/answers", "/patients/p-0002")
	b.do("ask for an hour", clickAndLoad(".near .btn"), chromedp.WaitVisible("#awaited"))
	b.refreshUntil("the awaited ECG and the page of its hour", "p.moment")
	b.passRefreshes("the page of an hour")
	b.leaveOpen("/answers")
	b.do("open the stored trend", clickAndLoad("tbody tr:last-child a.btn"))
	b.passRefreshes("a stored trend")
}

func TestEveryPageOfTheDeskOutlastsItsRefresh(t *testing.T) {
	entrance := trial(t)
	n := &nurse{tab: launch(t, strings.Split(entrance, "/")[2])}
	n.holdTimers()
	n.do("enter", chromedp.Navigate(entrance), chromedp.WaitVisible("h1"))
	n.leaveOpen("/names", "/names/p-0001", "/ward/admit", "/ward/readmit", "/ward")
	const discharge = `a[aria-label='Discharge p-0001']`
	n.refreshUntil("Ward", discharge)
	n.press(discharge)
	n.passRefreshes("the form of a discharge")
	n.tick(`input[name=lost]`)
	n.press("#continue")
	n.passRefreshes("the preview")
	n.press(signButton)
	n.passRefreshes("the signed change")
}
