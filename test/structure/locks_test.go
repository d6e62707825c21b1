package structure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"testing"

	"statnet/test/must"
)

// TestViewsDoNotCallBack checks that a function passed to View or Until does not take the ledger's
// read lock, which it already holds. If a writer arrived in between, the two would deadlock. That
// happens rarely, and only on busy machines.
func TestViewsDoNotCallBack(t *testing.T) {
	t.Chdir(root)
	views := 0
	for _, f := range sources(t) {
		tree := parsed(t, f.path)
		n, bad := callbacks(tree, positions)
		views += n
		for _, at := range bad {
			t.Errorf("%s: calls what View and Until have locked", at)
		}
	}
	if views < 50 {
		t.Errorf("%d functions under View or Until found, want those of the whole module", views)
	}
}

func TestCallbacksAreFound(t *testing.T) {
	for body, bad := range map[string]bool{
		"f.Until(ctx, func(s *fsm.State) bool { return f.Checkpoint() != nil })":      true,
		"n.Ledger.View(func(s *fsm.State) { find(n.Ledger) })":                        true,
		"f.Until(ctx, func(s *fsm.State) bool { return s.Size() > n.Live().F() })":    true,
		"n.Ledger.View(func(s *fsm.State) { size = s.Size(); path = n.Path() })":      false,
		"db.View(func(tx *bolt.Tx) error { return db.Sync() })":                       false,
		"f.Until(ctx, func(s *fsm.State) bool { return s.Size() >= size }); f.Size()": false,
	} {
		fset := token.NewFileSet()
		tree, err := parser.ParseFile(fset, "x.go", "package x\nfunc x() {\n"+body+"\n}", 0)
		must.OK(t, err)
		if _, got := callbacks(tree, fset); len(got) > 0 != bad {
			t.Errorf("%s: found %v", body, got)
		}
	}
}

// relock are methods of other things that look into the live ledger.
var relock = []string{"Live", "Known", "RaftID"}

// callbacks counts the functions given to View or Until with a ledger's state, and
// lists the places where one uses the ledger that it is given by.
func callbacks(tree *ast.File, fset *token.FileSet) (count int, bad []token.Position) {
	text := types.ExprString
	ast.Inspect(tree, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok || len(call.Args) == 0 {
			return true
		}
		method, ok := call.Fun.(*ast.SelectorExpr)
		fn, lit := call.Args[len(call.Args)-1].(*ast.FuncLit)
		if !ok || !lit || method.Sel.Name != "View" && method.Sel.Name != "Until" ||
			fn.Type.Params.NumFields() != 1 || text(fn.Type.Params.List[0].Type) != "*fsm.State" {
			return true
		}
		count++
		ledger := text(method.X)
		ast.Inspect(fn.Body, func(n ast.Node) bool {
			e, ok := n.(ast.Expr)
			if !ok {
				return true
			}
			sel, is := n.(*ast.SelectorExpr)
			if text(e) == ledger || is && slices.Contains(relock, sel.Sel.Name) {
				bad = append(bad, fset.Position(e.Pos()))
				return false
			}
			return true
		})
		return true
	})
	return count, bad
}

// TestNoDeferInEndlessLoops checks that no loop that runs until the process ends contains a defer. The
// deferred calls would never run and would accumulate as a memory leak.
func TestNoDeferInEndlessLoops(t *testing.T) {
	t.Chdir(root)
	for _, f := range sources(t) {
		tree := parsed(t, f.path)
		for _, at := range deferredInLoops(tree) {
			t.Errorf("%s: deferred in a loop without an end", positions.Position(at))
		}
	}
}

func TestDefersInLoopsAreFound(t *testing.T) {
	for body, want := range map[string]int{
		"for { if x() { defer y() } }":                     1,
		"for { for range z { defer y() } }":                1,
		"for { func() { defer y() }() }":                   0,
		"for range z { defer y() }; for x() { defer y() }": 0,
	} {
		tree, err := parser.ParseFile(token.NewFileSet(), "x.go", "package x\nfunc x() {\n"+body+"\n}", 0)
		must.OK(t, err)
		if got := len(deferredInLoops(tree)); got != want {
			t.Errorf("%s: %d found, want %d", body, got, want)
		}
	}
}

func deferredInLoops(tree *ast.File) (bad []token.Pos) {
	ast.Inspect(tree, func(n ast.Node) bool {
		loop, ok := n.(*ast.ForStmt)
		if !ok || loop.Cond != nil {
			return true
		}
		ast.Inspect(loop.Body, func(n ast.Node) bool {
			if d, ok := n.(*ast.DeferStmt); ok {
				bad = append(bad, d.Pos())
			}
			_, inner := n.(*ast.FuncLit)
			return !inner
		})
		return true
	})
	return bad
}
