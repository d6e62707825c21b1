package nodeconfig

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
)

func ward(t *testing.T) *provision.Written {
	t.Helper()
	w, err := provision.Write(filepath.Join(t.TempDir(), "ward"), provision.Spec{Gateways: 1, Patients: 1, Verifiers: 1, Servers: 1})
	must.OK(t, err)
	return w
}

func TestLoadReadsAllThatANodeNeeds(t *testing.T) {
	w := ward(t)
	s, err := Load(flags(t, "--config", w.Of(config.RoleGateway)[0].File, "--log-level", "debug"), config.RoleGateway)
	must.OK(t, err)
	if s.Node.Path() != "gateway/gw-1" || s.Cluster.Digest != w.Cluster.Digest || string(s.Genesis) != string(w.Genesis) || s.Node.Log.Level != "debug" {
		t.Errorf("Load = %s, cluster %x, genesis %d bytes, level %s", s.Node.Path(), s.Cluster.Digest[:4], len(s.Genesis), s.Node.Log.Level)
	}
	if !filepath.IsAbs(s.Node.DataDir) {
		t.Errorf("data_dir %s is not absolute", s.Node.DataDir)
	}
}

func TestLoadExplainsWhatIsWrong(t *testing.T) {
	t.Setenv("STATNET_CONFIG", "")
	own := []string{"--config", "node.yaml"}
	for _, tt := range []struct {
		name  string
		spoil func() error // in the gateway's folder
		args  []string
		want  string
	}{
		{"no file", nil, []string{"--config", "absent.yaml"}, "no such file"},
		{"no config at all", func() error { return os.Remove("node.yaml") }, nil, "--config: required"},
		{"another role", nil, []string{"--config", "../s1/node.yaml"}, "role is server, must be gateway"},
		{"key that others can read", func() error { return os.Chmod("record.key", 0o640) }, own, "chmod 0600"},
		{"no cluster file", func() error { return os.Remove("cluster.yaml") }, own, "cluster.yaml: no such file"},
		{"no genesis", func() error { return os.Remove("genesis.cbor") }, own, "genesis.cbor: no such file"},
		{"endless genesis", func() error { return os.Truncate("genesis.cbor", maxGenesis+1) }, own, "more than 65536"},
		{"a directory", nil, []string{"--config", "."}, "is a directory, must be a file"},
		{"endless node.yaml", func() error { return os.Truncate("node.yaml", config.MaxClusterBytes+1) }, own, "bytes, more than "},
		{"proofs that the cluster has not", func() error { add(t, "node.yaml", "proofs: {manifest: proofs/manifest.json}\n"); return nil }, own, "has no proofs"},
		{"unknown output", nil, append(own, "--output", "xml"), "--output xml"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Chdir(filepath.Join(ward(t).Dir, "gw-1"))
			if tt.spoil != nil {
				must.OK(t, tt.spoil())
			}
			_, err := Load(flags(t, tt.args...), config.RoleGateway)
			var e *cli.Error
			if !errors.As(err, &e) || e.Code != cli.Usage {
				t.Fatalf("error = %v, want one with exit code 2", err)
			}
			if text := e.Error() + e.Detail; !strings.Contains(text, tt.want) {
				t.Errorf("error = %q, want %q", text, tt.want)
			}
			if e.Next == "" {
				t.Error("no next command")
			}
		})
	}
}

func add(t *testing.T, file, line string) {
	t.Helper()
	text := testkit.Read(t, file)
	testkit.Write(t, file, append(text, line...))
}

// TestTheConfigurationIsFound checks that a flag overrides the environment, which overrides the
// file in the working directory. A typed path is relative to the working directory, and a path in a
// file to that file.
func TestTheConfigurationIsFound(t *testing.T) {
	w := ward(t)
	t.Chdir(filepath.Join(w.Dir, "gw-1"))
	here, err := os.Getwd()
	must.OK(t, err)
	home := t.TempDir()
	t.Setenv("XDG_CONFIG_HOME", home)
	must.OK(t, os.Rename(filepath.Join(w.Dir, "op-1"), filepath.Join(home, "statnet")))
	for _, tt := range []struct {
		env  string
		args []string
		path string
		data string
	}{
		{"", nil, "gateway/gw-1", here + "/data"},
		{w.Dir + "/s1/node.yaml", nil, "server/s1", w.Dir + "/s1/data"},
		{w.Dir + "/s1/node.yaml", []string{"--config", "../dr-a/node.yaml"}, "querier/dr-a", w.Dir + "/dr-a/data"},
		{"", []string{"--config", "../dr-a/node.yaml", "--data-dir", "other"}, "querier/dr-a", here + "/other"},
		{"", []string{"elsewhere"}, "operator/op-1", home + "/statnet/data"}, // the user's place
	} {
		if slices.Equal(tt.args, []string{"elsewhere"}) {
			t.Chdir(t.TempDir())
			tt.args = nil
		}
		t.Setenv("STATNET_CONFIG", tt.env)
		s, err := Load(flags(t, tt.args...))
		if err != nil {
			t.Errorf("STATNET_CONFIG=%s %v: %v", tt.env, tt.args, err)
			continue
		}
		data, err := filepath.Abs(s.Node.DataDir)
		if s.Node.Path() != tt.path || data != tt.data || err != nil {
			t.Errorf("STATNET_CONFIG=%s %v: %s with data in %s, want %s in %s", tt.env, tt.args, s.Node.Path(), s.Node.DataDir, tt.path, tt.data)
		}
	}
}

// TestNoNodeMustBeInClusterYAML checks that a node need not be in cluster.yaml, because it may have
// joined later through the ledger.
func TestNoNodeMustBeInClusterYAML(t *testing.T) {
	w := ward(t)
	for _, id := range []string{"s1", "gw-1", "dr-a"} {
		file := filepath.Join(w.Dir, id, "node.yaml")
		text := testkit.Read(t, file)
		testkit.Write(t, file, []byte(strings.Replace(string(text), "id: "+id, "id: newcomer", 1)))
		if _, err := Load(flags(t, "--config", file)); err != nil {
			t.Errorf("%s under another name: %v", id, err)
		}
	}
}

// TestLoadAgain reads the files as they are then, under the same flags.
func TestLoadAgain(t *testing.T) {
	file := ward(t).Of(config.RoleGateway)[0].File
	s, err := Load(flags(t, "--config", file, "--log-level", "warn"), config.RoleGateway)
	must.OK(t, err)
	if s.Level.Level() != slog.LevelWarn || s.Log().Enabled(t.Context(), slog.LevelInfo) {
		t.Errorf("log level %v, want warn", s.Level.Level())
	}
	add(t, file, "metrics: 127.0.0.1:9000\n")
	again, err := s.Again()
	if err != nil || again.Node.Metrics != "127.0.0.1:9000" || again.Node.Log.Level != "warn" || s.Node.Metrics != "" {
		t.Errorf("again: %+v, %v", again, err)
	}
	add(t, file, "colour: red\n")
	if _, err := s.Again(); cli.CodeOf(err) != cli.Usage {
		t.Errorf("a wrong file: %v, want exit code 2", err)
	}
}

// TestExplain checks that the error lists and counts every problem in a file, and gives the next
// command.
func TestExplain(t *testing.T) {
	known := &cli.Error{Code: cli.Unavailable, What: "explained"}
	problem := config.Problem{File: "node.yaml", Line: 3, Key: "id", Message: "is missing"}
	for _, tt := range []struct {
		err  error
		code cli.Code
		says string
	}{
		{known, cli.Unavailable, "error: explained\n"},
		{config.Problems{problem}, cli.Usage, "error: read it: 1 problem\n"},
		{config.Problems{problem, problem}, cli.Usage, "error: read it: 2 problems\ncause: the configuration is invalid\nnext:  statnet config validate ward/node.yaml"},
		{os.ErrNotExist, cli.Usage, "cause: file does not exist\nnext:  ls ward"},
		{errors.New("torn"), cli.Usage, "cause: torn\nnext:  statnet config validate ward/node.yaml"},
	} {
		var said strings.Builder
		if code := cli.Report(&said, Explain("read it", "ward/node.yaml", tt.err)); code != tt.code || !strings.Contains(said.String(), tt.says) {
			t.Errorf("%v: exit code %d, said %q; want %d, %q", tt.err, code, said.String(), tt.code, tt.says)
		}
	}
}
