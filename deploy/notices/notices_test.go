package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

// TestEveryLinkedWorkHasItsNotice runs the generator on statnet itself.
func TestEveryLinkedWorkHasItsNotice(t *testing.T) {
	t.Chdir("../..")
	testkit.Read(t, "go.mod") // so that a new dependency outdates the cached result
	file := filepath.Join(t.TempDir(), "notices")
	must.OK(t, writeNotices("linux-armv6", file))
	text := string(testkit.Read(t, file))
	for part, want := range map[string]bool{
		"\nGo runtime and standard library, go1.":           true,
		"\ngithub.com/hashicorp/raft@v":                     true,
		"Mozilla Public License":                            true,
		": UNLICENSE\n":                                     true,
		": internal/github.com/golang/gddo/LICENSE\n":       true, // copied into a module
		"statnet: roles/querier/report/inter-LICENSE.txt\n": true,
		"statnet: ecg/rhythm/NOTICE\n":                      true,
		"statnet: LICENSE\n":                                false,
		"chromedp":                                          false, // only tests use it
		"go-containerregistry":                              false, // only the release uses it
		"third_party/svgpan":                                false, // in a linked module, but not linked
	} {
		if got := strings.Contains(text, part); got != want {
			t.Errorf("the notices contain %q: %t, want %t", part, got, want)
		}
	}
}

func TestAWorkWithoutALicenceStopsTheBuild(t *testing.T) {
	for _, tt := range []struct {
		name       string
		own        bool
		file, font string
		ok         bool
	}{
		{"a module with a licence", false, "LICENSE.md", "", true},
		{"a module with a notice only", false, "NOTICE", "", false},
		{"a module with a Go file of that name", false, "license.go", "", false},
		{"our own code", true, "LICENSE", "", true},
		{"a font under our licence only", true, "LICENSE", "a.woff2", false},
		{"a font with its licence", true, "p/a-LICENSE.txt", "a.woff2", true},
	} {
		root := t.TempDir()
		p := goPackage{Dir: filepath.Join(root, "p"), Module: &goModule{Path: "example.org/m", Dir: root, Main: tt.own}, EmbedFiles: strings.Fields(tt.font)}
		must.OK(t, os.Mkdir(p.Dir, 0o700))
		testkit.Write(t, filepath.Join(root, tt.file), "terms")
		if _, err := renderNotices([]goPackage{p}, "go1"); (err == nil) != tt.ok {
			t.Errorf("%s: %v, want success: %t", tt.name, err, tt.ok)
		}
	}
}
