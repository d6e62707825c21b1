package dashboard

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"time"
)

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
