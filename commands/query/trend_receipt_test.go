package query

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"statnet/internal/cli"
	"statnet/internal/output"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
)

// A trend's receipt always has its key, which opens each patient's states and ECG.
func TestATrendsReceiptIsPrivate(t *testing.T) {
	testkit.NeedLinux(t, "file modes")
	dir := t.TempDir()
	a := &querier.Result{Receipt: filepath.Join(dir, "stored.tar"), Ask: querier.Request{Spec: stat.Spec{Statistic: stat.Trend}, WithKey: true}}
	testkit.Write(t, a.Receipt, []byte("stored"))
	must.OK(t, os.Chmod(a.Receipt, 0o600))
	public := testkit.Write(t, filepath.Join(dir, "public.tar"), "statnet-bundle\x00 of an older query")
	must.OK(t, os.Chmod(public, 0o644))
	for _, path := range []string{filepath.Join(dir, "trend.tar"), public, a.Receipt} {
		must.OK(t, writeReceipt(receiptAt(path), a))
		info, err := os.Stat(path)
		must.OK(t, err)
		must.Equal(t, info.Mode().Perm(), 0o600)
		must.Equal(t, string(testkit.Read(t, path)), "stored")
	}
}

func receiptAt(path string) output.File {
	return output.File{Flag: "--receipt", Path: path, Kind: receiptKind}
}

func TestEveryFormOfReportMayBeReplaced(t *testing.T) {
	q, a := partialResult(t)
	failed := &cli.Error{Code: cli.VerificationFailed, What: "a share is wrong"}
	const golden = "../../roles/querier/report/testdata"
	for name, data := range map[string][]byte{
		"a page":              testkit.Written(t, renderReport("x.html", "", q.ReportInput(a))),
		"a page of a failure": testkit.Written(t, renderFailure("x.html", q.ID, a.Ask, failed)),
		"a bundle":            testkit.Written(t, renderReport("x.json", "", q.ReportInput(a))),
		"a sum":               testkit.Written(t, renderReport("x.csv", "", q.ReportInput(a))),
		"a trend":             testkit.Read(t, golden, "course.csv"),
		"a cohort's patients": testkit.Read(t, golden, "patients.csv"),
	} {
		if !reportKind.IsEarlier(bytes.NewReader(data)) {
			t.Errorf("%s is not taken for a report: %.80q", name, data)
		}
	}
}
