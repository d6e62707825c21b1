package dashboard

import (
	"strings"
	"testing"
	"time"

	"statnet/internal/disk"
	"statnet/roles/querier/outcome"
	"statnet/roles/querier/report"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/trends"
)

// changePages changes the page of every stored result.
func changePages(t *testing.T, s *server, change func(patients []string, p *report.Page)) {
	t.Helper()
	stored, err := s.workspace.querier.History()
	must.OK(t, err)
	for _, k := range stored {
		shown, err := outcome.Load(s.workspace.querier, k)
		must.OK(t, err)
		change(k.Patients, shown.Page)
		if shown.Bundle != nil {
			shown.Bundle.Synthetic = shown.Page.Caveats().Synthetic != nil
		}
		must.OK(t, disk.WriteStream(s.workspace.querier.OutcomeOf(k.ID), shown.Encode))
	}
}

const (
	forgery  = "The proof keys were made on one computer, whose administrator could forge proofs."
	handling = "pass it on only as you would"
)

func TestPermanentCaveatsAppearOnceBelowThePatients(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		w := newAnsweringWard(t, trendRule("course", "p-0001 p-0003"), trendRule("course", "p-0002"))
		w.query("24h")
		changePages(t, w.s, func(patients []string, p *report.Page) {
			p.Handling, p.Warnings = handling, []report.Message{{Title: "Note:", Text: forgery}, {Title: "Note:", Text: patients[0] + " is late"}}
			if len(patients) == 1 {
				p.Badge = report.Badge{Icon: report.IconWarning, Title: "Checked, without proofs"}
			}
		})
		above, below, _ := strings.Cut(w.page("/"), `<article class="who">`)
		wantAll(t, above, "p-0001 is late", "p-0002 is late", "Checked, without proofs")
		wantNone(t, above, forgery, handling, "Verified")
		for _, page := range []string{below, w.page("/patients/p-0002")} {
			must.Equal(t, []int{strings.Count(page, forgery), strings.Count(page, handling)}, []int{1, 1})
		}
		must.Equal(t, strings.Count(w.page("/answers"), handling), 1)
	})
}

func TestAPatientsPageSaysNothingOfOthers(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		keepDay(t, s, time.Now(), trends.Ward)
		const own, gateway, general = "p-0001 is late", "Gateway gw-3 is missing", "the clock is 10 s ahead"
		changePages(t, s, func(_ []string, p *report.Page) {
			p.Warnings = []report.Message{{Text: own}, {Text: "p-0001, p-0003 are omitted"}, {Title: gateway}, {Text: general}}
		})
		wantAll(t, b.page("/"), own, "are omitted", gateway, general)
		wantAll(t, b.page("/patients/p-0001"), own, general)
		wantNone(t, b.page("/patients/p-0001"), "are omitted", gateway)
		wantNone(t, b.page("/patients/p-0002"), own)
		wantAll(t, b.page("/patients/p-0010"), gateway)
	})
}

func TestAnOlderResultWarnsOnlyOfThePatientsWhoseRowsItGives(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		w := newAnsweringWard(t, trendRule("course", "p-0001 p-0002 p-0003"))
		w.query("24h")
		changePages(t, w.s, func(_ []string, p *report.Page) {
			p.Warnings = []report.Message{{Text: "p-0001 is late"}, {Text: "p-0003 is late"}}
		})
		w.s.workspace.node.Cluster.Policy[0].Patients = []string{"p-0001", "p-0002"}
		w.query("24h")
		w.s.workspace.node.Cluster.Policy[0].Patients = []string{"p-0001", "p-0002", "p-0003"}
		wantAll(t, w.page("/"), "p-0003 is late", "Synthetic patients: some.")
		wantNone(t, w.page("/"), "p-0001 is late")
	})
}

func TestAResultNamesThePatientsWhomItOmits(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		id := keepDay(t, s, time.Now(), trends.Ward)
		changePages(t, s, func(_ []string, p *report.Page) { p.Omitted = &report.Omitted{Patients: []string{"p-0011"}} })
		wantAll(t, b.page("/answers/"+id), "Not in this result: p-0011.")
	})
}

func TestAPatientsPageHasTheDisclaimerOnceAndALineToSign(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		_, b := morning(t)
		page := b.page("/patients/p-0002")
		must.Equal(t, strings.Count(page, "not a diagnosis"), 1)
		wantAll(t, page, "Signature", `id="print"`)
	})
}
