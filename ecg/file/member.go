package file

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"time"
)

// member is a file that can be read from its start any number of times: one on disk, one in
// an archive, or one in memory. Nothing is ever unpacked to disk. It implements [fs.FileInfo].
type member struct {
	path string // for a member of an archive, below the archive's own path
	size int64
	open func() (io.ReadCloser, error)
}

func inMemory(path string, content []byte) *member {
	return &member{path, int64(len(content)), func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(content)), nil }}
}

func (m *member) Name() string       { return filepath.Base(m.path) }
func (m *member) Size() int64        { return m.size }
func (m *member) Mode() fs.FileMode  { return 0o400 }
func (m *member) ModTime() time.Time { return time.Time{} }
func (m *member) IsDir() bool        { return false }
func (m *member) Sys() any           { return nil }

// use opens the member, passes it to read and closes it.
func (m *member) use(read func(io.Reader) error) error {
	in, err := m.open()
	if err != nil {
		return err
	}
	defer in.Close()
	return read(in)
}

// readFirst returns the first n bytes, or all of a shorter member.
func (m *member) readFirst(n int64) (b []byte, err error) {
	err = m.use(func(in io.Reader) error {
		b, err = io.ReadAll(io.LimitReader(in, n))
		return err
	})
	return b, err
}

// folder is an [fs.FS] of members. It ignores capitals, as wfdb.Disk does.
type folder map[string]*member

func folderKey(path string) string { return strings.ToLower(filepath.Clean(path)) }

func (f folder) Open(path string) (fs.File, error) {
	m := f[folderKey(path)]
	if m == nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
	}
	return &stream{member: m}, nil
}

// stream is an open member. Reading at ascending offsets takes one pass; a step back starts
// another. It is not safe for concurrent use.
type stream struct {
	member *member
	in     io.ReadCloser // nil before the first read
	at     int64         // offset of in
	next   int64         // offset of the next Read
}

func (s *stream) Stat() (fs.FileInfo, error) { return s.member, nil }

func (s *stream) Read(b []byte) (int, error) {
	n, err := s.ReadAt(b, s.next)
	s.next += int64(n)
	return n, err
}

func (s *stream) ReadAt(b []byte, offset int64) (n int, err error) {
	if offset >= s.member.size {
		return 0, io.EOF
	}
	if s.in == nil || offset < s.at {
		s.Close()
		if s.in, err = s.member.open(); err != nil {
			s.in = nil
			return 0, err
		}
	}
	skipped, err := io.CopyN(io.Discard, s.in, offset-s.at)
	if err == nil {
		n, err = io.ReadFull(s.in, b[:min(int64(len(b)), s.member.size-offset)])
	}
	s.at += skipped + int64(n)
	switch {
	case errors.Is(err, io.EOF): // the archive has changed since it was verified
		err = io.ErrUnexpectedEOF
	case err == nil && n < len(b):
		err = io.EOF
	}
	return n, err
}

func (s *stream) Close() error {
	in := s.in
	if s.in, s.at = nil, 0; in == nil {
		return nil
	}
	return in.Close()
}

// closing is a reader together with what has to be closed after it.
type closing struct {
	io.Reader
	io.Closer
}
