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

// matchedTexts lists, by package, the texts that a released build has stored or looks for in a peer's
// messages. Each is declared at package level, with a comment that names the code that matches it.
var matchedTexts = map[string][]string{
	"chain": {
		"the network is being updated",
		"disk nearly full",
		"copying the ledger from the other verifiers",
	},
	"chain/consensus": {
		"this verifier has approved rules 5: install the newer statnet again",
		"older than what this node has applied",
		"fetching leaves from peers",
	},
	"chain/fsm":            {"refused by policy ", "(question "},
	"chain/samples":        {"catching_up "},
	"commands/dashboard":   {"pauses", "irregular", "slow", "fast", "confirmed", "not so", "cannot tell"},
	"crypto/pki":           {"refuse "},
	"roles/querier/report": {"ok", "look", "stop"},
	"roles/node/clock":     {"wrong clock", "out of touch with the ledger", ": it records nothing over Bluetooth, because its clock reads ", " and its server's "},
	"roles/node/health":    {"a second machine", "suspended", "in no answer: ", "no patch"},
	"roles/gateway/intake": {"failed", "waiting", "running", "ended"},
	"wire": {
		"the node refused this node's certificate", "ok", "never", "rules", "rules_known", "rules_wait", "proof_keys",
		"committed ", "member ", "suspended ", "rival ", "synthetic ", "unhealthy ",
		"too old for the ledger", "too new for the ledger", "no verifier reached yet", "no Bluetooth adapter",
		"holds, because its clock has jumped", "holds, because its ledger is an old copy",
	},
}

// TestMatchedTextsStay reads the source, so that a constant may be unexported or renamed.
func TestMatchedTextsStay(t *testing.T) {
	for pkg, texts := range matchedTexts {
		declared := declaredTexts(t, filepath.Join("../..", pkg))
		for _, text := range texts {
			if !slices.Contains(declared, text) {
				t.Errorf("package %s no longer declares %q, which released builds store or match", pkg, text)
			}
		}
	}
}

// declaredTexts returns the string literals in the package-level constants and variables of dir.
func declaredTexts(t *testing.T, dir string) (texts []string) {
	for _, file := range match(t, dir, "*.go") {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		tree, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		must.OK(t, err)
		ast.Inspect(tree, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl, *ast.FuncLit, *ast.ImportSpec:
				return false
			case *ast.BasicLit:
				if text, err := strconv.Unquote(n.Value); err == nil {
					texts = append(texts, text)
				}
			}
			return true
		})
	}
	return texts
}
