// Package dashboard is the querier's web interface. It is served on the doctor's own computer,
// because only that computer can decrypt a result. An operator sees only the pages of package ward.
//
//	browser ─127.0.0.1, one cookie─▶ server ─▶ workspace ─one query at a time─▶ querier
package dashboard

import (
	"context"
	"embed"
	"errors"
	"html/template"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/commands/dashboard/ward"
	"statnet/commands/dashboard/web"
	"statnet/roles/node"
	"statnet/roles/querier/report"
)

//go:embed *.html *.css dash.js
var files embed.FS

var pages = web.Parse(files, template.FuncMap{
	"details":   detailsOf,
	"signature": report.Signature,
	"legend":    report.Legend,
	"windows":   func() []recentWindow { return todayWindows },
	"pair":      func(name string, c choice) map[string]any { return map[string]any{"Name": name, "C": c} },
})

// server serves the pages of one user to one browser at a time.
type server struct {
	workspace *workspace
	ward      *ward.Pages
	pages     web.Renderer
	log       *slog.Logger
	host      string               // the only one that a request may name: "127.0.0.1:40123"
	announce  func(address string) // announces an entrance to the user who started the dashboard, and to no one else

	mu      sync.Mutex
	signIn  signIn  // guarded by mu
	session session // guarded by mu
}

func newServer(n *node.Node, ledger, host string, tell func(address string)) (*server, error) {
	d, err := openWorkspace(n, ledger)
	if err != nil {
		return nil, err
	}
	s := &server{workspace: d, log: n.Log, host: host, announce: tell}
	s.pages, s.ward = web.Renderer{Templates: pages, Log: n.Log}, ward.New(n, d.ledger, s.frame)
	return s, nil
}

// Run serves the pages until ctx ends.
func (s *server) Run(ctx context.Context, lis net.Listener) error {
	srv := &http.Server{Handler: s.handler(), ReadHeaderTimeout: 10 * time.Second, ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelWarn)}
	eg, ctx := errgroup.WithContext(ctx)
	s.workspace.contacted = make(chan struct{})
	eg.Go(func() error { s.workspace.makeContact(ctx); return nil })
	eg.Go(func() error { s.ward.Run(ctx); return nil })
	eg.Go(func() error { return s.workspace.run(ctx) })
	eg.Go(func() error { return s.workspace.awaitEnrolment(ctx) })
	eg.Go(func() error {
		err := s.workspace.ledger.Run(ctx)
		if ctx.Err() != nil {
			return nil
		}
		return s.workspace.explainLedgerError(err)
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

// maxForm is the largest form that is read, in bytes. That of a patient's page has all its notes.
const maxForm = 4 << 20

func (s *server) handler() http.Handler {
	inside := http.NewServeMux()
	if s.workspace.querier != nil {
		inside.HandleFunc("GET /{$}", s.serveStart)
		inside.HandleFunc("POST /today", s.queryToday)
		inside.HandleFunc("GET /patients/{patient}", s.servePatient)
		inside.HandleFunc("GET /patients/{patient}/{file}", s.servePatientFile)
		inside.HandleFunc("POST /patients/{patient}/read", s.storeReading)
		inside.HandleFunc("POST /patients/{patient}/ecg", s.queryMoment)
		inside.HandleFunc("GET /progress", s.serveProgress)
		inside.HandleFunc("POST /progress", s.stopTask)
		inside.HandleFunc("GET /words.css", s.serveSentenceCSS)
		inside.HandleFunc("POST /ask", s.submitForm)
		inside.HandleFunc("GET /ask", s.serveAsk)
		inside.HandleFunc("GET /answers", s.serveAnswers)
		inside.HandleFunc("GET /answers/{id}", s.serveAnswer)
		inside.HandleFunc("GET /answers/{id}/{file}", s.serveFile)
		inside.HandleFunc("GET /answers/{id}/receipt.tar", s.serveReceipt)
		inside.HandleFunc("POST /answers/{id}/again", s.repeatQuery)
		inside.HandleFunc("POST /answers/{id}/weekly", s.toggleReminder)
	} else {
		inside.Handle("GET /{$}", http.RedirectHandler("/ward", http.StatusSeeOther))
	}
	s.ward.Route(inside)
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
		r.Header.Del("Range") // no page needs one, and many small ones cost much CPU time (GO-2026-6609)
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
	if err = errors.Join(err, err2, err3); err == nil {
		_, err = w.Write(slices.Concat([]byte(report.Page{}.Style()), own, patients, patient, ward.Style()))
	}
	if err != nil {
		s.log.Debug("cannot send the style sheet", "err", err)
	}
}

func (s *server) frame(name string) web.Frame {
	return web.Frame{Page: name, Title: name, Who: s.workspace.node.Config.ID, Time: time.Now().Format("Mon 2 Jan 2006, 15:04 MST"), Asks: s.workspace.querier != nil, Today: s.workspace.hasTodayPage()}
}

func (s *server) renderError(w http.ResponseWriter, code int, title, text string) {
	s.pages.RenderMessage(w, code, s.frame(""), title, text)
}
