//go:build e2e && linux && amd64

package wholedays

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"statnet/roles/querier"
	"statnet/test/fastclock"
	"statnet/test/level"
	"statnet/test/must"
)

const (
	epoch  = 5 * time.Minute
	oneDay = 24 * time.Hour
	// commitTime is the time from the end of an epoch until it is accepted, and a query may name it.
	commitTime = querier.EpochDelay
)

// scaledCounts renew the collective key after 4 decryptions, and compact Raft's log after 24 entries.
var scaledCounts = []fastclock.Constant{
	{File: "../../roles/server/keygen.go", Name: "spareDecryptions", Value: 252},
	{File: "../../chain/consensus/raft.go", Name: "snapshotThreshold", Value: 24},
	{File: "../../chain/consensus/raft.go", Name: "trailingLogs", Value: 16},
}

// calendar is a ward with proofs, and what it keeps of day 0.
type calendar struct {
	*ward
	day int

	firstHour              span // a whole hour, because older sums are kept only by the hour
	expired                span // proven on day 0, and offered on day 8
	variance, trend, study result
}

func TestAWardOutlivesItsCalendar(t *testing.T) {
	level.SkipUnlessLong(t, "takes a ward with proofs through ten years")
	last, err := strconv.Atoi(cmp.Or(os.Getenv("STATNET_DAYS"), "3660"))
	must.OK(t, err)
	c := &calendar{ward: enterWard(t, scaledCounts)}
	if c.ward == nil {
		return
	}
	// Each jump is longer than seven days, or the gateway would prove an hour of beatless epochs.
	// Deletion follows ledger time, so it is checked one jump after its threshold.
	for _, today := range []struct {
		day   int
		steps []func()
	}{
		{0, []func(){c.open, c.recordFirstHour, c.keepResults, c.beginOutage}},
		{8, []func(){c.endOutage, c.checkExpiredTime, c.checkVariance, c.checkWard}},
		{17, []func(){c.resume}},
		{35, []func(){c.resume}},
		{44, []func(){c.resume, c.checkFormerPatient}},
		{100, []func(){c.resume}},
		{109, []func(){c.resume, c.checkExport, c.checkFormerPatient, c.checkOldReports}},
		{118, []func(){c.resume}},
		{127, []func(){c.resume, c.checkVariance, c.loseCard, c.checkWard, c.switchOff}},
		{509, []func(){c.restoreComputer, c.checkVariance, c.checkFirstProofs, c.checkWard}},
		{2500, []func(){c.resume, c.checkVariance, c.checkStudy, c.checkRenewals}},
		{3660, []func(){c.resume, c.checkVariance, c.checkWard}},
	} {
		if today.day > last {
			break
		}
		c.day = today.day
		c.clock.Jump(dateOf(c.day))
		t.Logf("day %d is %s", c.day, c.now().Format(time.DateOnly))
		for _, step := range today.steps {
			step()
		}
		c.saveRecords()
	}
	c.stopAll()
	c.checkLogs()
	t.Logf("the ward has reached day %d", c.day)
}

func dateOf(day int) time.Time { return start.AddDate(0, 0, day) }

// open creates the ward. Its researcher may query only the cohort, so disclosure control applies.
func (c *calendar) open() {
	c.write("ward.yaml", "version: 1\nname: home.example\nhost: "+host+"\nqueriers: [{id: dr-a}]\n")
	up := c.command("statnet", "up", "-f", "ward.yaml", "--dir", "ward", "--keys-to", "usb", "--backup-to", "nas")
	c.keepPassphrase("computer", c.bootWith(up))
	c.join("gateway", "gw-1")
	for n := 1; n <= 3; n++ {
		c.statnet("patch", "assign", fmt.Sprint("strap-", n), "--synthetic", "--config", "gw-1/node.yaml")
	}
	c.keepPassphrase("gw-1", c.statnet("backup", "usb/gw-1.age", "--config", "gw-1/node.yaml"))
	c.runGateway()
	for _, id := range []string{"dr-a", "watch", "researcher"} {
		c.join("querier", id)
	}
	c.awaitPatches(3)
}

func (c *calendar) runGateway() { c.start("gw-1", "statnet", "gateway", "--config", "gw-1/node.yaml") }

func (c *calendar) admitTo(patch int, patient string) {
	c.sign("patient", "admit", patient, "--gateway", "gw-1", "--doctor", "dr-a", "--ecg", "dr-a", "--strap", strconv.Itoa(patch))
}

// recordFirstHour records the last 40 minutes of an hour, or fewer after a slow set-up, and then
// gives a discharged patient's patch to a new one.
func (c *calendar) recordFirstHour() {
	hour := c.now().Add(20 * time.Minute).Truncate(time.Hour)
	c.firstHour = span{hour, hour.Add(time.Hour)}
	c.clock.Until(hour.Add(20 * time.Minute))
	for n := 1; n <= 3; n++ {
		c.admitTo(n, fmt.Sprint("p-000", n))
	}
	c.sign("policy", "grant", "dr-a", "--cohort", "all", "--by-name")
	c.sign("policy", "grant", "researcher", "--cohort", "all", "--stat", "variance", "--grain", "5m")
	c.clock.Until(c.firstHour.To.Add(commitTime))
	c.sign("patient", "discharge", "p-0003")
	c.wait(90 * time.Second) // the gateway reports once a minute that the patch is free
	c.admitTo(3, "p-0004")
	c.sign("policy", "grant", "watch", "--cohort", "all", "--by-name", "--stat", "course", "--budget", "2000")
	c.startNursesWatch()
	c.startDoctorsWatch()
}

func (c *calendar) keepResults() {
	c.variance = c.query("dr-a", "variance", c.firstHour, "--patient", "p-0001,p-0002", "--receipt", "variance.tar", "--with-key", "--reverify")
	c.trend = c.query("dr-a", "course", c.firstHour, "--patient", "p-0001", "--receipt", "trend.tar")
	c.study = c.query("researcher", "variance", c.firstHour)
}

// recordEpochs lets the present epoch and some whole ones pass, and returns the latter.
func (c *calendar) recordEpochs(count time.Duration) span {
	from := c.now().Truncate(epoch).Add(epoch)
	whole := span{from, from.Add(count * epoch)}
	c.clock.Until(whole.To.Add(commitTime))
	return whole
}

// resume lets the ward record and commit the rest of the present epoch.
func (c *calendar) resume() { c.recordEpochs(0) }

// beginOutage leaves the gateway with two proven epochs that no verifier has.
func (c *calendar) beginOutage() {
	c.stop("nurses")
	c.stop("computer")
	c.expired = c.recordEpochs(1)
}

// endOutage requires a result about the epochs that the gateway has proven behind the expired ones.
func (c *calendar) endOutage() {
	young := c.recordEpochs(2)
	young.From = dateOf(c.day)
	c.bootWith(c.command("statnet", "up", "--dir", "ward"))
	c.startNursesWatch()
	c.resume()
	got := c.query("dr-a", "variance", young, "--patient", "p-0001")
	if want := (young.length() - epoch).Seconds(); got.Coverage.Observed < want {
		c.fault("the result has %.0f s of the outage's last minutes, want at least %.0f", got.Coverage.Observed, want)
	}
}

func (c *calendar) loseCard() {
	c.stop("gw-1")
	c.restoreCard("gw-1")
	c.runGateway()
	c.query("dr-a", "course", c.recordEpochs(1), "--patient", "p-0001")
}

// switchOff also checks the logs, which the restored computer begins anew.
func (c *calendar) switchOff() {
	c.stopAll()
	c.checkLogs()
}

func (c *calendar) restoreComputer() {
	must.OK(c.t, os.RemoveAll("ward"))
	c.runGateway()
	c.bootWith(c.withPassphrase("computer", "up", "--restore", "nas", "--dir", "ward"))
	c.startNursesWatch()
	c.startDoctorsWatch()
	c.recordEpochs(1)
}
