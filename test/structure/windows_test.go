package structure

import (
	"bytes"
	"cmp"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"statnet/test/must"
)

// TestWindowsBuildTypeChecks type-checks the program and its dependencies with the files that Windows
// selects. It finds the same errors as a cross-compilation before linking, at a twentieth of the cost.
func TestWindowsBuildTypeChecks(t *testing.T) {
	checked := map[string]*types.Package{"unsafe": types.Unsafe}
	fset := token.NewFileSet()
	for _, pkg := range listPackages(t, "windows", "amd64") {
		if checked[pkg.ImportPath] != nil {
			continue
		}
		config := types.Config{
			Importer:         importer{checked, pkg.ImportMap},
			IgnoreFuncBodies: pkg.Standard,
			Error:            func(err error) { t.Error(err) },
		}
		checked[pkg.ImportPath], _ = config.Check(pkg.ImportPath, fset, pkg.parse(t, fset), nil)
	}
	if checked[module] == nil {
		t.Errorf("go list did not name the package %s", module)
	}
}

// listedPackage is a package as go list prints it.
type listedPackage struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string // for packages that the standard library vendors
	Standard        bool
}

// listPackages returns the program's packages for a platform, each after those that it imports.
func listPackages(t *testing.T, goos, goarch string) (all []listedPackage) {
	t.Helper()
	var errs strings.Builder
	list := exec.Command("go", "list", "-deps", "-json=ImportPath,Dir,GoFiles,ImportMap,Standard", module)
	list.Env, list.Stderr = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+goos, "GOARCH="+goarch), &errs
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &errs)
	}
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); {
		var pkg listedPackage
		must.OK(t, dec.Decode(&pkg))
		all = append(all, pkg)
	}
	return all
}

func (p listedPackage) parse(t *testing.T, fset *token.FileSet) (parsed []*ast.File) {
	t.Helper()
	for _, name := range p.GoFiles {
		file, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		must.OK(t, err)
		parsed = append(parsed, file)
	}
	return parsed
}

// importer resolves the imports of one package among those that are already checked.
type importer struct {
	checked map[string]*types.Package
	paths   map[string]string
}

// Import implements types.Importer.
func (i importer) Import(path string) (*types.Package, error) {
	return i.checked[cmp.Or(i.paths[path], path)], nil
}
