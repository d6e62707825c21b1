package structure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"slices"
	"strings"
	"testing"

	"statnet/test/must"
)

// The check reads syntax only, so it recognises a ledger protocol version by these names, and
// follows it through local variables. A new name for a version must be added here.
var (
	// versionFields are the fields that hold a version.
	versionFields = []string{"FSM", "Rules", "Protocol", "LedgerProtocol", "ledgerProtocol"}
	// versionKeys are the keys under which nodes report a version in their status.
	versionKeys = []string{"ProtocolActive", "ProtocolKnown"}
	// versionCalls are the functions and methods that return a version.
	versionCalls = []string{"ProtocolVersion", "Since", "PeerProtocol"}
	// versionsOf lists, by package, the constants and fields whose names mean other things elsewhere.
	versionsOf = map[string][]string{"fsm": {"Version", "TallyVersion", "BatchVersion", "version"}, "health": {"Newest"}}
	// versionVariables are versions wherever they are declared as uint64.
	versionVariables = []string{"protocol", "ledgerProtocol"}
)

// TestVersionsAreComparedInOnePlace checks that the program asks for a feature of the ledger
// protocol by name. Only chain/fsm/version.go and the code for legacy ledgers compare version
// numbers. Any file may test a version for 0, which stands for none.
func TestVersionsAreComparedInOnePlace(t *testing.T) {
	t.Chdir(root)
	seen := map[string]bool{} // names, alone and after that of their package
	for _, f := range sources(t) {
		if isEquipment(f.folder) {
			continue
		}
		tree := parsed(t, f.path)
		for n := range ast.Preorder(tree) {
			if id, ok := n.(*ast.Ident); ok {
				seen[id.Name], seen[tree.Name.Name+"."+id.Name] = true, true
			}
		}
		if f.path == "chain/fsm/version.go" || strings.HasPrefix(path.Base(f.path), "legacy") {
			continue
		}
		for _, at := range versionComparisons(tree) {
			t.Errorf("%s: compares a ledger protocol version; name a feature in chain/fsm/version.go", positions.Position(at))
		}
	}
	listed := slices.Concat(versionFields, versionKeys, versionCalls)
	for pkg, names := range versionsOf {
		for _, name := range names {
			listed = append(listed, pkg+"."+name)
		}
	}
	for _, name := range listed {
		if !seen[name] {
			t.Errorf("the program has no %s: list its new name in version_test.go", name)
		}
	}
}

func TestVersionComparisonsAreFound(t *testing.T) {
	for _, tt := range []struct {
		pkg, body string
		want      int
	}{
		{"x", "_ = s.ProtocolVersion() >= fsm.TallyVersion", 1},
		{"x", "_ = s.ProtocolVersion() == 6", 1},
		{"x", "_ = 5 < int(b.Rules)", 1},
		{"x", "_ = n > fsm.Version", 1},
		{"x", "_ = (g.FSM + 1) != n", 1},
		{"x", "_ = n >= fsm.NotesV2.Since()", 1},
		{"x", "_ = parse(detail[wire.ProtocolKnown]) < 6", 1},
		{"x", "var size, v int; view(func() { size, v = s.Size(), s.ProtocolVersion() }); w := v; _ = w < 6 && size < 6", 1},
		{"x", "var v = wire.PeerProtocol(ctx); _ = v < 6", 1},
		{"x", "_ = func(protocol uint64) bool { return protocol < 6 }", 1},
		{"x", "switch s.ProtocolVersion() { case 5: }", 1},
		{"x", "switch n { case 1, fsm.Version: }", 1},
		{"x", "switch { case b.Rules > 5: }", 1},
		{"x", "_, _ = max(n, b.Rules), min(b.Rules, 5)", 2},
		{"x", "_, _ = cmp.Compare(b.Rules, n), slices.Contains(old, b.Rules)", 2},
		{"x", "_ = fsm.IsOlder(n, 6) || fsm.IsOlder(n, fsm.TallyVersion)", 2},
		{"fsm", "_ = n > Version || s.d.Protocol < 6 || cfg.version < 6", 3},

		{"x", "_ = s.Has(fsm.NotesV2) && fsm.IsOlder(a.Rules, b.Rules)", 0},
		{"x", "_ = b.Rules != 0", 0},
		{"x", "_ = key == wire.ProtocolKnown", 0},
		{"x", "rules := c.Rules(id); _ = len(rules) > 1", 0},
		{"x", "_ = h.Version > Version", 0}, // of a file format
		{"x", "_ = time.Since(start) > limit", 0},
		{"x", "err := check(b.Rules); _ = err != nil", 0},
	} {
		tree, err := parser.ParseFile(token.NewFileSet(), "x.go", "package "+tt.pkg+"\nfunc x() {\n"+tt.body+"\n}", 0)
		must.OK(t, err)
		if got := len(versionComparisons(tree)); got != tt.want {
			t.Errorf("%s: got %d comparisons, want %d", tt.body, got, tt.want)
		}
	}
}

// versionComparisons returns the places where a file compares a ledger protocol version.
func versionComparisons(tree *ast.File) (found []token.Pos) {
	for _, decl := range tree.Decls {
		v := versions{own: versionsOf[tree.Name.Name], locals: map[string]bool{}}
		for n := range ast.Preorder(decl) {
			v.track(n)
		}
		for n := range ast.Preorder(decl) {
			if v.compared(n) {
				found = append(found, n.Pos())
			}
		}
	}
	return found
}

// versions recognises the protocol versions within one declaration.
type versions struct {
	own    []string        // the package's entry in versionsOf
	locals map[string]bool // variables that hold a version
}

// track notes the variables to which n gives a version.
func (v versions) track(n ast.Node) {
	declare := func(names []*ast.Ident, typ ast.Expr) {
		for _, id := range names {
			if lastName(typ) == "uint64" && slices.Contains(versionVariables, id.Name) {
				v.locals[id.Name] = true
			}
		}
	}
	assign := func(to, from ast.Expr) {
		if id, ok := to.(*ast.Ident); ok && v.is(from) {
			v.locals[id.Name] = true
		}
	}
	switch n := n.(type) {
	case *ast.Field:
		declare(n.Names, n.Type)
	case *ast.ValueSpec:
		declare(n.Names, n.Type)
		for i, value := range n.Values {
			assign(n.Names[i], value)
		}
	case *ast.AssignStmt:
		for i, value := range n.Rhs {
			assign(n.Lhs[i], value)
		}
	}
}

// is reports whether e is a version, or is computed from one.
func (v versions) is(e ast.Expr) bool {
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		return v.locals[e.Name] || slices.Contains(v.own, e.Name)
	case *ast.SelectorExpr:
		return slices.Contains(slices.Concat(versionFields, v.own, versionsOf[qualifier(e)]), e.Sel.Name)
	case *ast.IndexExpr:
		for n := range ast.Preorder(e.Index) {
			if id, ok := n.(*ast.Ident); ok && slices.Contains(versionKeys, id.Name) {
				return true
			}
		}
	case *ast.BinaryExpr:
		return (e.Op == token.ADD || e.Op == token.SUB) && (v.is(e.X) || v.is(e.Y))
	case *ast.CallExpr:
		name := lastName(e.Fun)
		converts := strings.HasPrefix(strings.TrimPrefix(name, "u"), "int") || strings.HasPrefix(strings.ToLower(name), "parse") || name == "Or"
		return slices.Contains(versionCalls, name) && qualifier(e.Fun) != "time" || converts && slices.ContainsFunc(e.Args, v.is)
	}
	return false
}

// compared reports whether n compares a version with anything but none.
func (v versions) compared(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		switch n.Op {
		case token.EQL, token.NEQ, token.LSS, token.LEQ, token.GTR, token.GEQ:
			return (v.is(n.X) || v.is(n.Y)) && !isNone(n.X) && !isNone(n.Y)
		}
	case *ast.SwitchStmt:
		return v.is(n.Tag)
	case *ast.CaseClause:
		return slices.ContainsFunc(n.List, v.is)
	case *ast.CallExpr:
		switch lastName(n.Fun) {
		case "min", "max", "Compare", "Less", "Contains":
			return slices.ContainsFunc(n.Args, v.is)
		case "IsOlder": // with a fixed version, it would test for an unnamed feature
			return slices.ContainsFunc(n.Args, func(e ast.Expr) bool { return literal(e) != "" || strings.HasSuffix(lastName(e), "Version") })
		}
	}
	return false
}

// lastName returns y for the expressions y and x.y, and otherwise "".
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

// qualifier returns x for the expression x.y, and otherwise "".
func qualifier(e ast.Expr) string {
	if s, ok := e.(*ast.SelectorExpr); ok {
		return lastName(s.X)
	}
	return ""
}

// isNone reports whether e stands for no version, as a number or in a status.
func isNone(e ast.Expr) bool { return literal(e) == "0" || literal(e) == `""` }

// literal returns the text of a literal, and otherwise "".
func literal(e ast.Expr) string {
	if l, ok := e.(*ast.BasicLit); ok {
		return l.Value
	}
	return ""
}
