package structure

import (
	"go/ast"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"statnet/test/must"
)

var (
	// pathSpan matches a file or directory name, which may contain wildcards.
	pathSpan = regexp.MustCompile(`^[\w.*-]+(/[\w.*-]+)*/?$`)

	// nameSpan matches Name, pkg.Name, Type.Member and pkg.Type.Member. The package may be given by
	// its directory, as in chain/fsm.State.
	nameSpan = regexp.MustCompile(`^(?:[a-z0-9]+/)*([A-Za-z]\w*(?:\.[A-Za-z]\w*){0,2})(?:\(\))?$`)

	// mixedCase matches words that are spelt like Go names, unlike YAML keys and record types.
	mixedCase = regexp.MustCompile(`[a-z][A-Z]|[A-Z][a-z]`)

	testName = regexp.MustCompile(`\b(Test|Benchmark|Fuzz)[A-Z]`)
	word     = regexp.MustCompile(`\w+(\.\w+)*`)
)

// notCitations lists code spans that look like a Go name or a repository path but are examples.
var notCitations = []string{"AFib", "ConnectionSupervisionTimeout", "HeartyPatch", "Monday", "RRI_Time", "Vorhofflimmern", "ecg/DAY/TIME.csv", "compare.py"}

// TestCitedNamesExist checks the repository paths and Go identifiers in the code spans of every
// page. It skips the changelog, which names things that have since been removed.
func TestCitedNamesExist(t *testing.T) {
	t.Chdir(root)
	index := indexRepository(t)
	t.Run("examples", func(t *testing.T) { checkExampleSpans(t, index) })
	for _, file := range files(t, ".md") {
		if file == "CHANGELOG.md" {
			continue
		}
		for _, m := range codeSpan.FindAllStringSubmatch(codeBlock.ReplaceAllString(read(t, file), ""), -1) {
			if index.isStale(path.Dir(file), m[1]) && !slices.Contains(notCitations, m[1]) {
				t.Errorf("%s cites `%s`, which is no path or Go name of the repository; correct it, or add it to notCitations", file, m[1])
			}
		}
	}
}

// checkExampleSpans checks that the index accepts and rejects each form of citation.
func checkExampleSpans(t *testing.T, index *repositoryIndex) {
	for _, span := range []string{
		"test/must", "test/must/must.go", "must.go", "test/*/doc.go", "must.Equal", "test/must.Equal", "isStale",
		"repositoryIndex.isStale", "structure.repositoryIndex.paths", "TestCitedNamesExist", "time.Now",
		"crypto/rand", "../elsewhere", "node.yaml", "radio.stack", "verifier/v1", "QUERY", "min_cohort", "make test",
	} {
		if index.isStale("docs", span) {
			t.Errorf("`%s` is reported as stale, want it accepted", span)
		}
	}
	for _, span := range []string{
		"test/gone", "test/must/gone.go", "gone.go", "test/*/gone.go", "must.Gone", "must.isStale", "test/gone.Equal", "isGone",
		"repositoryIndex.gone", "goneIndex.isStale", "TestGone", "time.Gone",
	} {
		if !index.isStale("docs", span) {
			t.Errorf("`%s` is accepted, want it reported as stale", span)
		}
	}
}

// repositoryIndex holds everything that a code span may refer to.
type repositoryIndex struct {
	paths []string        // Go files
	names map[string]bool // declared Go names in every form of nameSpan, and packages and names used from other modules
	words map[string]bool // words in the program's string literals and struct tags, and in deploy
}

// isStale reports whether a span in a page of directory dir looks like a repository path or a Go
// name, but is none. A single lower-case word is never stale, because it could be anything.
func (x *repositoryIndex) isStale(dir, span string) bool {
	if !pathSpan.MatchString(strings.TrimSuffix(span, "()")) || strings.HasPrefix(span, "./") || strings.HasPrefix(span, "../") {
		return false
	}
	if strings.HasPrefix(span, "dist/") || strings.HasPrefix(span, ".cache/") { // build output, which depends on the targets that have run
		return false
	}
	if x.names[span] || exists(span) || exists(path.Join(dir, span)) {
		return false
	}
	if strings.HasSuffix(span, ".go") {
		return !slices.ContainsFunc(x.paths, func(p string) bool { return hasPathSuffix(p, span) })
	}
	m := nameSpan.FindStringSubmatch(span)
	if top, _, nested := strings.Cut(span, "/"); nested {
		pkg, _, qualified := strings.Cut(span, ".")
		// Only a folder counts, because make build leaves the file statnet.
		return exists(top+"/*") && !(m != nil && qualified && exists(pkg) && x.names[m[1]])
	}
	if m == nil || x.names[m[1]] {
		return false
	}
	if testName.MatchString(span) {
		return true
	}
	// The remaining word may be a file name, a JSON or YAML key, or an alert.
	if x.words[m[1]] {
		return false
	}
	if mixedCase.MatchString(span) {
		return true
	}
	parts := strings.Split(m[1], ".")
	isKeyPath := !slices.ContainsFunc(parts, func(key string) bool { return !x.words[key] })
	return len(parts) > 1 && x.names[parts[0]] && !isKeyPath
}

// exists reports whether pattern matches a file or directory.
func exists(pattern string) bool {
	found, _ := filepath.Glob(strings.TrimSuffix(pattern, "/")) // pathSpan admits no malformed pattern
	return len(found) > 0
}

// hasPathSuffix reports whether the last elements of file match pattern.
func hasPathSuffix(file, pattern string) bool {
	elements := strings.Split(file, "/")
	ok, _ := path.Match(pattern, path.Join(elements[max(0, len(elements)-strings.Count(pattern, "/")-1):]...))
	return ok
}

func indexRepository(t *testing.T) *repositoryIndex {
	t.Helper()
	x := &repositoryIndex{paths: files(t, ".go"), names: map[string]bool{}, words: map[string]bool{}}
	for _, file := range x.paths {
		tree := parsed(t, file)
		x.addDeclarations(tree)
		x.addUses(tree, strings.HasSuffix(file, "_test.go") || strings.HasPrefix(file, "test/"))
	}
	for _, pattern := range []string{"deploy/*.yaml", "deploy/systemd/*", "deploy/systemd/*/*"} {
		found, err := filepath.Glob(pattern)
		must.OK(t, err)
		for _, file := range found {
			if info, err := os.Stat(file); err == nil && !info.IsDir() {
				x.addWords(read(t, file))
			}
		}
	}
	return x
}

// addDeclarations indexes the package-level names of a file, with their methods and fields.
func (x *repositoryIndex) addDeclarations(tree *ast.File) {
	pkg := strings.TrimSuffix(tree.Name.Name, "_test")
	x.names[pkg] = true
	add := func(owner string, names ...*ast.Ident) {
		for _, n := range names {
			x.names[n.Name], x.names[owner+n.Name], x.names[pkg+"."+owner+n.Name] = true, true, true
			x.names[pkg+"."+n.Name] = true // prose may shorten pkg.Type.Method
		}
	}
	ast.Inspect(tree, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.FuncDecl:
			add(receiverPrefix(n), n.Name)
			return false
		case *ast.ValueSpec:
			add("", n.Names...)
			return false
		case *ast.TypeSpec:
			add("", n.Name)
			for member := range ast.Preorder(n.Type) {
				if field, ok := member.(*ast.Field); ok {
					add(n.Name.Name+".", field.Names...)
				}
			}
			return false
		}
		return true
	})
}

// receiverPrefix returns "Type." for a method, and "" for a function.
func receiverPrefix(f *ast.FuncDecl) string {
	if f.Recv != nil {
		for node := range ast.Preorder(f.Recv.List[0].Type) {
			if id, ok := node.(*ast.Ident); ok {
				return id.Name + "."
			}
		}
	}
	return ""
}

// addUses indexes the names that a file uses from other modules and, unless it is a test, the words
// of its string literals.
func (x *repositoryIndex) addUses(tree *ast.File, isTest bool) {
	foreign := map[string]bool{}
	for _, i := range tree.Imports {
		if imported := strings.Trim(i.Path.Value, `"`); !strings.HasPrefix(imported, module+"/") {
			foreign[path.Base(imported)], x.names[imported] = true, true
		}
	}
	for node := range ast.Preorder(tree) {
		switch n := node.(type) {
		case *ast.SelectorExpr:
			if pkg, ok := n.X.(*ast.Ident); ok && foreign[pkg.Name] {
				x.names[pkg.Name+"."+n.Sel.Name] = true
			}
		case *ast.BasicLit:
			if text, err := strconv.Unquote(n.Value); err == nil && !isTest {
				x.addWords(text)
			}
		}
	}
}

func (x *repositoryIndex) addWords(text string) {
	for _, w := range word.FindAllString(text, -1) {
		x.words[w] = true
	}
}
