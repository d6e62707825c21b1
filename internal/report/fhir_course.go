package report

import (
	"strconv"
	"strings"
	"time"

	"statnet/stat"
)

// sampledData is FHIR's SampledData: values at equal intervals, with "E" for a missing one.
type sampledData struct {
	Origin     fhirQuantity `json:"origin"`
	Period     float64      `json:"period"` // ms
	Factor     float64      `json:"factor,omitempty"`
	Dimensions int          `json:"dimensions"`
	Data       string       `json:"data"`
}

// addCourse adds a patient with the five-minute heart rates, ECG strips and events, and a
// DiagnosticReport for that patient that is modelled on like.
func (b *bundler) addCourse(c stat.PatientCourse, patient, like resource) {
	report := like
	report.Subject = reference{Reference: b.add(patient)}
	report.Identifier = []identifier{{"urn:statnet:query", like.Identifier[0].Value + "/" + c.Patient}}
	rate := resource{Code: concept{Coding: []coding{meanHeartRate}, Text: "Mean heart rate of each five minutes"}}
	from, to := like.Effective.Start, like.Effective.End
	if IsMissing(c) {
		rate.Absent = &concept{Coding: []coding{{"http://terminology.hl7.org/CodeSystem/data-absent-reason", "unknown", "Unknown"}}, Text: strings.ReplaceAll(c.Missing, "_", " ")}
	} else {
		zero := fhirQuantity{"0", "", ucum["1/min"], "http://unitsofmeasure.org", ucum["1/min"]}
		rate.Sampled = &sampledData{Origin: zero, Period: 1000 * stat.EpochSeconds, Dimensions: 1, Data: formatSamples(c, from, to)}
	}
	b.completeObservation(&rate, report)
	report.Result = []reference{{Reference: b.add(rate), Display: rate.Code.Text}}
	for _, strip := range c.ECG {
		made := ecgOf(strip)
		b.completeObservation(&made, report)
		report.Result = append(report.Result, reference{Reference: b.add(made), Display: made.Code.Text})
	}
	b.addFinding(c, &report)
	b.add(report)
}

// ecgOf returns the Observation of an ECG strip, in mV.
func ecgOf(s stat.ECG) resource {
	data := make([]string, len(s.Microvolts))
	for i, v := range s.Microvolts {
		data[i] = strconv.Itoa(int(v))
	}
	length := time.Duration(float64(len(data)) / s.RateHz * float64(time.Second)).Round(time.Millisecond)
	return resource{Code: concept{Coding: []coding{{"urn:oid:2.16.840.1.113883.6.24", "131328", "MDC_ECG_ELEC_POTL"}}, Text: "ECG"}, Effective: period{s.From, s.From.Add(length)},
		Sampled: &sampledData{Origin: fhirQuantity{"0", "", "mV", "http://unitsofmeasure.org", "mV"}, Period: 1000 / s.RateHz, Factor: 0.001, Dimensions: 1, Data: strings.Join(data, " ")}}
}

// formatSamples returns a patient's heart rate in each epoch of [from, to), with "E" for a missing
// or unreliable one.
func formatSamples(c stat.PatientCourse, from, to time.Time) string {
	rates := map[int64]stat.Decimal{}
	for _, f := range c.FiveMinutes {
		if !f.RateUnreliable {
			rates[f.From.Unix()] = f.HeartRate
		}
	}
	var out []string
	for at := from.Unix(); at < to.Unix(); at += stat.EpochSeconds {
		if rate := rates[at]; !rate.Absent() {
			out = append(out, string(rate))
		} else {
			out = append(out, "E")
		}
	}
	return strings.Join(out, " ")
}
