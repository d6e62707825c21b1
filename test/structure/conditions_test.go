package structure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"testing"

	"statnet/test/must"
)

// validators lists the packages whose checks an outside reviewer must read.
var validators = []string{"chain/record", "chain/fsm", "chain/receipt", "chain/validate", "roles/verifier", "roles/server"}

func TestChecksStateOneRuleOnALine(t *testing.T) {
	t.Chdir(root)
	for _, f := range sources(t) {
		if !slices.Contains(validators, f.folder) {
			continue
		}
		tree := parsed(t, f.path)
		for n := range ast.Preorder(tree) {
			if e, ok := n.(*ast.BinaryExpr); ok && !isLegible(e) {
				t.Errorf("%s: the condition mixes && and ||, or has more than three operands; name its parts", positions.Position(e.Pos()))
			}
		}
	}
}

func TestWhichConditionsAreLegible(t *testing.T) {
	for condition, want := range map[string]bool{
		"a && b && c":          true,
		"a || f(b && c)":       true,
		"a || b && c":          false,
		"a && (b || c)":        false,
		"a && !(b || c)":       false,
		"a || b || c || d > 0": false,
	} {
		e, err := parser.ParseExpr(condition)
		must.OK(t, err)
		if got := isLegible(e); got != want {
			t.Errorf("isLegible(%s) = %t, want %t", condition, got, want)
		}
	}
}

func isLegible(condition ast.Expr) bool {
	operators := logicalOperators(condition)
	return len(operators) <= 2 && len(slices.Compact(operators)) <= 1
}

// logicalOperators returns the && and || of a condition, without those in its calls and comparisons.
func logicalOperators(e ast.Expr) []token.Token {
	switch e := e.(type) {
	case *ast.ParenExpr:
		return logicalOperators(e.X)
	case *ast.UnaryExpr:
		return logicalOperators(e.X)
	case *ast.BinaryExpr:
		if e.Op == token.LAND || e.Op == token.LOR {
			return slices.Concat(logicalOperators(e.X), []token.Token{e.Op}, logicalOperators(e.Y))
		}
	}
	return nil
}
