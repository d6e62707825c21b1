package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

const versionFile = "internal/cli/VERSION"

func releaseNumber(t *testing.T) string {
	t.Helper()
	return strings.TrimSpace(string(testkit.Read(t, root, versionFile)))
}

// source is a copy of the files from which make computes versions. It has no repository until the first commit.
type source struct {
	t   *testing.T
	dir string
}

func newSource(t *testing.T, dir string) source {
	t.Helper()
	s := source{t, dir}
	for _, file := range []string{"Makefile", "deploy/release.mk", versionFile} {
		s.write(file, string(testkit.Read(t, root, file)))
	}
	s.write("show.mk", "show:\n\t@echo $(VERSION) $(DEB_VERSION)\n")
	return s
}

func (s source) write(file, text string) {
	s.t.Helper()
	path := filepath.Join(s.dir, file)
	must.OK(s.t, os.MkdirAll(filepath.Dir(path), 0o700))
	must.OK(s.t, os.WriteFile(path, []byte(text), 0o600))
}

// run starts a program without the variables of the user and of a make that runs the tests.
func (s source) run(env []string, program string, args ...string) string {
	s.t.Helper()
	cmd := exec.CommandContext(s.t.Context(), testkit.NeedProgram(s.t, program), args...)
	cmd.Dir, cmd.Env = s.dir, append(env, "PATH="+os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s %v: %v\n%s", program, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// commit commits every file at a time, and returns the first eight digits of the hash.
func (s source) commit(time string) string {
	s.t.Helper()
	s.run(nil, "git", "init")
	s.run(nil, "git", "add", ".")
	s.run([]string{"GIT_COMMITTER_DATE=" + time}, "git", "-c", "user.name=A", "-c", "user.email=a@example.org", "commit", "--allow-empty", "-m", "change")
	return s.run(nil, "git", "rev-parse", "HEAD")[:8]
}

// versions returns the versions that make gives the program and the Debian package in a time zone.
func (s source) versions(zone string, variables ...string) (program, deb string) {
	s.t.Helper()
	out := s.run([]string{"TZ=" + zone}, "make", append([]string{"-f", "Makefile", "-f", "show.mk", "show", "GO=true"}, variables...)...)
	program, deb, _ = strings.Cut(out, " ")
	return program, deb
}

func TestMakeShowsNumberAndCommit(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.NeedLinux(t, "the rules of a release")
	number, s := releaseNumber(t), newSource(t, t.TempDir())
	expect := func(what string, s source, wantProgram, wantDeb string, variables ...string) {
		t.Helper()
		if program, deb := s.versions("UTC-13", variables...); program != wantProgram || deb != wantDeb {
			t.Errorf("%s: program %q, package %q; want %q, %q", what, program, deb, wantProgram, wantDeb)
		}
	}
	expect("a source archive", s, number, number)

	commit := s.commit("2027-01-02T03:04:05+02:00")
	program, deb := number+"+"+commit, number+"+20270102010405."+commit
	expect("a clone without tags", s, program, deb)
	s.run(nil, "git", "tag", "v99.0.0")
	expect("a clone with a tag", s, program, deb)
	expect("VERSION", s, "x", deb, "VERSION=x")
	expect("both variables", s, "999.0.0", "999.0.0", "VERSION=999.0.0", "DEB_VERSION=999.0.0")

	s.write("new.go", "package main\n")
	expect("a changed tree", s, program+".dirty", deb+".dirty")
	expect("a source archive in another repository", newSource(t, filepath.Join(s.dir, "archive")), number, number)
}

func TestMakeWarnsOfACloneThatGitRefuses(t *testing.T) {
	testkit.NeedLinux(t, "the rules of a release")
	s := newSource(t, t.TempDir())
	s.commit("2027-01-02T03:04:05+02:00")
	s.write(".git/HEAD", "damaged")
	if out := s.run(nil, "make", "-f", "Makefile", "-f", "show.mk", "show", "GO=true"); !strings.Contains(out, "git cannot name the commit") {
		t.Errorf("make does not warn:\n%s", out)
	}
}

// earlierPackages has each form of version that a package had before the file VERSION, when it came from git describe.
var earlierPackages = []string{
	"0.0.0~20261224030021.c94b860",        // without tags
	"0.0.0~20261230123613.d9791532+dirty", // and with changes
	"0.0.0~.devel",                        // without git
	"0.2.0",                               // at a tag
	"0.6.0",
	"0.2.0-57-gfa279e18", // after a tag
	"0.6.0+999+gffffffff",
}

func TestEveryPackageUpgradesTheEarlierOnes(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.NeedLinux(t, "the rules of a release")
	dpkg := testkit.NeedProgram(t, "dpkg")
	s, earlier := newSource(t, t.TempDir()), earlierPackages
	upgrades := func(zone string) {
		t.Helper()
		_, deb := s.versions(zone)
		s.run(nil, "dpkg", "--validate-version", deb)
		for _, old := range earlier {
			if err := exec.CommandContext(t.Context(), dpkg, "--compare-versions", deb, "gt", old).Run(); err != nil {
				t.Errorf("%s does not upgrade %s: %v", deb, old, err)
			}
		}
		earlier = append(earlier, deb)
	}
	s.write(versionFile, "0.7.0\n")
	upgrades("UTC")

	// Each commit is a second later than the one before, while the clocks of its author and its builder show an earlier time.
	for _, c := range []struct{ time, zone string }{
		{"2027-01-01T12:59:59+13:00", "UTC-13"},
		{"2027-01-01T00:00:00+00:00", "UTC"},
		{"2026-12-31T13:00:01-11:00", "UTC+11"},
	} {
		s.commit(c.time)
		upgrades(c.zone)
	}
	s.write("new.go", "package main\n")
	upgrades("UTC")

	// A higher number outranks the time.
	for _, number := range []string{"0.7.1", "0.8.0", "0.10.0"} {
		s.write(versionFile, number+"\n")
		s.commit("2026-01-01T00:00:00+00:00")
		upgrades("UTC")
	}
}

func TestChangelogBeginsWithThisRelease(t *testing.T) {
	heading := regexp.MustCompile(`(?m)^## (\S+)`).FindSubmatch(testkit.Read(t, root, "CHANGELOG.md"))
	if heading == nil {
		t.Fatal("CHANGELOG.md has no release")
	}
	if got, want := string(heading[1]), releaseNumber(t); got != want {
		t.Errorf("CHANGELOG.md begins with release %s, and %s has %s", got, versionFile, want)
	}
}
