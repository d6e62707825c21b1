package report

import "errors"

// redated is the caveat of a trend with [stat.PatientTrend.Redated].
const redated = "the dates and times may not be the true ones, because a study moves a file that is old or has no date"

// ErrRedated refuses the FHIR bundle of such a trend.
var ErrRedated = errors.New("a study may have moved the recording, so a FHIR bundle would put false dates into a health record")

// RedatedWarnings names the patients whose trends may not have their true dates.
func (all Trends) RedatedWarnings() []string {
	var patients []string
	for _, c := range all {
		if c.Summary.Redated {
			patients = append(patients, c.Summary.Patient)
		}
	}
	if patients == nil {
		return nil
	}
	return []string{"for " + ListNames(patients) + " " + redated}
}
