package ward

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"

	"statnet/chain"
	"statnet/chain/record"
	"statnet/commands/dashboard/stick"
	"statnet/commands/roster"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/querier/report"
)

// An operator's page Ward admits, moves and discharges residents, and changes their straps:
//
//	form ─▶ POST /ward/preview ─▶ /ward/changes/FINGERPRINT ─an officer signs─▶ /ward/patients/PSEUDONYM
//
// Every POST leads to a GET, and every GET shows the [roster.Stage] of its change, so Back and a reload
// neither repeat nor misreport anything. The browser names only a stored change, and an officer.

// amender changes the policy. It is a [roster.Desk].
type amender interface {
	Preview(context.Context, roster.Request) (*roster.Change, error)
	Sign(ctx context.Context, shown *roster.Change, officer record.Signer) error
	Submit(context.Context, *roster.Change) error
	Changes() ([]*roster.Change, error)
	Forget(*roster.Change) error
}

// mediaDirs are the folders below which desktops mount a stick.
var mediaDirs = []string{"/media", "/run/media"}

// desk holds what an operator's pages need to change the policy.
type desk struct {
	policy       amender
	findOnSticks func() []stick.Key

	acting   sync.Mutex // a click on a form or a change waits for the one before it
	sending  sync.Mutex // see [Pages.sendSigned]
	settling sync.Mutex // see [Pages.settle]

	// These serve only the browser's history, and may be lost.
	closed   recent[*roster.Change] // by fingerprint; those that are no longer stored
	refusals recent[*need]          // by fingerprint; of the last attempt to sign
	drafts   recent[draft]          // by the id of their form
}

func openDesk(n *node.Node, ledger *chain.Follower) *desk {
	return &desk{policy: roster.OpenDesk(n, ledger), findOnSticks: withinTime(findOnMedia)}
}

func findOnMedia() (keys []stick.Key) {
	for _, dir := range mediaDirs {
		keys = append(keys, stick.Find(dir)...)
	}
	return keys
}

// maxRecent is the number of values that a [recent] holds.
const maxRecent = 32

// recent is a map that drops its oldest key when it is full. It is safe for concurrent use.
type recent[V any] struct {
	mu     sync.Mutex
	keys   []string // oldest first
	values map[string]V
}

func (r *recent[V]) put(key string, value V) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.values == nil {
		r.values = map[string]V{}
	}
	r.keys = append(slices.DeleteFunc(r.keys, func(k string) bool { return k == key }), key)
	if r.values[key] = value; len(r.keys) > maxRecent {
		delete(r.values, r.keys[0])
		r.keys = r.keys[1:]
	}
}

// get returns the zero value for an unknown key.
func (r *recent[V]) get(key string) V {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.values[key]
}

// inTurn returns a handler that waits until every earlier click has had its effect.
func (d *desk) inTurn(handle http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		d.acting.Lock()
		defer d.acting.Unlock()
		handle(w, r)
	}
}

// routeAdmissions adds an operator's routes. Any other user gets only the reason for their absence.
func (s *Pages) routeAdmissions(mux *http.ServeMux) {
	if s.desk == nil {
		mux.HandleFunc("/ward/", func(w http.ResponseWriter, _ *http.Request) {
			s.renderError(w, http.StatusForbidden, "This dashboard cannot change the ward",
				"Nothing was changed. Residents are admitted, moved and discharged on the page Ward of the ward’s computer.")
		})
		return
	}
	mux.HandleFunc("GET /ward/admit", s.serveForm(admitForm))
	mux.HandleFunc("GET /ward/readmit", s.serveForm(returnForm))
	mux.HandleFunc("GET /ward/patients/{patient}/strap", s.serveForm(strapForm))
	mux.HandleFunc("GET /ward/patients/{patient}/move", s.serveForm(moveForm))
	mux.HandleFunc("GET /ward/patients/{patient}/discharge", s.serveForm(dischargeForm))
	mux.HandleFunc("POST /ward/patients/{patient}/forget", s.forgetRoom)
	mux.HandleFunc("POST /ward/preview", s.desk.inTurn(s.previewChange))
	mux.HandleFunc("GET /ward/changes/{fingerprint}", s.serveChange)
	mux.HandleFunc("POST /ward/changes/{fingerprint}/sign", s.signChange)
	mux.HandleFunc("POST /ward/changes/{fingerprint}/withdraw", s.desk.inTurn(s.withdrawChange))
	mux.HandleFunc("POST /ward/changes/{fingerprint}/edit", s.desk.inTurn(s.editChange))
	mux.HandleFunc("POST /ward/changes/{fingerprint}/again", s.desk.inTurn(s.checkAgain))
	mux.HandleFunc("GET /ward/patients/{patient}", s.serveResident)
}

func addressOfChange(c *roster.Change) string { return "/ward/changes/" + c.Fingerprint }
func addressOfResident(id string) string      { return "/ward/patients/" + id }

// seeOther leads the browser to another page of the desk.
func seeOther(w http.ResponseWriter, r *http.Request, address string) {
	http.Redirect(w, r, address, http.StatusSeeOther) //nolint:gosec // every address begins with /ward
}

// explainRefusal words an error of the [amender] for the staff. It gives the next step only if that is the operator's.
func explainRefusal(err error) *need {
	e, ok := errors.AsType[*cli.Error](err)
	switch {
	case !ok:
		return &need{asSentence(err.Error()), "If this lasts, tell the operator."}
	case errors.Is(err, roster.ErrNeedsOperator):
		return &need{asSentence(e.What), asSentence(e.Cause) + " For the operator, " + e.Next + "."}
	case e.Cause == "":
		return &need{Title: asSentence(e.What)}
	}
	return &need{asSentence(e.What), asSentence(e.Cause)}
}

// asSentence ends a clause with a full stop. It capitalises the first word unless that is an id, such as gw-1.
func asSentence(clause string) string { return strings.TrimSuffix(asHeading(clause), ".") + "." }

// asHeading is [asSentence] without the full stop.
func asHeading(clause string) string {
	clause = withStraps(clause)
	if first, _, _ := strings.Cut(clause, " "); !strings.ContainsAny(first, "-/0123456789") && !config.IsWatch(first) {
		clause = report.Capitalise(clause)
	}
	return clause
}
