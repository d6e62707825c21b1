package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// goPackage and goModule are the parts of the output of `go list -json` that locate licences.
type goPackage struct {
	Dir        string
	Standard   bool
	Module     *goModule
	EmbedFiles []string // relative to Dir

	root string // of the Go installation, for a standard package
}

type goModule struct {
	Path, Version, Dir string
	Main               bool
	Replace            *goModule
}

var (
	licenceName = regexp.MustCompile(`(?i)^(\w+-)?((un)?licen[cs]e|copying)([-.](txt|md|rst|mit|bsd|apache[-.0-9]*))*$`)
	noticeName  = regexp.MustCompile(`(?i)^(notice|patents|copyright)(\.(txt|md))?$`)
	fontName    = regexp.MustCompile(`(?i)\.(woff2?|[ot]tf)$`)
)

const preamble = `Third-party notices

The statnet program contains the works below. Their licences and notices follow, as their
authors distribute them. The Go modules are used unmodified, and this command fetches the
source code of one: go mod download -json MODULE@VERSION
`

// work is the standard library, a module, or statnet's own embedded material.
type work struct {
	root  string
	files map[string]bool // paths of its licences and notices
}

// renderNotices returns the licences and notices of everything that the packages link or embed, in
// a fixed order. A module or a font without a licence is an error.
func renderNotices(packages []goPackage, goVersion string) ([]byte, error) {
	works := map[string]work{}
	for _, p := range packages {
		title, root := p.origin(goVersion)
		files, err := p.findNotices(root)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", title, err)
		}
		for _, file := range files {
			if works[title].files == nil {
				works[title] = work{root, map[string]bool{}}
			}
			works[title].files[file] = true
		}
	}
	out := bytes.NewBufferString(preamble)
	for _, title := range slices.Sorted(maps.Keys(works)) {
		w := works[title]
		for _, file := range slices.Sorted(maps.Keys(w.files)) {
			text, err := os.ReadFile(file)
			if err != nil {
				return nil, err
			}
			name := filepath.ToSlash(strings.TrimPrefix(file, w.root+string(filepath.Separator)))
			fmt.Fprintf(out, "\n%s\n%s: %s\n\n%s\n", strings.Repeat("=", 80), title, name, bytes.Trim(text, "\r\n"))
		}
	}
	return out.Bytes(), nil
}

// origin returns the title and the top directory of the work that a package belongs to.
func (p goPackage) origin(goVersion string) (title, root string) {
	switch m := p.Module; {
	case p.Standard:
		return "Go runtime and standard library, " + goVersion, p.root
	case m.Main:
		return "Material embedded in statnet", m.Dir
	case m.Replace != nil:
		return m.Replace.Path + "@" + m.Replace.Version, m.Dir
	default:
		return m.Path + "@" + m.Version, m.Dir
	}
}

// findNotices returns the licences and notices in the directories from the package and its embedded
// files up to root. It omits statnet's own licence.
func (p goPackage) findNotices(root string) (files []string, err error) {
	own := p.Module != nil && p.Module.Main
	for _, path := range append([]string{"."}, p.EmbedFiles...) {
		dir, licensed := filepath.Join(p.Dir, filepath.Dir(path)), false
		for ; strings.HasPrefix(dir, root) && (!own || dir != root); dir = filepath.Dir(dir) {
			entries, err := os.ReadDir(dir)
			if err != nil {
				return nil, err
			}
			for _, e := range entries {
				if isLicence := licenceName.MatchString(e.Name()); !e.IsDir() && (isLicence || noticeName.MatchString(e.Name())) {
					files, licensed = append(files, filepath.Join(dir, e.Name())), licensed || isLicence
				}
			}
		}
		if !licensed && (!own || fontName.MatchString(path)) {
			return nil, fmt.Errorf("found no licence file for %s below %s", filepath.Join(p.Dir, path), root)
		}
	}
	return files, nil
}
