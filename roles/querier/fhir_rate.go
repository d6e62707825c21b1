package querier

import (
	"bytes"
	"encoding/json"
	"slices"
)

// HL7's validator applies the heart rate profile wherever LOINC 8867-4 appears. That profile
// describes one patient's Quantity, so a cohort's rate, a series and an event's component have a
// code of our own.
var (
	loincHeartRate = coding{"http://loinc.org", "8867-4", "Heart rate"}
	meanHeartRate  = coding{"urn:statnet:measure", "mean_heart_rate", "Mean heart rate"}
)

const heartRateProfile = "http://hl7.org/fhir/StructureDefinition/heartrate"

// isVitalSign reports whether an observation is the heart rate of one patient as a Quantity.
func (b *bundler) isVitalSign(made *resource) bool {
	return made.Value != nil && b.Entries[0].Resource.Type == "Patient" && slices.Equal(made.Code.Coding, []coding{meanHeartRate})
}

// recodeHeartRates returns a stored bundle with LOINC 8867-4 only where the heart rate profile is
// declared. Older builds used that code for every heart rate.
func recodeHeartRates(stored []byte) ([]byte, error) {
	if !bytes.Contains(stored, []byte(loincHeartRate.Code)) {
		return stored, nil
	}
	var bundle fhirBundle
	if err := json.Unmarshal(stored, &bundle); err != nil {
		return nil, err
	}
	recode := func(c concept) {
		if i := slices.IndexFunc(c.Coding, func(c coding) bool { return c.Code == loincHeartRate.Code }); i >= 0 {
			c.Coding[i] = meanHeartRate
		}
	}
	for _, e := range bundle.Entries {
		if !slices.Contains(e.Resource.Meta.Profile, heartRateProfile) {
			recode(e.Resource.Code)
		}
		for _, c := range e.Resource.Component {
			recode(c.Code)
		}
	}
	text, err := json.MarshalIndent(bundle, "", "  ")
	return append(text, '\n'), err
}
