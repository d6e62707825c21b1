package structure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strings"
	"testing"

	"statnet/test/must"
)

// TestCIKnowsEveryHelperThatSkips guards the pattern by which the Makefile finds the packages with slow tests. If it
// lacked a helper that skips or shortens a test, CI would never run that test in full.
func TestCIKnowsEveryHelperThatSkips(t *testing.T) {
	t.Chdir(root)
	defined := regexp.MustCompile(`(?m)^BEYOND_QUICK = (.+)$`).FindStringSubmatch(read(t, "Makefile"))
	if defined == nil {
		t.Fatal("the Makefile does not define BEYOND_QUICK")
	}
	beyondQuick := regexp.MustCompile(defined[1])
	var found []string
	for _, file := range files(t, ".go") {
		if !isHelper(t, file) {
			continue
		}
		for _, call := range functionsMatching(t, file, beyondQuick) {
			found = append(found, call)
			if !beyondQuick.MatchString(call + "(") {
				t.Errorf("%s: %s skips or shortens a test; add it to BEYOND_QUICK in the Makefile", file, call)
			}
		}
	}
	must.Contains(t, strings.Join(found, " "), "level.SkipIfQuick", "testkit.KeyCache", "testkit.NeedProgram", "ecgtest.missing")
}

// isHelper reports whether a file has test helpers that a quick test can call.
func isHelper(t *testing.T, file string) bool {
	if strings.HasSuffix(file, "_test.go") {
		return false
	}
	text := read(t, file)
	return strings.Contains(text, `"testing"`) && !strings.HasPrefix(text, "//go:build e2e")
}

// functionsMatching returns the qualified names of a file's functions whose bodies match a pattern.
func functionsMatching(t *testing.T, file string, pattern *regexp.Regexp) (names []string) {
	fset, text := token.NewFileSet(), read(t, file)
	tree, err := parser.ParseFile(fset, file, text, parser.SkipObjectResolution)
	must.OK(t, err)
	for _, decl := range tree.Decls {
		fn, ok := decl.(*ast.FuncDecl)
		if !ok {
			continue
		}
		if body := text[fset.Position(fn.Body.Pos()).Offset:fset.Position(fn.Body.End()).Offset]; pattern.MatchString(body) {
			names = append(names, tree.Name.Name+"."+fn.Name.Name)
		}
	}
	return names
}
