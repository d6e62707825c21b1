package dashboard

import (
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"statnet/roles/querier/report"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestAPatientsPageExportsHerAlone(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := morning(t)
		b.saveName("p-0002", "name", "Test Name")
		changePages(t, s, func(_ []string, p *report.Page) {
			p.Partial = &report.Message{Title: "Partial result.", Text: "Missing: 1 h of p-0010."}
			p.Omitted = &report.Omitted{Patients: []string{"p-0011"}}
			p.Warnings = append(p.Warnings, report.Message{Text: "p-0003 is late"})
		})
		page := b.page("/patients/p-0002")
		wantAll(t, page, `<div class="running"><p><b>Test Name</b>`)
		links := regexp.MustCompile(`href="(/patients/p-0002/\w+\.(\w+)[^"]*)"`).FindAllStringSubmatch(page, -1)
		must.Equal(t, len(links), 3)
		for _, link := range links {
			file := b.page(link[1])
			must.Equal(t, slices.Compact(regexp.MustCompile(`p-\d{4}`).FindAllString(file, -1)), []string{"p-0002"})
			wantNone(t, file, "Test Name")
			must.ContainsIf(t, file, "is automatic and omits the doctor’s readings", link[2] != "csv")
		}
		urls := regexp.MustCompile(`urn:uuid:[-\w]+`).FindAllString(b.page("/patients/p-0001/fhir.json"), -1)
		wantNone(t, b.page("/patients/p-0002/fhir.json"), urls[0], urls[len(urls)-1])
	})
}

func TestAFaultOfTheNamesPutsNobodyElseOnHerPrintout(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := morning(t)
		testkit.Write(t, filepath.Join(s.workspace.querier.Dir, "names.csv"), "patient,name\np-0003,Other A\np-0003,Other B\n")
		page := b.page("/patients/p-0002")
		wantAll(t, page, "p-0003 stands in two lines")
		wantNone(t, regexp.MustCompile(`<div class="screen">.*?</div>`).ReplaceAllString(page, ""), "p-0003 stands")
		wantAll(t, b.page("/"), "p-0003 stands in two lines")
	})
}

func TestAPatientIsCalledSyntheticOnlyIfAllAre(t *testing.T) {
	level.SkipIfQuick(t)
	for title, isKnown := range map[string]bool{"Synthetic patients: 10 of 10.": true, "Synthetic patients: 9 of 10.": false} {
		testkit.At(t, eightOClock, func(t *testing.T) {
			s, b := morning(t)
			changePages(t, s, func(_ []string, p *report.Page) {
				p.Warnings = []report.Message{{Title: title, Text: "Their heartbeats are simulated."}}
			})
			for file, mark := range map[string]string{"": title, "/report.html": title, "/fhir.json": "HTEST"} {
				page := b.page("/patients/p-0002" + file)
				must.ContainsIf(t, page, mark, isKnown)
				must.ContainsIf(t, page, report.MayBeSynthetic, !isKnown)
				if !isKnown {
					must.Lacks(t, page, "heartbeats are simulated")
				}
			}
		})
	}
}
