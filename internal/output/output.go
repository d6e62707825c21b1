// Package output writes the files that a user names on a command line, so that a wrong name
// destroys no recording, key or other file.
//
//	the name leads to                         a write
//	nothing, or an empty file                 creates the file
//	an earlier output of the same [Kind]      replaces it atomically, also behind a symbolic link
//	a pipe, a terminal or a standard stream   goes into it
//	anything else                             is refused
//
// Keys, backups, proposals and folders of exports never replace anything, and their commands create
// them.
package output

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"

	"statnet/internal/cli"
	"statnet/internal/disk"
)

// Kind says which files an output may replace, and which users may read it.
type Kind struct {
	Name      string               // as in "an earlier plot"
	Example   string               // of a file's name
	IsEarlier func(io.Reader) bool // reports whether a file's content is an output of this kind
	IsPublic  bool                 // it has no patient's figures, so its mode is 0644 instead of 0600
}

// Plot is the kind of every SVG file that statnet draws.
var Plot = Kind{Name: "plot", Example: "plot.svg", IsEarlier: Begins(`<svg [^>]*><style>text\{font:12px sans-serif;fill:#14212b\}`)}

// Begins returns a [Kind.IsEarlier] for files whose first megabyte begins with a regular expression.
func Begins(pattern string) func(io.Reader) bool {
	return func(r io.Reader) bool {
		return regexp.MustCompile(`(?s)^(?:` + pattern + `)`).MatchReader(bufio.NewReader(io.LimitReader(r, 1<<20)))
	}
}

// Exactly returns the kind of an output that can be an input, so that it replaces only a copy of itself.
func Exactly(data []byte) Kind {
	return Kind{Name: "output with the same bytes", Example: "new", IsEarlier: func(r io.Reader) bool {
		old, err := io.ReadAll(io.LimitReader(r, int64(len(data))+1))
		return err == nil && bytes.Equal(old, data)
	}}
}

// File is an output. Without a path it was not asked for, and is neither checked nor written.
type File struct {
	Flag string // that names it, or the argument
	Path string
	Kind Kind
}

// Check returns a usage error if [File.Write] would refuse one of the files, or if two have one name.
// It changes nothing. A command calls it before work that takes long or spends a budget.
func Check(files ...File) error {
	flagOf := map[string]string{}
	for _, f := range files {
		if f.Path == "" || isStream(f.Path) {
			continue
		}
		if err := f.check(); err != nil {
			return err
		}
		name, _ := filepath.Abs(target(f.Path))
		if other, ok := flagOf[name]; ok {
			return cli.Usagef("give each its own file", "%s and %s: both name %s", other, f.Flag, f.Path)
		}
		flagOf[name] = f.Flag
	}
	return nil
}

func (f File) check() error {
	info, err := os.Stat(f.Path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return f.unwritable(err)
	case info.IsDir():
		return cli.Usagef("name a file", "%s %s: is a directory, must be a file, e.g. %s", f.Flag, f.Path, filepath.Join(f.Path, f.Kind.Example))
	case !info.Mode().IsRegular():
		return f.refusal("it is a disk or a socket")
	case info.Size() > 0:
		if err := f.checkContent(); err != nil {
			return err
		}
	}
	probe, err := disk.NewSpool(filepath.Dir(target(f.Path)))
	if err != nil {
		return f.unwritable(err)
	}
	return probe.Close()
}

func (f File) checkContent() error {
	old, err := os.Open(f.Path)
	if err != nil {
		return f.refusal(err.Error())
	}
	defer old.Close()
	if !f.Kind.IsEarlier(old) {
		return f.refusal("it is not an earlier " + f.Kind.Name + ", and statnet replaces nothing else")
	}
	return nil
}

func (f File) refusal(cause string) error {
	return &cli.Error{Code: cli.Usage, What: fmt.Sprintf("%s: %s exists, and is not overwritten", f.Flag, f.Path), Cause: cause,
		Next: "choose another name for " + f.Flag + ", or move that file away"}
}

func (f File) unwritable(err error) error {
	if beneath, ok := errors.AsType[*fs.PathError](err); ok {
		err = beneath.Err // its path may be that of a temporary file
	}
	return cli.Usagef("ls -ld "+cli.QuotePath(filepath.Dir(target(f.Path))), "%s %s: cannot be written there (%v); try %s", f.Flag, f.Path, err, f.Kind.Example)
}

// Write applies [Check], and stores what write produces. After an error an earlier file is unchanged.
// Under sudo the file belongs to the user who typed the command.
func (f File) Write(write func(io.Writer) error) error {
	if err := Check(f); err != nil || f.Path == "" {
		return err
	}
	if isStream(f.Path) {
		return writeStream(f.Path, write)
	}
	store, path := disk.WriteStream, target(f.Path)
	if f.Kind.IsPublic {
		store = disk.WritePublic
	}
	if err := store(path, write); err != nil {
		return err
	}
	GiveToInvoker(path)
	return nil
}

// GiveToInvoker makes a file that root has written under sudo belong to the user who typed the command.
func GiveToInvoker(path string) {
	uid, errUID := strconv.Atoi(os.Getenv("SUDO_UID"))
	gid, errGID := strconv.Atoi(os.Getenv("SUDO_GID"))
	if os.Geteuid() == 0 && errUID == nil && errGID == nil {
		_ = os.Lchown(path, uid, gid) // a stick or a share may refuse this, and root still has the file
	}
}

// WriteBytes is [File.Write] for content that is in memory.
func (f File) WriteBytes(data []byte) error {
	return f.Write(func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// target returns the file to which path leads, or path if there is none.
func target(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	return path
}

// isStream reports whether path must be written in place.
func isStream(path string) bool {
	info, err := os.Stat(path)
	return err == nil && (info.Mode()&(fs.ModeCharDevice|fs.ModeNamedPipe) != 0 || standardStream(path) != nil)
}

// standardStream returns the standard stream to which path leads, or nil. A shell may have redirected
// it to a regular file, which must be neither replaced nor written from its start.
func standardStream(path string) *os.File {
	for _, s := range []*os.File{os.Stdout, os.Stderr} {
		named, errNamed := os.Stat(path)
		open, errOpen := s.Stat()
		if errNamed == nil && errOpen == nil && os.SameFile(named, open) {
			return s
		}
	}
	return nil
}

func writeStream(path string, write func(io.Writer) error) error {
	if s := standardStream(path); s != nil {
		return write(s)
	}
	s, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(write(s), s.Close())
}
