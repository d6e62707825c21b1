package released

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"statnet/chain"
	"statnet/chain/samples"
	"statnet/commands/roster"
	"statnet/crypto/he"
	"statnet/crypto/zk/ceremony"
	"statnet/roles/gateway/intake/bluetooth"
	"statnet/roles/node/health"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// TestStoredKeysStay covers the exported types. A package that stores an unexported type has a test
// of the same name.
func TestStoredKeysStay(t *testing.T) {
	testkit.StoredKeys(t, "testdata/stored-keys-cbor.txt", "cbor", map[string]reflect.Type{
		"opening": reflect.TypeFor[he.Decrypted](),
	})
	testkit.StoredKeys(t, "testdata/stored-keys-json.txt", "json", map[string]reflect.Type{
		"evidence":   reflect.TypeFor[chain.EvidenceFile](),
		"join":       reflect.TypeFor[wire.JoinRequest](),
		"pace":       reflect.TypeFor[samples.Pace](),
		"patches":    reflect.TypeFor[health.PatchReport](),
		"proposal":   reflect.TypeFor[roster.Proposal](),
		"radio":      reflect.TypeFor[bluetooth.Report](),
		"transcript": reflect.TypeFor[ceremony.Transcript](),
	})
}

// matchedTexts lists, by package, the texts that a release has stored, or that 0.12 looks for in a
// peer's messages. Each is a whole literal that is declared at package level.
var matchedTexts = map[string][]string{
	"chain": {
		"the network is being updated",
		"disk nearly full",
		"blob_quota used up", "blob_quota_low",
		"copying the ledger from the other verifiers",
		"the ledger waits for ", "diverged",
		"returning from its backup file", "is returning too, and two verifiers cannot return at once",
	},
	"chain/consensus": {
		"this verifier has approved rules 5: install the newer statnet again",
		"older than what this node has applied",
		"fetching leaves from peers",
	},
	"chain/fsm":             {"refused by policy ", "(question "},
	"chain/receipt":         {"no_data"},
	"chain/record":          {"declined_no_data"},
	"chain/samples":         {"catching_up "},
	"commands/dashboard":    {"pauses", "irregular", "slow", "fast", "confirmed", "not so", "cannot tell"},
	"crypto/pki":            {"refuse "},
	"roles/querier/explain": {"Nothing was recorded at that time"},
	"roles/querier/report": {
		"ok", "look", "stop",
		"Their heartbeats are simulated.",
		"Variance of all intervals", "SD of all intervals", "RR variance", "SDNN (root of RR variance)", "Pooled SD (root of RR variance)",
		"run on one computer. Its administrator can decrypt every gateway's sums.",
		"run on one computer. The ledger does not tolerate its failure or a dishonest administrator.",
		"The proof keys were made on one computer, whose administrator could forge proofs.",
		"Proofs were not set up yet for this query; statnet status shows the progress.",
		"Screening hint, not a diagnosis; not a medical device.",
	},
	"roles/node/backup": {
		"it has records that this computer's ledger lacks, so this computer may be an old copy",
		"it is missing or has another size, and is being written again",
		"the verifiers do not answer the issuer",
		"it belongs to another ward",
		"it is truncated or altered",
		"backup_dir", "backup_saved", "backup_tried", "backup_fault", "backup_keys_fault", "backup_proof_keys",
		"backup_lacks_proof_keys", "backup_in_data_dir", "deposit ", "deposit_damaged ", "deposit_refused ",
	},
	"roles/node/clock":        {"wrong clock", "out of touch with the ledger", ": it records nothing over Bluetooth, because its clock reads ", " and its server's "},
	"roles/operator/founding": {"waiting for ", ", and the cluster has started"},
	"roles/node/nodestate": {
		"a second machine", "suspended",
		"has lost gateway.db: imported recordings are in no result", "has no recordings: none of its files could be imported",
	},
	"roles/node/health": {
		"in no answer: ", "no patch",
		"connected", "down", "idle", "left out", "failed, tried again every minute",
		"running", "ended", "waiting", "failed", "in no answer", "unknown",
		"machines", "backup_progress",
	},
	"roles/gateway/intake": {"failed", "waiting", "running", "ended"},
	"store":                {"store is damaged"},
	"wire": {
		"the node refused this node's certificate", "ok", "never", "rules", "rules_known", "rules_wait", "proof_keys", "proof_keys_of_one_computer",
		"committed ", "member ", "suspended ", "rival ", "synthetic ", "unhealthy ",
		"too old for the ledger", "too new for the ledger", "no verifier reached yet", "no Bluetooth adapter",
		"holds, because its clock has jumped", "holds, because its ledger is an old copy",
		"gateway.db is damaged", "node.yaml has older assignments than the deposits",
		"statnet-rules/",
		"its SD card or disk is nearly full", "lacks the proof keys, and no verifier has them",
		"commits ", "importing ", "live ", "protection ",
		"off", "needless", "no-issuer", "no-key", "own-disk", "failing", "pending", "held", "local",
	},
}

// matchedParts lists the matched texts that are only a part of a literal, or stand within a function. It names the
// declaration that writes a text, and then the one that matches it, unless [matchedTexts] has that.
var matchedParts = []struct{ pkg, declaration, part string }{
	// The state of a patch.
	{"roles/gateway/intake", "summary", ", tried again every minute: "},
	{"roles/gateway/intake", "summary", "left out: "},
	{"roles/gateway/intake", "stateIdle", "idle: "},
	{"roles/gateway/intake", "summary", "down: "},
	{"roles/gateway/intake", "summary", "connected, "},
	{"roles/node/health", "Kind", "connected, "},

	// The detail by which a verifier reports a filling disk.
	{"wire", "DiskLow", "disk_low"},

	// The detail by which a verifier reports its cosigned records, from which status finds a lagging server.
	{"roles/verifier", "status", "cosigned"},
	{"roles/node/health", "cosignedSize", "cosigned"},

	// Whether a gateway has signed epochs that await their decision.
	{"wire", "String", "pending"},
	{"wire", "String", "decided"},

	// A gateway's health without its Bluetooth daemon.
	{"ecg/ble/bluez", "ErrNoDaemon", "bluetoothd is not running"},

	// A stored page.
	{"roles/querier/report", "describeSynthetic", "Synthetic patients: %d of %s."},
	{"commands/dashboard", "isAllSynthetic", "Synthetic patients: %d of %d."},
	{"roles/querier/report", "provenance", "Receipt"},
	{"roles/querier/report", "Folded", "Receipt"},
	{"roles/querier/report", "RepairText", "fewer than 1 patients"},
	{"roles/querier/report", "RepairText", ", "},

	// The fault model.
	{"config", "Describe", "byzantine f=%d, not live"},
	{"roles/querier/report", "describeFaultModel", "byzantine f=%d"},
	{"config", "ExplainFaultModel", ", not live"},
}

// TestMatchedTextsStay reads the source, so that a constant may be unexported or renamed.
func TestMatchedTextsStay(t *testing.T) {
	parsed := map[string]literals{}
	literalsOf := func(pkg string) literals {
		if _, ok := parsed[pkg]; !ok {
			parsed[pkg] = readLiterals(t, filepath.Join("../..", pkg))
		}
		return parsed[pkg]
	}
	for pkg, texts := range matchedTexts {
		for _, text := range texts {
			if !slices.Contains(literalsOf(pkg).declared, text) {
				t.Errorf("package %s no longer declares %q, which a release has stored or 0.12 matches", pkg, text)
			}
		}
	}
	for _, m := range matchedParts {
		hasPart := func(text string) bool { return strings.Contains(text, m.part) }
		if !slices.ContainsFunc(literalsOf(m.pkg).byName[m.declaration], hasPart) {
			t.Errorf("%s in package %s no longer has %q, which a release has stored or 0.12 matches", m.declaration, m.pkg, m.part)
		}
	}
}

// literals holds the string literals of a package.
type literals struct {
	declared []string            // in its package-level constants and variables, outside functions
	byName   map[string][]string // in each of those, and in each function or method
}

func readLiterals(t *testing.T, dir string) literals {
	l := literals{byName: map[string][]string{}}
	for _, file := range match(t, dir, "*.go") {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		tree, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		must.OK(t, err)
		ast.Inspect(tree, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				l.byName[n.Name.Name] = append(l.byName[n.Name.Name], literalsIn(n)...)
				return false
			case *ast.ValueSpec:
				l.byName[n.Names[0].Name] = append(l.byName[n.Names[0].Name], literalsIn(n)...)
				l.declared = append(l.declared, literalsIn(n)...)
				return false
			}
			return true
		})
	}
	return l
}

// literalsIn returns the string literals of a declaration, without those of its function literals.
func literalsIn(declaration ast.Node) (texts []string) {
	ast.Inspect(declaration, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			return false
		case *ast.BasicLit:
			if text, err := strconv.Unquote(n.Value); err == nil {
				texts = append(texts, text)
			}
		}
		return true
	})
	return texts
}
