package provision

import (
	"bytes"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/test/must"
	"statnet/test/testkit"
)

// With an issuer certificates are short and every node knows where to renew.
func TestClusterWithIssuer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.Now().Truncate(time.Second)
		w := mustWrite(t, Spec{Gateways: 1, Patients: 1, Servers: 1, Verifiers: 1, Issuer: true, Now: now})
		for _, n := range w.Nodes {
			node := nodeIn(t, n.Dir)
			if want := (config.Renew{Issuer: "op-1", Address: "127.0.0.1:7301"}); node.Renew != want {
				t.Errorf("%s: renew %+v, want %+v", n.Path(), node.Renew, want)
			}
			if node.Issuer.On() != (n.Role == config.RoleOperator) {
				t.Errorf("%s: issuer %+v", n.Path(), node.Issuer)
			}
			want := 7 * 24 * time.Hour
			if n.Role == config.RoleGateway {
				want = 30 * 24 * time.Hour
			}
			if got := ends(t, node.Keys.Certificate).Sub(now); got != want {
				t.Errorf("%s: certificate valid for %v, want %v", n.Path(), got, want)
			}
		}
		op := nodeIn(t, w.Dir, "op-1")
		creds, err := pki.LoadCredentials(op.Keys.Certificate, op.Keys.TLSKeyFile, op.Keys.Root)
		must.OK(t, err)
		for _, role := range pki.Roles {
			if _, err := pki.LoadIssuer(op.Issuer.Dir, role, creds); err != nil {
				t.Errorf("issuer of %s: %v", role, err)
			}
		}
	})
}

// Without one they are long, because nothing renews them.
func TestClusterWithoutIssuer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := mustWrite(t, small)
		node := nodeIn(t, w.Nodes[0].Dir)
		if left := time.Until(ends(t, node.Keys.Certificate)); left < 364*24*time.Hour || node.Renew.On() {
			t.Errorf("certificate valid for %v, renew %+v", left, node.Renew)
		}
	})
}

func ends(t *testing.T, file string) time.Time {
	t.Helper()
	data := testkit.Read(t, file)
	block, _ := pem.Decode(data)
	cert, err := x509.ParseCertificate(block.Bytes)
	must.OK(t, err)
	return cert.NotAfter
}

func TestJoinedDirectoryIsComplete(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := mustWrite(t, Spec{Gateways: 1, Patients: 1, Servers: 1, Verifiers: 1, Issuer: true})
		ca, err := pki.LoadCA(w.Cluster.Name, filepath.Join(w.Dir, "ca", "root.pem"), filepath.Join(w.Dir, "ca", "root.key"), time.Now())
		must.OK(t, err)
		id := pki.Identity{Cluster: w.Cluster.Name, Role: pki.RoleGateway, ID: "gw-9"}
		dir := filepath.Join(t.TempDir(), "gw-9")
		keys, err := GenerateKeys(dir, id)
		must.OK(t, err)
		key, err := pki.LoadKey(keys.TLSKeyFile)
		must.OK(t, err)
		chain, err := ca.Issue(id, key.Public(), time.Hour)
		must.OK(t, err)
		clusterText := testkit.Read(t, w.Dir, ClusterFile)
		j := Joined{Identity: id, Certificate: chain, Root: ca.RootPEM(), Cluster: clusterText, Genesis: w.Genesis, Renew: config.Renew{Issuer: "op-1", Address: "127.0.0.1:7301"}}
		must.OK(t, WriteJoined(dir, j))
		n := nodeIn(t, dir)
		if n.Path() != "gateway/gw-9" || n.Renew != j.Renew || len(n.Patches) != 0 {
			t.Errorf("node.yaml says %+v", n)
		}
		if _, err := pki.LoadCredentials(n.Keys.Certificate, n.Keys.TLSKeyFile, n.Keys.Root); err != nil {
			t.Error(err)
		}
		if got, err := pki.LoadRecordKey(n.Keys.RecordKeyFile, id.Path()); err != nil || got.PublicHex() != keys.Record.PublicHex() {
			t.Errorf("record key: %v", err)
		}
		for name, want := range map[string][]byte{ClusterFile: clusterText, GenesisFile: w.Genesis} {
			if got, err := os.ReadFile(filepath.Join(dir, name)); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s is not as the issuer sent it: %v", name, err)
			}
		}
		// A directory in use is never written over: the key in it is on the ledger.
		if _, err := GenerateKeys(dir, id); err == nil {
			t.Error("keys are written into a directory that is not empty")
		}
		j.Identity.Cluster = "other.example"
		if err := WriteJoined(dir, j); err == nil || !strings.Contains(err.Error(), "the token of other.example") {
			t.Errorf("a cluster of another name: %v", err)
		}
		j.Cluster = []byte("version: 1\n")
		if err := WriteJoined(dir, j); err == nil {
			t.Error("a cluster.yaml without content is taken")
		}
	})
}

// TestAVerifierJoins checks that a new verifier gets three keys, its own instance and, in a cluster
// with proofs, the verifying keys.
func TestAVerifierJoins(t *testing.T) {
	w := mustWrite(t, Spec{Gateways: 1, Patients: 1, Servers: 1, Verifiers: 1, Proofs: Proofs{Manifest: [32]byte{7}, File: "proofs/manifest.json"}})
	id := pki.Identity{Cluster: w.Cluster.Name, Role: pki.RoleVerifier, ID: "v9"}
	dir := filepath.Join(t.TempDir(), "v9")
	keys, err := GenerateKeys(dir, id)
	must.OK(t, err)
	j := Joined{Identity: id, Certificate: []byte("certificate"), Root: []byte("root"), Cluster: w.Cluster.Raw, Genesis: w.Genesis,
		Listen: "127.0.0.1:7109", RaftListen: "127.0.0.1:7209", ProofKeys: fakeKeys(t)}
	must.OK(t, WriteJoined(dir, j))
	n := nodeIn(t, dir)
	if n.Path() != "verifier/v9" || n.Listen != j.Listen || n.RaftListen != j.RaftListen || n.Proofs.Insecure || n.CheckProofs(w.Cluster) != nil {
		t.Errorf("node.yaml says %+v", n)
	}
	cosign, err := pki.LoadRecordKey(n.Keys.CosignKeyFile, id.Path())
	if err != nil || cosign.PublicHex() != keys.Cosign.PublicHex() || cosign.PublicHex() == keys.Record.PublicHex() {
		t.Errorf("cosigning key: %v, want one of its own", err)
	}
	if text, err := os.ReadFile(filepath.Join(n.DataDir, "instance-id")); err != nil || string(text) != hex.EncodeToString(keys.Instance[:])+"\n" || keys.Instance == [16]byte{} {
		t.Errorf("instance-id = %q, %v, want %x", text, err, keys.Instance)
	}
	for name, want := range map[string]string{"node.pem": "certificate", "root.pem": "root", "proofs/manifest.json": fakeManifest, "proofs/epoch.vk": "epoch.vk"} {
		if got, err := os.ReadFile(filepath.Join(dir, name)); err != nil || string(got) != want {
			t.Errorf("%s = %q, %v, want %q", name, got, err, want)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "proofs", "epoch.pk")); err != nil {
		t.Errorf("a verifier has no key for gateways that join later: %v", err)
	}
	j.ProofKeys = t.TempDir()
	if err := WriteJoined(dir, j); err == nil {
		t.Error("a folder without keys is taken for keys")
	}
}

// TestKeysThatNobodyKnowsAreDiscarded also checks that a directory created for the keys is removed.
func TestKeysThatNobodyKnowsAreDiscarded(t *testing.T) {
	id := pki.Identity{Cluster: "ward.example", Role: pki.RoleQuerier, ID: "dr-z"}
	here := t.TempDir()
	for dir, stays := range map[string]bool{here: true, filepath.Join(t.TempDir(), "dr-z"): false} {
		keys, err := GenerateKeys(dir, id)
		must.OK(t, err)
		if keys.Cosign != nil {
			t.Error("a querier has a cosigning key")
		}
		if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 {
			t.Errorf("%s has mode %v, %v, want 0700", dir, info.Mode(), err)
		}
		keys.Discard()
		if left, err := os.ReadDir(dir); len(left) != 0 || os.IsNotExist(err) == stays {
			t.Errorf("%s holds %d files, %v; want none, and that it stays: %t", dir, len(left), err, stays)
		}
	}
	file := filepath.Join(here, "file")
	testkit.Write(t, file, "")
	if _, err := GenerateKeys(file, id); err == nil {
		t.Error("a file is taken for a directory")
	}
}
