package query

import (
	"os"
	"path/filepath"
	"testing"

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
	public := testkit.Write(t, filepath.Join(dir, "public.tar"), "an older receipt")
	must.OK(t, os.Chmod(public, 0o644))
	for _, path := range []string{filepath.Join(dir, "trend.tar"), public, a.Receipt} {
		must.OK(t, writeReceipt(path, a))
		info, err := os.Stat(path)
		must.OK(t, err)
		must.Equal(t, info.Mode().Perm(), 0o600)
		must.Equal(t, string(testkit.Read(t, path)), "stored")
	}
}

func TestAReportOfIndividualsIsPrivate(t *testing.T) {
	testkit.NeedLinux(t, "file modes")
	page := copying(testkit.Write(t, filepath.Join(t.TempDir(), "page"), "ECG"))
	for isIndividual, want := range map[bool]os.FileMode{true: 0o600, false: 0o644} {
		path := filepath.Join(t.TempDir(), "report.html")
		writeReport(path, page, isIndividual, os.Stderr)
		info, err := os.Stat(path)
		must.OK(t, err)
		must.Equal(t, info.Mode().Perm(), want)
	}
}
