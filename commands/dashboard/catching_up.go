package dashboard

import (
	"context"
	"net/http"
	"strings"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/commands/dashboard/web"
)

// While the copy of the ledger catches up, its patients are those of an earlier day. The pages that
// depend on them show the progress instead.

const (
	shortRead      = time.Second      // a page waits so long for the copy to catch up
	contactTimeout = 10 * time.Second // for the first records after a start
)

// catchingUpPage shows how far the ledger has been read.
type catchingUpPage struct {
	web.Frame
	chain.Progress
}

// Done returns the number of records that the current pass has covered.
func (p catchingUpPage) Done() uint64 { return max(p.Read, p.Ahead) }

// makeContact lets the pages appear once the verifiers have said how long the ledger is, or have failed to.
func (d *workspace) makeContact(ctx context.Context) {
	defer close(d.contacted)
	_ = d.node.CatchUpWithin(ctx, d.ledger, contactTimeout) // the page Ward says what is down
}

// awaitLedger waits for a short read, and returns the progress of a longer one.
func (d *workspace) awaitLedger(ctx context.Context) chain.Progress {
	for isStarting := d.contacted != nil; isStarting && !d.ledger.Progress().IsBehind(); {
		select {
		case <-d.contacted:
			isStarting = false
		case <-ctx.Done():
			isStarting = false
		case <-time.After(shortRead / 10):
		}
	}
	p := d.ledger.Progress()
	if !p.IsBehind() || p.IsFarBehind() || p.Stalled {
		return p
	}
	ctx, cancel := context.WithTimeout(ctx, shortRead)
	defer cancel()
	if d.ledger.Until(ctx, func(s *fsm.State) bool { return s.Size() >= p.Of }) == nil {
		return chain.Progress{Read: p.Of, Of: p.Of} // records that were announced meanwhile delay no page
	}
	return d.ledger.Progress()
}

// needsLedger reports whether a request depends on the present patients. Stored results and a doctor's
// readings of them do not.
func needsLedger(r *http.Request) bool {
	path := r.URL.Path
	if r.Method == http.MethodPost && strings.HasPrefix(path, "/names/") { // a refusal would lose what was typed
		return false
	}
	if r.Method == http.MethodPost {
		return !strings.HasSuffix(path, "/read") && !strings.HasSuffix(path, "/weekly")
	}
	return !strings.HasPrefix(path, "/answers") && !strings.HasSuffix(path, ".css") && !r.Form.Has("of")
}

// requireLedger passes a request on unless it needs records that are still being read. If the verifiers
// have stopped, the page Ward says why, and a copy that lacks little serves as it does offline.
func (s *server) requireLedger(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var p chain.Progress
		if needsLedger(r) {
			p = s.workspace.awaitLedger(r.Context())
		}
		isUsable := !p.IsFarBehind() || r.URL.Path == "/ward"
		switch {
		case !p.IsBehind(), p.Stalled && isUsable:
			next.ServeHTTP(w, r)
		case r.Method == http.MethodPost && s.workspace.querier == nil:
			s.renderError(w, http.StatusServiceUnavailable, "Nothing was changed", "This computer is still reading the ledger. Open Ward to see its progress.")
		case r.Method == http.MethodPost:
			s.renderError(w, http.StatusServiceUnavailable, "The query was not sent", "This computer is still reading the ledger. Open Query to see its progress.")
		default:
			page := catchingUpPage{s.frame(""), p}
			page.Title, page.Every, page.Renew, page.CatchingUp = "Reading the ledger", 1, "/", true
			s.pages.Render(w, "catching-up", page)
		}
	})
}
