package config

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

// keyed writes a gateway's key files with a mode and returns its resolved node.
func keyed(t *testing.T, mode os.FileMode) *Node {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"node.key", "record.key"} {
		testkit.Write(t, filepath.Join(dir, name), "secret")
	}
	must.OK(t, os.Chmod(filepath.Join(dir, "record.key"), mode))
	n := Node{Version: 1, Role: RoleGateway, ID: "gw-1", File: "node.yaml"}.WithDefaults()
	n.Resolve(dir)
	return &n
}

func TestKeyFilesOthersCanReadAreRefused(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("no mode bits on Windows")
	}
	for _, tt := range []struct {
		mode os.FileMode
		ok   bool
	}{{0o600, true}, {0o400, true}, {0o640, false}, {0o604, false}, {0o644, false}, {0o620, false}, {0o601, false}} {
		err := keyed(t, tt.mode).CheckKeyFiles()
		if (err == nil) != tt.ok {
			t.Errorf("mode %04o: %v, want ok = %t", tt.mode, err, tt.ok)
		}
		if err != nil && !(strings.Contains(err.Error(), "keys.record_key_file") && strings.Contains(err.Error(), "chmod 0600 ")) {
			t.Errorf("mode %04o: %q names neither key nor remedy", tt.mode, err)
		}
	}
}

func TestMissingKeyFileIsNamed(t *testing.T) {
	n := keyed(t, 0o600)
	n.Keys.TLSKeyFile = filepath.Join(n.Dir, "absent.key")
	if err := n.CheckKeyFiles(); err == nil || !strings.Contains(err.Error(), "keys.tls_key_file: "+n.Keys.TLSKeyFile+": no such file") {
		t.Errorf("error = %v, want the file named", err)
	}
	n.Keys.TLSKeyFile = n.Dir
	if err := n.CheckKeyFiles(); err == nil || !strings.Contains(err.Error(), "not a file") {
		t.Errorf("error = %v, want a directory refused", err)
	}
}

func TestCredentialsDirectoryIsHonoured(t *testing.T) {
	creds := t.TempDir()
	file := filepath.Join(creds, "record.key")
	must.OK(t, os.WriteFile(file, []byte("secret"), 0o440)) // systemd shows its access list so
	t.Setenv("CREDENTIALS_DIRECTORY", creds)
	n := keyed(t, 0o600)
	if n.Keys.RecordKeyFile != file {
		t.Errorf("record_key_file = %s, want %s", n.Keys.RecordKeyFile, file)
	}
	if want := filepath.Join(n.Dir, "node.key"); n.Keys.TLSKeyFile != want {
		t.Errorf("tls_key_file = %s, want %s: it is not in the credentials", n.Keys.TLSKeyFile, want)
	}
	if err := n.CheckKeyFiles(); err != nil {
		t.Errorf("CheckKeyFiles = %v, want nil", err)
	}
	must.OK(t, os.Chmod(file, 0o444))
	if err := n.CheckKeyFiles(); err == nil && runtime.GOOS != "windows" {
		t.Error("a credential that everyone can read was accepted")
	}
}

func TestPathsAreRelativeToTheFile(t *testing.T) {
	n := Node{Role: RoleGateway, Patches: []Patch{{Source: Source{File: "ecg/100"}}, {Source: Source{File: "/abs/100"}}}}.WithDefaults()
	n.Resolve("/etc/statnet")
	for _, tt := range []struct{ got, want string }{
		{n.Cluster, "/etc/statnet/cluster.yaml"},
		{n.DataDir, "/etc/statnet/data"},
		{n.Keys.CosignKeyFile, ""},
		{n.Patches[0].Source.File, "/etc/statnet/ecg/100"},
		{n.Patches[1].Source.File, "/abs/100"},
	} {
		if got := filepath.ToSlash(tt.got); got != tt.want {
			t.Errorf("path = %q, want %q", got, tt.want)
		}
	}
}

func TestNodeMustBeInTheCluster(t *testing.T) {
	c := sample(t)
	for _, tt := range []struct {
		name string
		node Node
		want string // part of the error, "" for none
	}{
		{"listed", Node{Role: RoleGateway, ID: "gw-1", Patches: []Patch{{Patient: "p-0001"}}}, ""},
		{"unknown id", Node{Role: RoleGateway, ID: "gw-9"}, `has no gateway "gw-9"`},
		{"id of another role", Node{Role: RoleServer, ID: "gw-1"}, `has no server "gw-1"`},
		{"the patch of another gateway's patient only waits", Node{Role: RoleGateway, ID: "gw-1", Patches: []Patch{{Patient: "p-0007"}}}, ""},
	} {
		err := tt.node.CheckMember(c)
		if (err != nil) != (tt.want != "") || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %q", tt.name, err, tt.want)
		}
	}
}

// TestNodeAndClusterAgreeAboutProofs checks that nodes that create or verify proofs have the keys,
// and that only a cluster with proofs has such nodes.
func TestNodeAndClusterAgreeAboutProofs(t *testing.T) {
	with := sample(t)
	without := *with
	without.Proofs = Proofs{}
	for _, tt := range []struct {
		name     string
		role     string
		manifest string
		cluster  *Cluster
		want     string // part of the error, "" for none
	}{
		{"keys", RoleGateway, "keys/manifest.json", with, ""},
		{"no keys to prove", RoleGateway, "", with, "proofs.manifest: required for role gateway"},
		{"no keys to share", RoleServer, "", with, "required for role server"},
		{"no keys to judge", RoleVerifier, "", with, "required for role verifier"},
		{"a querier may do without", RoleQuerier, "", with, ""},
		{"an operator may do without", RoleOperator, "", with, ""},
		{"another file", RoleServer, "keys/epoch.vk", with, "is not a manifest.json"},
		{"keys for nothing", RoleServer, "keys/manifest.json", &without, "has no proofs"},
		{"neither", RoleServer, "", &without, ""},
	} {
		n := Node{Role: tt.role, Proofs: NodeProofs{Manifest: tt.manifest}}
		err := n.CheckProofs(tt.cluster)
		if (err != nil) != (tt.want != "") || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %q", tt.name, err, tt.want)
		}
	}
}

// TestReadNodeLooksAtTheKeyFiles checks that a valid node.yaml fails if a key file is missing.
func TestReadNodeLooksAtTheKeyFiles(t *testing.T) {
	file := filepath.Join(t.TempDir(), "node.yaml")
	testkit.Write(t, file, "version: 1\nrole: querier\nid: dr-a\n")
	if n, err := ReadNode(file); err == nil || !strings.Contains(err.Error(), "no such file") {
		t.Errorf("ReadNode = %v, %v; want the missing key file named", n, err)
	}
}
