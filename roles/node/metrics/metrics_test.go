package metrics

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

// serve runs Serve on a free loopback port until the test ends.
func serve(t *testing.T, collect func() []Sample) (url string) {
	t.Helper()
	lis, err := Listen("127.0.0.1:0")
	must.OK(t, err)
	testkit.Run(t, func(ctx context.Context) error {
		return Serve(ctx, lis, "server/s1", collect, slog.New(slog.DiscardHandler))
	})
	return "http://" + lis.Addr().String()
}

func get(t *testing.T, url, host string) (int, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	must.OK(t, err)
	req.Host = host
	res, err := http.DefaultTransport.RoundTrip(req)
	must.OK(t, err)
	defer res.Body.Close()
	if got := res.Header.Get("Cache-Control"); res.StatusCode == http.StatusOK && got != "no-store" {
		t.Errorf("Cache-Control = %q, want no-store", got)
	}
	b, err := io.ReadAll(res.Body)
	must.OK(t, err)
	return res.StatusCode, string(b)
}

func TestFiguresAreShown(t *testing.T) {
	links := map[string]bool{"gw-1": true, "gw-2": false}
	url := serve(t, func() []Sample {
		out := []Sample{
			{Name: "ledger_size", Help: "leaves", Value: 1842},
			{Name: "verdict_conflicts_total", Help: "disputes", Counter: true, Value: 2},
		}
		for id, up := range links {
			out = append(out, Sample{Name: "link_up", Help: "attached", Value: Bool(up), Label: "gateway", Of: id})
		}
		return out
	})
	code, body := get(t, url+"/metrics", "")
	if code != http.StatusOK {
		t.Fatalf("GET /metrics = %d: %s", code, body)
	}
	for _, want := range []string{
		"# TYPE statnet_ledger_size gauge", `statnet_ledger_size{node="server/s1"} 1842`, "# TYPE statnet_verdict_conflicts_total counter",
		`statnet_verdict_conflicts_total{node="server/s1"} 2`, `statnet_link_up{gateway="gw-1",node="server/s1"} 1`, `statnet_link_up{gateway="gw-2",node="server/s1"} 0`,
		`statnet_build_info{node="server/s1",version=`, "go_goroutines", "process_open_fds",
	} {
		if !strings.Contains(body, want) {
			t.Errorf("no %q in\n%s", want, body)
		}
	}
	if code, _ := get(t, url+"/debug/pprof/", ""); code != http.StatusNotFound {
		t.Errorf("another path: %d, want 404", code)
	}
}

// TestAForeignPageIsRefused checks that a request with a foreign Host header is refused, even if
// that name resolves to this machine.
func TestAForeignPageIsRefused(t *testing.T) {
	url := serve(t, func() []Sample { return nil })
	for host, want := range map[string]int{
		"": 200, "localhost:7300": 200, "[::1]:7300": 200, "127.0.0.1": 200,
		"evil.example": 403, "evil.example:7300": 403, "10.0.0.1:7300": 403, "localhost.evil.example": 403,
	} {
		if got, _ := get(t, url+"/metrics", host); got != want {
			t.Errorf("Host %q: %d, want %d", host, got, want)
		}
	}
}

func TestListenRefusesWhatOthersReach(t *testing.T) {
	taken, err := Listen("127.0.0.1:0")
	must.OK(t, err)
	defer taken.Close()
	for address, want := range map[string]string{
		"0.0.0.0:0": "is not a loopback address", ":0": "is not a loopback address", "nowhere": "missing port", taken.Addr().String(): "in use",
	} {
		if lis, err := Listen(address); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Listen(%q) = %v, %v, want %q", address, lis, err, want)
		}
	}
}

// TestServeReportsAListenerThatFails also checks that a deliberate stop is not reported.
func TestServeReportsAListenerThatFails(t *testing.T) {
	lis, err := Listen("127.0.0.1:0")
	must.OK(t, err)
	must.OK(t, lis.Close())
	if err := Serve(t.Context(), lis, "server/s1", func() []Sample { return nil }, slog.New(slog.DiscardHandler)); !errors.Is(err, net.ErrClosed) {
		t.Errorf("Serve of a closed listener = %v, want %v", err, net.ErrClosed)
	}
}

// TestAFigureThatCannotBeShown checks that a metric that cannot be rendered fails the scrape
// instead of being omitted.
func TestAFigureThatCannotBeShown(t *testing.T) {
	url := serve(t, func() []Sample { return []Sample{{Name: "link_up", Label: "gateway", Of: "\xff"}} })
	if code, body := get(t, url+"/metrics", ""); code != http.StatusInternalServerError {
		t.Errorf("GET /metrics = %d: %s, want 500", code, body)
	}
}
