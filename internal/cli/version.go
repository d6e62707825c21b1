package cli

import (
	_ "embed"
	"runtime/debug"
	"strings"
)

// releaseNumber is the number of the release that this source is, or will become. The Makefile reads the same file.
//
//go:embed VERSION
var releaseNumber string

// version replaces the whole version. The Makefile sets it, because a release is built without the go command's stamp:
//
//	go build -ldflags "-X statnet/internal/cli.version=1.2.0+0123abcd"
var version string

// Version returns the release number and the commit, as in "1.2.0+0123abcd", followed by ".dirty" if the tree had
// uncommitted changes. It returns the number alone if the commit is unknown.
func Version() string {
	if version != "" {
		return version
	}
	number := strings.TrimSpace(releaseNumber)
	if info, ok := debug.ReadBuildInfo(); ok {
		return number + commitSuffix(info.Settings)
	}
	return number
}

// commitSuffix returns what follows the release number, from the go command's stamp.
func commitSuffix(settings []debug.BuildSetting) string {
	var commit, dirty string
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			commit = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = ".dirty"
		}
	}
	const digits = 8
	if len(commit) < digits {
		return ""
	}
	return "+" + commit[:digits] + dirty
}
