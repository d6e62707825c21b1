package node

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node/clock"
	"statnet/roles/node/metrics"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
)

// Given holds a process's input files, read as its command reads them.
type Given struct {
	Node    *config.Node
	Cluster *config.Cluster
	Genesis []byte
}

// Open opens it until the test ends. log may be nil.
func (g Given) Open(t *testing.T, log *testkit.Log) (*Node, error) {
	n, err := Open(g.Node, g.Cluster, g.Genesis, cmp.Or(log, new(testkit.Log)).Logger())
	if err == nil {
		t.Cleanup(func() { _ = n.Close() })
	}
	return n, err
}

// Enrolled is OpenEnrolled of it, without a log.
func (g Given) Enrolled(ctx context.Context, limit time.Duration) (*Node, error) {
	return OpenEnrolled(ctx, g.Node, g.Cluster, g.Genesis, slog.New(slog.DiscardHandler), limit)
}

// WriteWard writes a cluster; unless spec says more, of one node of each kind.
func WriteWard(t *testing.T, spec provision.Spec) *provision.Written {
	t.Helper()
	spec.Gateways = max(spec.Gateways, 1)
	spec.Patients, spec.Servers, spec.Verifiers = spec.Gateways, 1, max(spec.Verifiers, 1)
	w, err := provision.Write(filepath.Join(t.TempDir(), "ward"), spec)
	must.OK(t, err)
	return w
}

// ReadWard reads the files of one of its nodes.
func ReadWard(t *testing.T, w *provision.Written, id string) Given {
	t.Helper()
	cfg, err := config.ReadNode(filepath.Join(w.Dir, id, "node.yaml"))
	must.OK(t, err)
	cluster, err := config.ReadCluster(cfg.Cluster)
	must.OK(t, err)
	return Given{cfg, cluster, w.Genesis}
}

func flags(file string) *pflag.FlagSet {
	f := pflag.NewFlagSet("statnet", pflag.ContinueOnError)
	f.String(cli.FlagConfig, file, "")
	f.String(cli.FlagDataDir, "", "")
	f.String(cli.FlagLogLevel, "", "")
	f.Bool(cli.FlagQuiet, false, "")
	f.String(cli.FlagOutput, "", "")
	return f
}

// Authority is that of a written cluster, as of a moment.
func Authority(t *testing.T, w *provision.Written, at time.Time) *pki.CA {
	t.Helper()
	ca, err := pki.LoadCA(w.Cluster.Name, filepath.Join(w.Dir, "ca", "root.pem"), filepath.Join(w.Dir, "ca", "root.key"), at)
	must.OK(t, err)
	return ca
}

func figuresAt(address string) (string, error) {
	r, err := http.Get("http://" + address + "/metrics")
	if err != nil {
		return "", err
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	return string(text), err
}

// A running node, its files changed under it, and the signal.
func TestReload(t *testing.T) {
	w := WriteWard(t, provision.Spec{})
	dir := filepath.Join(w.Dir, "gw-1")
	file := filepath.Join(dir, "node.yaml")
	original := testkit.Read(t, file)
	put := func(name string, data []byte) { testkit.Write(t, filepath.Join(dir, name), data) }
	first, second := testkit.Address(t), testkit.Address(t)
	put("node.yaml", append(bytes.Clone(original), "metrics: "+first+"\n"...))
	n, setup, err := FromFlags(t.Context(), flags(file), config.RoleGateway)
	must.OK(t, err)
	log := &testkit.Log{}
	n.Log = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: setup.Level}))
	must.OK(t, n.Maintain(func() []metrics.Sample { return []metrics.Sample{{Name: "mine", Value: 7}} }))
	defer n.Close()
	hangup := func() {
		must.OK(t, syscall.Kill(os.Getpid(), syscall.SIGHUP))
	}
	if text, err := figuresAt(first); err != nil || !strings.Contains(text, `statnet_mine{node="gateway/gw-1"} 7`) || !strings.Contains(text, `statnet_config_ok{node="gateway/gw-1"} 1`) || !strings.Contains(text, "statnet_certificate_expires_seconds") {
		t.Errorf("figures: %v\n%s", err, text)
	}

	// Everything that can be wrong leaves everything as it was.
	chain := testkit.Read(t, dir, "node.pem")
	good := string(original) + "metrics: " + second + "\n"
	good = strings.Replace(good, "level: info", "level: debug", 1)
	taken := testkit.Listen(t)
	server := testkit.Read(t, w.Dir, "s1", "node.pem")
	clusterText := testkit.Read(t, dir, "cluster.yaml")
	for i, tt := range []struct {
		name, file, want string
		chain, cluster   []byte
	}{
		{"a misspelt key", good + "flush_intervall: 1m\n", "unknown key; did you mean flush_interval?", chain, clusterText},
		{"no YAML", "\t", "cause", chain, clusterText},
		{"another node's file", strings.Replace(good, "id: gw-1", "id: gw-2", 1), "gw-2", chain, clusterText},
		{"an address in use", strings.Replace(good, second, taken.Addr().String(), 1), "in use", chain, clusterText},
		{"another node's certificate", good, "for another key", server, clusterText},
		{"a certificate that is none", good, "no certificate found", []byte("\n"), clusterText},
		{"another cluster.yaml", good, "is another file than at the start", chain, append(bytes.Clone(clusterText), "# a word\n"...)},
	} {
		put("node.yaml", []byte(tt.file))
		put("node.pem", tt.chain)
		put("cluster.yaml", tt.cluster)
		hangup()
		testkit.Eventually(t, "configuration not reloaded", func() bool { return log.Count("configuration not reloaded") >= i+1 })
		all := strings.Split(strings.TrimSpace(log.String()), "\n")
		if last := all[len(all)-1]; tt.want != "cause" && !strings.Contains(last, tt.want) {
			t.Errorf("%s: %s, want %q", tt.name, last, tt.want)
		}
		if text, err := figuresAt(first); err != nil || !strings.Contains(text, `statnet_config_ok{node="gateway/gw-1"} 0`) {
			t.Errorf("%s: the old address: %v, want config_ok 0", tt.name, err)
		}
		if setup.Level.Level() != slog.LevelInfo {
			t.Errorf("%s: log level %v, want info", tt.name, setup.Level.Level())
		}
	}

	// A good file: log level, metrics and certificate at once, the rest later.
	fresh, err := Authority(t, w, time.Now().Add(time.Minute)).Issue(n.Credentials.Identity, n.Credentials.Key().Public(), 400*24*time.Hour)
	must.OK(t, err)
	put("node.yaml", []byte(strings.Replace(good, "flush_interval: 1m", "flush_interval: 2m", 1)))
	put("node.pem", fresh)
	put("cluster.yaml", clusterText)
	before := n.Credentials.Expires()
	hangup()
	testkit.Eventually(t, "after a restart", func() bool { return log.Count("after a restart") >= 1 })
	for _, want := range []string{"log.level: info -> debug", "metrics: " + first + " -> " + second, "flush_interval: 1m -> 2m"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("the log lacks %q:\n%s", want, log)
		}
	}
	if setup.Level.Level() != slog.LevelDebug {
		t.Errorf("log level %v, want debug", setup.Level.Level())
	}
	if text, err := figuresAt(second); err != nil || !strings.Contains(text, `statnet_config_ok{node="gateway/gw-1"} 1`) || !strings.Contains(text, `statnet_mine{node="gateway/gw-1"} 7`) {
		t.Errorf("the new address: %v\n%s", err, text)
	}
	if _, err := figuresAt(first); err == nil {
		t.Error("the old address still answers")
	}
	if !n.Credentials.Expires().After(before) {
		t.Error("the new certificate is not in force")
	}
	// And back to no metrics at all.
	put("node.yaml", original)
	hangup()
	testkit.Eventually(t, "configuration reloaded", func() bool { return log.Count("configuration reloaded") >= 2 })
	if _, err := figuresAt(second); err == nil {
		t.Error("metrics are served, node.yaml has none")
	}
}

// Renewal, step by step, with an issuer that is away first.
func TestRenewal(t *testing.T) {
	w := WriteWard(t, provision.Spec{Issuer: true})
	f := ReadWard(t, w, "gw-1")
	log := &testkit.Log{}
	n, err := f.Open(t, log)
	must.OK(t, err)
	r := n.newRenewal()
	asked := 0
	var answer func(request []byte) ([]byte, error)
	r.ask = func(_ context.Context, to config.Renew, request []byte) ([]byte, error) {
		asked++
		if to != f.Node.Renew {
			t.Errorf("asked of %+v, want %+v", to, f.Node.Renew)
		}
		return answer(request)
	}
	due := n.Credentials.RenewAt()
	if got := r.step(t.Context(), due.Add(-time.Second)); got != time.Second || asked != 0 {
		t.Errorf("a second before: wait %v, asked %d times, want 1s, 0", got, asked)
	}
	if got := r.step(t.Context(), due.Add(-24*time.Hour)); got != renewPoll {
		t.Errorf("a day before: wait %v, want %v: the clock may be set meanwhile", got, renewPoll)
	}
	answer = func([]byte) ([]byte, error) { return nil, errors.New("no route") }
	for i, want := range []time.Duration{time.Minute, 2 * time.Minute, 4 * time.Minute, 8 * time.Minute, renewPoll, renewPoll} {
		if got := r.step(t.Context(), due); got != want {
			t.Errorf("failure %d: wait %v, want %v", i, got, want)
		}
	}
	r.step(t.Context(), n.Credentials.Expires().Add(-time.Hour))
	if !strings.Contains(log.String(), "level=ERROR msg=\"certificate not renewed\"") || !strings.Contains(log.String(), "level=WARN") {
		t.Errorf("the log says:\n%s", log)
	}
	before := n.Credentials.Expires()
	ca := Authority(t, w, time.Now().Add(time.Minute))
	answer = func(request []byte) ([]byte, error) {
		pub, err := pki.CheckRequest(request, n.Credentials.Identity)
		if err != nil {
			return nil, err
		}
		return ca.Issue(n.Credentials.Identity, pub, pki.Validity(pki.RoleGateway))
	}
	// The issuer returns a bad response.
	good := answer
	for name, bad := range map[string]func([]byte) ([]byte, error){
		"another name": func([]byte) ([]byte, error) {
			return ca.Issue(pki.Identity{Cluster: w.Cluster.Name, Role: "gateway", ID: "gw-2"}, n.Credentials.Key().Public(), time.Hour)
		},
		"another key": func([]byte) ([]byte, error) {
			key, _ := pki.NewTLSKey()
			return ca.Issue(n.Credentials.Identity, key.Public(), time.Hour)
		},
		"nothing": func([]byte) ([]byte, error) { return nil, nil },
	} {
		answer = bad
		if r.step(t.Context(), due); !n.Credentials.Expires().Equal(before) {
			t.Errorf("a certificate over %s is in force", name)
		}
	}
	answer = good
	if got := r.step(t.Context(), due); got != renewRetry || !n.Credentials.Expires().After(before) {
		t.Errorf("renewed: wait %v, ends %v, before %v", got, n.Credentials.Expires(), before)
	}
	// The next start uses it; the file of the deployer is as it was.
	again, err := f.Open(t, nil)
	must.OK(t, err)
	if !again.Credentials.Expires().Equal(n.Credentials.Expires()) {
		t.Errorf("after a restart it ends %v, want %v", again.Credentials.Expires(), n.Credentials.Expires())
	}
	// No issuer is configured.
	asked = 0
	r.target.Store(&config.Renew{})
	if got := r.step(t.Context(), n.Credentials.Expires()); got != renewPoll || asked != 0 || !strings.Contains(log.String(), "no issuer is configured") {
		t.Errorf("without renew: wait %v, asked %d times:\n%s", got, asked, log)
	}
}

// TestStartInThePast checks that a node whose clock reads 1970 reports the problem, and starts if
// it has a last good time.
func TestStartInThePast(t *testing.T) {
	w := WriteWard(t, provision.Spec{Now: time.Now().Add(48 * time.Hour)})
	f := ReadWard(t, w, "gw-1")
	if _, err := f.Open(t, nil); !errors.Is(err, pki.ErrNotYetValid) || !strings.Contains(err.Error(), "timedatectl") {
		t.Errorf("two days before its certificate: %v", err)
	}
	must.OK(t, os.MkdirAll(f.Node.DataDir, 0o700))
	good := fmt.Appendf(nil, "%d\n", time.Now().Add(49*time.Hour).UnixMilli())
	testkit.Write(t, filepath.Join(f.Node.DataDir, clock.File), good)
	if _, err := f.Open(t, nil); err != nil {
		t.Error(err)
	}
}

// TestStart checks that the node named by --config is opened for the command's role.
func TestStart(t *testing.T) {
	w := WriteWard(t, provision.Spec{})
	file := filepath.Join(w.Dir, "v1", "node.yaml")
	n, setup, err := Start(t.Context(), flags(file), config.RoleVerifier)
	must.OK(t, err)
	defer n.Close()
	if n.Config != setup.Node || n.Config.Path() != "verifier/v1" || n.setup != setup {
		t.Errorf("started %s", n.Config.Path())
	}
	if _, _, err := Start(t.Context(), flags(file), config.RoleServer); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "role is verifier, must be server") {
		t.Errorf("as a server: %v", err)
	}
	testkit.Write(t, filepath.Join(w.Dir, "v1", "record.key"), "")
	if _, _, err := Start(t.Context(), flags(file), config.RoleVerifier); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "start verifier/v1") {
		t.Errorf("without a key: %v", err)
	}
}
