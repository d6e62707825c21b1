package dashboard

import (
	"io"
	"net/http"
	"testing"
	"time"

	"statnet/roles/querier"
	"statnet/test/courses"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestAReceiptIsServedEvenIfNoVerifierSuppliesItsProofs(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		id := keepDay(t, s, time.Now(), courses.Ward)
		digest, err := querier.ParseID(id)
		must.OK(t, err)
		testkit.Write(t, s.workspace.querier.ReceiptOf(digest), "as stored")
		r := b.request(http.MethodGet, "/answers/"+id+"/receipt.tar", nil)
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
