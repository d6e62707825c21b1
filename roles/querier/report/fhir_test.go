package report

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"statnet/stat"
	"statnet/test/must"
)

// checkHeartRates fails unless every LOINC 8867-4 in a bundle is the code of an Observation that
// satisfies HL7's heart rate profile. It returns the number of such Observations.
func checkHeartRates(t *testing.T, text string) (vitalSigns int) {
	t.Helper()
	var bundle fhirBundle
	must.OK(t, json.Unmarshal([]byte(text), &bundle))
	types := map[string]string{}
	for _, e := range bundle.Entries {
		types[e.URL] = e.Resource.Type
	}
	for _, e := range bundle.Entries {
		r := e.Resource
		if len(r.Code.Coding) == 0 || r.Code.Coding[0].Code != "8867-4" {
			continue
		}
		vitalSigns++
		for requirement, met := range map[string]bool{
			"the category vital-signs": len(r.Category) == 1 && r.Category[0].Coding[0].Code == "vital-signs",
			"a Patient as subject":     types[r.Subject.Reference] == "Patient",
			"an effective time":        !r.Effective.Start.IsZero() && !r.Effective.End.IsZero(),
			"a Quantity in UCUM /min":  r.Value != nil && r.Value.System == "http://unitsofmeasure.org" && r.Value.Code == "/min" && r.Value.Unit != "",
		} {
			if !met {
				t.Errorf("%q has LOINC 8867-4 without %s", r.Code.Text, requirement)
			}
		}
	}
	if all := strings.Count(text, `"8867-4"`); all != vitalSigns {
		t.Errorf("LOINC 8867-4 appears %d times, but is the code of %d Observations", all, vitalSigns)
	}
	if got, want := strings.Count(text, `"103205-1"`), vitalSigns+strings.Count(text, `"mean_heart_rate"`); got != want {
		t.Errorf("LOINC 103205-1 appears %d times, want it for each of %d rates", got, want)
	}
	return vitalSigns
}

// TestOnePatientHasAVitalSign checks that the code stays where it belongs, in new bundles and in
// those that earlier releases stored.
func TestOnePatientHasAVitalSign(t *testing.T) {
	in := inputOf(t, stat.Spec{Statistic: stat.Mean, Signal: stat.RR})
	cohort := bundleOf(t, in, "")
	in.Output.Named = []string{"p-0001"}
	patient := bundleOf(t, in, "")
	keep(t, "patient", patient)
	trend := fourPatients(t)
	slow := eventObservation(stat.Event{HeartRate: 36}, "")
	new(bundler).completeObservation(&slow, resource{})
	event, err := json.MarshalIndent(fhirBundle{Entries: []entry{{Resource: slow}}}, "", "  ")
	must.OK(t, err)
	asOlderBuild := regexp.MustCompile(`"urn:statnet:measure"(,\s+"code": )"mean_heart_rate"`)
	for name, tt := range map[string]struct {
		bundle string
		want   int
	}{
		"patient": {patient, 1}, "cohort": {cohort, 0}, "event": {string(event) + "\n", 0},
		"course": {bundleOf(t, trend, ""), 3},
	} {
		t.Run(name, func(t *testing.T) {
			if got := checkHeartRates(t, tt.bundle); got != tt.want {
				t.Errorf("%d vital signs, want %d", got, tt.want)
			}
			old := asOlderBuild.ReplaceAllString(tt.bundle, `"http://loinc.org"$1"8867-4"`)
			if !strings.Contains(old, "8867-4") {
				t.Fatalf("the bundle has no heart rate: %s", old)
			}
			recoded, err := RecodeHeartRates([]byte(old))
			must.OK(t, err)
			must.Equal(t, string(recoded), tt.bundle)
		})
	}
}
