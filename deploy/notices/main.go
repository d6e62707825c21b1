// Command notices writes the third-party licence notices that packages and archives ship. It reads
// them from the Go installation and the module cache, for the packages that one platform links.
//
//	go run ./deploy/notices linux-arm64 FILE
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: notices OS-ARCH FILE")
		os.Exit(2)
	}
	if err := writeNotices(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "write third-party notices:", err)
		os.Exit(1)
	}
}

func writeNotices(platform, file string) error {
	packages, err := listPackages(platform)
	if err != nil {
		return err
	}
	text, err := renderNotices(packages, runtime.Version())
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o644)
}

// listPackages returns the packages that statnet links on a platform, which is named as in the Makefile.
func listPackages(platform string) (packages []goPackage, err error) {
	goos, goarch, _ := strings.Cut(platform, "-")
	if strings.HasPrefix(goarch, "armv") {
		goarch = "arm"
	}
	cmd := exec.Command("go", "list", "-deps", "-json=Dir,Standard,Module,EmbedFiles", "statnet")
	cmd.Env, cmd.Stderr = append(os.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0"), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("list the packages of %s: %w", platform, err)
	}
	for list := json.NewDecoder(bytes.NewReader(out)); list.More(); {
		var p goPackage
		if err := list.Decode(&p); err != nil {
			return nil, fmt.Errorf("decode the packages of %s: %w", platform, err)
		}
		packages = append(packages, p)
	}
	return packages, locateGoLicence(packages)
}

// locateGoLicence points the standard library's packages at a directory with Go's licence. Linux
// distributions move it out of GOROOT; golang.org/x/sys has the same text.
func locateGoLicence(packages []goPackage) error {
	out, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return fmt.Errorf("find GOROOT: %w", err)
	}
	root := filepath.Clean(strings.TrimSpace(string(out)))
	_, absent := os.Stat(filepath.Join(root, "LICENSE"))
	sys := slices.IndexFunc(packages, func(p goPackage) bool { return p.Module != nil && p.Module.Path == "golang.org/x/sys" })
	for i := range packages {
		if p := &packages[i]; p.Standard {
			p.root = root
			if absent != nil && sys >= 0 {
				p.Dir, p.root = packages[sys].Module.Dir, packages[sys].Module.Dir
			}
		}
	}
	return nil
}
