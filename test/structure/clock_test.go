package structure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/test/must"
)

// realClock lists the test files, as path.Match patterns, that may read the time of day, and why.
var realClock = map[string]string{
	"test/ble/*":     "real processes; skipped with -short",
	"test/bluez/*":   "a guest whose clock always starts at the same date; build tag e2e",
	"test/browser/*": "real processes; build tag e2e",
	"test/chaos/*":   "real processes; skipped with -short",
	"test/e2e/*":     "real processes; build tag e2e",
	"test/network/*": "nodes on real sockets; the one short test fixes its window once, ten minutes back",
	"test/up/*":      "real processes; build tag e2e",
	"test/update/*":  "real processes; build tag e2e",

	"test/wholedays/wholedays_test.go": "reads only the time until go test's timeout; the ward has a clock of its own",

	"commands/dashboard/dashboard_test.go":         certificates,
	"commands/doctor/doctor_test.go":               certificates,
	"commands/issuer/command_test.go":              certificates,
	"commands/issuer/enroll_test.go":               certificates,
	"commands/issuer/founding_test.go":             certificates,
	"commands/patient/running_test.go":             "a gateway on real sockets; its one epoch is fixed once, an hour back",
	"roles/operator/issuer/handler_test.go":        certificates,
	"roles/operator/issuer/issuer_test.go":         certificates,
	"roles/operator/issuer/machines_test.go":       "nodes on real sockets, whose deposits are always new",
	"roles/operator/issuer/tokens_test.go":         certificates,
	"roles/node/join_test.go":                      certificates,
	"roles/node/maintain_test.go":                  certificates,
	"roles/operator/provision/predecessor_test.go": "raft on a real socket; the genesis record is written at the same time",
	"wire/enrol_test.go":                           certificates,
	"wire/harness_test.go":                         certificates,
	"wire/tls_test.go":                             certificates,
}

const certificates = "real sockets cannot run in virtual time; certificates and tokens are valid relative to now"

// TestNoTestReadsTheTimeOfDay: a test that does fails when an epoch, an hour or a day ends while
// it runs. Virtual time, stopwatches and socket deadlines are harmless.
func TestNoTestReadsTheTimeOfDay(t *testing.T) {
	t.Chdir(root)
	used := map[string]bool{}
	for _, folder := range testFolders(t) {
		for _, at := range clockReads(parseTests(t, folder)) {
			position, allowed := positions.Position(at), false
			for pattern := range realClock {
				if ok, _ := filepath.Match(filepath.FromSlash(pattern), position.Filename); ok {
					used[pattern], allowed = true, true
				}
			}
			if !allowed {
				t.Errorf("%s: reads the real clock; use testing/synctest or testkit.At, or give the code a fixed time", position)
			}
		}
	}
	for pattern := range realClock {
		if !used[pattern] {
			t.Errorf("%s no longer reads the real clock: remove it from realClock", pattern)
		}
	}
}

func TestClockReadsAreFound(t *testing.T) {
	for source, want := range map[string]int{
		"func TestX() { f(time.Now()) }":                                           1,
		"func TestX() { f(time.Now); f(time.Until(end)) }":                         2,
		"var start = time.Now()":                                                   1,
		"func TestX() { a() }; func a() { b() }; func b() { f(time.Now()) }":       1,
		"func TestX() { f(c{}) }; func (c) Now() T { return time.Now() }":          1,
		"func TestX() { at := time.Now(); f(time.Since(at), at.Hour()) }":          1,
		"func TestX() { n, at := 0, time.Now(); f(n, time.Since(at)) }":            0,
		"func TestX() { c.SetReadDeadline(time.Now().Add(d)) }":                    0,
		"func BenchmarkX() { f(time.Now()) }":                                      0,
		"func TestX() { synctest.Test(t, func() { f(time.Now()) }) }":              0,
		"func TestX() { synctest.Test(t, a) }; func a() { f(time.Now()) }":         0,
		"func TestX() { synctest.Test(t, a); a() }; func a() { f(time.Now()) }":    1,
		"func TestX() { in(time.Now) }; func in(f func()) { synctest.Test(t, f) }": 0,
	} {
		tree, err := parser.ParseFile(token.NewFileSet(), "x_test.go", "package x\n"+source, 0)
		must.OK(t, err)
		if got := len(clockReads([]*ast.File{tree})); got != want {
			t.Errorf("%s: %d found, want %d", source, got, want)
		}
	}
}

// testFolders returns the folders that may hold tests. Some below test hold nothing else.
func testFolders(t *testing.T) []string {
	folders := map[string]bool{}
	for _, f := range sources(t) {
		folders[f.folder] = true
	}
	below, err := filepath.Glob("test/*")
	must.OK(t, err)
	for _, folder := range below {
		folders[filepath.ToSlash(folder)] = true
	}
	return slices.Sorted(maps.Keys(folders))
}

func parseTests(t *testing.T, folder string) (trees []*ast.File) {
	files, err := filepath.Glob(filepath.Join(folder, "*_test.go"))
	must.OK(t, err)
	for _, file := range files {
		trees = append(trees, parsed(t, file))
	}
	return trees
}

// startsBubble lists the functions that run a test in virtual time.
var startsBubble = []string{"synctest.Test", "testkit.At"}

// clockReads returns the uses of time.Now and time.Until that a test of one package can reach
// outside a synctest bubble. It follows helpers by name, and a type's name leads to its methods.
func clockReads(trees []*ast.File) (reads []token.Pos) {
	helpers, bubbles := map[string][]ast.Node{}, slices.Clone(startsBubble)
	var queue []ast.Node
	for _, tree := range trees {
		for _, decl := range tree.Decls {
			switch fn, _ := decl.(*ast.FuncDecl); {
			case fn == nil, fn.Recv == nil && isEntry(fn.Name.Name):
				queue = append(queue, decl)
			case fn.Recv != nil:
				receiver := nameOf(fn.Recv.List[0].Type)
				helpers[receiver] = append(helpers[receiver], fn)
			case runsInBubble(fn):
				bubbles = append(bubbles, fn.Name.Name)
			default:
				helpers[fn.Name.Name] = append(helpers[fn.Name.Name], fn)
			}
		}
	}
	for ; len(queue) > 0; queue = queue[1:] {
		harmless := stopwatches(queue[0])
		ast.Inspect(queue[0], func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.TypeSpec: // declaring a type calls none of its methods
				return false
			case *ast.CallExpr:
				callee := nameOf(n.Fun)
				return !harmless[n] && !slices.Contains(bubbles, callee) && !strings.HasSuffix(callee, "Deadline")
			case *ast.SelectorExpr:
				if name := nameOf(n); name == "time.Now" || name == "time.Until" {
					reads = append(reads, n.Pos())
				}
			case *ast.Ident:
				queue = append(queue, helpers[n.Name]...)
				delete(helpers, n.Name)
			}
			return true
		})
	}
	return reads
}

func isEntry(name string) bool {
	return name == "init" || strings.HasPrefix(name, "Test") || strings.HasPrefix(name, "Fuzz") || strings.HasPrefix(name, "Example")
}

// runsInBubble reports whether fn takes a function and starts a bubble.
func runsInBubble(fn *ast.FuncDecl) bool {
	takesFunc := slices.ContainsFunc(fn.Type.Params.List, func(p *ast.Field) bool {
		_, ok := p.Type.(*ast.FuncType)
		return ok
	})
	return takesFunc && slices.ContainsFunc(slices.Collect(ast.Preorder(fn)), func(n ast.Node) bool { return slices.Contains(startsBubble, nameOf(n)) })
}

// stopwatches returns the calls of time.Now in decl whose result only time.Since receives.
func stopwatches(decl ast.Node) map[*ast.CallExpr]bool {
	started, otherUses := map[*ast.CallExpr]string{}, map[string]int{}
	for n := range ast.Preorder(decl) {
		switch n := n.(type) {
		case *ast.Ident:
			otherUses[n.Name]++
		case *ast.CallExpr:
			if nameOf(n.Fun) == "time.Since" {
				otherUses[nameOf(n.Args[0])]--
			}
		case *ast.AssignStmt:
			for i, value := range n.Rhs {
				call, _ := value.(*ast.CallExpr)
				if v, ok := n.Lhs[i].(*ast.Ident); ok && call != nil && nameOf(call.Fun) == "time.Now" {
					started[call] = v.Name
					otherUses[v.Name]--
				}
			}
		}
	}
	harmless := map[*ast.CallExpr]bool{}
	for call, variable := range started {
		harmless[call] = otherUses[variable] == 0
	}
	return harmless
}

// nameOf returns "x" for x and *x, "x.y" for a selector, and "" for any other node.
func nameOf(n ast.Node) string {
	switch n := n.(type) {
	case *ast.Ident:
		return n.Name
	case *ast.StarExpr:
		return nameOf(n.X)
	case *ast.SelectorExpr:
		return nameOf(n.X) + "." + n.Sel.Name
	}
	return ""
}
