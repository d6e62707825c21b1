package ceremony

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Ceremony is the state of a trusted setup, stored in a directory.
type Ceremony struct {
	dir      string
	set      *Setting
	progress func(line string)
	t        *Transcript
}

const transcriptFile = "transcript.json"

// KeysDir is the folder, in the ceremony's directory, that the finished keys
// are written to.
const KeysDir = "keys"

// Begin writes the head of a new ceremony into an empty or missing directory.
func Begin(dir string, set *Setting, network string, contributors []Contributor, progress func(string)) (*Ceremony, error) {
	if names, err := os.ReadDir(dir); err == nil && len(names) > 0 {
		return nil, fmt.Errorf("begin ceremony: %s is not empty", dir)
	} else if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("begin ceremony: %w", err)
	}
	circuits, err := set.describe()
	if err != nil {
		return nil, fmt.Errorf("begin ceremony: %w", err)
	}
	t := &Transcript{Head: Head{Version: Version, ID: rand.Text(), Network: network, Contributors: contributors, Circuits: circuits, Domain: set.domain()}}
	if err := t.check(); err != nil {
		return nil, fmt.Errorf("begin ceremony: %w", err)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("begin ceremony: %w", err)
	}
	c := &Ceremony{dir: dir, set: set, progress: progress, t: t}
	return c, c.save()
}

// Open reads an existing ceremony and checks its transcript. It refuses a
// ceremony for circuits other than those of setting. It calls setting only
// after the transcript has passed, because compiling the circuits takes a
// second.
func Open(dir string, setting func() (*Setting, error), progress func(string)) (*Ceremony, error) {
	b, err := readFile(filepath.Join(dir, transcriptFile), maxTranscript)
	if err != nil {
		return nil, fmt.Errorf("open ceremony: %w", err)
	}
	t, err := Parse(b)
	if err != nil {
		return nil, fmt.Errorf("open ceremony: %w", err)
	}
	for setting != nil {
		set, err := setting()
		if err != nil {
			return nil, fmt.Errorf("open ceremony: %w", err)
		}
		circuits, err := set.describe()
		if err != nil {
			return nil, fmt.Errorf("open ceremony: %w", err)
		}
		if slices.Equal(circuits, t.Head.Circuits) && t.Head.Domain == set.domain() {
			return &Ceremony{dir: dir, set: set, progress: progress, t: t}, nil
		}
		setting = set.before
	}
	return nil, fmt.Errorf("open ceremony: it is for other circuits than this version's: %w", ErrTranscript)
}

// Head returns the ceremony's parameters.
func (c *Ceremony) Head() Head { return c.t.Head }

// System names the proof system of the keys that are made.
func (c *Ceremony) System() string { return c.set.system }

// Due returns the round and contributor of the next turn. ok is false when all
// turns are done.
func (c *Ceremony) Due() (r Round, by Contributor, ok bool) { return c.t.Due() }

// NeedsSeal reports whether Seal has to run before the next turn, or after the
// last one.
func (c *Ceremony) NeedsSeal() bool {
	if c.t.finished() {
		return true
	}
	if !c.t.complete(RoundReveal) || len(c.t.entriesOf(RoundPhase2)) > 0 {
		return false
	}
	for _, x := range c.set.circuits {
		if _, err := os.Stat(filepath.Join(c.dir, filepath.FromSlash(startName(x)))); err != nil {
			return true
		}
	}
	return false
}

// fileNames lists the files of a turn.
func fileNames(h Head, r Round, by string) []string {
	i := slices.IndexFunc(h.Contributors, func(c Contributor) bool { return c.Path == by })
	node := fmt.Sprintf("%02d-%s.bin", i+1, strings.ReplaceAll(by, "/", "-"))
	switch r {
	case RoundPhase1:
		return []string{"phase1/" + node}
	case RoundPhase2:
		var out []string
		for _, c := range h.Circuits {
			out = append(out, "phase2/"+c.Name+"/"+node)
		}
		return out
	}
	return nil
}

// Needs returns the input files of the next turn or, once all turns are done,
// the files from which the keys are derived.
func (c *Ceremony) Needs() (files []File, err error) {
	round, _, ok := c.t.Due()
	if done := c.t.entriesOf(round); ok && len(done) > 0 {
		return done[len(done)-1].Files, nil
	}
	if !ok {
		for _, e := range c.t.Entries {
			files = append(files, e.Files...)
		}
	}
	if !ok || round == RoundPhase2 {
		for _, x := range c.set.circuits {
			b, err := c.readStart(x)
			if err != nil {
				return nil, err
			}
			files = append(files, File{Name: startName(x), SHA256: sha256.Sum256(b)})
		}
	}
	return files, nil
}

// Transcript returns the content of transcript.json.
func (c *Ceremony) Transcript() ([]byte, error) { return c.t.encode() }

// Accept adopts a transcript that extends this one by exactly one turn. It
// fetches that turn's files with get and checks their digests.
func (c *Ceremony) Accept(transcript []byte, get func(File) ([]byte, error)) error {
	t, err := Parse(transcript)
	if err != nil {
		return fmt.Errorf("accept turn: %w", err)
	}
	if n := len(c.t.Entries); !t.Continues(c.t) || len(t.Entries) != n+1 || t.Entries[n].Previous != c.t.last() {
		return fmt.Errorf("accept turn: the transcript does not extend the local one by one turn: %w", ErrTranscript)
	}
	for _, f := range t.Entries[len(t.Entries)-1].Files {
		b, err := get(f)
		if err == nil && sha256.Sum256(b) != f.SHA256 {
			err = fmt.Errorf("%s has another digest: %w", f.Name, ErrTranscript)
		}
		if err == nil {
			err = c.write(f.Name, b)
		}
		if err != nil {
			return fmt.Errorf("accept turn: %w", err)
		}
	}
	c.t = t
	return c.save()
}

var fileName = regexp.MustCompile(`^(phase1|phase2/[a-z0-9]+)/[0-9]{2,3}-[a-z0-9.-]+\.bin$`)

// IsFile reports whether a file of a ceremony may have this name in its folder.
func IsFile(name string) bool { return fileName.MatchString(name) && !strings.Contains(name, "..") }

func startName(c circuit) string { return "phase2/" + string(c.name) + "/00-start.bin" }

// maxFile bounds any file of a ceremony in bytes: phase 1 for 2^20 points.
const maxFile = 256 << 20

// read returns a file whose digest the transcript holds.
func (c *Ceremony) read(f File) ([]byte, error) {
	b, err := readFile(filepath.Join(c.dir, filepath.FromSlash(f.Name)), maxFile)
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%s is missing: %w", f.Name, ErrTranscript)
	}
	if err != nil {
		return nil, err
	}
	if got := Hash(sha256.Sum256(b)); got != f.SHA256 {
		return nil, fmt.Errorf("%s has SHA-256 %x…, the transcript says %x…: %w", f.Name, got[:8], f.SHA256[:8], ErrTranscript)
	}
	return b, nil
}

func (c *Ceremony) readStart(x circuit) ([]byte, error) {
	return readFile(filepath.Join(c.dir, filepath.FromSlash(startName(x))), maxFile)
}

func readFile(path string, limit int64) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > limit {
		return nil, fmt.Errorf("%s: %d bytes, not a file of a ceremony: %w", path, info.Size(), ErrTranscript)
	}
	return os.ReadFile(path)
}

// write writes a file atomically, so that an interrupted turn leaves no partial
// file.
func (c *Ceremony) write(name string, b []byte) error {
	path := filepath.Join(c.dir, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	tmp, err := os.CreateTemp(filepath.Dir(path), ".part-*")
	if err != nil {
		return err
	}
	defer os.Remove(tmp.Name())
	_, err = tmp.Write(b)
	if err := errors.Join(err, tmp.Chmod(0o644), tmp.Sync(), tmp.Close()); err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	return os.Rename(tmp.Name(), path)
}

func (c *Ceremony) save() error {
	b, err := c.t.encode()
	if err != nil {
		return err
	}
	return c.write(transcriptFile, b)
}

func (c *Ceremony) report(format string, args ...any) {
	if c.progress != nil {
		c.progress(fmt.Sprintf(format, args...))
	}
}
