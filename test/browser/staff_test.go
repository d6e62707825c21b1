//go:build e2e

package browser

import (
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"statnet/test/must"
	"statnet/test/testkit"
)

// test/quickstart/admission.sh runs these tests in turn, as ordinary users of a ward's computer. $ICON is the command of
// the package's icon.

// clickIcon runs the icon's command, and returns the tab in which Chromium has opened its address.
func clickIcon(t *testing.T) *nurse {
	t.Helper()
	command := strings.Fields(os.Getenv("ICON"))
	if len(command) == 0 {
		t.Skip("needs the ward of make quickstart-desk")
	}
	dir := t.TempDir()
	argument := filepath.Join(dir, "argument")
	must.OK(t, os.WriteFile(filepath.Join(dir, "xdg-open"), []byte("#!/bin/sh\nprintf %s \"$1\" > \"$0.new\" && mv \"$0.new\" \""+argument+"\"\n"), 0o700))
	icon := exec.CommandContext(t.Context(), command[0], command[1:]...)
	icon.Env, icon.Stderr = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH")), os.Stderr
	must.OK(t, icon.Start())
	t.Cleanup(func() { _ = icon.Wait() })
	testkit.Eventually(t, "the icon starts the browser", func() bool {
		_, err := os.Stat(argument)
		return err == nil
	})
	first := launch(t, anyPort)
	first.do("open the icon's address", chromedp.Navigate(string(testkit.Read(t, argument))), chromedp.WaitVisible(".bar nav"))
	address, err := url.Parse(get(first, "read the address", chromedp.Evaluate[string](`location.href`)))
	must.OK(t, err)
	signedIn := (&tab{t, first.ctx, address.Host}).another()
	signedIn.do("open the dashboard", chromedp.Navigate(address.String()), chromedp.WaitVisible("h1"))
	return &nurse{tab: signedIn}
}

// signWithStick has the script insert the officer's stick, signs, and has the stick removed.
func (n *nurse) signWithStick(task string) {
	n.Helper()
	n.await("Insert the officer’s USB stick")
	n.look("desk-" + task + "-insert")
	n.Log("officer: insert the stick")
	n.await(", as dpo-1")
	n.look("desk-" + task + "-sign")
	n.press(signButton)
	n.await("Remove the stick")
	n.look("desk-" + task + "-signed")
	n.Log("officer: remove the stick")
	awaitSlowly(n.T, "the stick's removal", func() bool { return !strings.Contains(n.text("main"), "Remove the stick") })
}

func TestNurseAdmitsAtTheDesk(t *testing.T) {
	n := clickIcon(t)
	n.await("Free straps: 1, 2")
	n.await("Free straps: 3, 4")
	n.look("desk-ward")

	n.press(`a[href$="/ward/admit"]`)
	n.fill("room", "Room 12", "strap", "1")
	n.tick(`input[value=gw-1]`)
	n.tick(`input[name=doctor][value=dr-a]`) // the form proposes no doctor for the first resident
	n.tick(`input[name=ecg][value=dr-a]`)
	n.look("desk-admit")
	n.press("#continue")
	n.shows("main", "Room 12.*Strap: 1")
	n.signWithStick("admit")
	n.await("Heartbeats arrive")
	n.look("desk-heartbeats")
	n.finish("admit", 6)

	n.press(`a[href$="/p-0001/strap"]`)
	n.fill("worn", "1", "strap", "2")
	n.press("#continue")
	n.signWithStick("swap")
	n.await("They come from strap 2")
	n.finish("change strap", 3)

	n.press(`a[href$="/p-0001/move"]`)
	n.fill("worn", "2", "room", "Room 30", "strap", "3")
	n.press("#continue")
	n.signWithStick("move")
	n.await("They come from strap 3")
	n.finish("move", 3)
	n.shows("[aria-labelledby=gw-2]", "p-0001.*strap 3.*Free straps: 4")
	n.look("desk-moved")
}

func TestDoctorSeesTheResident(t *testing.T) {
	d := clickIcon(t)
	status := "Checked"
	if os.Getenv("PROOFS") != "" {
		status = "Verified"
	}
	d.await("Query the last 24 hours")
	d.look("doctor-first")
	// A result has the heartbeats of whole epochs, and the policy limits repeats.
	ctx := testkit.Within(t, 30*time.Minute)
	for poll := time.Tick(time.Minute); !d.queryShowsECG(); <-poll {
		if ctx.Err() != nil {
			t.Fatalf("Today shows no ECG:\n%s", d.text("main"))
		}
	}
	d.shows(".who", "p-0001.*Pause")
	d.shows(".trust", "^"+status)
	d.look("doctor-today")
	d.do("open the resident", clickAndLoad(".who a"), chromedp.WaitVisible(".pane.open"))
	d.shows(".trust", "^"+status)
	d.shows("main", "mm/mV")
	d.look("doctor-resident")
}

// queryShowsECG queries the last day on Today, and reports whether a patient's row has ECG and both of her gateways have answered.
func (n *nurse) queryShowsECG() bool {
	n.Helper()
	holds := func(expression string) bool { return get(n.tab, "read the page", chromedp.Evaluate[bool](expression)) }
	n.press(`.periods button[value="24h"]`)
	awaitSlowly(n.T, "the end of the query", func() bool { return holds(`!document.querySelector(".steps")`) })
	return holds(`["ECG, grid of 1 s", "2 of 2 gateways"].every(text => document.body.innerText.includes(text))`)
}

func TestNurseDischargesAtTheDesk(t *testing.T) {
	n := clickIcon(t)
	n.await("Free straps: 4")
	n.press(`a[aria-label="Discharge p-0001"]`)
	n.fill("worn", "3")
	n.press("#continue")
	n.signWithStick("discharge")
	n.await("The resident is discharged")
	n.shows("main", "Keep her pseudonym, p-0001,")
	n.finish("discharge", 3)
	n.await("Free straps: 3, 4")
	n.look("desk-empty")
}
