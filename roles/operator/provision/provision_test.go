package provision

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/pki"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// small is a cluster with one node of each kind.
var small = Spec{Gateways: 1, Patients: 1, Servers: 1, Verifiers: 1}

func mustWrite(t *testing.T, spec Spec) *Written {
	t.Helper()
	w, err := Write(filepath.Join(t.TempDir(), "ward"), spec)
	must.OK(t, err)
	return w
}

// nodeIn reads the node.yaml of a folder.
func nodeIn(t *testing.T, dir ...string) *config.Node {
	t.Helper()
	n, err := config.ReadNode(filepath.Join(append(dir, NodeFile)...))
	must.OK(t, err)
	return n
}

// keyIn reads a record key, or a cosigning one.
func keyIn(t *testing.T, file, path string) *pki.RecordKey {
	t.Helper()
	key, err := pki.LoadRecordKey(file, path)
	must.OK(t, err)
	return key
}

// wantFirst requires that a ledger of the cluster accepts its first record.
func wantFirst(t *testing.T, cluster *config.Cluster, dir string) {
	t.Helper()
	command, err := record.Command(testkit.Read(t, dir, GenesisFile))
	if err == nil {
		_, err = fsm.New(cluster).Step(0, command)
	}
	if err != nil {
		t.Errorf("%s: the ledger refuses its first record: %v", dir, err)
	}
}

// TestEveryNodeCanStart checks that each node's directory has all the files that the node needs.
func TestEveryNodeCanStart(t *testing.T) {
	w := mustWrite(t, Spec{})
	if got, want := len(w.Nodes), 4+3+3+1+1; got != want {
		t.Fatalf("%d nodes, want %d", got, want)
	}
	for _, n := range w.Nodes {
		node := nodeIn(t, n.Dir)
		if node.Path() != n.Path() {
			t.Errorf("%s holds %s", n.File, node.Path())
		}
		cluster, err := config.ReadCluster(node.Cluster)
		if err != nil || cluster.Digest != w.Cluster.Digest {
			t.Errorf("%s: cluster.yaml %v, want the same bytes everywhere", n.Path(), err)
			continue
		}
		if err := node.CheckMember(cluster); err != nil {
			t.Error(err)
		}
		if genesis, err := os.ReadFile(node.Genesis); err != nil || !bytes.Equal(genesis, w.Genesis) {
			t.Errorf("%s: genesis.cbor %v, want the same bytes everywhere", n.Path(), err)
		}
		checkCredentials(t, n, node, cluster)
	}
}

func checkCredentials(t *testing.T, n Node, node *config.Node, cluster *config.Cluster) {
	t.Helper()
	creds, err := pki.LoadCredentials(node.Keys.Certificate, node.Keys.TLSKeyFile, node.Keys.Root)
	if err != nil {
		t.Errorf("%s: %v", n.Path(), err)
		return
	}
	if got, want := creds.Identity, (pki.Identity{Cluster: cluster.Name, Role: n.Role, ID: n.ID}); got != want {
		t.Errorf("certificate names %v, want %v", got, want)
	}
	if err := creds.CheckRoots([]string{cluster.Roots[0].String()}); err != nil {
		t.Errorf("%s: %v", n.Path(), err)
	}
	key := keyIn(t, node.Keys.RecordKeyFile, n.Path())
	if public, _ := cluster.RecordKey(n.Path()); key.PublicHex() != public.String() {
		t.Errorf("%s: record key is not that of cluster.yaml", n.Path())
	}
	if n.Role != config.RoleVerifier {
		return
	}
	v, _ := cluster.Verifier(n.ID)
	if keyIn(t, node.Keys.CosignKeyFile, n.Path()).PublicHex() != v.CosignKey.String() {
		t.Errorf("%s: cosigning key is not that of cluster.yaml", n.Path())
	}
	if id, err := os.ReadFile(filepath.Join(node.DataDir, "instance-id")); err != nil || string(id) != v.Instance.String()+"\n" {
		t.Errorf("%s: instance-id = %q (%v), want %s", n.Path(), id, err, v.Instance)
	}
}

// TestGenesisIsAcceptedByTheLedger: leaf 0 is signed by the operator and says
// what cluster.yaml says.
func TestGenesisIsAcceptedByTheLedger(t *testing.T) {
	now := time.Date(2026, 11, 20, 0, 0, 0, 0, time.UTC)
	w := mustWrite(t, Spec{Now: now, Validity: 10 * 365 * 24 * time.Hour})
	e, err := record.Decode(w.Genesis)
	if err == nil {
		err = e.Verify("", []byte(w.Cluster.Operators[0].RecordKey))
	}
	must.OK(t, err)
	g := e.Payload.(*record.Genesis)
	if g.Cluster != w.Cluster.Digest || g.UnixMS != uint64(now.UnixMilli()) || g.Mode != record.ModeByzantine || e.Signer != "operator/op-1" {
		t.Errorf("genesis = mode %d, %d ms, by %s", g.Mode, g.UnixMS, e.Signer)
	}
	wantFirst(t, w.Cluster, w.Dir)
}

// TestSecretsAreClosed: no key can be read by others, and the root's key is in
// no node's directory.
func TestSecretsAreClosed(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("no mode bits on Windows")
	}
	w := mustWrite(t, Spec{})
	keys := 0
	err := filepath.WalkDir(w.Dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		if d.IsDir() {
			if path != w.Dir && info.Mode().Perm() != 0o700 {
				t.Errorf("%s has mode %04o, want 0700", path, info.Mode().Perm())
			}
			return nil
		}
		data, err := os.ReadFile(path)
		if strings.HasSuffix(path, ".key") || bytes.Contains(data, []byte("PRIVATE KEY")) {
			keys++
			if info.Mode().Perm() != 0o600 {
				t.Errorf("%s has mode %04o, want 0600", path, info.Mode().Perm())
			}
		} else if info.Mode().Perm()&0o133 != 0 {
			t.Errorf("%s has mode %04o, want at most 0644", path, info.Mode().Perm())
		}
		return err
	})
	must.OK(t, err)
	if want := 2*12 + 4 + 1 + 1; keys != want {
		t.Errorf("%d keys, want %d: two a node, one more a verifier, the root's, the officer's", keys, want)
	}
}

func TestDirectoryMustBeEmpty(t *testing.T) {
	dir := t.TempDir()
	testkit.Write(t, filepath.Join(dir, "note"), "")
	var full *NotEmptyError
	if _, err := Write(dir, Spec{}); !errors.As(err, &full) || full.Dir != dir || err.Error() != dir+" is not empty" {
		t.Errorf("Write = %v, want NotEmptyError", err)
	}
	if _, err := os.Stat(filepath.Join(dir, "note")); err != nil {
		t.Errorf("the file that was there: %v", err)
	}
	if _, err := Write(t.TempDir(), Spec{Gateways: 1, Servers: 1, Verifiers: 1}); err != nil {
		t.Errorf("Write into an empty directory = %v", err)
	}
}

func TestNothingIsLeftOfAWrongSpec(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name string
		spec Spec
		want string
	}{
		{"unsafe quorum", Spec{Adjust: func(c *config.Cluster, _ map[string]*config.Node) { c.Ledger.Quorum = 2 }}, "2q > n+f"},
		{"threshold of one", Spec{Adjust: func(c *config.Cluster, _ map[string]*config.Node) { c.Decryption.Threshold = 1 }}, "lets any single server"},
		{"a patient twice", Spec{PatientsOf: [][]string{{"p-1"}, {"p-1"}}}, "already used"},
		{"name that is none", Spec{Name: "Ward!"}, ""},
		{"addresses missing", Spec{Addresses: &Addresses{}}, ""},
		{"address twice", Spec{Servers: 2, Verifiers: 1, Addresses: &Addresses{Servers: []string{"a:1", "a:1"}, Verifiers: []string{"a:2"}, Raft: []string{"a:3"}}}, "already used"},
		{"a checkpoint that is too long for a record", Spec{After: &record.Predecessor{Origin: "ward.example/00", Note: make([]byte, 1<<20)}}, "seal genesis record: "},
		{"source that is none", Spec{Sources: func(int, string) []config.Source { return []config.Source{{Kind: "radio"}} }}, "not one of synth"},
	} {
		dir := filepath.Join(t.TempDir(), "ward")
		if _, err := Write(dir, tt.spec); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: Write = %v, want %q", tt.name, err, tt.want)
		}
		if _, err := os.Stat(dir); !os.IsNotExist(err) {
			t.Errorf("%s: the directory is left behind (%v)", tt.name, err)
		}
		must.OK(t, os.Mkdir(dir, 0o700))
		if _, err := Write(dir, tt.spec); err == nil {
			t.Errorf("%s: accepted", tt.name)
		}
		if entries, err := os.ReadDir(dir); len(entries) != 0 || err != nil {
			t.Errorf("%s: %d entries left behind, %v; want the directory that was there, empty", tt.name, len(entries), err)
		}
	}
}

func TestSpecIsFollowed(t *testing.T) {
	start := time.Date(2026, 11, 20, 1, 2, 3, 4_000_000, time.UTC)
	w := mustWrite(t, Spec{
		Name: "demo", Verifiers: 3, Servers: 3, PatientsOf: [][]string{{"true", "123", "1e5"}, {"null", "p-2"}}, // good names, awkward YAML
		Queriers: []string{"dr-a", "dr-b"}, LogLevel: "debug", FlushInterval: config.Duration(time.Second),
		Addresses: &Addresses{
			Servers:   []string{"127.0.0.1:4001", "127.0.0.1:4002", "[::1]:4003"},
			Verifiers: []string{"127.0.0.1:4011", "127.0.0.1:4012", "127.0.0.1:4013"},
			Raft:      []string{"127.0.0.1:4021", "127.0.0.1:4022", "127.0.0.1:4023"},
		},
		Sources: func(_ int, patient string) []config.Source {
			return []config.Source{{Kind: config.SourceWFDB, File: "/data/a b, c: #1", Signal: 1, Start: start}, {Kind: config.SourceRR, File: "-.csv"}}
		},
	})
	if got, want := w.Cluster.FaultModel(), "byzantine f=1, not live"; got != want {
		t.Errorf("fault model = %q, want %q", got, want)
	}
	if rules := w.Cluster.Rules("dr-b"); rules != nil {
		t.Errorf("the second querier may ask %+v, want nothing", rules)
	}
	n := nodeIn(t, w.Dir, "gw-1")
	if len(n.Patches) != 6 || n.Patches[2].Patient != "123" || n.Patches[0].Source.File != "/data/a b, c: #1" || !n.Patches[0].Source.Start.Equal(start) {
		t.Errorf("patches = %+v", n.Patches)
	}
	if n.Log.Level != "debug" || n.FlushInterval.String() != "1s" {
		t.Errorf("log %s, flush %s, want debug, 1s", n.Log.Level, n.FlushInterval)
	}
	if v := nodeIn(t, w.Dir, "v2"); v.Listen != "127.0.0.1:4012" || v.RaftListen != "127.0.0.1:4022" {
		t.Errorf("v2 listens on %s and %s", v.Listen, v.RaftListen)
	}
}

// TestAdjustHasTheLastWord checks that Adjust overrides the defaults, also for a Bluetooth patch,
// which has an address and no source.
func TestAdjustHasTheLastWord(t *testing.T) {
	patch := config.Patch{ID: "patch-1", Patient: "p-0001", Address: "c0:de:00:00:00:01", AddressType: "random", Profile: "statnet-patch"}
	w := mustWrite(t, Spec{Gateways: 1, Adjust: func(c *config.Cluster, nodes map[string]*config.Node) {
		c.Policy = c.Policy[:0]
		nodes["gateway/gw-1"].Patches = []config.Patch{patch}
		nodes["server/s1"].Listen = "0.0.0.0:9000"
	}})
	if len(w.Cluster.Policy) != 0 {
		t.Errorf("policy = %+v, want none", w.Cluster.Policy)
	}
	if n := nodeIn(t, w.Dir, "s1"); n.Listen != "0.0.0.0:9000" {
		t.Errorf("s1 listens on %s", n.Listen)
	}
	if n := nodeIn(t, w.Dir, "gw-1"); !slices.Equal(n.Patches, []config.Patch{patch}) {
		t.Errorf("patches = %+v, want %+v", n.Patches, patch)
	}
}

// TestProofs: the digest goes to cluster.yaml, the path to everyone who makes or
// checks proofs.
func TestProofs(t *testing.T) {
	w := mustWrite(t, Spec{Proofs: Proofs{Manifest: [32]byte{7}, File: "/keys/manifest.json", Insecure: true}})
	if got := w.Cluster.Proofs.Manifest; !bytes.Equal(got, append([]byte{7}, make([]byte, 31)...)) {
		t.Errorf("proofs.manifest = %s", got)
	}
	for _, n := range w.Nodes {
		node := nodeIn(t, n.Dir)
		want := config.NodeProofs{Manifest: "/keys/manifest.json", Insecure: true}
		if n.Role == config.RoleOperator {
			want = config.NodeProofs{}
		}
		if node.Proofs != want {
			t.Errorf("%s: proofs = %+v, want %+v", n.Path(), node.Proofs, want)
		}
		if err := node.CheckProofs(w.Cluster); err != nil {
			t.Error(err)
		}
	}
}

// TestDefaults: addresses count up from the base port, and patients are dealt out
// evenly.
func TestDefaults(t *testing.T) {
	s := Spec{Patients: 8, Servers: 2, BasePort: 65000}.withDefaults()
	if got, want := fmt.Sprint(s.PatientsOf), "[[p-0001 p-0002 p-0003] [p-0004 p-0005 p-0006] [p-0007 p-0008]]"; got != want {
		t.Errorf("patients = %s, want %s", got, want)
	}
	a := s.Addresses
	if !slices.Equal(a.Servers, []string{"127.0.0.1:65001", "127.0.0.1:65002"}) || a.Verifiers[3] != "127.0.0.1:65104" || a.Raft[0] != "127.0.0.1:65201" {
		t.Errorf("addresses = %+v", a)
	}
	if got := (Spec{}).withDefaults(); got.Patients != 9 || got.Validity != 365*24*time.Hour || got.BasePort != 7000 || time.Since(got.Now) > time.Minute {
		t.Errorf("defaults = %+v", got)
	}
	hearts := Synthetic(config.Duration(time.Hour))
	one, again, other := hearts(0, "p-0001"), hearts(3, "p-0001"), hearts(0, "p-0002")
	if one[0] != again[0] || one[0].Seed == other[0].Seed || !one[0].Live || one[0].History.Std() != time.Hour {
		t.Errorf("hearts = %+v, %+v, %+v; want a patient's the same everywhere", one, again, other)
	}
	if one[0].Rhythm != "ectopy" || other[0].Rhythm != "sinus" {
		t.Errorf("rhythms = %s, %s; want ectopy, sinus", one[0].Rhythm, other[0].Rhythm)
	}
	if DefaultPolicy(&config.Cluster{Queriers: []config.Querier{{ID: "dr-a"}}}) != nil || DefaultPolicy(&config.Cluster{Cohorts: []config.Cohort{{ID: "all"}}}) != nil {
		t.Error("a policy without a querier, or about nobody")
	}
	if DefaultPolicy(&config.Cluster{Queriers: []config.Querier{{ID: "dr-a"}}, Cohorts: []config.Cohort{{ID: "strap-7"}}}) != nil {
		t.Error("a policy that grants the loan of a patch")
	}
}

// TestClusterFileSaysWhatItPromises checks the comment that states the ledger's fault tolerance.
func TestClusterFileSaysWhatItPromises(t *testing.T) {
	for _, tt := range []struct {
		spec Spec
		want string
	}{
		{Spec{Verifiers: 4}, "# Up to 1 of 4 verifiers may be Byzantine; a checkpoint needs 3 signatures.\n"},
		{Spec{Verifiers: 3}, "# Up to 1 of 3 verifiers may be Byzantine; a checkpoint needs 3 signatures. Queries stop if one verifier is offline.\n"},
		{Spec{Verifiers: 3, Adjust: func(c *config.Cluster, _ map[string]*config.Node) {
			c.Ledger = config.Ledger{FaultModel: config.CrashOnly, Quorum: 2}
		}}, "# " + config.CrashOnlyWarning + "\n"},
	} {
		tt.spec.Gateways, tt.spec.Patients, tt.spec.Servers = 1, 1, 1
		if text := string(mustWrite(t, tt.spec).Cluster.Raw); !strings.Contains(text, tt.want) {
			t.Errorf("cluster.yaml lacks %q:\n%s", tt.want, text)
		}
	}
}

// TestWhatReadsBackDifferentlyIsNotWritten checks that a file must parse to the intended values.
func TestWhatReadsBackDifferentlyIsNotWritten(t *testing.T) {
	w := mustWrite(t, small)
	other := *w.Cluster
	other.Name = "other.example"
	if _, err := readBack(&other, w.Cluster.Raw); err == nil || !strings.Contains(err.Error(), "reads back differently") {
		t.Errorf("another cluster: %v", err)
	}
	if _, err := readBack(&other, []byte("version: 1\n")); err == nil {
		t.Error("a cluster.yaml without content is taken")
	}
	text := testkit.Read(t, w.Nodes[0].File)
	n, err := config.ParseNode(NodeFile, text)
	must.OK(t, err)
	if err := checkNode(n, text); err != nil {
		t.Errorf("the same node: %v", err)
	}
	if n.DataDir = "elsewhere"; checkNode(n, text) == nil || checkNode(n, []byte("colour: red\n")) == nil {
		t.Error("another node, or none, is taken")
	}
}

func TestOnlyASmallDiskLowersTheVerifiersReserve(t *testing.T) {
	for isSmall, want := range map[bool]config.Limits{false: {}, true: {BlobFree: 64 << 20, RecordFree: 64 << 20}} {
		w := mustWrite(t, Spec{SmallDisk: isSmall})
		must.Equal(t, nodeIn(t, w.Dir, "v1").Limits, want)
	}
}
