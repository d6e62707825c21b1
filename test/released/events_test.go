package released

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"statnet/roles/querier/outcome"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
)

// checkCorrectedTrend checks a trend that a release stored with pauses and without events: page,
// spreadsheet and FHIR bundle gain the events and one finding, and lose nothing else.
func checkCorrectedTrend(t *testing.T, got outcome.Stored, file []byte) {
	t.Helper()
	var stored struct {
		Courses []stat.PatientTrend
		Sheet   []byte `json:"csv"`
		FHIR    json.RawMessage
	}
	must.OK(t, json.Unmarshal(file, &stored))
	title, sheet := got.Page.Finding.Title, testkit.Written(t, got.WriteCSV)
	if !strings.HasPrefix(title, "Pause, ") || len(got.Trends[0].Unpack().Events) < len(stored.Courses[0].Pauses) {
		t.Errorf("finding %q with %d events, want the %d stored pauses", title, len(got.Trends[0].Unpack().Events), len(stored.Courses[0].Pauses))
	}
	before, err := csv.NewReader(bytes.NewReader(stored.Sheet)).ReadAll()
	must.OK(t, err)
	after, err := csv.NewReader(bytes.NewReader(sheet)).ReadAll()
	must.OK(t, err)
	if !slices.EqualFunc(before, after, func(old, now []string) bool { return slices.Equal(old, now[:len(old)]) }) || !bytes.Contains(sheet, []byte(title)) {
		t.Errorf("spreadsheet\n%s\nwant the finding behind the columns of\n%s", sheet, stored.Sheet)
	}
	entries := func(bundle []byte) []any { return decoded(t, bundle).(map[string]any)["entry"].([]any) }
	old, now := entries(stored.FHIR), entries(testkit.Written(t, got.WriteFHIR))
	if len(now) <= len(old) {
		t.Fatalf("the bundle has %d entries, want events beside the stored %d", len(now), len(old))
	}
	for i, entry := range old {
		if resource := entry.(map[string]any)["resource"].(map[string]any); resource["resourceType"] == "DiagnosticReport" {
			delete(resource, "result")
			resource["conclusion"] = now[i].(map[string]any)["resource"].(map[string]any)["conclusion"]
			if !strings.Contains(resource["conclusion"].(string), title) {
				t.Errorf("conclusion %q, want %q", resource["conclusion"], title)
			}
		}
		if !holds(now[i], entry) {
			t.Errorf("entry %d of the bundle is %.300v, want %.300v", i, now[i], entry)
		}
	}
}
