package structure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"statnet/test/must"
)

var (
	// commandSoFar matches a text that ends within a command, where its next argument begins.
	commandSoFar = regexp.MustCompile(`((^|[ :;(])(ls|df|du|mv|cp|rm|cd|cat|tail|mkdir|chmod|chown|chgrp|statnet [a-z]+)( [^ ,;]*[^ ,;:])*|(^| )(-f|--[a-z-]*(dir|config|file|to|key|keys|restore|check|out))) $`)
	prose        = regexp.MustCompile(`\b(in|into|on|of|at|from|the|and|or|is|has|with|for|to|that|as|read|see) [^-]*$`)
	pathName     = regexp.MustCompile(`(?i)(^filepath\.|(path|file|dir|folder|keep|\.data)$)`)
	verb         = regexp.MustCompile(`%[^a-zA-Z%]*[a-zA-Z]`)
)

// TestPrintedCommandsQuoteTheirPaths judges by names, so it finds the usual mistake and not every one.
func TestPrintedCommandsQuoteTheirPaths(t *testing.T) {
	t.Chdir(root)
	for _, f := range sources(t) {
		if isEquipment(f.folder) {
			continue
		}
		positions := token.NewFileSet()
		tree, err := parser.ParseFile(positions, f.path, nil, parser.SkipObjectResolution)
		must.OK(t, err)
		for n := range ast.Preorder(tree) {
			for _, e := range unquotedPaths(n) {
				t.Errorf("%s: %s needs cli.QuotePath", positions.Position(e.Pos()), types.ExprString(e))
			}
		}
	}
}

func TestWhatCountsAsAnUnquotedPath(t *testing.T) {
	for code, want := range map[string]int{
		`"ls -ld " + filepath.Dir(path)`:                           1,
		`"ls " + cli.QuotePath(path)`:                              0,
		`"mv " + file + " " + file + ".old"`:                       1,
		`fmt.Sprintf("%s has mode %04o: chmod 600 %s", a, b, dir)`: 1,
		`cli.Usagef("statnet up --help", "--dir %s: exists", dir)`: 0,
		`"run statnet up --dir " + o.dir`:                          1,
		`"statnet up reads its nodes from " + o.dir`:               0,
	} {
		e, err := parser.ParseExpr(code)
		must.OK(t, err)
		found := 0
		for n := range ast.Preorder(e) {
			found += len(unquotedPaths(n))
		}
		if found != want {
			t.Errorf("%s has %d, want %d", code, found, want)
		}
	}
}

// unquotedPaths returns the paths that a sum of strings, or a call with a format, puts into a command.
func unquotedPaths(n ast.Node) (found []ast.Expr) {
	check := func(before string, e ast.Expr) {
		command := commandSoFar.FindString(before)
		isBareFlag := strings.HasPrefix(before, "-") // it begins the description of an error
		if command != "" && !isBareFlag && !prose.MatchString(command) && pathName.MatchString(types.ExprString(e)) {
			found = append(found, e)
		}
	}
	switch n := n.(type) {
	case *ast.BinaryExpr:
		before := n.X
		if sum, ok := before.(*ast.BinaryExpr); ok {
			before = sum.Y
		}
		check(textOf(before), n.Y)
	case *ast.CallExpr:
		for i, arg := range n.Args {
			format := textOf(arg)
			for j, at := range verb.FindAllStringIndex(format, len(n.Args)-i-1) {
				check(format[:at[0]], n.Args[i+1+j])
			}
		}
	}
	return found
}

// textOf returns the value of a string literal, and "" for any other expression.
func textOf(e ast.Expr) (text string) {
	if literal, ok := e.(*ast.BasicLit); ok {
		text, _ = strconv.Unquote(literal.Value)
	}
	return text
}
