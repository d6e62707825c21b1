package report

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// RepairText corrects the broken text of pages that 0.3 and earlier stored: "22 , 161 min" and "fewer than 1 patients".
func RepairText(r *Page) {
	if strings.Contains(r.Note, "fewer than 1 patients") {
		r.Note = ""
	}
	for i, f := range r.Figures {
		if length, broken := strings.CutPrefix(f.Unit, ", "); broken {
			r.Figures[i].Unit = "in " + length
		}
	}
}

// RecodeHeartRates returns a stored bundle with LOINC 8867-4 only where the heart rate profile is
// declared. Releases up to 0.3 used that code for every heart rate.
func RecodeHeartRates(stored []byte) ([]byte, error) {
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

// AddEventsToBundle returns the bundle that 0.3 or earlier stored for a trend, with each patient's
// events and the finding that follows from them.
func AddEventsToBundle(stored []byte, id []byte, all Trends) ([]byte, error) {
	b := bundler{id: id}
	if err := json.Unmarshal(stored, &b.fhirBundle); err != nil {
		return nil, err
	}
	for i := range len(b.Entries) {
		report := b.Entries[i].Resource
		for _, c := range all {
			if report.Type != "DiagnosticReport" || len(report.Identifier) == 0 || !strings.HasSuffix(report.Identifier[0].Value, "/"+c.Summary.Patient) {
				continue
			}
			b.meta = report.Meta
			b.addFinding(c.Unpack(), &report)
			b.Entries[i].Resource = b.mark(report)
		}
	}
	return b.encode()
}

// MarkAutomatic returns the bundle that an earlier release stored for a trend, with the statement that
// its reports are automatic.
func MarkAutomatic(stored []byte) []byte {
	if bytes.Contains(stored, []byte(automatic)) {
		return stored
	}
	return bytes.ReplaceAll(stored, []byte(notADiagnosis), []byte(notADiagnosis+" "+automatic))
}
