package dashboard

import (
	"crypto/rand"
	"crypto/subtle"
	"net"
	"net/http"
	"slices"
	"strings"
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

// entrance returns the address that starts a session, and announces it if it is new. The address
// works once, and stays the same until it is used.
func (s *server) entrance() (address string) {
	s.mu.Lock()
	isNew := s.token == ""
	if isNew {
		s.token = rand.Text()
	}
	address = "http://" + s.host + "/enter/" + s.token
	s.mu.Unlock()
	if isNew {
		s.announce(address)
	}
	return address
}

// enter starts a session for the client that has the entrance's token, and ends the previous one.
func (s *server) enter(w http.ResponseWriter, r *http.Request) {
	started, ok := s.redeemToken(r.PathValue("token"))
	if !ok {
		s.refuseClient(w)
		return
	}
	s.setCookie(w, started, started.base+"/")
	http.Redirect(w, r, started.base+"/", http.StatusSeeOther)
}

func (s *server) redeemToken(token string) (started session, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !equalSecrets(token, s.token) {
		return session{}, false
	}
	s.token, s.session = "", session{base: "/s/" + rand.Text(), secret: rand.Text()}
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
			s.refuseClient(w)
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

// rebaseLinks adds the base path to the page's links, forms and refresh address. It cannot match
// users' text, in which html/template has escaped every quotation mark.
func (w basedWriter) rebaseLinks(page string) string {
	var pairs []string
	for _, attribute := range []string{` href="`, ` action="`, ` data-renew="`} {
		pairs = append(pairs, attribute+"/", attribute+w.base+"/")
	}
	return strings.NewReplacer(pairs...).Replace(page)
}

// refuseClient refuses a client without a session, and announces a new entrance in the terminal of
// statnet dashboard, where only its user can read it.
func (s *server) refuseClient(w http.ResponseWriter) {
	s.entrance()
	w.WriteHeader(http.StatusForbidden)
	s.render(w, "message", message{Title: "This browser is not signed in",
		Text: "The dashboard admits one browser at a time. To use this one, open the last address in the window where statnet dashboard was started. Each address works only once."})
}
