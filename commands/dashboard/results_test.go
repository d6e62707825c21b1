package dashboard

import (
	"encoding/json"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/roles/querier/report/names"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/trends"
)

func outcomeFile(s *server, id string) string {
	return filepath.Join(s.workspace.querier.Dir, "queries", id, "answer.json")
}

// mustSay requires a text on each of the pages.
func (b *browser) mustSay(text string, paths ...string) {
	b.Helper()
	for _, path := range paths {
		if page := b.page(path); !strings.Contains(page, text) {
			b.Fatalf("%s does not say %q:\n%.3000s", path, text, page)
		}
	}
}

// TestAResultIsDecodedOnce wipes the file in a way that the cache cannot see.
func TestAResultIsDecodedOnce(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		id := keepDay(t, s, time.Now(), trends.Ward)
		b.page("/answers")
		file := outcomeFile(s, id)
		info, err := os.Stat(file)
		must.OK(t, err)
		must.OK(t, os.WriteFile(file, make([]byte, info.Size()), 0o600))
		must.OK(t, os.Chtimes(file, time.Time{}, info.ModTime()))
		at := "/answers/" + id
		b.mustSay("p-0002", "/", "/patients/p-0002", at, at+"/report.html", at+"/report.csv", at+"/fhir.json")
		must.OK(t, os.Chtimes(file, time.Time{}, info.ModTime().Add(time.Second)))
		b.mustSay("answer.json is damaged", "/")
	})
}

func TestOnlyAChangedRowIsDrawnAgain(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := morning(t)
		b.page("/")
		redrawn := func(change func()) int {
			rows := s.workspace.results.open[0].rows.rows
			for i := range rows {
				rows[i].Head = "from the cache"
			}
			change()
			return len(rows) - strings.Count(b.page("/"), "from the cache")
		}
		must.Equal(t, redrawn(func() {}), 0)
		must.Equal(t, redrawn(func() {
			testkit.Write(t, filepath.Join(s.workspace.querier.Dir, names.TableFile), "patient,name\np-0003,Test Name\n")
		}), 1)
		must.Equal(t, redrawn(func() { b.post("/patients/p-0001/read", url.Values{"finding": {"irregular"}, "verdict": {confirmed}}) }), 1)
		must.Equal(t, redrawn(func() { must.OK(t, os.Remove(s.workspace.readings.path)) }), 1)
		must.Equal(t, redrawn(func() { <-time.After(24 * time.Hour) }), 10) // virtual time
	})
}

func TestADamagedResultIsReportedUntilItIsRestored(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		keepDay(t, s, time.Now().Add(-24*time.Hour), trends.Ward)
		id := keepDay(t, s, time.Now(), trends.Ward)
		good, whole := b.page("/"), testkit.Read(t, outcomeFile(s, id))
		testkit.Write(t, outcomeFile(s, id), whole[:len(whole)/2])
		b.mustSay("answer.json is damaged: it is truncated", "/", "/answers", "/answers/"+id, "/answers/"+id+"/report.csv", "/patients/p-0001?of="+id)
		b.mustSay(">Fetch</button>", "/answers")
		testkit.Write(t, outcomeFile(s, id), whole)
		must.Equal(t, b.page("/"), good)
		must.OK(t, os.Remove(outcomeFile(s, id)))
		b.mustSay("Not fetched yet", "/", "/answers")
	})
}

func TestTheCacheIsBoundedAndForgetsErasedResults(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		for i := range spareResults + 3 {
			b.mustSay("of 10 patients", "/answers/"+keepDay(t, s, time.Now().Add(time.Duration(-i)*time.Hour), trends.Ward))
		}
		must.Equal(t, len(s.workspace.results.open), spareResults+1)
		must.OK(t, os.RemoveAll(filepath.Join(s.workspace.querier.Dir, "queries")))
		b.mustSay("No data for this patient", "/patients/p-0001")
		must.Equal(t, len(s.workspace.results.open), 0)
		must.Equal(t, len(s.workspace.results.summaries), 0)
	})
}

// TestAnOlderResultOpensAfterItWasOnlyListed stores its trends as objects, as earlier releases did.
func TestAnOlderResultOpensAfterItWasOnlyListed(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := morning(t)
		id := keepDay(t, s, time.Now().Add(-24*time.Hour), trends.Ward)
		list, page := b.page("/answers"), b.page("/answers/"+id)
		older, err := json.Marshal(s.workspace.results.open[0].Stored)
		must.OK(t, err)
		testkit.Write(t, outcomeFile(s, id), older)
		must.Equal(t, b.page("/answers"), list)
		must.Equal(t, b.page("/answers/"+id), page)
	})
}
