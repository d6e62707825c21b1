package up

import (
	"bytes"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/clock"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
)

// homeFile has the issuer on this computer, on ports that the test has reserved and released, and
// every other node elsewhere, so that creating it needs no fixed port.
func homeFile(t *testing.T, more string) string {
	t.Helper()
	var addresses [2]string
	for i := range addresses {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		must.OK(t, err)
		defer l.Close()
		addresses[i] = l.Addr().String()
	}
	return testkit.Write(t, filepath.Join(t.TempDir(), "ward.yaml"), `version: 1
name: home.example
host: 127.0.0.1
verifiers: [{id: v1, host: v1.home.lan}]
servers: [{id: s1, host: s1.home.lan}]
operators: [{id: op-1, address: "`+addresses[0]+`", enrol_address: "`+addresses[1]+`"}]
`+more)
}

func open(t *testing.T, o options) (w *ward, said string, err error) {
	t.Helper()
	var out bytes.Buffer
	c := &console{out: &out, err: &out}
	if w, err = openOrCreate(o, c); err == nil {
		err = w.removeOfflineKeys(o.keysTo, c)
	}
	return w, out.String(), err
}

func TestAWardIsCreatedOnce(t *testing.T) {
	o := options{dir: t.TempDir(), file: homeFile(t, "")}
	must.OK(t, os.MkdirAll(filepath.Join(o.dir, draftDir, "v1"), 0o700)) // an interrupted run
	w, _, err := open(t, o)
	must.OK(t, err)
	key := filepath.Join(w.folder("v1"), "record.key")
	want, text := testkit.Read(t, key), string(testkit.Read(t, o.file))

	testkit.Write(t, o.file, text+"# only a comment\n")
	_, said, err := open(t, o)
	if err != nil || strings.Contains(said, "differs") {
		t.Errorf("after a new comment: %v, %s", err, said)
	}
	for _, change := range []string{"queriers: [{id: dr-b}]\n", "a mistake\n"} {
		testkit.Write(t, o.file, text+change)
		_, said, err = open(t, o)
		must.OK(t, err)
		must.Contains(t, said, "differs")
	}
	_, said, err = open(t, options{dir: o.dir, proofs: config.CeremonyManual, basePort: 9000})
	must.OK(t, err)
	must.Contains(t, said, "--proofs is ignored")
	must.Contains(t, said, "--base-port is ignored")
	_, _, err = open(t, options{dir: o.dir, synthetic: true})
	must.Equal(t, cli.CodeOf(err), cli.Usage)
	must.Equal(t, testkit.Read(t, key), want)

	t.Chdir(o.dir)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	if !exists(filepath.Join(nodeconfig.SystemDir, "node.yaml")) {
		found, err := nodeconfig.FindFile("")
		must.OK(t, err)
		must.Equal(t, found, "cluster/op-1/node.yaml")
	}
}

func TestAWardMovesAgainAndBack(t *testing.T) {
	o := options{dir: t.TempDir(), file: homeFile(t, "")}
	w, _, err := open(t, o)
	must.OK(t, err)
	original, described := testkit.Read(t, w.file("op-1")), string(testkit.Read(t, o.file))
	for _, tt := range []struct {
		host, now, says string
		moved           bool
	}{
		{"127.0.0.1", "127.0.0.1", "", false},
		{"localhost", "localhost", `ward_host: "localhost"`, true},
		{"localhost", "localhost", "", false},
		{"192.0.2.57", "localhost", "is not this computer", false},
		{"127.0.0.1", "127.0.0.1", "delete the line ward_host", true},
	} {
		testkit.Write(t, o.file, strings.ReplaceAll(described, "127.0.0.1", tt.host))
		var said strings.Builder
		moved, err := w.followHost(o.file, &console{out: &said, err: &said})
		must.OK(t, err)
		must.Equal(t, moved, tt.moved)
		must.Equal(t, w.host(), tt.now)
		must.Contains(t, said.String(), tt.says)
		must.Equal(t, sameWard(o.file, filepath.Join(o.dir, originalFile), false), true)
	}
	must.Equal(t, testkit.Read(t, w.file("op-1")), original)
}

// TestCertificatesOfAWrongClockStayValid renews with a clock that is ahead, and then looks at the true time.
func TestCertificatesOfAWrongClockStayValid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day = 24 * time.Hour
		described, _, err := options{file: homeFile(t, "")}.describe()
		must.OK(t, err)
		w, now := &ward{Ward: described, dir: t.TempDir()}, time.Now()
		_, err = provision.Write(w.folder(""), provision.Spec{Ward: described, Validity: 365 * day})
		must.OK(t, err)
		must.OK(t, clock.Confirm(filepath.Join(w.folder("v1"), "data"), now))
		for _, tt := range []struct {
			ahead   time.Duration
			renewed int
		}{{200 * day, 0}, {400 * day, 3}, {0, 0}} {
			var said strings.Builder
			must.OK(t, w.renewCertificates(now.Add(tt.ahead), &console{out: &said, err: &said}))
			must.Equal(t, strings.Count(said.String(), "renewed"), tt.renewed)
		}
		operator, err := node.OpenFile(w.file("op-1"))
		must.OK(t, err)
		defer operator.Close()
		must.Equal(t, operator.Credentials.Expires().After(now.Add(700*day)), true)
	})
}

func TestTheCertificatesOfANewWardLastTenYears(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _, err := open(t, options{dir: t.TempDir(), file: homeFile(t, "")})
		must.OK(t, err)
		operator, err := node.OpenFile(w.file("op-1"))
		must.OK(t, err)
		defer operator.Close()
		must.Equal(t, time.Until(operator.Credentials.Expires()).Round(time.Hour), 3650*24*time.Hour)
		must.Equal(t, operator.Credentials.RenewAt().Before(time.Now().AddDate(7, 0, 0)), true)
	})
}

func TestProofsAreOnUnlessDeclined(t *testing.T) {
	for _, tt := range []struct{ file, flag, want string }{
		{"", "", "auto"},
		{"", "manual", "manual"},
		{"proofs: manual\n", "", "manual"},
		{"proofs: manual\n", "auto", "auto"},
	} {
		w, _, err := options{file: homeFile(t, tt.file), proofs: tt.flag}.describe()
		must.OK(t, err)
		must.Equal(t, w.Proofs, tt.want)
	}
}

func TestOnlyAWardOnOneComputerMakesItsProofKeys(t *testing.T) {
	trial, _, err := options{synthetic: true}.describe()
	must.OK(t, err)
	must.Equal(t, sharesOneComputer(trial), true)

	w, _, err := open(t, options{dir: t.TempDir(), file: homeFile(t, "")})
	must.OK(t, err)
	v1, err := config.ReadNode(w.file("v1"))
	must.OK(t, err)
	must.Equal(t, v1.Proofs, config.NodeProofs{Ceremony: config.CeremonyAuto})
}

func TestATrialHasFindingsAndADayOnlyWithoutProofs(t *testing.T) {
	for proofs, history := range map[string]config.Duration{config.CeremonyAuto: provenHistory, config.CeremonyManual: unprovenHistory} {
		trial, _, err := options{synthetic: true, proofs: proofs}.describe()
		must.OK(t, err)
		var rhythms []string
		for _, p := range slices.Concat(trial.Gateways[0].Patches, trial.Gateways[1].Patches) {
			must.Equal(t, p.Source.History, history)
			must.Equal(t, trial.Cluster(func(string, string) config.Hex { return nil }).ShowsECG(p.Patient), true)
			rhythms = append(rhythms, p.Source.Rhythm)
		}
		must.Equal(t, rhythms, []string{"ectopy", "sss", "paf", "sinus"})
	}
}

func TestOnlyATrialRunsGatewaysHere(t *testing.T) {
	trial, _, err := options{synthetic: true}.describe()
	must.OK(t, err)
	must.Equal(t, len((&ward{Ward: trial}).localNodes()), 4+3+1+2)
	must.Equal(t, trial.Policy[0].Querier, "dr-a")
	home, _, err := options{file: homeFile(t, "gateways: [{id: gw-1, patients: [p-0001]}]\n")}.describe()
	must.OK(t, err)
	must.Equal(t, (&ward{Ward: home}).localNodes(), []localNode{{"issuer", "op-1", "operator/op-1"}})
}

func TestNothingIsCreatedOnAPortInUse(t *testing.T) {
	o := options{dir: t.TempDir(), file: homeFile(t, "")}
	w, _, err := o.describe()
	must.OK(t, err)
	l, err := net.Listen("tcp", w.Operators[0].EnrolAddress)
	must.OK(t, err)
	defer l.Close()
	_, _, err = open(t, o)
	must.Equal(t, cli.CodeOf(err), cli.Usage)
	must.Equal(t, exists(filepath.Join(o.dir, nodeconfig.ClusterDir)), false)
}

func TestOfflineKeysLeaveAndOverwriteNothing(t *testing.T) {
	o, stick := options{dir: t.TempDir(), file: homeFile(t, "")}, t.TempDir()
	w, said, err := open(t, o)
	must.OK(t, err)
	must.Contains(t, said, "still on this computer")
	second := filepath.Join(w.folder("officers"), "dpo-2.key")
	want := testkit.Read(t, second)

	o.keysTo = stick
	other := testkit.Write(t, filepath.Join(stick, "dpo-2.key"), "another cluster's")
	if _, _, err = open(t, o); err == nil || !exists(second) || string(testkit.Read(t, other)) != "another cluster's" {
		t.Fatalf("a stick with another key: %v; want an error and both keys", err)
	}
	must.OK(t, os.Remove(other))
	_, _, err = open(t, o)
	must.OK(t, err)
	must.Equal(t, testkit.Read(t, other), want)
	for _, f := range offlineFiles(w.Ward) {
		must.Equal(t, exists(filepath.Join(stick, f.to)), true)
		must.Equal(t, exists(w.folder(f.from)), false)
	}
	_, said, err = open(t, options{dir: o.dir})
	must.OK(t, err)
	must.Equal(t, said, "")

	_, _, err = open(t, options{dir: t.TempDir(), file: o.file, keysTo: stick})
	must.Equal(t, cli.CodeOf(err), cli.Usage)
}
