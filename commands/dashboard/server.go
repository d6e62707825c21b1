// Package dashboard is the querier's web interface. It is served on the doctor's own computer,
// because only that computer can decrypt a result. An operator sees only gateways and patches, and admits residents.
//
//	browser ─127.0.0.1, one cookie─▶ server ─▶ desk ─one query at a time─▶ querier
package dashboard

import (
	"context"
	"embed"
	"errors"
	"html/template"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/querier/report"
)

//go:embed *.html *.css dash.js
var files embed.FS

var icons = map[string]template.HTML{
	"now":  `<svg class="icon" viewBox="0 0 18 18" aria-hidden="true"><circle cx="9" cy="9" r="7.2" fill="none" stroke="var(--heart)" stroke-width="1.6" stroke-dasharray="4 2.6"/></svg>`,
	"todo": `<svg class="icon" viewBox="0 0 18 18" aria-hidden="true"><circle cx="9" cy="9" r="7.2" fill="none" stroke="var(--soft)" stroke-width="1.4"/></svg>`,
	"none": `<svg class="icon" viewBox="0 0 18 18" aria-hidden="true"><circle cx="9" cy="9" r="7.2" fill="none" stroke="var(--soft)" stroke-width="1.6"/><path d="M4 14L14 4" stroke="var(--soft)" stroke-width="1.6"/></svg>`,
}

func icon(name string) template.HTML {
	if own, ok := icons[name]; ok {
		return own
	}
	return report.Icon(name)
}

var pages = template.Must(template.New("").Funcs(template.FuncMap{
	"icon":       icon,
	"details":    detailsOf,
	"count":      cli.Count[int],
	"signature":  report.Signature,
	"legend":     report.Legend,
	"disclaimer": func() string { return report.Disclaimer },
	"windows":    func() []recentWindow { return todayWindows },
	"pair":       func(name string, c choice) map[string]any { return map[string]any{"Name": name, "C": c} },
}).ParseFS(files, "*.html"))

// server serves the pages of one user to one browser at a time.
type server struct {
	desk     *desk
	office   *office // nil unless the user is an operator
	log      *slog.Logger
	host     string               // the only one that a request may name: "127.0.0.1:40123"
	announce func(address string) // announces an entrance to the user who started the dashboard, and to no one else

	mu      sync.Mutex
	signIn  signIn  // guarded by mu
	session session // guarded by mu
}

func newServer(n *node.Node, ledger, host string, tell func(address string)) (*server, error) {
	d, err := openDesk(n, ledger)
	if err != nil {
		return nil, err
	}
	s := &server{desk: d, log: n.Log, host: host, announce: tell}
	if n.Config.Role == config.RoleOperator {
		s.office = openOffice(n)
	}
	return s, nil
}

// Run serves the pages until ctx ends.
func (s *server) Run(ctx context.Context, lis net.Listener) error {
	srv := &http.Server{Handler: s.handler(), ReadHeaderTimeout: 10 * time.Second, ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelDebug)}
	eg, ctx := errgroup.WithContext(ctx)
	s.desk.contacted = make(chan struct{})
	eg.Go(func() error { s.desk.makeContact(ctx); return nil })
	eg.Go(func() error { return s.desk.run(ctx) })
	eg.Go(func() error { return s.desk.awaitEnrolment(ctx) })
	eg.Go(func() error {
		err := s.desk.ledger.Run(ctx)
		if ctx.Err() != nil {
			return nil
		}
		return s.desk.explainLedgerError(err)
	})
	eg.Go(func() error {
		<-ctx.Done()
		return srv.Close()
	})
	eg.Go(func() error {
		if err := srv.Serve(lis); !errors.Is(err, http.ErrServerClosed) {
			return err
		}
		return nil
	})
	return eg.Wait()
}

// maxForm is the largest form that is read, in bytes.
const maxForm = 64 << 10

func (s *server) handler() http.Handler {
	inside := http.NewServeMux()
	if s.desk.querier != nil {
		inside.HandleFunc("GET /{$}", s.serveStart)
		inside.HandleFunc("POST /today", s.queryToday)
		inside.HandleFunc("GET /patients/{patient}", s.servePatient)
		inside.HandleFunc("POST /patients/{patient}/read", s.storeReading)
		inside.HandleFunc("GET /progress", s.serveProgress)
		inside.HandleFunc("GET /words.css", s.serveSentenceCSS)
		inside.HandleFunc("POST /ask", s.submitForm)
		inside.HandleFunc("GET /ask", func(w http.ResponseWriter, r *http.Request) { s.renderAskPage(w, r.Form, nil, nil) })
		inside.HandleFunc("GET /answers", s.serveAnswers)
		inside.HandleFunc("GET /answers/{id}", s.serveAnswer)
		inside.HandleFunc("GET /answers/{id}/{file}", s.serveFile)
		inside.HandleFunc("POST /answers/{id}/again", s.repeatQuery)
		inside.HandleFunc("POST /answers/{id}/weekly", s.toggleReminder)
	} else {
		inside.Handle("GET /{$}", http.RedirectHandler("/ward", http.StatusSeeOther))
	}
	inside.HandleFunc("GET /ward", s.serveWard)
	s.routeAdmissions(inside)
	inside.HandleFunc("GET /names", s.serveNames)
	inside.HandleFunc("GET /names/{patient}", s.serveName)
	inside.HandleFunc("POST /names/{patient}", s.storeName)
	inside.HandleFunc("GET /dash.css", s.serveStyle) // pages link to it under their base path
	inside.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		s.renderError(w, http.StatusNotFound, "There is no such page", "Choose a page from the menu above.")
	})
	mux := http.NewServeMux()
	mux.HandleFunc("GET /enter/{token}", s.enter)
	mux.HandleFunc("GET /dash.css", s.serveStyle)
	mux.HandleFunc("GET /dash.js", func(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, files, "dash.js") })
	mux.Handle("/", s.requireSession(s.requireLedger(inside)))
	return s.guard(mux)
}

// guard sets the security headers, rejects foreign Host headers and cross-origin requests, and
// parses the form.
func (s *server) guard(next http.Handler) http.Handler {
	sameOrigin := s.requireSameOrigin(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; font-src data:; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
		h.Set("Cache-Control", "no-store")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		if r.Host != s.host { // DNS rebinding
			http.Error(w, "this is http://"+s.host, http.StatusMisdirectedRequest)
			return
		}
		r.Body = http.MaxBytesReader(w, r.Body, maxForm)
		if err := r.ParseForm(); err != nil {
			http.Error(w, "the form cannot be read: "+err.Error(), http.StatusBadRequest)
			return
		}
		sameOrigin.ServeHTTP(w, r)
	})
}

func (s *server) serveStyle(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/css; charset=utf-8")
	own, err := files.ReadFile("dash.css")
	patients, err2 := files.ReadFile("patients.css")
	patient, err3 := files.ReadFile("patient.css")
	ward, err4 := files.ReadFile("ward.css")
	admission, err5 := files.ReadFile("admission.css")
	if err = errors.Join(err, err2, err3, err4, err5); err == nil {
		_, err = w.Write(slices.Concat([]byte(report.Page{}.Style()), own, patients, patient, ward, admission))
	}
	if err != nil {
		s.log.Debug("cannot send the style sheet", "err", err)
	}
}

// frame holds the data of the layout around every page.
type frame struct {
	Page  string // the current tab; "" for a message
	Title string // of the browser's tab
	Who   string
	Time  string // when the page was rendered
	Age   string // of the data, if the page shows a stored trend
	Asks  bool   // false for an operator
	Today bool   // the page Today exists
	Every int    // refresh interval in seconds; 0 for none
	Renew string // the address from which the script refreshes elements of class live

	CatchingUp bool // the page stands in for another one; see [server.requireLedger]
}

// Reload returns the refresh interval for a browser without scripts. It is at least 5 s, because a
// reload loses what was typed.
func (f frame) Reload() int { return max(f.Every, 5) }

func (s *server) frame(name string) frame {
	return frame{Page: name, Title: name, Who: s.desk.node.Config.ID, Time: time.Now().Format("Mon 2 Jan 2006, 15:04 MST"), Asks: s.desk.querier != nil, Today: s.desk.hasTodayPage()}
}

type message struct {
	frame
	Title, Text string
}

func (s *server) renderError(w http.ResponseWriter, code int, title, text string) {
	s.renderStatus(w, code, "message", message{s.frame(""), title, text})
}

func (s *server) renderStatus(w http.ResponseWriter, code int, name string, data any) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(code)
	s.render(w, name, data)
}

func (s *server) render(w http.ResponseWriter, name string, data any) {
	var b strings.Builder
	if err := pages.ExecuteTemplate(&b, name, data); err != nil {
		s.log.Error("cannot render a page", "page", name, "err", err)
		http.Error(w, "this page cannot be shown: "+err.Error(), http.StatusInternalServerError)
		return
	}
	text := b.String()
	if based, ok := w.(basedWriter); ok {
		text = based.rebaseLinks(text)
	}
	_, _ = io.WriteString(w, text)
}
