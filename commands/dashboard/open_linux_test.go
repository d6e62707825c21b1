package dashboard

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/disk"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/wardtest"
)

// visit is what a browser has got for the argument with which it was started.
type visit struct {
	argument, location, page string
	code                     int
}

// recordingBrowser returns a handover whose browser follows no redirection.
func recordingBrowser(t *testing.T) (handover, chan visit) {
	t.Helper()
	visits := make(chan visit, 2)
	return handover{os.Geteuid(), func(address string) error {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address, nil)
		if err != nil {
			return err
		}
		response, err := http.DefaultTransport.RoundTrip(r)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		page, err := io.ReadAll(response.Body)
		visits <- visit{address, response.Header.Get("Location"), string(page), response.StatusCode}
		if response.StatusCode == http.StatusForbidden {
			return errors.New("refused")
		}
		return err
	}}, visits
}

// launcherOf returns the launcher of a user who has no node unless args name one, and the visits of her browser.
func launcherOf(t *testing.T, args ...string) (*launcher, chan visit) {
	t.Helper()
	flags := pflag.NewFlagSet("statnet", pflag.ContinueOnError)
	flags.String(cli.FlagConfig, "", "")
	must.OK(t, flags.Parse(args))
	home := t.TempDir()
	t.Chdir(home)
	t.Setenv("XDG_CONFIG_HOME", home)
	t.Setenv("STATNET_CONFIG", "")
	browser, visits := recordingBrowser(t)
	return &launcher{flags: flags, browser: browser, user: "ada", deskFile: filepath.Join(home, "address"), lockFile: filepath.Join(home, "lock")}, visits
}

func offlineNodeFile(t *testing.T, id string) string {
	t.Helper()
	return wardtest.File(wardtest.Write(t, provision.Spec{Gateways: 1, Servers: 1, Verifiers: 1, Patients: 3,
		Addresses: &provision.Addresses{Verifiers: []string{"127.0.0.1:1"}, Servers: []string{"127.0.0.1:2"}, Raft: []string{"127.0.0.1:3"}}}), id)
}

const deskAddress = "http://127.0.0.1:9/enter/DESK"

func holdAddress(t *testing.T, path, address string) (release func()) {
	t.Helper()
	release, err := disk.WriteHeld(path, []byte(address), -1)
	must.OK(t, err)
	t.Cleanup(release)
	return release
}

func wantText(t *testing.T, page, want string) {
	t.Helper()
	if !strings.Contains(page, want) {
		_, body, _ := strings.Cut(page, "<body")
		t.Errorf("the page lacks %q:\n%s", want, body)
	}
}

func TestAddressFileIsRenewedAfterEachUse(t *testing.T) {
	s, told := pagesOf(t, "dr-a")
	file := ownAddressFile(s.workspace.node.Config)
	must.OK(t, s.publishAddress(file))
	site := "http://" + s.host
	enter := func() int {
		address, err := readAddress(file.path)
		must.OK(t, err)
		code, _ := (&browser{T: t, site: site}).get(strings.TrimPrefix(address, site))
		return code
	}
	must.Equal(t, enter(), http.StatusSeeOther)
	must.Equal(t, enter(), http.StatusSeeOther)
	must.Equal(t, len(told), 0)

	path := file.path
	file.path = filepath.Join(path, "cannot be written")
	used, err := readAddress(path)
	must.OK(t, err)
	(&browser{T: t, site: site}).get(strings.TrimPrefix(used, site))
	file.path = path
	must.Equal(t, enter(), http.StatusForbidden)
	must.Equal(t, enter(), http.StatusSeeOther)

	lis, err := net.Listen("tcp4", "127.0.0.1:0")
	must.OK(t, err)
	must.OK(t, withdrawingListener{lis, s}.Close())
	_, err = readAddress(path)
	must.Is(t, err, fs.ErrNotExist)
}

func TestIconStartsADoctorsDashboardAndThenFindsIt(t *testing.T) {
	file := offlineNodeFile(t, "dr-a")
	l, visits := launcherOf(t, "--config", file)
	n, err := config.ReadNode(file)
	must.OK(t, err)
	must.OK(t, os.MkdirAll(n.DataDir, 0o700))
	holdAddress(t, ownAddressFile(n).path, deskAddress)() // of a dashboard that was killed
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error)
	go func() { ended <- l.run(ctx) }()
	first := <-visits
	must.Equal(t, first.location == deskAddress, false)
	must.Lacks(t, first.argument, "enter")
	entrance, err := url.Parse(first.location)
	must.OK(t, err)
	hers := &browser{T: t, site: "http://" + entrance.Host}
	code, _ := hers.get(entrance.Path)
	must.Equal(t, code, http.StatusSeeOther)
	_, page := (&browser{T: t, site: hers.site}).get(entrance.Path)
	wantText(t, page, "click the statnet icon")

	must.OK(t, l.run(ctx))
	code, _ = hers.get(strings.TrimPrefix((<-visits).location, hers.site))
	must.Equal(t, code, http.StatusSeeOther)
	stop()
	must.OK(t, <-ended)
}

func TestIconSaysWhyItOpensNothing(t *testing.T) {
	for _, tt := range []struct {
		name    string
		args    []string
		prepare func(*launcher)
		want    string
	}{
		{"a stranger", nil, func(*launcher) {}, "sudo statnet up --desk ada"},
		{"no desk", nil, func(l *launcher) { l.isStaff = true }, "desk is not running"},
		{"a desk that has died", nil, func(l *launcher) { l.isStaff = true; holdAddress(t, l.deskFile, deskAddress)() }, "desk is not running"},
		{"a foreign address", nil, func(l *launcher) { l.isStaff = true; holdAddress(t, l.deskFile, "http://ward.example/enter/A") }, "want the address of a dashboard"},
		{"markup in an error", []string{"--config", "<b>.yaml"}, func(*launcher) {}, "read &lt;b&gt;.yaml"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l, visits := launcherOf(t, tt.args...)
			tt.prepare(l)
			must.Equal(t, l.run(t.Context()) != nil, true)
			got := <-visits
			must.Equal(t, got.location, "")
			wantText(t, got.page, tt.want)
		})
	}
}

func TestStaffGetTheDeskRatherThanAWardOfTheirOwn(t *testing.T) {
	own := filepath.Dir(offlineNodeFile(t, "op-1"))
	l, visits := launcherOf(t)
	t.Chdir(own)
	l.isStaff = true
	holdAddress(t, l.deskFile, deskAddress)
	must.OK(t, os.MkdirAll("data", 0o700))
	holdAddress(t, "data/dashboard.address", "http://127.0.0.1:9/enter/OWN")
	must.OK(t, l.run(t.Context()))
	must.Equal(t, (<-visits).location, deskAddress)
}

func TestDoubleClickOpensOneTab(t *testing.T) {
	l, visits := launcherOf(t)
	holdAddress(t, l.deskFile, deskAddress)
	end, isSecond := l.beginClick()
	must.Equal(t, isSecond, false)
	must.OK(t, l.run(t.Context()))
	must.Equal(t, len(visits), 0)
	end()
	must.OK(t, l.run(t.Context()))
	must.Equal(t, (<-visits).location, deskAddress)
}

func TestHandoverRefusesAnotherUser(t *testing.T) {
	h, visits := recordingBrowser(t)
	h.uid++
	err := h.show(t.Context(), func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Location", deskAddress) })
	must.Is(t, err, errNoBrowser)
	got := <-visits
	must.Equal(t, got.code, http.StatusForbidden)
	must.Equal(t, got.location, "")
}

func TestAnotherOriginIsToldWhy(t *testing.T) {
	_, b := entered(t, "op-1")
	r := b.request(http.MethodPost, "/ward", nil)
	r.Header.Set("Sec-Fetch-Site", "cross-site")
	code, page := b.send(r)
	must.Equal(t, code, http.StatusForbidden)
	wantText(t, page, "<h1>This request came from another site</h1>")
	must.Lacks(t, page, "op-1")
}

func TestDeskRestartsOnlyIfNoVerifierIsResolved(t *testing.T) {
	unknown := errors.New("no such host")
	lookUp := func(_ context.Context, name string) ([]string, error) {
		if name == "known.lan" {
			return []string{"192.0.2.1"}, nil
		}
		return nil, unknown
	}
	verifiers := []config.Verifier{{Address: "gone.lan:7101"}, {Address: "known.lan:7101"}}
	must.OK(t, resolveAny(t.Context(), verifiers, config.WardMove{}, lookUp))
	must.Is(t, resolveAny(t.Context(), verifiers[:1], config.WardMove{}, lookUp), unknown)
}
