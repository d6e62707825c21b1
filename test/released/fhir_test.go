package released

import "testing"

// withCorrectedCodes returns a stored answer.json as this build must show it: the FHIR bundle has
// LOINC 8867-4 only in an observation that declares a profile, and our own code for every other rate.
func withCorrectedCodes(t *testing.T, file []byte) []byte {
	t.Helper()
	shown := decoded(t, file).(map[string]any)
	bundle, _ := shown["fhir"].(map[string]any)
	entries, _ := bundle["entry"].([]any)
	for _, entry := range entries {
		resource := entry.(map[string]any)["resource"].(map[string]any)
		if meta, _ := resource["meta"].(map[string]any); meta["profile"] == nil {
			replaceLOINCRate(resource)
		}
	}
	return encoded(t, shown)
}

func replaceLOINCRate(value any) {
	switch v := value.(type) {
	case map[string]any:
		if v["code"] == "8867-4" {
			v["system"], v["code"], v["display"] = "urn:statnet:measure", "mean_heart_rate", "Mean heart rate"
		}
		for _, field := range v {
			replaceLOINCRate(field)
		}
	case []any:
		for _, item := range v {
			replaceLOINCRate(item)
		}
	}
}
