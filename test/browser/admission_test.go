//go:build e2e

package browser

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// trial starts the ward of `statnet up --synthetic`, and returns the entrance of its operator's dashboard. It
// shortens the day of history, whose import would take most of the test's time.
func trial(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "ward")
	stop := runUp(t, "created the cluster", "--synthetic", "--proofs=false", "--dir", dir, "--base-port", "17600")
	stop()
	for _, gateway := range []string{"gw-1", "gw-2"} {
		file := filepath.Join(dir, "cluster", gateway, "node.yaml")
		testkit.Write(t, file, regexp.MustCompile(`history: \w+`).ReplaceAll(testkit.Read(t, file), []byte("history: 10m")))
	}
	runUp(t, "The gateways have caught up.", "--dir", dir)
	return pages(t, "dashboard", "--browser=false", "--config", filepath.Join(dir, "operator", "node.yaml"))()
}

// runUp starts `statnet up` and waits until it has printed a text. It runs until stop, or the end of the test.
func runUp(t *testing.T, text string, args ...string) (stop func()) {
	t.Helper()
	var log testkit.Log
	up := exec.Command(binary, append([]string{"up"}, args...)...)
	up.Stdout, up.Stderr = &log, &log
	must.OK(t, up.Start())
	ended := make(chan error, 1)
	go func() { ended <- up.Wait() }()
	stop = sync.OnceFunc(func() {
		_ = up.Process.Signal(os.Interrupt)
		if err := <-ended; t.Failed() {
			t.Logf("up: %v\n%s", err, &log)
		}
	})
	t.Cleanup(stop)
	awaitSlowly(t, text, func() bool { return len(ended) > 0 || strings.Contains(log.String(), text) })
	must.Equal(t, len(ended), 0)
	return stop
}

// awaitSlowly waits for something that may need a gateway's next report.
func awaitSlowly(t *testing.T, what string, holds func() bool) {
	t.Helper()
	ctx := testkit.Within(t, 4*time.Minute)
	for poll := time.Tick(200 * time.Millisecond); !holds(); <-poll {
		if ctx.Err() != nil {
			t.Fatalf("wait for %s: %v", what, ctx.Err())
		}
	}
}

// nurse is a tab that counts its clicks.
type nurse struct {
	*tab
	clicks int
}

func (n *nurse) press(selector string) {
	n.Helper()
	n.clicks++
	n.do("press "+selector, clickAndLoad(selector))
}

func (n *nurse) tick(selector string) {
	n.Helper()
	n.clicks++
	n.do("tick "+selector, chromedp.Click(selector))
}

// typeStrap types into whatever has the focus, so it costs no click.
func (n *nurse) typeStrap(number string) {
	n.Helper()
	get(n.tab, "find the focus", chromedp.Poll[bool](`document.activeElement.id == "strap"`))
	n.do("type", chromedp.SendKeys("#strap", number))
}

// await waits until the page has refreshed itself to show a text.
func (n *nurse) await(text string) {
	n.Helper()
	awaitSlowly(n.T, text, func() bool {
		return get(n.tab, "read the page", chromedp.Evaluate[bool](fmt.Sprintf(`document.body.innerText.includes(%q)`, text)))
	})
}

// finish checks the clicks of a task, and returns to Ward.
func (n *nurse) finish(task string, want int) {
	n.Helper()
	n.Logf("%s: %d clicks", task, n.clicks)
	must.Equal(n.T, n.clicks, want)
	n.press("#back")
	n.clicks = 0
}

const signButton = `button[name=officer][value=dpo-1]`

// TestAResidentsStay admits a resident of the trial ward, changes her strap, moves her and discharges her.
func TestAResidentsStay(t *testing.T) {
	level.SkipUnlessLong(t, "runs a ward of ten processes, and waits for its gateways' reports")
	entrance := trial(t)
	n := &nurse{tab: launch(t, strings.Split(entrance, "/")[2])}
	n.do("enter", chromedp.Navigate(entrance), chromedp.WaitVisible("h1"))
	n.await("Free straps: 1, 2")
	n.await("Free straps: 3, 4")
	n.look("stay-ward")

	n.press(`a[href$="/ward/admit"]`)
	n.typeStrap("1")
	n.tick(`input[value=gw-1]`)
	get(n.tab, "let the page ask for news", chromedp.Evaluate[bool](`renew().then(() => true)`, chromedp.EvalAwaitPromise))
	n.look("stay-admit")
	n.press("#continue")
	n.shows("main", "p-0005.*strap 1.*This is a trial")
	n.look("stay-sign")
	n.press(signButton)
	n.look("stay-signed")
	n.await("Heartbeats arrive")
	n.shows(".slip", `p-0005\s+Strap\s+1\s.*Name`)
	n.look("stay-heartbeats")
	n.printed("stay-slip", 1)
	n.finish("admit", 4)

	// The button with the focus does not keep Ward out of date.
	get(n.tab, "make the page old", chromedp.Evaluate[bool](`document.querySelector(".changes a").focus(); document.querySelector(".census").textContent = "old";
		renew().then(() => true)`, chromedp.EvalAwaitPromise))
	n.shows(".census", "of 5 patients")
	must.Equal(t, get(n.tab, "the focus", chromedp.Evaluate[string](`document.activeElement.textContent`)), "Change strap")

	n.open("/ward/admit")
	n.typeStrap("1")
	n.do("ask for a strap in use", chromedp.Click(`input[value=gw-1]`), clickAndLoad("#continue"))
	n.shows("[role=alert]", "Strap 1 cannot be lent.*p-0005")
	n.look("stay-refused")
	n.open("/ward")

	n.press(`a[href$="/p-0005/strap"]`)
	n.typeStrap("2")
	n.look("stay-swap")
	n.press("#continue")
	n.shows("#take-off", "Take strap 1 off")
	n.look("stay-swap-sign")
	n.press(signButton)
	n.await("They come from strap 2")
	n.finish("change strap", 3)

	n.press(`a[href$="/p-0005/move"]`)
	n.typeStrap("3")
	n.look("stay-move")
	n.press("#continue")
	n.shows("#take-off", "Take strap 2 off")
	n.look("stay-move-sign")
	n.press(signButton)
	n.await("They come from strap 3")
	n.finish("move", 3)
	n.shows("[aria-labelledby=gw-2]", "p-0005.*strap 3.*Free straps: 4")
	n.look("stay-ward-moved")

	_, err := chromedp.Call(n.ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
	must.OK(t, err)
	n.open("/ward")
	n.press(`button[aria-label="Discharge p-0005"]`)
	n.shows("#take-off", "Take strap 3 off")
	n.press(signButton)
	n.shows("main", "The resident is discharged")
	n.finish("discharge, without scripts", 2)
	_, err = chromedp.Call(n.ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{})
	must.OK(t, err)
	n.open("/ward/patients/p-0005")
	n.look("stay-discharged")
	n.open("/ward")
	n.await("Free straps: 3, 4")
}
