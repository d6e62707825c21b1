package up

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node"
	"statnet/roles/node/health"
	"statnet/roles/node/nodeconfig"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func reportOf(patient, state string) []health.Patch {
	return []health.Patch{{Gateway: "gw-1", Patient: patient, State: state}}
}

func TestOnlyAnImportedFileHasAnEnd(t *testing.T) {
	end := time.Unix(9000, 0).UTC()
	all := catalogue{"file": {span: record.Span{From: 600, To: 9000}}, "unreadable": {span: record.Span{From: 600, To: record.Always}}}
	beatingLater := reportOf("file", "ended")
	beatingLater[0].LastBeat = end.Add(time.Second)
	for name, tt := range map[string]struct {
		reports    []health.Patch
		adds, kept bool
	}{
		"imported":                   {reportOf("file", "ended"), true, true},
		"still importing":            {reportOf("file", "running"), false, false},
		"refused":                    {reportOf("file", "failed: no such file"), false, true},
		"not reported":               {nil, false, true},
		"replaced by a patch":        {reportOf("file", "down: out of range"), false, false},
		"with a beat after its end":  {beatingLater, false, false},
		"another patient's, undated": {reportOf("unreadable", "ended"), false, true},
		"a source that is no file":   {reportOf("synthetic", "ended"), false, true},
	} {
		t.Run(name, func(t *testing.T) {
			want := map[bool]node.FileEnds{false: {}, true: {"file": {Gateway: "gw-1", End: end}}}
			fresh, known := node.FileEnds{}, node.FileEnds{"file": {Gateway: "gw-1", End: end}}
			all.updateEnds(fresh, tt.reports)
			all.updateEnds(known, tt.reports)
			must.Equal(t, fresh, want[tt.adds])
			must.Equal(t, known, want[tt.kept])
		})
	}
}

func TestAReportedPeriodReplacesTheStoredOne(t *testing.T) {
	reports, ends := reportOf("file", "ended"), node.FileEnds{}
	reports[0].ImportFrom, reports[0].ImportTo = time.Unix(90000, 0), time.Unix(99000, 0)
	catalogue{"file": {span: record.Span{From: 600, To: 9000}}}.updateEnds(ends, reports)
	must.Equal(t, ends["file"].End.Unix(), int64(99000))
}

// studyWithDoctor returns a study of one file, and its querier.
func studyWithDoctor(t *testing.T) (*ward, *config.Node) {
	t.Helper()
	file := studyFile(t, undatedList)
	testkit.Write(t, file, string(testkit.Read(t, file))+"queriers: [{id: dr-a}]\n")
	w, _, err := open(t, options{dir: t.TempDir(), file: file})
	must.OK(t, err)
	w.recordings = w.findRecordings(nil, nil, quiet())
	doctor, err := config.ReadNode(w.file("dr-a"))
	must.OK(t, err)
	return w, doctor
}

func TestTheQueriersOfAStudyLearnItsEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, doctor := studyWithDoctor(t)
		for range 2 {
			must.OK(t, w.shareFileEnds(reportOf("p-0001", "ended")))
			ends, err := node.ReadFileEnds(doctor.DataDir)
			must.OK(t, err)
			must.Equal(t, ends["p-0001"].End.Format(time.RFC3339), "1999-12-31T23:49:01Z") // 300 intervals of 0.8 s from 23:45
			testkit.Write(t, filepath.Join(doctor.DataDir, "file-ends.json"), "damaged")
		}
	})
}

func TestAFileThatIsGoneNeedsItsLastHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _, err := open(t, options{dir: t.TempDir(), file: studyFile(t, undatedList)})
		must.OK(t, err)
		w.recordings = w.findRecordings(nil, nil, quiet())
		end, _ := w.recordings["p-0001"].end()
		whole, half := reportOf("p-0001", "ended")[0], reportOf("p-0001", "ended")[0]
		whole.LastBeat, half.LastBeat = end.Add(-time.Second), end.Add(-2*time.Minute)
		must.Equal(t, w.mayBeUnfinished(half), false) // the file may end in an arrest
		must.OK(t, os.Remove(w.filePatches()[0].Source.File))
		must.Equal(t, w.mayBeUnfinished(half), true)
		must.Equal(t, w.mayBeUnfinished(whole), false)
	})
}

func TestUpKeepsTheEndsCurrent(t *testing.T) {
	level.SkipIfQuick(t)
	for name, change := range map[string]func(t *testing.T, gatewayFile string){
		"erased": func(t *testing.T, gatewayFile string) {
			_, err := nodeconfig.RemovePatches(gatewayFile, "p-0001")
			must.OK(t, err)
		},
		"given a live source": func(t *testing.T, gatewayFile string) {
			source := regexp.MustCompile(`source: \{[^}]*\}`)
			testkit.Write(t, gatewayFile, source.ReplaceAllString(string(testkit.Read(t, gatewayFile)), "source: {kind: synth, live: true}"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, doctor := studyWithDoctor(t)
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				go w.followFileEnds(ctx, func() []health.Patch { return reportOf("p-0001", "ended") }, quiet())
				afterUpdate := func(want int) os.FileInfo {
					time.Sleep(fileEndsInterval)
					synctest.Wait()
					ends, err := node.ReadFileEnds(doctor.DataDir)
					must.OK(t, err)
					must.Equal(t, len(ends), want)
					info, err := os.Stat(filepath.Join(doctor.DataDir, "file-ends.json"))
					must.OK(t, err)
					return info
				}
				must.Equal(t, os.SameFile(afterUpdate(1), afterUpdate(1)), true) // it was not written again
				change(t, w.file("gw-1"))
				afterUpdate(0)
			})
		})
	}
}
