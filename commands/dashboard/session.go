package dashboard

import (
	"cmp"
	"crypto/rand"
	"crypto/subtle"
	"net"
	"net/http"
	"slices"
	"strings"

	"statnet/commands/dashboard/web"
)

// A browser sends a cookie of 127.0.0.1 to every port, so any user of the computer who can make it
// open a page would receive the cookie. Cookies can be limited to a path, however. The pages of a
// session therefore live under a random base path, and the cookie is valid only there:
//
//	/enter/TOKEN ─▶ /s/RANDOM/ ─▶ /s/RANDOM/answers
//
// A script such as curl follows no foreign links. It gets the cookie for all paths instead, and
// uses the routes without a base path.

// session identifies the one client that may see the pages. The zero value admits no client.
type session struct {
	base   string // "/s/RANDOM"
	secret string // the value of the cookie
}

// signIn is the state of the one-time address that starts a session.
type signIn struct {
	token       string       // opens the pages once; "" until it is needed
	isAnnounced bool         // the token has been printed
	file        *addressFile // where the icon finds the address; nil if there is none
	advice      string       // tells a refused browser how to sign in; "" for [adviceInTerminal]
}

// How a refused browser signs in depends on how the dashboard was started.
const (
	adviceInTerminal = "To use this one, open the last address in the window where statnet dashboard was started. Each address works only once."
	adviceWithIcon   = "To use this one, click the statnet icon among this computer’s applications."
	adviceAtDesk     = adviceWithIcon + " It opens the desk for the staff whom the operator has named."
)

// entrance returns the address that starts a session, and announces it if it is new. The address
// works once, and stays the same until it is used.
func (s *server) entrance() (address string) {
	s.mu.Lock()
	address = s.currentAddress()
	isNew := !s.signIn.isAnnounced
	s.signIn.isAnnounced = true
	s.mu.Unlock()
	if isNew {
		s.announce(address)
	}
	return address
}

// currentAddress returns the one-time address. The caller holds s.mu.
func (s *server) currentAddress() string {
	if s.signIn.token == "" {
		s.signIn.token = rand.Text()
	}
	return "http://" + s.host + "/enter/" + s.signIn.token
}

// publishAddress keeps the one-time address in file, until [server.withdrawAddress].
func (s *server) publishAddress(file *addressFile) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := file.write(s.currentAddress()); err != nil {
		return err
	}
	s.signIn.file = file
	return nil
}

// renewAddressFile writes the current address, if it is published. The caller holds s.mu.
func (s *server) renewAddressFile() {
	if s.signIn.file == nil {
		return
	}
	if err := s.signIn.file.write(s.currentAddress()); err != nil {
		s.log.Error("cannot renew the address that the icon opens", "err", err)
	}
}

func (s *server) withdrawAddress() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.signIn.file != nil {
		s.signIn.file.remove()
		s.signIn.file = nil
	}
}

// enter starts a session for the client that has the entrance's token, and ends the previous one.
func (s *server) enter(w http.ResponseWriter, r *http.Request) {
	started, ok := s.redeemToken(r.PathValue("token"))
	if !ok {
		s.refuseClient(w, r)
		return
	}
	s.setCookie(w, started, started.base+"/")
	http.Redirect(w, r, started.base+"/", http.StatusSeeOther)
}

func (s *server) redeemToken(token string) (started session, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !equalSecrets(token, s.signIn.token) {
		if s.signIn.file.isOutdated() { // the disk was full, so the icon has opened a used address
			s.renewAddressFile()
		}
		return session{}, false
	}
	s.signIn.token, s.signIn.isAnnounced = "", false
	s.session = session{base: "/s/" + rand.Text(), secret: rand.Text()}
	s.renewAddressFile()
	return s.session, true
}

func equalSecrets(got, want string) bool {
	return want != "" && subtle.ConstantTimeCompare([]byte(got), []byte(want)) == 1
}

// cookieName contains the port, so that one cookie jar can hold the sessions of several dashboards.
func (s *server) cookieName() string {
	_, port, _ := net.SplitHostPort(s.host) // the host is a listener's address
	return "statnet-" + port
}

func (s *server) setCookie(w http.ResponseWriter, of session, path string) {
	http.SetCookie(w, &http.Cookie{Name: s.cookieName(), Value: of.secret, Path: path, HttpOnly: true, SameSite: http.SameSiteLaxMode})
}

// requireSession passes a request on only if it has the session's cookie. It removes the base path
// from the request, and adds it to the links and redirections of the response.
func (s *server) requireSession(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		current := s.session
		s.mu.Unlock()
		// Another port can plant a cookie of the same name, which must not hide ours.
		valid := slices.ContainsFunc(r.CookiesNamed(s.cookieName()), func(c *http.Cookie) bool { return equalSecrets(c.Value, current.secret) })
		switch {
		case !valid:
			s.refuseClient(w, r)
		case !strings.HasPrefix(r.URL.Path, current.base+"/"):
			next.ServeHTTP(w, r)
		case r.URL.Path == current.base+"/" && !fromBrowser(r):
			s.setCookie(w, current, "/")
			http.Redirect(w, r, "/", http.StatusSeeOther)
		default:
			http.StripPrefix(current.base, next).ServeHTTP(basedWriter{w, current.base}, r)
		}
	})
}

// fromBrowser reports whether a request has either mark of a browser. Old browsers lack the
// second one, and an extension can change the first.
func fromBrowser(r *http.Request) bool {
	return strings.HasPrefix(r.UserAgent(), "Mozilla/") || r.Header.Get("Sec-Fetch-Site") != ""
}

// basedWriter writes a response for a session's base path. Handlers and templates name routes without it.
type basedWriter struct {
	http.ResponseWriter
	base string
}

func (w basedWriter) WriteHeader(code int) {
	if to := w.Header().Get("Location"); strings.HasPrefix(to, "/") {
		w.Header().Set("Location", w.base+to)
	}
	w.ResponseWriter.WriteHeader(code)
}

// RebaseLinks adds the base path to the page's links, forms and refresh address. It cannot match
// users' text, in which html/template has escaped every quotation mark.
func (w basedWriter) RebaseLinks(page string) string {
	var pairs []string
	for _, attribute := range []string{` href="`, ` action="`, ` formaction="`, ` data-renew="`} {
		pairs = append(pairs, attribute+"/", attribute+w.base+"/")
	}
	return strings.NewReplacer(pairs...).Replace(page)
}

// refuseClient refuses a client without a session, and announces a new entrance in the terminal of
// statnet dashboard, where only its user can read it.
func (s *server) refuseClient(w http.ResponseWriter, r *http.Request) {
	s.entrance()
	s.mu.Lock()
	advice := cmp.Or(s.signIn.advice, adviceInTerminal)
	s.mu.Unlock()
	s.refuse(w, "This browser is not signed in", "The dashboard admits one browser at a time. "+advice+quoteNotes(r))
}

// requireSameOrigin refuses a form that a page of another origin has sent.
func (s *server) requireSameOrigin(next http.Handler) http.Handler {
	protection := http.NewCrossOriginProtection()
	protection.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		s.refuse(w, "This request came from another site",
			"A page that is not part of statnet has sent it, so the dashboard has refused it and has changed nothing. Close that page, and use the dashboard’s own buttons.")
	}))
	return protection.Handler(next)
}

// refuse answers a client that may be a stranger, so the page names no user and has no menu.
func (s *server) refuse(w http.ResponseWriter, title, text string) {
	s.pages.RenderMessage(w, http.StatusForbidden, web.Frame{Title: title}, title, text)
}
