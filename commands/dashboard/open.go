package dashboard

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/node"
	"statnet/roles/node/nodeconfig"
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
