//go:build unix

package output

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"statnet/internal/cli"
	"statnet/test/must"
	"statnet/test/testkit"
)

func noteAt(path string) File {
	return File{Flag: "--note", Path: path, Kind: Kind{Name: "note", Example: "note.txt", IsEarlier: Begins(`note:`)}}
}

func TestCheckRefusesAndChangesNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	testkit.Write(t, "earlier", "note: old")
	testkit.Write(t, "empty", "")
	testkit.Write(t, "unknown", "a note: not at the start")
	must.OK(t, os.Symlink("unknown", "link"))
	for path, want := range map[string]cli.Code{
		"": cli.OK, "new": cli.OK, "earlier": cli.OK, "empty": cli.OK, os.DevNull: cli.OK,
		"unknown": cli.Usage, "link": cli.Usage, ".": cli.Usage, "absent/new": cli.Usage, "earlier/new": cli.Usage,
	} {
		if err := Check(noteAt(path)); cli.CodeOf(err) != want {
			t.Errorf("%q: %v, want exit code %d", path, err, want)
		}
	}
	must.Equal(t, cli.CodeOf(Check(noteAt("new"), noteAt("./new"))), cli.Usage)
	must.OK(t, Check(noteAt(os.DevNull), noteAt(os.DevNull)))
	left, err := os.ReadDir(".")
	must.OK(t, err)
	must.Equal(t, len(left), 4)
}

func TestAFailedWriteKeepsTheEarlierFile(t *testing.T) {
	path := testkit.Write(t, filepath.Join(t.TempDir(), "earlier"), "note: old")
	err := noteAt(path).Write(func(w io.Writer) error {
		_, err := w.Write(make([]byte, 1<<20))
		return errors.Join(err, io.ErrUnexpectedEOF)
	})
	must.Equal(t, errors.Is(err, io.ErrUnexpectedEOF), true)
	must.Equal(t, string(testkit.Read(t, path)), "note: old")
}

func TestALinkStaysALink(t *testing.T) {
	t.Chdir(t.TempDir())
	testkit.Write(t, "earlier", "note: old")
	must.OK(t, os.Symlink("earlier", "link"))
	must.OK(t, noteAt("link").WriteBytes([]byte("note: new")))
	must.Equal(t, string(testkit.Read(t, "earlier")), "note: new")
}

func TestOnlyTheSameBytesAreReplacedExactly(t *testing.T) {
	for old, want := range map[string]cli.Code{"800\n": cli.OK, "800": cli.Usage, "800\n810\n": cli.Usage, "801\n": cli.Usage} {
		path := testkit.Write(t, filepath.Join(t.TempDir(), "beats"), old)
		must.Equal(t, cli.CodeOf(Check(File{Path: path, Kind: Exactly([]byte("800\n"))})), want)
	}
}

func TestAPipeIsWrittenInPlace(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	must.OK(t, syscall.Mkfifo(path, 0o600))
	written := make(chan error)
	go func() { written <- noteAt(path).WriteBytes([]byte("note: new")) }()
	must.Equal(t, string(testkit.Read(t, path)), "note: new")
	must.OK(t, <-written)
}

func TestARedirectedStandardOutputIsContinued(t *testing.T) {
	path := filepath.Join(t.TempDir(), "redirected")
	f, err := os.Create(path)
	must.OK(t, err)
	defer f.Close()
	_, err = f.WriteString("a table, ")
	must.OK(t, err)
	former := os.Stdout
	os.Stdout = f
	err = noteAt(path).WriteBytes([]byte("note: new"))
	os.Stdout = former
	must.OK(t, err)
	must.Equal(t, string(testkit.Read(t, path)), "a table, note: new")
}

func TestUnderSudoTheFileBelongsToTheInvoker(t *testing.T) {
	t.Setenv("SUDO_UID", "4242")
	t.Setenv("SUDO_GID", "4242")
	path := filepath.Join(t.TempDir(), "new")
	must.OK(t, noteAt(path).WriteBytes([]byte("note: new")))
	info, err := os.Stat(path)
	must.OK(t, err)
	want := os.Geteuid()
	if want == 0 {
		want = 4242
	}
	must.Equal(t, int(info.Sys().(*syscall.Stat_t).Uid), want)
}
