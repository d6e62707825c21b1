package dashboard

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/internal/disk"
	"statnet/roles/querier"
	"statnet/roles/querier/outcome"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/trends"
)

// keepReceipt stores a result whose receipt has no proofs, and returns the path of its download.
func keepReceipt(t *testing.T, s *server) string {
	id := keepDay(t, s, time.Now(), trends.Ward)
	digest, err := querier.ParseID(id)
	must.OK(t, err)
	testkit.Write(t, s.workspace.querier.ReceiptOf(digest), "as stored")
	return "/answers/" + id + "/receipt.tar"
}

func TestAReceiptIsServedEvenIfNoVerifierSuppliesItsProofs(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		r := b.request(http.MethodGet, keepReceipt(t, s), nil)
		r.AddCookie(b.cookies[0])
		answer, err := b.transport.RoundTrip(r)
		must.OK(t, err)
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		must.OK(t, err)
		must.Equal(t, string(body), "as stored")
		must.Contains(t, answer.Header.Get("Content-Disposition"), "-receipt-lacks-proofs.tar")
	})
}

func TestNoFileIsServedInRanges(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		for _, path := range []string{"/dash.js", keepReceipt(t, s)} {
			r := b.request(http.MethodGet, path, nil)
			r.Header.Set("Range", "bytes=0-0,2-2,4-4")
			code, body := b.send(r)
			must.Equal(t, code, http.StatusOK)
			must.Equal(t, body, b.page(path))
		}
	})
}

// keepPart stores a query about one part of a week with its receipt, and returns its id. The last
// part also has the joined result.
func keepPart(t *testing.T, s *server, statistic stat.Statistic, from, to time.Time, isLast bool) string {
	t.Helper()
	spec := stat.Spec{Statistic: statistic, Signal: stat.RR}
	request := map[string]any{"from": from, "to": to}
	if statistic == stat.Profile {
		spec.Cells, request["part"] = 1, true
	}
	leaf, err := record.Seal("ward/00", fsmtest.Signer("querier/dr-a"), &record.Query{Statistic: string(statistic), Params: spec.Params(), Cohort: "all",
		From: uint64(from.Unix()), To: uint64(to.Unix()), MinCohort: 1, Purpose: "clinical", NotAfter: uint64(time.Now().UnixMilli()), TimeoutMS: 60_000, Coordinator: "server/s1"})
	must.OK(t, err)
	e, err := record.Decode(leaf)
	must.OK(t, err)
	asked, err := json.Marshal(request)
	must.OK(t, err)
	q, id := s.workspace.querier, e.QueryID()
	folder := filepath.Dir(q.ReceiptOf(id))
	must.OK(t, os.MkdirAll(folder, 0o700))
	for name, text := range map[string]string{"query.cbor": string(leaf), "asked.json": string(asked), "receipt.tar": "of this part"} {
		testkit.Write(t, filepath.Join(folder, name), text)
	}
	if isLast {
		week := outcome.Stored{From: to.Add(-168 * time.Hour), To: to, Page: &report.Page{Title: "A week"}}
		must.OK(t, disk.WriteStream(q.OutcomeOf(id), week.Encode))
	}
	return filepath.Base(folder)
}

func TestTheReceiptOfOnePartIsNotOfferedForAWeek(t *testing.T) {
	for statistic, each := range map[stat.Statistic]time.Duration{stat.Series: time.Hour, stat.Profile: 24 * time.Hour} {
		t.Run(string(statistic), func(t *testing.T) {
			testkit.At(t, eightOClock, func(t *testing.T) {
				s, b := entered(t, "dr-a")
				earlier := keepPart(t, s, statistic, eightOClock.Add(-2*each), eightOClock.Add(-each), false)
				week := keepPart(t, s, statistic, eightOClock.Add(-each), eightOClock, true)
				wantAll(t, b.page("/answers"), week, "168 h")
				wantNone(t, b.page("/answers"), earlier)
				wantAll(t, b.page("/answers/"+week), "A week")
				wantNone(t, b.page("/answers/"+week), "receipt.tar")
				code, _ := b.get("/answers/" + week + "/receipt.tar")
				must.Equal(t, code, http.StatusNotFound)
			})
		})
	}
}
