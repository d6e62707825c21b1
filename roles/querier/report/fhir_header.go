package report

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"
)

// BundleHeader is what a FHIR bundle says about its query. A querier stores it with trends, whose
// bundle is written on demand, so its JSON keys must not change.
type BundleHeader struct {
	QueryID   string    `json:"query_id"`
	Cluster   string    `json:"cluster"`
	Title     string    `json:"title"`
	From      time.Time `json:"from"`
	To        time.Time `json:"to"`
	Issued    time.Time `json:"issued"`
	Synthetic bool      `json:"synthetic,omitempty"`
	Handling  string    `json:"handling,omitempty"` // of individual-level data
	Partial   []string  `json:"partial,omitempty"`  // the patients whose trends lack data

	only   string // the patient, if the bundle is an extract of the result
	caveat string // begins the conclusion of that extract
}

// BundleHeader returns the header of a bundle that is issued now.
func (in Input) BundleHeader() BundleHeader {
	o := in.Output
	h := BundleHeader{QueryID: o.QueryID, Cluster: in.Cluster, Title: in.title(), From: o.Window.From, To: o.Window.To,
		Issued: time.Now().UTC().Truncate(time.Second), Synthetic: o.Gateways.Synthetic > 0, Handling: o.Handling}
	for _, c := range TrendsOf(o.Result) {
		if o.Partial.concerns(c.Summary.Patient) {
			h.Partial = append(h.Partial, c.Summary.Patient)
		}
	}
	return h
}

// begin returns an empty bundle, and a DiagnosticReport without status, subject and results.
func (h BundleHeader) begin() (b bundler, report resource, err error) {
	id, err := hex.DecodeString(h.QueryID)
	if err != nil || len(id) < 16 {
		return b, report, fmt.Errorf("query id %.70s: no SHA-256", h.QueryID)
	}
	if h.only != "" { // a record system must not find one URL in the extracts of two patients
		own := sha256.Sum256(append(id, h.only...))
		id = own[:]
	}
	b = bundler{id: id, Type: "Bundle", Kind: "collection", Timestamp: h.Issued, Entries: []entry{}}
	if h.Synthetic {
		b.meta.Security = []coding{{"http://terminology.hl7.org/CodeSystem/v3-ActReason", "HTEST", "test health data"}}
	}
	if h.Handling != "" {
		b.meta.Tag = []coding{{"urn:statnet:handling", "individual-level", h.Handling}}
		b.Meta.Tag = b.meta.Tag
	}
	return b, resource{Type: "DiagnosticReport", Identifier: []identifier{{"urn:statnet:query", h.QueryID}},
		Code: concept{Text: h.Title}, Effective: period{h.From, h.To}, Issued: h.Issued, Conclusion: notADiagnosis}, nil
}
