package dashboard

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/disk"
	"statnet/roles/querier/outcome"
	"statnet/roles/querier/report"
	"statnet/roles/querier/report/names"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestPagesSayWhyTimeIsMissing: p-0001 has lost 6 h, p-0002 is erased, and p-0003 was discharged 6 h ago.
func TestPagesSayWhyTimeIsMissing(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		keepDay(t, s, time.Now(), func(to time.Time) []stat.PatientTrend {
			from := to.Add(-24 * time.Hour)
			lost, left := days.New(from, true), days.New(from, true)
			clear(lost.Epoch[:6*12])
			clear(left.Epoch[18*12:])
			all := []stat.PatientTrend{lost.Trend("p-0001"), {Patient: "p-0002", Gateway: "gw-3", Missing: "erased"}, left.Trend("p-0003")}
			all[0].AddAbsence(stat.Absence{Reason: "data_lost", Gateway: "gw-2", From: from, To: from.Add(6 * time.Hour)})
			all[1].AddAbsence(stat.Absence{Reason: "erased", Gateway: "gw-3", From: from, To: to, Ongoing: true})
			all[2].AddAbsence(stat.Absence{Reason: stat.NotAdmitted, From: to.Add(-6 * time.Hour), To: to, Ongoing: true})
			return all
		})
		compare(t, listed(b.page("/")), "p-0001: The rhythm cannot be judged: the result lacks 6 h", "p-0002: Nothing is known of this time", "p-0003: Nothing found in 18 h")
		for patient, want := range map[string]string{"p-0001": "the recording on gw-2 was lost", "p-0002": "gateway gw-3 was erased", "p-0003": "Not admitted from"} {
			for _, path := range []string{"/", "/patients/" + patient} {
				page := b.page(path)
				if !strings.Contains(page, want) || strings.Contains(page, "without signal") || strings.Contains(page, "Check the patient") {
					t.Errorf("%s lacks %q, or speaks of a lost signal", path, want)
				}
			}
		}
	})
}

func TestOnlyAdjacentStaysOnTwoGatewaysAreAMove(t *testing.T) {
	const gap = ". A move leaves a few minutes without signal."
	stay := func(gateway string, from, to uint64, access record.Access) record.Stay {
		return record.Stay{Gateway: gateway, From: from * 3600, To: to * 3600, Access: access}
	}
	first := stay("gw-1", 0, 1, record.Granted)
	for name, tt := range map[string]struct {
		stays []record.Stay
		want  string
	}{
		"one stay": {[]record.Stay{first}, ""},
		"a move":   {[]record.Stay{first, stay("gw-2", 1, 2, record.Granted)}, "Moved from gateway gw-1 to gw-2 shortly before 01:00" + gap},
		"and back": {[]record.Stay{first, stay("gw-2", 1, 2, record.Granted), stay("gw-1", 2, 3, record.Granted)},
			"Moved from gateway gw-1 to gw-2 shortly before 01:00, and from gateway gw-2 to gw-1 shortly before 02:00" + gap},
		"a later readmission":   {[]record.Stay{first, stay("gw-2", 2, 3, record.Granted)}, ""},
		"the same gateway":      {[]record.Stay{first, stay("gw-1", 1, 2, record.Granted)}, ""},
		"no right to the next":  {[]record.Stay{first, stay("gw-2", 1, 2, record.NoRight)}, ""},
		"the first is not read": {[]record.Stay{stay("gw-1", 0, 1, record.BeforeUpgrade), stay("gw-2", 1, 2, record.Granted)}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			must.Equal(t, describeMoves(tt.stays, func(at time.Time) string { return at.UTC().Format("15:04") }), tt.want)
		})
	}
}

func TestOnlyTheListNamesThePatientsOfAWarning(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := morning(t)
		dir := s.workspace.querier.Dir
		must.OK(t, os.WriteFile(filepath.Join(dir, names.TableFile), []byte("patient,name\np-0777,Test Name\n"), 0o600))
		stored, err := s.workspace.querier.History()
		must.OK(t, err)
		shown, err := outcome.Load(s.workspace.querier, stored[0])
		must.OK(t, err)
		shown.Page.Partial = &report.Message{Title: "Partial result.", Text: "Missing: 1 h of p-0777."}
		shown.Page.Warnings = []report.Message{{Text: "p-0777 has no heartbeats"}}
		must.OK(t, disk.WriteStream(s.workspace.querier.OutcomeOf(stored[0].ID), shown.Encode))
		export := fmt.Sprintf("/answers/%x/report.html", stored[0].ID)
		for path, want := range map[string]int{"/": 2, "/patients/" + shown.Trends[0].Summary.Patient: 0, export: 0} {
			must.Equal(t, strings.Count(b.page(path), "Test Name (p-0777)"), want)
		}
	})
}

func TestNamesReplaceWholeIDsOnly(t *testing.T) {
	known := names.Persons{"p-1": {Name: "A"}, "10": {Name: "B"}, "of": {Name: "C"}}
	must.Equal(t, insertNames(known, "10 min of p-1, p-10 and p-1."), "10 min of A (p-1), p-10 and A (p-1).")
}

func TestTheFormOffersAFormerPatientWhileTheRightLasts(t *testing.T) {
	rules := []config.Rule{{Former: []config.FormerPatient{{Patient: "p-2", Until: eightOClock}, {Patient: "p-2", Until: eightOClock.Add(-time.Hour)}}}}
	for now, want := range map[time.Time]int{eightOClock.Add(-2 * time.Hour): 1, eightOClock.Add(-time.Second): 1, eightOClock: 0} {
		must.Equal(t, len(patientChoices(rules, now)), want)
	}
}
