package doctor

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/config"
	"statnet/roles/operator/provision"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
	"statnet/wire"
)

// TestPorts puts this node, another node, another program and nothing at a verifier's address.
func TestPorts(t *testing.T) {
	w := wardtest.Small(t, provision.Spec{})
	n := wardtest.Open(t, w.Written, "v1")
	wardtest.Serve(t, wire.NewServer(n.Credentials, n.Log, n.Known), w.API)
	testkit.Accept(t, w.Server, func(c net.Conn) { _, _ = c.Write([]byte("220 hello\r\n")) }) // another program
	_ = w.Raft.Close()
	own := w.API.Addr().String()
	for _, tt := range []struct {
		role, id, listen string
		want             Level
		found, next      string
	}{
		{"verifier", "v1", own, OK, "this node listens", ""},
		{"verifier", "v2", own, Fail, "verifier/v1 listens", "ss -ltnp"},
		{"server", "s1", w.Server.Addr().String(), Fail, "another program listens", "ss -ltnp"},
		{"verifier", "v1", w.Raft.Addr().String(), Warn, "nothing listens", "start the verifier: statnet verifier --config node.yaml"},
		{"verifier", "v1", strings.Replace(own, "127.0.0.1", "0.0.0.0", 1), OK, "this node listens", ""},
	} {
		got := New(&config.Node{Role: tt.role, ID: tt.id, Listen: tt.listen}, w.Cluster).checkPorts(t.Context())
		if len(got) != 1 || got[0].Level != tt.want || !strings.HasPrefix(got[0].Found, tt.found) || !strings.Contains(got[0].Next, tt.next) {
			t.Errorf("%s/%s at %s: %+v, want %s, %q", tt.role, tt.id, tt.listen, got, tt.want, tt.found)
		}
	}
}

// TestFilesThatCannotBeRead includes files that only the service cannot read.
func TestFilesThatCannotBeRead(t *testing.T) {
	dir := machine(t, "node.key=x", "ecg.csv=800")
	d := &Doctor{Node: &config.Node{Dir: dir, Keys: config.Keys{TLSKeyFile: filepath.Join(dir, "node.key")},
		Patches: []config.Patch{{Source: config.Source{File: filepath.Join(dir, "ecg.csv")}}}}}
	if k, f := d.checkKeyAccess(), d.checkFiles(); k.Level != OK || f.Level != OK {
		t.Errorf("%+v, %+v, want OK", k, f)
	}
	d.system = true // whose user is another one than this test's
	if got := d.checkKeyAccess(); got.Level != Fail || !strings.Contains(got.Found, "cannot read it") || !strings.Contains(got.Next, "chown -R statnet: "+dir) {
		t.Errorf("%+v, want a failure", got)
	}
	must.OK(t, os.Remove(d.Node.Patches[0].Source.File))
	if got := d.checkFiles(); got.Level != Fail || !strings.Contains(got.Found, "ecg.csv") {
		t.Errorf("%+v, want a failure that names the file", got)
	}
}

// TestANewcomerNeedsNoCopyOfTheProofKeys checks that a joining node may fetch the keys, whereas a
// node in cluster.yaml needs them to start.
func TestANewcomerNeedsNoCopyOfTheProofKeys(t *testing.T) {
	w := wardtest.Small(t, provision.Spec{})
	n := wardtest.Open(t, w.Written, "dr-a").Config
	n.Proofs.Manifest = filepath.Join(n.Dir, "proofs", "manifest.json")
	for id, want := range map[string]Level{"dr-a": Fail, "dr-b": OK} {
		n.ID = id
		if got := (&Doctor{Node: n, joined: joinedLater(n, w.Cluster)}).checkFiles(); got.Level != want {
			t.Errorf("%s: %+v, want %s", id, got, want)
		}
	}
}
