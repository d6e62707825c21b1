// Package structure checks the code against its documented architecture: the import graph, the
// location of each query step, and mistakes that no linter detects.
package structure

import (
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"statnet/test/must"
)

const module = "statnet"

// layers lists the imports that each folder is allowed. The first row whose name matches a folder
// applies: a name ending in "/..." matches a folder and everything under it. "..." as an import allows
// everything. To allow a new import, change a row and give the reason in the commit.
var layers = []struct {
	folder string
	may    []string
}{
	// Nothing of ours: pure ideas that everything else rests on.
	{"ecg/event", nil},
	{"stat", []string{"ecg/event"}},
	{"ecg", nil},
	{"config", nil},
	{"crypto/he", nil},
	// Proofs take residues, small integers and bytes, so verifying one needs no other statnet package.
	{"crypto/zk", []string{"crypto/zk/msm"}},
	{"crypto/zk/msm", nil},
	// The ceremony makes keys for the circuits and knows nothing else of ours.
	{"crypto/zk/ceremony", []string{"crypto/zk", "crypto/zk/msm", "internal/disk"}},
	{"crypto/pki", nil},
	{"chain/merkle", nil},
	{"chain/note", nil},
	{"internal/cli", nil},
	{"internal/host", nil},
	{"internal/fanout", nil},
	// Files that must not change unnoticed; store and chain both keep some.
	{"internal/disk", nil},
	// These packages present a result; they do not compute it.
	{"internal/report/chart", nil},
	{"internal/report", []string{"internal/report/chart", "internal/cli", "stat", "ecg", "ecg/event", "chain/receipt"}},

	// The radio delivers bytes and times; other packages interpret them as heartbeats.
	{"ecg/ble", nil},
	{"ecg/ble/bluez", []string{"ecg/ble"}},
	{"ecg/ble/hcidev", []string{"ecg/ble"}},
	{"ecg/ble/radio", []string{"ecg/ble", "ecg/ble/bluez", "ecg/ble/hcidev"}},

	// Sample sources and the scoring of detections need the definition of a beat.
	{"ecg/...", []string{"ecg/..."}},
	// Besides the sums, a commitment binds the ECG that a doctor sees.
	{"store", []string{"stat", "ecg", "ecg/event", "ecg/strip", "internal/disk"}},

	// The ledger may import its own parts, the statistics, the cryptography and the roster. It does
	// not import the network: only the roles use both wire and chain.
	{"chain/record", []string{"chain/merkle"}},
	// A gateway's notes on an epoch, which accompany its sums.
	{"chain/course", []string{"chain/record", "crypto/zk", "ecg/event", "ecg/strip", "stat"}},
	{"chain/receipt", []string{"chain/...", "stat", "crypto/...", "config", "ecg/strip"}},
	{ledgerTest, []string{"chain/...", "internal/disk", "test/..."}},
	{"chain/...", []string{"chain/...", "stat", "crypto/...", "config", "internal/disk", "internal/fanout"}},
	{"wire/pb", nil},
	{"wire", []string{"wire/pb", "crypto/pki", "config"}},

	// A backup holds the ledger and its lists. The gateways' deposits are opaque to it.
	{"internal/backup", []string{"config", "crypto/zk", "chain/...", "internal/disk"}},
	{"internal/recording", []string{"ecg/file", "ecg/table", "internal/cli"}},
	{"internal/node/metrics", []string{"internal/cli"}}, // the program's version
	{"internal/node/nodeconfig", []string{"config", "internal/cli", "internal/disk"}},
	// fsm.Genesis is the one first record that a ledger accepts.
	{"internal/provision", []string{"config", "crypto/pki", "crypto/zk", "chain", "chain/record", "chain/fsm", "internal/node/proofkeys", "internal/node/strap"}},
	// `up`, the demo and the tests run nodes as child processes.
	{"internal/fleet", []string{"internal/host", "internal/provision"}},
	// A loan is read from the policy alone.
	{"internal/node/strap", []string{"config"}},
	// Every role needs the ledger's time, its open queries and a way to write to it.
	{"internal/node/clock", []string{"chain/fsm", "internal/disk", "internal/host"}},
	{"internal/node/hold", []string{"config", "chain/fsm", "chain/note", "wire", "internal/node/clock"}},
	{"internal/node/queries", []string{"chain/fsm", "chain/note", "chain/record"}},
	{"internal/node/quorum", []string{"chain/fsm", "wire", "internal/node/clock", "internal/fanout"}},
	{"internal/node/proofkeys", []string{"chain/record", "crypto/zk", "internal/disk"}},
	// A node's part in a ceremony rests on an opened node.
	{"internal/node/contributor", []string{"config", "crypto/zk/...", "chain/...", "wire", "internal/..."}},
	// The verdict on a ward's health rests on an opened node, and imports no role.
	{"internal/node/health", []string{"config", "crypto/pki", "chain/...", "wire", "internal/..."}},
	// Every process loads its identity, roster and connections before it takes a role.
	{"internal/node", []string{"config", "crypto/...", "chain/...", "wire", "internal/..."}},

	// Heartbeats come from patches and go to the store; the ledger is none of its
	// business. The process that holds the Bluetooth adapter knows no heartbeats.
	{"roles/gateway/intake/bluetooth", []string{"config", "ecg/ble/...", "internal/cli", "internal/host"}},
	{"roles/gateway/intake", []string{"config", "ecg/...", "store", "roles/gateway/intake/bluetooth"}},
	{"roles/gateway/control", nil},
	{"roles/gateway", append([]string{"roles/gateway/control", "roles/gateway/intake/..."}, below...)},
	// The querier returns facts. Its commands choose the words and the exit code, so it has no internal/cli.
	{"roles/querier/failure", []string{"stat", "config", "chain/fsm", "chain/record", "internal/report"}},
	{"roles/querier", []string{"roles/querier/failure", "stat", "crypto/...", "chain/...", "wire", "config", "internal/disk", "internal/node/...", "internal/report"}},
	{"roles/...", below}, // a role never imports another role

	// In the laboratory, the virtual radio plays heart signals without knowing the receiver, and the
	// list of attacks does not import the doubles that perform them.
	{"lab/radio/...", []string{"lab/radio/...", "ecg/...", "internal/cli"}},
	{"lab/cheat", []string{"internal/cli"}},
	{"lab/bench", append([]string{"commands/query/outcome", "lab/...", "roles/..."}, below...)}, // it times a query as the command runs it
	{"lab/...", append([]string{"lab/...", "roles/..."}, below...)},

	// commands/root.go lists them all, the laboratory's too.
	{"commands", []string{"commands/...", "lab/...", "roles/...", "internal/cli"}},
	{"commands/dashboard/stick", []string{"config", "crypto/pki"}},
	// The page Ward admits patients with the code of the commands.
	{"commands/dashboard", append([]string{"commands/dashboard/stick", "commands/query/...", "commands/roster", "roles/..."}, below...)},
	{"commands/notify", append([]string{"commands/dashboard", "commands/query/...", "roles/..."}, below...)},
	{"commands/query/...", append([]string{"commands/query/...", "roles/..."}, below...)},
	// An enrolled node's files are installed by the same code as in install.
	{"commands/issuer", append([]string{"commands/setup", "roles/..."}, below...)},
	// Assigning a first Bluetooth patch unblocks the adapter, as the service does at its start.
	{"commands/patch", append([]string{"commands/setup", "roles/..."}, below...)},
	// A restore rebuilds the verifiers' files.
	{"commands/up", append([]string{"roles/verifier"}, below...)},
	{"commands/...", append([]string{"roles/..."}, below...)},
	{".", []string{"commands", "internal/cli"}},
	{"deploy/notices", nil},
	{"deploy/image", nil},
	{"deploy/man", []string{"commands"}},    // writes the commands' manual pages
	{"test/testkit", []string{"test/must"}}, // so that tests of every package may import it
	{"test/must", nil},
	{"test/...", []string{"..."}},
}

// ledgerTest is the one package of test helpers outside test/, where it could not import chain/internal.
const ledgerTest = "chain/internal/ledgertest"

// isEquipment reports whether a folder holds code for tests only.
func isEquipment(folder string) bool { return matches("test/...", folder) || folder == ledgerTest }

// below lists the packages that roles, commands and the laboratory build on.
var below = []string{"stat", "ecg/...", "crypto/...", "chain/...", "store", "wire/...", "config", "internal/..."}

// keepers says which files may import a library that we keep in one place.
var keepers = []struct {
	dependency string
	files      []string // path.Match patterns
	why        string
}{
	{"github.com/spf13/cobra", []string{"commands/root.go", "commands/usage.go", "deploy/man/*.go", "test/wardtest/command.go", "commands/*/command*.go", "lab/*/command*.go", "lab/*/*/command*.go", "roles/*/command*.go", "roles/*/*/*/command*.go"}, "commands are thin"},
	{"github.com/spf13/viper", []string{"internal/node/nodeconfig/*.go"}, "its traps are handled in one place"},
	{"github.com/goccy/go-yaml", []string{"config/*.go", "internal/cli/*.go", "internal/provision/*.go", "commands/ecg/*.go"}, "configuration is read in one place; `statnet ecg` reads a developer's tuning file, which is none"},
	{"github.com/go-ble/ble/...", []string{"ecg/ble/radio/*.go", "lab/radio/patch/*.go"}, "any device in range can crash it: it runs in the radio child, and in simulated patches"},
	{"github.com/godbus/dbus/...", []string{"ecg/ble/bluez/*.go", "test/bluez/*.go", "test/bluez/*/*.go"}, "one package talks to bluetoothd; the tests' strap is a client of its own"},
	{"github.com/ldsec/lattigo/...", []string{"crypto/he/ring.go"}, "of a library that trusts its input only the ring is used, on polynomials that were checked"},
	{"github.com/ldsec/lattigo/v2/bfv/...", nil, "it decrypts wrongly on 32-bit machines; tests compare with it on others"},
	{"github.com/google/go-containerregistry/...", []string{"deploy/image/*.go"}, "it builds the release, and is no part of the program"},
	{"math/rand", nil, "randomness is crypto/rand or an argument"},
	{"math/rand/v2", []string{"wire/link.go", "ecg/synth/*.go", "ecg/rhythm/refit/*.go", "crypto/zk/sample.go", "test/rrlists/*.go", "test/wardsim/*.go"}, "randomness is crypto/rand or an argument; weak is enough for the jitter of a reconnection, for synthetic hearts, wards and training runs that must be repeatable, and for the synthetic statements of a self-test"},
}

// root is the module's. Each test goes there by itself: go test's cache does not see where
// TestMain goes, and would not notice a changed file.
const root = "../.."

func TestImportsGoOneWay(t *testing.T) {
	t.Chdir(root)
	for _, f := range sources(t) {
		row := slices.IndexFunc(layers, func(l layer) bool { return matches(l.folder, f.folder) })
		if row < 0 {
			t.Errorf("%s: folder %s has no row in layers_test.go", f.path, f.folder)
			continue
		}
		for _, target := range f.ours {
			if !slices.ContainsFunc(layers[row].may, func(p string) bool { return matches(p, target) }) {
				t.Errorf("%s imports %s: %s", f.path, target, allowed(layers[row]))
			}
		}
	}
}

// TestLaboratoryStaysOutOfTheWard: code that cheats or simulates is reached by the
// hidden commands of a demonstration and by tests, and by nothing that runs in a ward.
func TestLaboratoryStaysOutOfTheWard(t *testing.T) {
	t.Chdir(root)
	for _, f := range sources(t) {
		may := f.path == "commands/root.go" || matches("lab/...", f.folder) || matches("test/...", f.folder)
		if !may && slices.ContainsFunc(f.ours, func(target string) bool { return matches("lab/...", target) }) {
			t.Errorf("%s imports the laboratory", f.path)
		}
	}
}

// TestOnlyVerifiersRunConsensus checks that every other role reads the ledger through package chain,
// regardless of the layers table. A command that needs a verifier's replica belongs to roles/verifier.
func TestOnlyVerifiersRunConsensus(t *testing.T) {
	t.Chdir(root)
	const consensus, verifier = "chain/consensus", "roles/verifier"
	found := false
	for _, f := range sources(t) {
		if !slices.Contains(f.ours, consensus) {
			continue
		}
		if f.folder == verifier {
			found = true
		} else if !matches("test/...", f.folder) {
			t.Errorf("%s imports %s: only %s and test helpers may", f.path, consensus, verifier)
		}
	}
	if !found {
		t.Errorf("%s does not import %s: give this test the new names", verifier, consensus)
	}
}

// TestEquipmentStaysOutOfTheProgram checks that the program imports no test helpers,
// regardless of the layers table.
func TestEquipmentStaysOutOfTheProgram(t *testing.T) {
	t.Chdir(root)
	for _, f := range sources(t) {
		for _, target := range slices.Concat(f.ours, f.others) {
			if !isEquipment(f.folder) && (isEquipment(target) || matches("testing/...", target)) {
				t.Errorf("%s imports %s: only tests and their helpers may", f.path, target)
			}
		}
	}
}

func TestLibrariesStayWithTheirKeepers(t *testing.T) {
	t.Chdir(root)
	for _, f := range sources(t) {
		for _, k := range keepers {
			kept := slices.ContainsFunc(k.files, func(p string) bool { ok, _ := path.Match(p, f.path); return ok })
			if !kept && slices.ContainsFunc(f.others, func(other string) bool { return matches(k.dependency, other) }) {
				t.Errorf("%s imports %s: only %v may, because %s", f.path, k.dependency, k.files, k.why)
			}
		}
	}
}

// TestLayersCatchAWrongArrow believes the tests above only after seeing their
// matching fail.
func TestLayersCatchAWrongArrow(t *testing.T) {
	for _, tt := range []struct {
		pattern, folder string
		want            bool
	}{
		{"chain/...", "chain", true},
		{"chain/...", "chain/fsm", true},
		{"chain/...", "chainsaw", false},
		{"ecg", "ecg/synth", false},
		{"...", "anything", true},
		{".", ".", true},
		{"config", ".", false},
	} {
		if got := matches(tt.pattern, tt.folder); got != tt.want {
			t.Errorf("matches(%q, %q) = %t, want %t", tt.pattern, tt.folder, got, tt.want)
		}
	}
}

type layer = struct {
	folder string
	may    []string
}

func allowed(l layer) string {
	if len(l.may) == 0 {
		return l.folder + " imports nothing of ours"
	}
	return fmt.Sprintf("%s may import %s", l.folder, strings.Join(l.may, ", "))
}

func matches(pattern, folder string) bool {
	if pattern == "..." {
		return true
	}
	if base, ok := strings.CutSuffix(pattern, "/..."); ok {
		return folder == base || strings.HasPrefix(folder, base+"/")
	}
	return folder == pattern
}

// source is one Go file that is not a test. The imports of tests are unrestricted.
type source struct {
	path, folder string
	ours, others []string
}

func sources(t *testing.T) []source {
	t.Helper()
	var out []source
	err := filepath.WalkDir(".", func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			return skip(file, d.Name())
		}
		if !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return nil
		}
		s, err := parse(filepath.ToSlash(file))
		out = append(out, s)
		return err
	})
	must.OK(t, err)
	if len(out) < 20 {
		t.Fatalf("%d source files found, want the whole module", len(out))
	}
	return out
}

// skip excludes the directories that the go tool ignores, and other modules.
func skip(dir, name string) error {
	if dir == "." {
		return nil
	}
	if strings.HasPrefix(name, ".") || strings.HasPrefix(name, "_") || name == "testdata" {
		return filepath.SkipDir
	}
	if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
		return filepath.SkipDir
	}
	return nil
}

func parse(file string) (source, error) {
	s := source{path: file, folder: path.Dir(file)}
	tree, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
	if err != nil {
		return s, err
	}
	for _, i := range tree.Imports {
		name, err := strconv.Unquote(i.Path.Value)
		if err != nil {
			return s, err
		}
		if target, ok := strings.CutPrefix(name, module+"/"); ok {
			s.ours = append(s.ours, target)
		} else {
			s.others = append(s.others, name)
		}
	}
	return s, nil
}
