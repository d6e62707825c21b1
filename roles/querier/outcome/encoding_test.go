package outcome

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/roles/querier"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAStoredTrendExportsWhatTheQueryDid uses a partial result, whose bundle has both statuses.
func TestAStoredTrendExportsWhatTheQueryDid(t *testing.T) {
	m, q := newTrends(t)
	m.Unresponsive = "gateway/gw-3"
	a, err := Run(t.Context(), q, trendOf(q, time.Hour))
	must.OK(t, err)
	s, err := Load(q, theQuery(t, q))
	must.OK(t, err)
	undated := func(write func(io.Writer) error) string {
		return regexp.MustCompile(`"(issued|timestamp)": .*`).ReplaceAllString(string(testkit.Written(t, write)), "")
	}
	in := q.ReportInput(a)
	must.Equal(t, reflect.DeepEqual(s.Trends, report.TrendsOf(a.Result)), true)
	must.Equal(t, undated(s.WriteCSV), undated(in.WriteCSV))
	must.Equal(t, undated(s.WriteFHIR), undated(func(w io.Writer) error { return in.WriteFHIR(w, "") }))
}

func TestADamagedOutcomeNamesItsCauseAndIsFetchedAgain(t *testing.T) {
	m, q := newTrends(t)
	a, err := Run(t.Context(), q, trendOf(q, time.Hour))
	must.OK(t, err)
	k, path := theQuery(t, q), q.OutcomeOf(a.Query.ID)
	whole := string(testkit.Read(t, path))
	s, err := Load(q, k)
	must.OK(t, err)
	packed := s.Trends[1].Bytes()
	packed[len(packed)-5]++
	for text, want := range map[string]string{
		"":                                    "it is truncated",
		whole[:strings.LastIndex(whole, ",")]: "it is truncated", // between two patients
		whole[:len(whole)-2]:                  "it is truncated",
		whole + "{}":                          "data follows the result",
		"{}":                                  "it has no result",
		"null":                                "want { before byte 4",
		strings.Replace(whole, `"courses"`, `"bourses"`, 1): "it has no trends",
		string(testkit.Written(t, s.Encode)):                "trend 2: gzip: invalid checksum",
	} {
		testkit.Write(t, path, text)
		_, err := Load(q, k)
		must.Equal(t, fmt.Sprint(err), path+" is damaged: "+want)
	}
	q.Ledger = m.Follower(t)
	_, err = Fetch(t.Context(), q, k, querier.Request{})
	must.OK(t, err)
	_, err = Load(q, k)
	must.OK(t, err)
}

// FuzzDecodeOutcome requires that whatever loads can be stored and loaded again, and exported.
func FuzzDecodeOutcome(f *testing.F) {
	k := querier.StoredQuery{Record: &record.Query{Statistic: string(stat.Trend), From: 300, To: 3900}}
	c := stat.TrendOf("p-1", "gw-1", []stat.Epoch{{Number: 2, N: 300, S1: 300_000, OBS: 300, Pauses: 1}})
	packed, err := report.PackTrend(c, time.Hour)
	must.OK(f, err)
	s := Stored{Page: &report.Page{}, Trends: report.Trends{packed}}
	older, err := json.Marshal(s)
	must.OK(f, err)
	f.Add(older)
	f.Add(testkit.Written(f, s.Encode))
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := decodeOutcome(bytes.NewReader(data), k, false)
		if err != nil {
			return
		}
		brief, err := decodeOutcome(bytes.NewReader(data), k, true)
		must.OK(t, err)
		must.Equal(t, report.FindingOfAll(brief.Trends, time.Hour), report.FindingOfAll(s.Trends, time.Hour))
		again, err := decodeOutcome(bytes.NewReader(testkit.Written(t, s.Encode)), k, false)
		must.OK(t, err)
		must.Equal(t, testkit.Written(t, again.Trends.WriteCSV), testkit.Written(t, s.Trends.WriteCSV))
	})
}
