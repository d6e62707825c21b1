package seeded

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

// envFault names the fault that is active in a program of [switchable], by its [Fault.id].
const envFault = "STATNET_FAULT"

func (f Fault) id() string { return strconv.Itoa(slices.Index(Faults, f)) }

// overlay has the files that the go command reads instead of those of the tree, by their paths.
type overlay map[string][]byte

// write stores the files, and returns the argument for the flag -overlay.
func (o overlay) write(t *testing.T) string {
	dir, replace := t.TempDir(), map[string]string{}
	for path, content := range o {
		replace[path] = testkit.Write(t, filepath.Join(dir, fmt.Sprint(len(replace), ".go")), content)
	}
	data, err := json.Marshal(map[string]any{"Replace": replace})
	must.OK(t, err)
	return testkit.Write(t, filepath.Join(dir, "overlay.json"), data)
}

func (f Fault) apply(source []byte) []byte {
	return bytes.Replace(source, []byte(f.Old), []byte(f.New), 1)
}

// alone returns the source with this fault always active.
func (f Fault) alone(t *testing.T, module string) overlay {
	file := f.find(t, module)
	return overlay{file: f.apply(testkit.Read(t, file))}
}

// switchable returns a source in which envFault activates one of the faults, so that one build serves
// them all (mutant schemata; Untch, Offutt and Harrold, 1993). A function then begins with a branch to
// a copy of its body for each of its faults. It also returns the other faults, which are in no body.
func switchable(t *testing.T, module string, faults []Fault) (o overlay, others []Fault) {
	o = overlay{}
	branches := map[string]map[int][]byte{} // by file and offset
	for _, f := range faults {
		file := f.find(t, module)
		source := testkit.Read(t, file)
		tree, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
		must.OK(t, err)
		offset, branch := f.branch(tree, source)
		if branch == nil {
			others = append(others, f)
			continue
		}
		if branches[file] == nil {
			branches[file], o[file] = map[int][]byte{}, source
		}
		branches[file][offset] = append(branches[file][offset], branch...)
		o[filepath.Join(filepath.Dir(file), "seeded_fault.go")] = fmt.Appendf(nil,
			"package %s\nimport \"os\"\nvar seededFault = os.Getenv(%q)\n", tree.Name, envFault)
	}
	for file, at := range branches {
		for _, offset := range slices.Backward(slices.Sorted(maps.Keys(at))) {
			o[file] = slices.Insert(o[file], offset, at[offset]...)
		}
	}
	return o, others
}

// branch returns the statement that runs the faulty copy of a function's body, and where it belongs.
// The copy is a function literal, in which recover would have no effect, so a body with that has none.
func (f Fault) branch(tree *ast.File, source []byte) (offset int, statement []byte) {
	text := func(n ast.Node) []byte { return source[n.Pos()-tree.FileStart : n.End()-tree.FileStart] }
	for _, decl := range tree.Decls {
		fn, ok := decl.(*ast.FuncDecl)
		if !ok || fn.Body == nil || !bytes.Contains(text(fn.Body), []byte(f.Old)) || bytes.Contains(text(fn.Body), []byte("recover()")) {
			continue
		}
		body := f.apply(text(fn.Body))
		call := fmt.Sprintf("func() %s(); return", body)
		if results := fn.Type.Results; results != nil {
			call = fmt.Sprintf("return func() %s %s()", text(results), body)
		}
		return int(fn.Body.Lbrace-tree.FileStart) + 1, fmt.Appendf(nil, "if seededFault == %q { %s };", f.id(), call)
	}
	return 0, nil
}
