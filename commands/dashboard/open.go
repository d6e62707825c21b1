package dashboard

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/querier/report"
)

// launcher is `statnet dashboard --open`, which the icon runs.
type launcher struct {
	flags   *pflag.FlagSet
	port    uint16
	browser handover

	user     string // the login name
	isStaff  bool   // the system lists the user in the desk's group, though her login may be older than that
	deskFile string
	lockFile string // "" if the user has no folder for it
}

func newLauncher(flags *pflag.FlagSet, port uint16) *launcher {
	l := &launcher{flags: flags, port: port, browser: handover{os.Geteuid(), runXDGOpen}, user: "USER", deskFile: nodeconfig.DeskAddressFile}
	groups := []string{}
	if me, err := user.Current(); err == nil {
		l.user = me.Username
		groups, _ = me.GroupIds() // without them, the groups of the login decide
	}
	ofLogin, _ := os.Getgroups()
	for _, gid := range ofLogin {
		groups = append(groups, strconv.Itoa(gid))
	}
	if desk, err := user.LookupGroup(nodeconfig.DeskGroup); err == nil {
		l.isStaff = slices.Contains(groups, desk.Gid)
	}
	if dir := os.Getenv("XDG_RUNTIME_DIR"); dir != "" {
		l.lockFile = filepath.Join(dir, "statnet-open.lock")
	}
	return l
}

// run opens the user's dashboard in her browser, or a page that says why it cannot. If it has started that dashboard, it
// returns when the dashboard ends.
func (l *launcher) run(ctx context.Context) error {
	endClick, isSecond := l.beginClick()
	if isSecond {
		return nil
	}
	defer endClick()
	err := l.open(ctx, endClick)
	if errors.Is(err, errNoBrowser) {
		return &cli.Error{Code: cli.Unavailable, Err: err, What: "open the browser", Cause: err.Error(), Next: "install xdg-utils and choose a default browser"}
	}
	if err == nil || ctx.Err() != nil {
		return err
	}
	_ = l.browser.show(ctx, func(w http.ResponseWriter, _ *http.Request) { writeFailure(w, err) }) // the terminal gets it too
	return err
}

// beginClick reports whether an earlier click still waits for its browser. A double click would otherwise open two tabs,
// of which only one is signed in. end may be called more than once.
func (l *launcher) beginClick() (end func(), isSecond bool) {
	unlock, err := disk.Lock(l.lockFile)
	if err != nil {
		return func() {}, errors.Is(err, disk.ErrLocked)
	}
	return sync.OnceFunc(unlock), false
}

// open prefers a node that the user has named, then a doctor's own, then the desk. An operator's comes last, because
// staff must not admit a patient to a trial ward in their home folder.
func (l *launcher) open(ctx context.Context, endClick func()) error {
	globals, err := cli.GlobalsFrom(l.flags)
	if err != nil {
		return err
	}
	if _, err := nodeconfig.FindFile(globals.Config); err != nil {
		return l.openWorkspace(ctx)
	}
	setup, err := nodeconfig.Load(l.flags)
	if err != nil {
		return err
	}
	isNamed := globals.Config != "" || nodeconfig.IsNamedByEnvironment()
	switch role := setup.Node.Role; {
	case isNamed, role == config.RoleQuerier:
	case l.isStaff, role != config.RoleOperator:
		return l.openWorkspace(ctx)
	}
	file := ownAddressFile(setup.Node)
	if _, err := readAddress(file.path); err == nil {
		return l.signIn(ctx, file.path)
	}
	return l.start(ctx, file, endClick)
}

// start serves the user's dashboard, and signs her browser in.
func (l *launcher) start(ctx context.Context, file *addressFile, endClick func()) error {
	i, err := listen(ctx, l.flags, l.port, node.DashboardFile, config.RoleQuerier, config.RoleOperator)
	if err != nil {
		return err
	}
	defer i.close()
	i.server.signIn.advice = adviceWithIcon
	if err := i.server.publishAddress(file); err != nil {
		return err
	}
	return i.serve(ctx, func(ctx context.Context) error {
		defer endClick()
		return l.signIn(ctx, file.path)
	})
}

func (l *launcher) openWorkspace(ctx context.Context) error {
	_, err := readAddress(l.deskFile)
	switch {
	case err == nil:
		return l.signIn(ctx, l.deskFile)
	case !l.isStaff:
		return &cli.Error{Code: cli.Usage, What: "the user " + l.user + " has no dashboard on this computer",
			Cause: "this user is neither enrolled as a doctor nor one of the staff who may open the ward's desk",
			Next:  "ask the operator. A doctor needs a token for statnet enroll, and statnet install if that has only written a folder. For staff, the operator runs on the ward's computer: sudo statnet up --desk " + l.user}
	case errors.Is(err, fs.ErrPermission):
		return &cli.Error{Code: cli.Usage, Err: err, What: "the desk does not know this login yet",
			Cause: "the user " + l.user + " was given access after logging in", Next: "log out and in again, or restart the computer, and then click the icon"}
	case errors.Is(err, fs.ErrNotExist):
		return &cli.Error{Code: cli.Unavailable, Err: err, What: "the ward's desk is not running", Cause: "its service is starting, or it is stopped",
			Next: "click the icon again in a minute. If this page returns, ask the operator to run: sudo statnet up --desk " + l.user}
	}
	return err
}

// signIn sends the browser to the address that is in file when the browser has started.
func (l *launcher) signIn(ctx context.Context, file string) error {
	return l.browser.show(ctx, func(w http.ResponseWriter, _ *http.Request) {
		address, err := readAddress(file)
		if err != nil {
			writeFailure(w, &cli.Error{Code: cli.Unavailable, What: "the dashboard has just stopped", Cause: err.Error(), Next: "click the icon again"})
			return
		}
		w.Header().Set("Location", address)
		w.Header().Set("Content-Length", "0")
		w.WriteHeader(http.StatusSeeOther)
	})
}

// addressFile is where a running dashboard keeps its one-time address for the icon. It is a held file (see
// [disk.WriteHeld]), because any user may listen on the port of a dashboard that has died.
type addressFile struct {
	path  string
	group int // whose members may read it; negative for none

	release   func() // nil before the first write
	hasFailed bool   // the last write
}

func ownAddressFile(n *config.Node) *addressFile {
	return &addressFile{path: filepath.Join(n.DataDir, "dashboard.address"), group: -1}
}

func (f *addressFile) write(address string) error {
	release, err := disk.WriteHeld(f.path, []byte(address), f.group)
	f.hasFailed = err != nil
	if err != nil {
		return err
	}
	if f.release != nil {
		f.release()
	}
	f.release = release
	return nil
}

// isOutdated reports whether the file has an address that was used. f may be nil.
func (f *addressFile) isOutdated() bool { return f != nil && f.hasFailed }

func (f *addressFile) remove() {
	_ = os.Remove(f.path) // the release suffices
	f.release()
}

var oneTimeAddress = regexp.MustCompile(`^http://127\.0\.0\.1:\d+/enter/[A-Z2-7]+$`)

// readAddress returns the address in a dashboard's file. The error is [fs.ErrNotExist] if that dashboard does not run.
func readAddress(path string) (string, error) {
	text, err := disk.ReadHeld(path)
	if err != nil {
		return "", err
	}
	if !oneTimeAddress.Match(text) {
		return "", fmt.Errorf("read %s: want the address of a dashboard on 127.0.0.1", path)
	}
	return string(text), nil
}

// withdrawingListener withdraws the dashboard's address before it gives up the port.
type withdrawingListener struct {
	net.Listener
	server *server
}

func (l withdrawingListener) Close() error {
	l.server.withdrawAddress()
	return l.Listener.Close()
}

// failurePage has its style within, because nothing serves a second request.
var failurePage = template.Must(template.New("").Parse(`<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
<meta name="color-scheme" content="light dark"><link rel="icon" href="data:,"><title>The dashboard cannot be opened · statnet</title><style>{{.Style}}</style></head>
<body><main><div><h1>The dashboard cannot be opened</h1><p class="lead">Problem: {{.What}}.</p></div>
<section class="card">{{with .Detail}}<pre>{{.}}</pre>{{end}}{{with .Cause}}<p><b>Cause:</b> {{.}}.</p>{{end}}<p><b>Next:</b> {{.Next}}</p></section></main></body></html>
`))

// writeFailure answers with a page that says what a terminal would show of err.
func writeFailure(w http.ResponseWriter, err error) {
	known, ok := errors.AsType[*cli.Error](err)
	if !ok {
		known = &cli.Error{What: err.Error(), Next: "click the icon again, and show this page to the operator if it returns"}
	}
	var page bytes.Buffer
	if err := failurePage.Execute(&page, map[string]any{"Style": report.Page{}.Style(), "What": known.What, "Cause": known.Cause, "Next": known.Next, "Detail": known.Detail}); err != nil {
		page.WriteString(template.HTMLEscapeString(known.Error()))
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Length", strconv.Itoa(page.Len()))
	_, _ = page.WriteTo(w)
}

// A dashboard's address grants access, so it cannot be the browser's argument, which every user can read. Nor can it be
// in a redirecting file: a browser that is a snap reads none in /run, /tmp or a hidden folder. The browser therefore gets
// the address of a port that answers only its own user, and only once:
//
//	xdg-open http://127.0.0.1:PORT/ ─▶ the dashboard's one-time address, or a page that says why not

// browserWait limits the wait for a browser that is starting.
const browserWait = 2 * time.Minute

// handover passes one response to the browser of a user.
type handover struct {
	uid  int
	open func(address string) error // starts the browser, and may return only when that ends
}

func runXDGOpen(address string) error { return exec.Command("xdg-open", address).Run() }

// show opens the browser, and returns when page has answered it.
func (h handover) show(ctx context.Context, page http.HandlerFunc) error {
	lis, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return fmt.Errorf("listen for the browser: %w", err)
	}
	own := lis.Addr().String()
	answered := make(chan struct{})
	markAnswered := sync.OnceFunc(func() { close(answered) })
	srv := &http.Server{ReadHeaderTimeout: 10 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		if r.Host != own || !isConnectionOf(h.uid, r.RemoteAddr, own) {
			http.Error(w, "This address is for the user who has clicked the statnet icon. Click the icon yourself.", http.StatusForbidden)
			return
		}
		page(w, r)
		_ = http.NewResponseController(w).Flush() // before the server closes
		markAnswered()
	})}
	var serving sync.WaitGroup
	defer serving.Wait()
	defer srv.Close()
	serving.Go(func() { _ = srv.Serve(lis) })
	failed := make(chan error, 1)
	go func() {
		if err := h.open("http://" + own + "/"); err != nil {
			failed <- err
		}
	}()
	select {
	case <-answered:
		return nil
	case err := <-failed:
		return fmt.Errorf("%w: %w", errNoBrowser, err)
	case <-time.After(browserWait):
		return fmt.Errorf("%w within %v", errNoBrowser, browserWait)
	case <-ctx.Done():
		return ctx.Err()
	}
}

var errNoBrowser = errors.New("xdg-open has opened no browser")

// isConnectionOf reports whether the client's end of an established IPv4 connection on this computer belongs to a user.
func isConnectionOf(uid int, client, server string) bool {
	table, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		return false
	}
	const established = "01" // the kernel lists a closed socket as root's
	from, to := procAddress(client), procAddress(server)
	for line := range strings.Lines(string(table)) {
		fields := strings.Fields(line) // sl local_address rem_address st queues timer retransmits uid
		if len(fields) > 7 && fields[1] == from && fields[2] == to && fields[3] == established {
			return fields[7] == strconv.Itoa(uid)
		}
	}
	return false
}

// procAddress returns an IPv4 address with its port as /proc/net/tcp writes it, and "" for anything else.
func procAddress(address string) string {
	a, err := netip.ParseAddrPort(address)
	if err != nil || !a.Addr().Is4() {
		return ""
	}
	return fmt.Sprintf("%08X:%04X", binary.NativeEndian.Uint32(a.Addr().AsSlice()), a.Port())
}
