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

// keepReceipt stores a result whose receipt has no proofs, and returns the path of its download.
func keepReceipt(t *testing.T, s *server) string {
	id := keepDay(t, s, time.Now(), courses.Ward)
	digest, err := querier.ParseID(id)
	must.OK(t, err)
	testkit.Write(t, s.workspace.querier.ReceiptOf(digest), "as stored")
	return "/answers/" + id + "/receipt.tar"
}

func TestAReceiptIsServedEvenIfNoVerifierSuppliesItsProofs(t *testing.T) {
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
