package structure

import (
	"io/fs"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"statnet/test/must"
	"statnet/test/testkit"
)

const architecture = "docs/ARCHITECTURE.md"

var (
	// stepRow matches a row of the life-of-a-query table: step, then the fourth
	// column, which names the files that do it.
	stepRow  = regexp.MustCompile(`(?m)^\| (Q[1-9]) \|[^|]*\|[^|]*\|([^|]*)\|`)
	stepMark = regexp.MustCompile(`query step (Q[1-9])`)

	// folderRow matches a row of the package table and captures its directory.
	folderRow = regexp.MustCompile("(?m)^\\| `([^|`]+)` \\| [^| ]")
	codeSpan  = regexp.MustCompile("`([^`]+)`")

	codeBlock = regexp.MustCompile("(?ms)^```.*?^```$")
	link      = regexp.MustCompile(`\]\(([^)\s]+)[^)]*\)|(?m:^\[[^\]]+\]: *(\S+))`)
	heading   = regexp.MustCompile(`(?m)^#+ +(.+?) *$`)
	notInSlug = regexp.MustCompile(`[^\p{L}\p{M}\p{N} _-]`)
	page      = regexp.MustCompile(`\bdocs/[\w/.-]+\.md\b`)
)

// TestLifeOfAQueryTableAgreesWithTheCode fails when a file that the table
// names does not say the step, and when a file says a step that the table
// does not list for it.
func TestLifeOfAQueryTableAgreesWithTheCode(t *testing.T) {
	t.Chdir(root)
	table := map[string]map[string]bool{} // file -> steps
	seen := map[string]bool{}
	for _, row := range stepRow.FindAllStringSubmatch(read(t, architecture), -1) {
		seen[row[1]] = true
		for _, file := range codeSpan.FindAllStringSubmatch(row[2], -1) {
			if table[file[1]] == nil {
				table[file[1]] = map[string]bool{}
			}
			table[file[1]][row[1]] = true
		}
	}
	if len(seen) != 8 {
		t.Fatalf("the table lists %d steps, want Q1 to Q8", len(seen))
	}
	for _, file := range files(t, ".go") {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		for _, m := range stepMark.FindAllStringSubmatch(read(t, file), -1) {
			if _, listed := table[file][m[1]]; !listed {
				t.Errorf("%s says %q, %s does not list it there", file, m[0], architecture)
				continue
			}
			table[file][m[1]] = false // found
		}
	}
	for file, steps := range table {
		for step, missing := range steps {
			if missing {
				t.Errorf("%s says %s does %s, the file does not", architecture, file, step)
			}
		}
	}
}

// TestEveryFolderHasARow checks that the package table has a row for each top-level directory
// that contains Go code, and no other rows.
func TestEveryFolderHasARow(t *testing.T) {
	t.Chdir(root)
	_, section, ok := strings.Cut(read(t, architecture), "\n## Packages\n")
	if !ok {
		t.Fatalf("%s has no section Packages", architecture)
	}
	section, _, _ = strings.Cut(section, "\n## ")
	rows := map[string]bool{}
	for _, row := range folderRow.FindAllStringSubmatch(section, -1) {
		rows[row[1]] = true
	}
	folders := map[string]bool{}
	for _, file := range files(t, ".go") {
		if top, _, nested := strings.Cut(file, "/"); nested {
			folders[top] = true
		}
	}
	for folder := range folders {
		if !rows[folder] {
			t.Errorf("directory %s has no row under Packages in %s", folder, architecture)
		}
	}
	for folder := range rows {
		if !folders[folder] {
			t.Errorf("%s has a row for %s, which is not a top-level directory with Go code", architecture, folder)
		}
	}
}

// TestLinksLeadSomewhere follows every relative link of every page, and every
// page that a comment names. Links to other sites are not followed.
func TestLinksLeadSomewhere(t *testing.T) {
	t.Chdir(root)
	for _, file := range files(t, ".md") {
		for _, target := range links(read(t, file)) {
			if why := broken(t, file, target); why != "" {
				t.Errorf("%s links to %s: %s", file, target, why)
			}
		}
	}
	for _, file := range files(t, ".go") {
		for line := range strings.Lines(read(t, file)) {
			if !strings.Contains(line, "docs/") { // far quicker than the pattern
				continue
			}
			for _, name := range page.FindAllString(line, -1) {
				if _, err := os.Stat(name); err != nil {
					t.Errorf("%s names %s, which is not there", file, name)
				}
			}
		}
	}
}

// broken says why a link in file leads nowhere, or nothing.
func broken(t *testing.T, file, target string) string {
	t.Helper()
	u, err := url.Parse(target)
	switch {
	case err != nil:
		return err.Error()
	case u.Scheme != "":
		return ""
	}
	to := file
	if u.Path != "" {
		to = path.Join(path.Dir(file), u.Path)
	}
	if _, err := os.Stat(to); err != nil || strings.HasPrefix(to, "..") {
		return "no such file"
	}
	if u.Fragment != "" && strings.HasSuffix(to, ".md") && !slices.Contains(anchors(read(t, to)), u.Fragment) {
		return "no such heading"
	}
	return ""
}

// links lists the targets of a page's links, without those in code.
func links(text string) (targets []string) {
	text = codeSpan.ReplaceAllString(codeBlock.ReplaceAllString(text, ""), "")
	for _, m := range link.FindAllStringSubmatch(text, -1) {
		targets = append(targets, m[1]+m[2])
	}
	return targets
}

// anchorsOfText spares searching a page again for every link to it.
var anchorsOfText = map[string][]string{}

// anchors returns the link anchors that GitHub generates for a page's headings.
func anchors(text string) []string {
	names, ok := anchorsOfText[text]
	if ok {
		return names
	}
	count := map[string]int{}
	for _, m := range heading.FindAllStringSubmatch(codeBlock.ReplaceAllString(text, ""), -1) {
		name := strings.ReplaceAll(notInSlug.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")
		n := count[name]
		count[name]++
		if n > 0 {
			name += "-" + strconv.Itoa(n)
		}
		names = append(names, name)
	}
	anchorsOfText[text] = names
	return names
}

func TestLinksAndAnchors(t *testing.T) {
	const text = "# Who sees `what`?\n\n" +
		"See [a](b.md#c), [d](e.md \"title\") and ![f](g.png), not `[h](i.md)`.\n\n" +
		"```\n[j](k.md)\n# no heading\n```\n## P&L, day_1\n## P&L, day_1\n\n[l]: m.md\n"
	if got, want := links(text), []string{"b.md#c", "e.md", "g.png", "m.md"}; !slices.Equal(got, want) {
		t.Errorf("links = %q, want %q", got, want)
	}
	if got, want := anchors(text), []string{"who-sees-what", "pl-day_1", "pl-day_1-1"}; !slices.Equal(got, want) {
		t.Errorf("anchors = %q, want %q", got, want)
	}
}

// files lists the module's files with this extension, as slash-separated paths.
func files(t *testing.T, ext string) (found []string) {
	t.Helper()
	err := filepath.WalkDir(".", func(file string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && file != "." && strings.HasPrefix(d.Name(), "."):
			return filepath.SkipDir
		case !d.IsDir() && strings.HasSuffix(file, ext):
			found = append(found, filepath.ToSlash(file))
		}
		return nil
	})
	must.OK(t, err)
	return found
}

func read(t *testing.T, file string) string {
	t.Helper()
	return string(testkit.Read(t, file))
}
