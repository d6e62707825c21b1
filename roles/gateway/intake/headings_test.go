package intake

import (
	"fmt"
	"path/filepath"
	"testing"

	"statnet/config"
	"statnet/test/level"
	"statnet/test/testkit"
)

// headedImports writes ECGs with a gap that d79b8f2c did not see, because it misread a heading or a title.
func headedImports(t *testing.T, shift int) map[string]config.Source {
	t.Helper()
	source := func(heading string) config.Source {
		row := func(i int) string { return fmt.Sprint(4*i, ",", spike(i+shift)) }
		path := testkit.Write(t, filepath.Join(t.TempDir(), "ecg.csv"), heading+rowsOf(0, 5000, row)+rowsOf(6500, 8000, row))
		return config.Source{Kind: config.SourceWFDB, File: path, Start: listStart, RateHz: 250}
	}
	return map[string]config.Source{
		"signal and time": source("ecg_time,ecg\n"),
		"a title":         source("Rest 30 s,\ntime,ecg\n"),
	}
}

// statesWithHeadings are the states that commit d79b8f2c stored for headedImports(t, 0), without its analysis.
var statesWithHeadings = map[string]string{
	"signal and time": `{"kind":"wfdb","digest":"97c5dc426ac18b9212c4f146c462d9d1476d70e0b0a626d66b71408d1032ca98","done":true,"until":1794268826000000}`,
	"a title":         `{"kind":"wfdb","digest":"97c5dc426ac18b9212c4f146c462d9d1476d70e0b0a626d66b71408d1032ca98","done":true,"until":1794268826000000}`,
}

func TestAnImportWithMisreadHeadingsIsRecognised(t *testing.T) {
	level.SkipIfQuick(t)
	wantRecognised(t, headedImports, statesWithHeadings)
}
