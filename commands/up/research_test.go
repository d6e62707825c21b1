package up

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/backup"
	"statnet/roles/node/nodeconfig"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

const undatedList = "source: {kind: wfdb, file: rr.txt}"

// studyFile describes a ward with one patch, and has the list rr.txt beside it.
func studyFile(t *testing.T, patch string) string {
	t.Helper()
	file := homeFile(t, "gateways: [{id: gw-1, patches: [{id: patch-1, patient: p-0001, "+patch+"}]}]\n")
	testkit.Write(t, filepath.Join(filepath.Dir(file), "rr.txt"), "RR (ms)\n"+strings.Repeat("780\n800\n820\n", 100))
	return file
}

func startsGateway(w *ward) bool {
	return slices.Contains(w.localNodes(), localNode{"gateway", "gw-1", "gateway/gw-1"})
}

func TestAResearchClusterRunsItsGatewayAndIsNoTrial(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options{dir: t.TempDir(), file: studyFile(t, undatedList)}
		for _, isFirst := range []bool{true, false} {
			w, said, err := open(t, o)
			must.OK(t, err)
			must.ContainsIf(t, said, "before 1999-12-31T23:50:00Z", isFirst)
			must.Equal(t, startsGateway(w), true)
			must.Equal(t, node.Ward{Dir: o.dir}.IsSetUpAsTrial(), false)
			gateway, err := config.ReadNode(w.file("gw-1"))
			must.OK(t, err)
			must.Equal(t, gateway.Patches[0].Source.File, filepath.Join(filepath.Dir(o.file), "rr.txt"))
			must.Equal(t, gateway.Patches[0].Source.Start.Format("15:04"), "23:45")
		}
	})
}

func TestNoKeyIsMadeForAMissingRecording(t *testing.T) {
	o := options{dir: t.TempDir(), file: studyFile(t, "source: {kind: rr, file: misspelt.txt}")}
	_, _, err := open(t, o)
	must.Equal(t, cli.CodeOf(err), cli.Usage)
	entries, err := os.ReadDir(o.dir)
	must.OK(t, err)
	must.Equal(t, len(entries), 0)
}

func TestAnEditedFileIsNeverIgnoredSilently(t *testing.T) {
	level.SkipIfQuick(t)
	for _, patch := range []string{undatedList, "source: {kind: synth, history: 1h}"} {
		o := options{dir: t.TempDir(), file: studyFile(t, patch)}
		_, _, err := open(t, o)
		must.OK(t, err)
		text := string(testkit.Read(t, o.file))
		for edit, wants := range map[string][]string{
			"queriers: [{id: dr-b}]\n": {"differs from", "patient admit", "policy grant"},
			"queriesr: []\n":           {"queriesr"},
		} {
			testkit.Write(t, o.file, text+edit)
			_, err = openAndApply(t, o)
			var said strings.Builder
			must.Equal(t, cli.Report(&said, err), cli.Usage)
			for _, want := range wants {
				must.Contains(t, said.String(), want)
			}
			must.ContainsIf(t, said.String(), "a new --dir", patch != undatedList && len(wants) > 1)
		}
		said, err := openAndApply(t, options{dir: o.dir, file: filepath.Join(o.dir, originalFile)})
		must.OK(t, err)
		must.Contains(t, said, "every edit but a new host is ignored")
	}
}

func TestAFolderOfAnEarlierReleaseLeavesItsGatewayToTheOperator(t *testing.T) {
	o := options{dir: t.TempDir(), file: studyFile(t, undatedList)}
	w, _, err := open(t, o)
	must.OK(t, err)
	must.OK(t, os.Remove(w.folder(nodeconfig.ResearchMark)))
	testkit.Write(t, o.file, string(testkit.Read(t, o.file))+"queriers: [{id: dr-b}]\n")
	w, said, err := open(t, o)
	must.OK(t, err)
	must.Contains(t, said, "and is ignored")
	must.Equal(t, startsGateway(w), false)
}

func TestRootRunsANewResearchClusterInTheForeground(t *testing.T) {
	study, empty, system := studyFile(t, undatedList), t.TempDir(), t.TempDir()
	_, _, err := open(t, options{dir: system, file: study})
	must.OK(t, err)
	edited := func(old, replacement string) string {
		return testkit.Write(t, filepath.Join(t.TempDir(), "ward.yaml"), strings.ReplaceAll(string(testkit.Read(t, study)), old, replacement))
	}
	for name, tt := range map[string]struct {
		o      options
		system string
		want   bool
	}{
		"the first ward":      {options{file: study}, empty, true},
		"the sample":          {options{file: "../../deploy/research.yaml"}, empty, true},
		"beside another ward": {options{file: edited("home.example", "study.example")}, system, true},
		"the system's ward":   {options{file: study}, system, false},
		"a restore":           {options{file: study, restore: "/mnt/nas"}, empty, false},
		"with a desk":         {options{file: study, staff: []string{"nurse"}}, empty, false},
		"on a network":        {options{file: edited("127.0.0.1", "192.0.2.1")}, empty, false},
		"without gateways":    {options{file: homeFile(t, "")}, empty, false},
		"with Bluetooth":      {options{file: studyFile(t, `address: "c0:11:22:33:44:55", address_type: random, profile: polar-pmd`)}, empty, false},
	} {
		t.Run(name, func(t *testing.T) { must.Equal(t, tt.o.needsForeground(tt.system), tt.want) })
	}
}

func TestUpIsNotAdvisedForAnEnrolledGateway(t *testing.T) {
	w, _, err := open(t, options{dir: t.TempDir(), file: studyFile(t, undatedList)})
	must.OK(t, err)
	for id, want := range map[string]string{"gw-1": "statnet up --dir", "gw-2": "statnet gateway --config"} {
		must.OK(t, os.MkdirAll(w.folder(id), 0o700))
		must.Contains(t, nodeconfig.Service{Command: "gateway", ID: id, Dir: w.folder(id)}.Start(), want)
	}
}

func TestUpRunsALateGatewayAndReadsItsRecording(t *testing.T) {
	w, _, err := open(t, options{dir: t.TempDir(), file: studyFile(t, undatedList)})
	must.OK(t, err)
	must.OK(t, os.MkdirAll(w.folder("gw-2"), 0o700))
	first, err := config.ReadNode(w.file("gw-1"))
	must.OK(t, err)
	for _, key := range backup.KeyFilesOf(first) {
		if text, err := os.ReadFile(key); err == nil {
			must.OK(t, os.WriteFile(filepath.Join(w.folder("gw-2"), filepath.Base(key)), text, 0o600))
		}
	}
	enrol := func(patch string) (isRun bool) {
		testkit.Write(t, w.file("gw-2"), "version: 1\nrole: gateway\nid: gw-2\npatches: [{id: patch-1, patient: late, "+patch+"}]\n")
		isRun = slices.Contains(w.localNodes(), localNode{"gateway", "gw-2", "gateway/gw-2"})
		must.ContainsIf(t, nodeconfig.Service{Command: "gateway", ID: "gw-2", Dir: w.folder("gw-2")}.Start(), "statnet up", isRun)
		return isRun
	}
	must.Equal(t, enrol(`address: "c0:11:22:33:44:55", address_type: random, profile: polar-pmd`), false)
	must.Equal(t, enrol(undatedList), true) // the gateway says that it lacks a start
	must.Equal(t, enrol("source: {kind: rr, file: late.txt, start: 2026-11-20T08:00:00Z}"), true)

	testkit.Write(t, filepath.Join(w.folder("gw-2"), "late.txt"), intervals(4))
	must.Equal(t, formatUnix(w.findRecordings(nil, nil, quiet())["late"].span.To), "2026-11-20T08:04:01Z")
}
