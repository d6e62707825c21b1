package node_test

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/config"
	"statnet/crypto/zk"
	"statnet/roles/node"
	"statnet/roles/operator/provision"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "8") // most tests wait, and need no processor
	m.Run()
}

// These names are shared by the internal and external test packages.
type files = node.Given

var write, read, open = node.WriteWard, node.ReadWard, wardtest.Open

// TestOpenRefusesWhatDoesNotBelongTogether exchanges one thing at a time for the
// same thing of another node, or of another cluster of the same name.
func TestOpenRefusesWhatDoesNotBelongTogether(t *testing.T) {
	t.Parallel()
	few := provision.Spec{Gateways: 2}
	w, twin := write(t, few), write(t, few)
	for _, tt := range []struct {
		name   string
		change func(f *files)
		want   string
	}{
		{"nothing", func(*files) {}, ""},
		{"first record of another cluster", func(f *files) { f.Genesis = read(t, twin, "gw-1").Genesis }, "was made for"},
		{"damaged first record", func(f *files) { f.Genesis = append(bytes.Clone(f.Genesis), 0) }, "is not a ledger record"},
		{"first record with another signature", func(f *files) {
			f.Genesis = bytes.Clone(f.Genesis)
			f.Genesis[len(f.Genesis)-1] ^= 1
		}, "is not the first record of this cluster's ledger"},
		{"roster of another cluster", func(f *files) { f.Cluster = read(t, twin, "gw-1").Cluster }, "was made for"},
		{"one byte more in cluster.yaml", func(f *files) {
			c, err := config.ParseCluster("cluster.yaml", append(bytes.Clone(f.Cluster.Raw), '\n'))
			must.OK(t, err)
			f.Cluster = c
		}, "is not the file that"},
		{"another node's certificate", func(f *files) {
			k := read(t, w, "gw-2").Node.Keys
			f.Node.Keys.Certificate, f.Node.Keys.TLSKeyFile = k.Certificate, k.TLSKeyFile
		}, "is the certificate of"},
		{"a certificate that the key does not fit", func(f *files) { f.Node.Keys.Certificate = read(t, w, "gw-2").Node.Keys.Certificate }, "key"},
		{"another cluster's certificate and root", func(f *files) {
			k := read(t, twin, "gw-1").Node.Keys
			f.Node.Keys.Certificate, f.Node.Keys.TLSKeyFile, f.Node.Keys.Root = k.Certificate, k.TLSKeyFile, k.Root
		}, "root"},
		{"another node's record key", func(f *files) { f.Node.Keys.RecordKeyFile = read(t, w, "gw-2").Node.Keys.RecordKeyFile }, "not the record key"},
		{"a name that is not in the roster", func(f *files) { f.Node.ID = "gw-9" }, "gw-9"},
		{"another role", func(f *files) { f.Node.Role = "server" }, "server/gw-1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := read(t, w, "gw-1")
			tt.change(&f)
			_, err := f.Open(t, nil)
			if got := err != nil; got != (tt.want != "") || got && !strings.Contains(err.Error(), tt.want) {
				t.Errorf("Open = %v, want %q", err, tt.want)
			}
			if info, missing := os.Stat(f.Node.DataDir); err == nil && (missing != nil || info.Mode().Perm() != 0o700) {
				t.Errorf("data_dir: %v, %v, want mode 0700", info, missing)
			}
		})
	}
}

// TestCheckIsForWhoeverJoinsLater checks that Check also accepts a node that joins later, which
// starts once the ledger lists it. CheckListed reports whether cluster.yaml lists it.
func TestCheckIsForWhoeverJoinsLater(t *testing.T) {
	t.Parallel()
	w := write(t, provision.Spec{Gateways: 2})
	f := read(t, w, "gw-1")
	n, err := node.Check(f.Node, f.Cluster, f.Genesis)
	must.OK(t, err)
	if err := n.CheckListed(); err != nil {
		t.Errorf("a node of cluster.yaml: %v", err)
	}
	if _, err := os.Stat(f.Node.DataDir); !os.IsNotExist(err) {
		t.Errorf("a check leaves a data directory: %v", err)
	}
	f.Node.Patches[0].Patient = "p-0002" // of gw-2
	if err := n.CheckListed(); err != nil {
		t.Errorf("a patch of another gateway's patient, which only waits: %v", err)
	}
	f.Node.Keys.RecordKeyFile = read(t, w, "gw-2").Node.Keys.RecordKeyFile
	n, err = node.Check(f.Node, f.Cluster, f.Genesis)
	must.OK(t, err)
	var missing *node.NotListedError
	if err := n.CheckListed(); !errors.As(err, &missing) || !strings.Contains(err.Error(), "not the record key that cluster.yaml lists for gateway/gw-1") {
		t.Errorf("another key: %v", err)
	}
	if got, want := (&node.NotListedError{Path: "gateway/gw-9"}).Error(), "cluster.yaml does not list gateway/gw-9"; got != want {
		t.Errorf("no key: %q, want %q", got, want)
	}
}

// TestOpenProofs checks that a node starts only with the keys that cluster.yaml pins. It accepts
// test keys only if configured to, and then says so in every log.
func TestOpenProofs(t *testing.T) {
	t.Parallel()
	dir, manifest := fsmtest.InsecureKeys(t)
	file := filepath.Join(dir, "manifest.json")
	other := manifest
	other[0] ^= 1
	for _, tt := range []struct {
		name   string
		proofs provision.Proofs
		change func(f *files)
		want   string // part of the error, "" for none
	}{
		{"test keys, accepted", provision.Proofs{Manifest: manifest, File: file, Insecure: true}, nil, ""},
		{"test keys, not accepted", provision.Proofs{Manifest: manifest, File: file}, nil, "insecure: true"},
		{"other keys than cluster.yaml's", provision.Proofs{Manifest: other, File: file, Insecure: true}, nil, "proofs.manifest"},
		{"no such file", provision.Proofs{Manifest: manifest, File: filepath.Join(t.TempDir(), "manifest.json"), Insecure: true}, nil, "manifest.json"},
		{"no keys", provision.Proofs{Manifest: manifest, File: file, Insecure: true}, func(f *files) { f.Node.Proofs.Manifest = "" }, "required for role verifier"},
		{"another proof system than cluster.yaml's", provision.Proofs{Manifest: manifest, File: file, Insecure: true}, func(f *files) { f.Cluster.Proofs.System = zk.System1 }, "cluster.yaml says " + zk.System1},
		{"keys in a cluster without proofs", provision.Proofs{}, func(f *files) { f.Node.Proofs.Manifest = file }, "has no proofs"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			f := read(t, write(t, provision.Spec{Proofs: tt.proofs}), "v1")
			if tt.change != nil {
				tt.change(&f)
			}
			var log testkit.Log
			n, err := f.Open(t, &log)
			if got := err != nil; got != (tt.want != "") || got && !strings.Contains(err.Error(), tt.want) {
				t.Fatalf("Open = %v, want %q", err, tt.want)
			}
			if err == nil && (n.ZK == nil || !strings.Contains(log.String(), node.InsecureProofs)) {
				t.Errorf("keys %v, log %q; want keys and %q", n.ZK, log.String(), node.InsecureProofs)
			}
		})
	}
}
