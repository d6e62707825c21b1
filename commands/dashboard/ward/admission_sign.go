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
	"statnet/roles/querier/report/names"
)

const (
	signTimeout    = 2 * time.Minute
	waitingTimeout = 5 * time.Second // Ward must also appear while the verifiers are down
	stepRefresh    = 2               // seconds; for a page that awaits a stick or a gateway
)

// changePage shows a change to the officers who sign it.
type changePage struct {
	web.Frame
	*roster.Change
	keyring
	Plain     summary
	IsUnsure  bool     // no strap's number has shown that the row was the right one
	Roommates string   // see [Pages.roommatesOf]
	CanEdit   bool     // the form is known, and no officer has signed
	SignedBy  string   // the officers who have signed
	Missing   int      // signatures
	Officers  []string // those who can sign now
	Refusal   *need
}

// serveChange shows a change that was previewed here, or one that awaits more signatures.
func (s *Pages) serveChange(w http.ResponseWriter, r *http.Request) {
	fingerprint := r.PathValue("fingerprint")
	c, ok := s.desk.find(fingerprint)
	if !ok {
		if c.Change, ok = s.findWaiting(r.Context(), fingerprint); !ok {
			s.refuseUnknownChange(w)
			return
		}
		s.desk.keep(c)
	}
	switch c = s.settle(c); {
	case c.isInForce:
		http.Redirect(w, r, addressOfResident(c.Patient), http.StatusSeeOther) //nolint:gosec // the path begins with /ward/patients/, and the rest is an id of the policy
	case s.isOvertaken(c):
		s.renderer.Render(w, "admission-overtaken", s.overtakenPageOf(c))
	default:
		s.renderer.Render(w, "admission-change", s.changePageOf(c))
	}
}

func (s *Pages) changePageOf(c shownChange) changePage {
	p := changePage{Frame: s.frame("Ward"), Change: c.Change, keyring: s.findKeys(), Refusal: c.refusal,
		Plain:    summarise(c.Change, s.residentNames().Of(c.Patient), c.room()),
		SignedBy: strings.Join(signersOf(c.Change), " and "), Missing: c.Needed - len(c.Signed)}
	p.Roommates = strings.Join(s.roommatesOf(c), " and ")
	p.IsUnsure = c.form.Has("lost") && strings.TrimSpace(c.form.Get("worn")) == ""
	p.CanEdit = c.form != nil && len(c.Signed) == 0
	p.Title, p.Every, p.Renew = "Check and sign", stepRefresh, addressOfChange(c.Change)
	p.Officers = slices.Sorted(maps.Keys(p.usable))
	if p.Missing > 0 { // otherwise the submission has failed, and any officer can repeat it
		p.Officers = slices.DeleteFunc(p.Officers, func(id string) bool { return slices.Contains(signersOf(c.Change), id) })
	}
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
	s.renderError(w, http.StatusNotFound, "This change is no longer open", "Nothing was signed just now. Open Ward to see how things stand, and start again if the change is still needed.")
}

// signChange signs a shown change for one officer. It leads back to the change, so that a reload signs nothing.
func (s *Pages) signChange(w http.ResponseWriter, r *http.Request) {
	s.desk.signing.Lock()
	defer s.desk.signing.Unlock()
	c, ok := s.desk.find(r.PathValue("fingerprint"))
	if !ok {
		s.refuseUnknownChange(w)
		return
	}
	if !c.isInForce {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), signTimeout) // a double click cancels the first request
		defer cancel()
		s.desk.keep(s.settle(s.signAs(ctx, c, r.PostFormValue("officer"))))
	}
	http.Redirect(w, r, addressOfChange(c.Change), http.StatusSeeOther)
}

// withdrawChange cancels a change, also one that awaits more signatures. That needs no key, because it changes no policy.
func (s *Pages) withdrawChange(w http.ResponseWriter, r *http.Request) {
	s.desk.signing.Lock()
	defer s.desk.signing.Unlock()
	if c, ok := s.desk.find(r.PathValue("fingerprint")); ok {
		if err := s.desk.policy.Withdraw(c.Change); err != nil {
			s.renderError(w, http.StatusInternalServerError, "The change was not withdrawn", asSentence(err.Error())+" Tell the operator.")
			return
		}
		s.desk.forget(c.Fingerprint)
	}
	http.Redirect(w, r, "/ward", http.StatusSeeOther)
}

// signAs signs with the key of one officer, and returns the change as it then stands.
func (s *Pages) signAs(ctx context.Context, c shownChange, officer string) shownChange {
	shown := c.Change
	c.refusal = nil
	key, ok := s.findKeys().usable[officer]
	if !ok {
		c.refusal = &need{"No valid key of " + officer + " was found.", "Nothing was signed. Insert that officer’s stick, and sign again."}
		return c
	}
	err := key.Use(config.RoleOfficer+"/"+officer, func(signer *pki.RecordKey) (err error) {
		c.isInForce, err = s.desk.policy.Sign(ctx, shown, signer)
		return err
	})
	if err != nil {
		c.refusal = explainRefusal(err)
	} else if kept, ok := s.findWaiting(ctx, shown.Fingerprint); ok {
		c.Change = kept
	}
	return c
}

// waitingChanges returns the changes that await more signatures.
func (s *Pages) waitingChanges(ctx context.Context) ([]*roster.Change, error) {
	ctx, cancel := context.WithTimeout(ctx, waitingTimeout)
	defer cancel()
	return s.desk.policy.Waiting(ctx)
}

func (s *Pages) findWaiting(ctx context.Context, fingerprint string) (*roster.Change, bool) {
	all, _ := s.waitingChanges(ctx) // Ward says why they cannot be read
	if i := slices.IndexFunc(all, func(c *roster.Change) bool { return c.Fingerprint == fingerprint }); i >= 0 {
		return all[i], true
	}
	return nil, false
}

// addSigning adds the changes that await a signature to the page Ward, and warns of a stick that was left in the computer.
func (s *Pages) addSigning(ctx context.Context, p *wardPage, known names.Persons) {
	open, err := s.openChanges(ctx)
	if err != nil {
		p.Needs = append(p.Needs, need{"It is unknown whether a change awaits a signature.", explainRefusal(err).Title})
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
