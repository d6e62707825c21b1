package cli

import (
	"regexp"
	"runtime/debug"
	"strings"
	"testing"

	"statnet/test/must"
)

func TestVersion(t *testing.T) {
	number := strings.TrimSpace(releaseNumber)
	if !regexp.MustCompile(`^\d+\.\d+\.\d+$`).MatchString(number) {
		t.Errorf("the file VERSION has %q, want MAJOR.MINOR.PATCH", number)
	}
	shown, _, _ := strings.Cut(Version(), "+")
	must.Equal(t, shown, number)

	defer func() { version = "" }()
	version = "1.2.0+0123abcd"
	must.Equal(t, Version(), "1.2.0+0123abcd")
}

func TestCommitSuffix(t *testing.T) {
	const commit = "0123abcd4567ef890123abcd4567ef890123abcd"
	for _, tt := range []struct{ revision, modified, want string }{
		{commit, "false", "+0123abcd"},
		{commit, "true", "+0123abcd.dirty"},
		{"", "true", ""}, // a repository without a commit
	} {
		stamp := []debug.BuildSetting{{Key: "vcs.modified", Value: tt.modified}, {Key: "vcs.revision", Value: tt.revision}}
		must.Equal(t, commitSuffix(stamp), tt.want)
	}
	must.Equal(t, commitSuffix(nil), "")
}
