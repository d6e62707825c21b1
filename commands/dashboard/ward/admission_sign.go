package ward

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"statnet/commands/dashboard/web"
	"statnet/commands/roster"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/querier/report/names"
)

const (
	signTimeout    = 2 * time.Minute
	resendInterval = 5 * time.Second
	stepRefresh    = 2 // seconds; for a page that awaits a stick, the ledger or a gateway
)

// changePage shows a change to the officers who sign it.
type changePage struct {
	web.Frame
	*roster.Change
	keyring
	Plain     summary
	Room      string   // see [newRoomOf]
	IsUnsure  bool     // no strap's number has shown that the row was the right one
	Roommates string   // see [Pages.roommatesOf]
	CanEdit   bool     // the form is known, and no officer has signed
	SignedBy  string   // the officers who have signed
	Missing   int      // signatures
	Officers  []string // those who can sign now
	Refusal   *need
}

// serveChange shows how a change stands. A taken one leads on to its resident.
func (s *Pages) serveChange(w http.ResponseWriter, r *http.Request) {
	c, isCancelled := s.findChange(r.PathValue("fingerprint"))
	switch isLate := r.URL.Query().Has("late"); {
	case c == nil:
		s.refuseUnknownChange(w)
	case c.Stage == roster.Open && c.Needed > 0 && !isCancelled:
		s.renderer.Render(w, "admission-change", s.changePageOf(c))
	case c.Stage == roster.Taken && !isLate:
		seeOther(w, r, addressOfResident(c.Patient))
	default:
		s.renderer.Render(w, "admission-outcome", s.outcomePageOf(c, isCancelled, isLate))
	}
}

func (s *Pages) changePageOf(c *roster.Change) changePage {
	p := changePage{Frame: s.frame("Ward"), Change: c, keyring: s.findKeys(), Refusal: s.desk.refusals.get(c.Fingerprint),
		Plain:    summarise(c, s.residentNames().Of(c.Patient), newRoomOf(c)),
		SignedBy: strings.Join(signersOf(c), " and "), Missing: c.Needed - len(c.Signed)}
	p.Room, p.Roommates = newRoomOf(c), strings.Join(s.roommatesOf(c), " and ")
	p.IsUnsure = c.Form.Has("lost") && strings.TrimSpace(c.Form.Get("worn")) == ""
	p.CanEdit = c.Form != nil && !c.IsSigned()
	p.Title, p.Every, p.Renew = "Check and sign", stepRefresh, addressOfChange(c)
	p.Officers = slices.DeleteFunc(slices.Sorted(maps.Keys(p.usable)), func(id string) bool { return slices.Contains(signersOf(c), id) })
	return p
}

// signersOf returns the ids of the officers who have signed a change.
func signersOf(c *roster.Change) (ids []string) {
	for _, path := range c.Signed {
		ids = append(ids, strings.TrimPrefix(path, config.RoleOfficer+"/"))
	}
	return ids
}

func (s *Pages) refuseUnknownChange(w http.ResponseWriter) {
	s.renderError(w, http.StatusNotFound, "This change is no longer open",
		"It has taken effect, or it was cancelled. Open Ward to see how things stand, and start again if the change is still needed.")
}

// signChange signs a change for one officer, and submits it if that was the last signature.
func (s *Pages) signChange(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), signTimeout) // a double click cancels the first request
	defer cancel()
	c := s.signInTurn(ctx, r)
	if c == nil {
		s.refuseUnknownChange(w)
		return
	}
	s.sendSigned(ctx)
	seeOther(w, r, addressOfChange(c))
}

// signInTurn signs the change that a request names if it is open, and returns it or nil.
func (s *Pages) signInTurn(ctx context.Context, r *http.Request) *roster.Change {
	s.desk.acting.Lock()
	defer s.desk.acting.Unlock()
	c, isCancelled := s.findChange(r.PathValue("fingerprint"))
	switch {
	case c == nil, isCancelled, c.Stage != roster.Open:
	case r.PostFormValue("room") != newRoomOf(c) && r.PostForm.Has("room"): // the fingerprint does not cover it
		s.desk.refusals.put(c.Fingerprint, &need{"The room was changed on another page.", "Nothing was signed. Check the room, and sign again."})
	default:
		s.desk.refusals.put(c.Fingerprint, s.signAs(ctx, c, r.PostFormValue("officer")))
	}
	return c
}

// Run sends each change that has every signature to the ledger until that has decided. It returns when ctx ends.
func (s *Pages) Run(ctx context.Context) {
	for tick := time.Tick(resendInterval); s.desk != nil && ctx.Err() == nil; {
		s.sendSigned(ctx)
		select {
		case <-tick:
		case <-ctx.Done():
		}
	}
}

// sendSigned submits each undecided change once. No click can alter such a change, so none waits for this.
func (s *Pages) sendSigned(ctx context.Context) {
	s.desk.sending.Lock()
	defer s.desk.sending.Unlock()
	for _, c := range s.openChanges() {
		if c.Stage != roster.Undecided {
			continue
		}
		if err := s.desk.policy.Submit(ctx, c); err != nil && ctx.Err() == nil {
			s.node.Log.Warn("the ledger has not confirmed a change", "err", err)
			if cli.CodeOf(err) != cli.Unavailable {
				s.desk.refusals.put(c.Fingerprint, explainRefusal(err))
			}
		}
	}
}

// signAs signs with the key of one officer, and returns nil or the reason for a failure.
func (s *Pages) signAs(ctx context.Context, c *roster.Change, officer string) *need {
	key, ok := s.findKeys().usable[officer]
	if !ok {
		return &need{"No valid key of " + officer + " was found.", "Nothing was signed. Insert that officer’s stick, and sign again."}
	}
	err := key.Use(config.RoleOfficer+"/"+officer, func(signer *pki.RecordKey) error { return s.desk.policy.Sign(ctx, c, signer) })
	if err != nil {
		return explainRefusal(err)
	}
	return nil
}

// withdrawChange cancels a change unless the ledger may have it. That needs no key, because it changes no policy.
func (s *Pages) withdrawChange(w http.ResponseWriter, r *http.Request) {
	switch c, isCancelled := s.findChange(r.PathValue("fingerprint")); {
	case c == nil:
		s.refuseUnknownChange(w)
	case isCancelled:
		seeOther(w, r, "/ward")
	case c.Stage == roster.Undecided, c.Stage == roster.Taken:
		seeOther(w, r, addressOfLate(c))
	default:
		if err := s.close(c); err != nil {
			s.renderError(w, http.StatusInternalServerError, "The change was not withdrawn", asSentence(err.Error())+" Tell the operator.")
			return
		}
		seeOther(w, r, "/ward")
	}
}

// addSigning adds the unfinished changes to the page Ward, and warns of a stick that was left in the computer.
func (s *Pages) addSigning(p *wardPage, known names.Persons) {
	open, err := s.settle()
	if err != nil {
		p.Needs = append(p.Needs, need{"A change cannot be read or stored.", "Check each resident’s room and strap. " + adviseOperator(err.Error())})
	}
	for _, c := range open {
		p.addLinked(s.describeOpen(c, known))
	}
	keys := s.findKeys()
	if keys.IsStalled {
		p.Needs = append(p.Needs, need{"It is unknown whether a stick is in this computer.", asSentence(errStalled.Error())})
	}
	if keys.HasStick {
		p.Needs = append(p.Needs, need{"Remove the stick.", "A stick with a key is in this computer. While it is there, anyone at this screen can sign in the officer’s name."})
	}
}
