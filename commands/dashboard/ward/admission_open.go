package ward

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/commands/dashboard/web"
	"statnet/commands/roster"
	"statnet/internal/cli"
	"statnet/roles/node/strap"
	"statnet/roles/querier/report/names"
)

// A change is open from its preview until it is in force or cancelled. Ward lists every open admission, because a
// resident waits for it, and every change that an officer has signed.

// settle notes whether a change has come into force, and then stores its room, once. If a restart has lost the new
// room of a move or a return, it deletes the old one, so that no page directs the staff to put a strap on its next resident.
func (s *Pages) settle(c shownChange) shownChange {
	s.ledger.View(func(state *fsm.State) { c.isInForce = c.isInForce || c.IsInForce(state) })
	if !c.isInForce || c.isSettled {
		return c
	}
	isRoomLost := c.Action == roster.Move && c.form == nil
	if room := c.room(); room != "" || isRoomLost || c.Return != nil {
		if err := s.storeRoom(c.Patient, room); err != nil {
			s.node.Log.Warn("a room was not stored; correct it on the page Ward", "err", err)
		}
	}
	c.form, c.isSettled = nil, true // a later correction of the room must stay
	s.desk.keep(c)
	return c
}

func (s *Pages) isOvertaken(c shownChange) (is bool) {
	s.ledger.View(func(state *fsm.State) { is = c.IsOvertaken(state) })
	return is
}

// openChanges returns the changes that Ward lists. It returns the admissions with an error, too.
func (s *Pages) openChanges(ctx context.Context) (open []shownChange, err error) {
	for _, c := range s.desk.all() {
		if c = s.settle(c); c.isOpenAdmission() {
			open = append(open, c)
		}
	}
	waiting, err := s.waitingChanges(ctx)
	for _, c := range waiting {
		if i := slices.IndexFunc(open, func(x shownChange) bool { return x.Fingerprint == c.Fingerprint }); i >= 0 {
			open[i].Change = c
		} else {
			open = append(open, shownChange{Change: c})
		}
	}
	return open, err
}

// describeOpen returns the problem of an open change, and the way to its page.
func (s *Pages) describeOpen(c shownChange, known names.Persons) (need, link) {
	sign := link{"Check and sign", addressOfChange(c.Change)}
	whom := nameResident(c.Patient, known.Of(c.Patient))
	if c.Action == roster.Admit {
		whom = nameNewcomer(c.Change, c.room())
	}
	switch {
	case s.isOvertaken(c):
		return need{asSentence(whom + " is not admitted yet"), "Another change was signed first."}, link{"Check again", sign.Address}
	case len(c.Signed) == 0:
		return need{"The admission of " + whom + " awaits its signature.", "Nothing is recorded until an officer has signed."}, sign
	}
	return need{"A change for " + whom + " awaits a signature.", "It needs " + cli.Count(c.Needed, "officer") + ", and is signed by " +
		strings.Join(signersOf(c.Change), " and ") + ". If another change takes effect first, this one is dropped."}, sign
}

// roommatesOf names the other residents, admitted or waiting, whose room reads like that of a change.
func (s *Pages) roommatesOf(c shownChange) (out []string) {
	if c.room() == "" {
		return nil
	}
	isSameRoom := func(room string) bool { return strings.EqualFold(nameRoom(room), nameRoom(c.room())) }
	known := s.residentNames()
	for _, id := range s.roster().Admitted() {
		if id != c.Patient && isSameRoom(known.Of(id).Place) {
			out = append(out, id)
		}
	}
	for _, other := range s.desk.all() {
		if other.Fingerprint != c.Fingerprint && other.isOpenAdmission() && isSameRoom(other.room()) {
			out = append(out, "one whose admission is not signed")
		}
	}
	return out
}

// overtakenPage says that a change can no longer be signed.
type overtakenPage struct {
	web.Frame
	Fingerprint string
	Heading     string
	PutBack     string // the straps that the preview has told the staff to take off, if they are still hers
	HasForm     bool
}

func (s *Pages) overtakenPageOf(c shownChange) overtakenPage {
	p := overtakenPage{Frame: s.frame("Ward"), Fingerprint: c.Fingerprint, HasForm: c.form != nil}
	p.Heading = "Nothing has changed for " + nameResident(c.Patient, s.residentNames().Of(c.Patient))
	if slices.Equal(strap.LentTo(s.roster(), c.Patient), c.Returned) {
		p.PutBack = joinStraps(c.Returned)
	}
	if c.Action == roster.Admit {
		p.Heading = asHeading(nameNewcomer(c.Change, c.room()) + " is not admitted yet")
	}
	return p
}

// findForm returns the change that a request names with a copy of its form, unless it is in force.
func (s *Pages) findForm(w http.ResponseWriter, r *http.Request) (c shownChange, ok bool) {
	c, ok = s.desk.find(r.PathValue("fingerprint"))
	if ok {
		c = s.settle(c)
	}
	if ok && c.isInForce {
		http.Redirect(w, r, addressOfChange(c.Change), http.StatusSeeOther)
		return c, false
	}
	if !ok || c.form == nil {
		s.refuseUnknownChange(w)
		return c, false
	}
	c.form = maps.Clone(c.form)
	return c, true
}

// editChange cancels a change, and shows its form as it was filled in.
func (s *Pages) editChange(w http.ResponseWriter, r *http.Request) {
	s.desk.signing.Lock()
	c, ok := s.findForm(w, r)
	if ok {
		s.desk.forget(c.Fingerprint)
	}
	s.desk.signing.Unlock()
	if ok {
		s.renderer.Render(w, "admission-form", s.formOf(c.form, s.takeCensus(r.Context())))
	}
}

// checkAgain previews the form of an overtaken change under the policy in force.
func (s *Pages) checkAgain(w http.ResponseWriter, r *http.Request) {
	c, ok := s.findForm(w, r)
	if !ok {
		return
	}
	if c.form.Get("action") == admitForm && s.hadStay(c.Patient) {
		c.form.Del("patient") // it has gone to the resident who was admitted first
	}
	c.form.Set("replaces", c.Fingerprint)
	s.preview(w, r, c.form)
}
