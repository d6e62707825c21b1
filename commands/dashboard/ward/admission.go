package ward

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"statnet/chain/record"
	"statnet/commands/dashboard/stick"
	"statnet/commands/dashboard/web"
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
// The browser names only a change that it was shown, and an officer. The last page has no state of its own.

// amender changes the policy. It is a [roster.Desk].
type amender interface {
	Preview(context.Context, roster.Request) (*roster.Change, error)
	Sign(ctx context.Context, shown *roster.Change, officer record.Signer) (inForce bool, err error)
	Waiting(context.Context) ([]*roster.Change, error)
	Withdraw(*roster.Change) error
}

// mediaDirs are the folders below which desktops mount a stick.
var mediaDirs = []string{"/media", "/run/media"}

// maxShown is the number of changes that can await a signature in the browser's tabs.
const maxShown = 32

// desk holds what an operator's pages need to change the policy.
type desk struct {
	policy       amender
	findOnSticks func() []stick.Key

	signing sync.Mutex // the second press of a double click waits for the first

	mu    sync.Mutex
	shown []shownChange // oldest first; guarded by mu
}

// shownChange is a change that a page has shown. Nothing else is ever signed.
type shownChange struct {
	*roster.Change
	form      url.Values // as typed, with the room; nil after a restart. It never leaves this process.
	isInForce bool
	isSettled bool  // see [Pages.settle]
	refusal   *need // of the last attempt to sign it
}

// room returns the room that the form names for an admission or a move, or "".
func (c shownChange) room() string {
	if c.Action != roster.Admit && c.Action != roster.Move {
		return ""
	}
	return web.CleanLine(c.form.Get("room"))
}

// isOpenAdmission reports whether a resident still waits for the change.
func (c shownChange) isOpenAdmission() bool { return c.Action == roster.Admit && !c.isInForce }

func openDesk(n *node.Node) *desk {
	return &desk{policy: roster.OpenDesk(n), findOnSticks: withinTime(findOnMedia)}
}

func findOnMedia() (keys []stick.Key) {
	for _, dir := range mediaDirs {
		keys = append(keys, stick.Find(dir)...)
	}
	return keys
}

// keep stores a change in place of one with the same fingerprint, and forgets the oldest if there are too many.
// Open admissions are forgotten last.
func (d *desk) keep(c shownChange) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.shown = slices.DeleteFunc(d.shown, func(x shownChange) bool { return x.Fingerprint == c.Fingerprint })
	if len(d.shown) == maxShown {
		oldest := max(slices.IndexFunc(d.shown, func(x shownChange) bool { return !x.isOpenAdmission() }), 0)
		d.shown = slices.Delete(d.shown, oldest, oldest+1)
	}
	d.shown = append(d.shown, c)
}

// forget drops a shown change, so that it can no longer be signed.
func (d *desk) forget(fingerprint string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.shown = slices.DeleteFunc(d.shown, func(x shownChange) bool { return x.Fingerprint == fingerprint })
}

// find returns the shown change with a fingerprint.
func (d *desk) find(fingerprint string) (shownChange, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if i := slices.IndexFunc(d.shown, func(x shownChange) bool { return x.Fingerprint == fingerprint }); i >= 0 {
		return d.shown[i], true
	}
	return shownChange{}, false
}

// all returns the shown changes, the oldest first.
func (d *desk) all() []shownChange {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.shown)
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
	mux.HandleFunc("POST /ward/preview", s.previewChange)
	mux.HandleFunc("GET /ward/changes/{fingerprint}", s.serveChange)
	mux.HandleFunc("POST /ward/changes/{fingerprint}/sign", s.signChange)
	mux.HandleFunc("POST /ward/changes/{fingerprint}/withdraw", s.withdrawChange)
	mux.HandleFunc("POST /ward/changes/{fingerprint}/edit", s.editChange)
	mux.HandleFunc("POST /ward/changes/{fingerprint}/again", s.checkAgain)
	mux.HandleFunc("GET /ward/patients/{patient}", s.serveResident)
}

func addressOfChange(c *roster.Change) string { return "/ward/changes/" + c.Fingerprint }
func addressOfResident(id string) string      { return "/ward/patients/" + id }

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
	if first, _, _ := strings.Cut(clause, " "); !strings.ContainsAny(first, "-/0123456789") && !config.IsWatch(first) {
		clause = report.Capitalise(clause)
	}
	return clause
}
