package report

import "slices"

// HL7's validator applies the heart rate profile wherever LOINC 8867-4 appears. That profile
// describes one patient's Quantity, so a cohort's rate, a series and an event's component have a
// code of our own.
var (
	loincHeartRate = coding{"http://loinc.org", "8867-4", "Heart rate"}
	loincMeanRate  = coding{"http://loinc.org", "103205-1", "Mean heart rate"}
	meanHeartRate  = coding{ownCodes, "mean_heart_rate", "Mean heart rate"}
)

// ownCodes is the code system of the measures for which LOINC has no fitting code.
const ownCodes = "urn:statnet:measure"

const heartRateProfile = "http://hl7.org/fhir/StructureDefinition/heartrate"

// addMeanRateCode gives a heart rate LOINC's code for a mean as its second coding. Every exported rate is a mean.
func (c *concept) addMeanRateCode() {
	if len(c.Coding) == 1 && (c.Coding[0] == meanHeartRate || c.Coding[0] == loincHeartRate) {
		c.Coding = append(c.Coding, loincMeanRate)
	}
}

// isVitalSign reports whether an observation is the heart rate of one patient as a Quantity.
func (b *bundler) isVitalSign(made *resource) bool {
	return made.Value != nil && b.Entries[0].Resource.Type == "Patient" && slices.Equal(made.Code.Coding, []coding{meanHeartRate})
}
