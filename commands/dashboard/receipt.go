package dashboard

import (
	"context"
	"net/http"
	"time"

	"statnet/roles/querier"
)

// proofsTimeout bounds the collection of a receipt's proofs. Browsers give up after five minutes.
const proofsTimeout = 4 * time.Minute

// serveReceipt serves the receipt of a result with its proofs. It collects them only now, because few
// results are audited. If some cannot be fetched, the name of the file says so.
func (s *server) serveReceipt(w http.ResponseWriter, r *http.Request) {
	e, ok := s.findEntry(w, r)
	if !ok {
		return
	}
	if !e.HasReceipt() {
		s.renderError(w, http.StatusNotFound, "There is no such file", "No single receipt covers this result.")
		return
	}
	q := querier.New(s.workspace.node, s.workspace.ledger) // the workspace's may be busy
	q.Verifiers, q.Followed = s.workspace.querier.Verifiers, true
	ctx, cancel := context.WithTimeout(r.Context(), proofsTimeout)
	defer cancel()
	name := "receipt.tar"
	if err := q.CompleteReceipt(ctx, e.StoredQuery); err != nil {
		s.log.Warn("the receipt lacks proofs; download it again when all verifiers run", "query", e.ID[:16], "err", err)
		name = "receipt-lacks-proofs.tar"
	}
	w.Header().Set("Content-Disposition", `attachment; filename="statnet-`+e.ID[:16]+"-"+name+`"`)
	http.ServeFile(w, r, q.ReceiptOf(e.StoredQuery.ID))
}
