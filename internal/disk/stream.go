package disk

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
)

// WriteStream is like [WriteFile] for content that write produces in pieces. If write fails, path is unchanged.
func WriteStream(path string, write func(io.Writer) error) error {
	return replaceFile(path, nil, func(f *os.File) error { return writeBuffered(f, write) })
}

// WritePublic is like [WriteStream], but makes the file readable by all users.
func WritePublic(path string, write func(io.Writer) error) error {
	return replaceFile(path, nil, func(f *os.File) error { return errors.Join(writeBuffered(f, write), f.Chmod(0o644)) })
}

func writeBuffered(w io.Writer, write func(io.Writer) error) error {
	buffered := bufio.NewWriterSize(w, 64<<10)
	if err := write(buffered); err != nil {
		return err
	}
	return buffered.Flush()
}

// Spool is a temporary file for data that is too large to keep in memory. It is not safe for concurrent use.
type Spool struct {
	file  *os.File
	named bool // the file still has its entry in the directory
}

// NewSpool creates a spool in dir, with mode 0600. Except on Windows, not even a crash leaves it behind.
func NewSpool(dir string) (*Spool, error) {
	f, err := os.CreateTemp(dir, temporaryPrefix+"*")
	if err != nil {
		return nil, fmt.Errorf("create a temporary file: %w", err)
	}
	return &Spool{file: f, named: os.Remove(f.Name()) != nil}, nil
}

// Append stores what write produces, and returns a reader of it that is valid until [Spool.Close].
func (s *Spool) Append(write func(io.Writer) error) (*io.SectionReader, error) {
	from, err := s.file.Seek(0, io.SeekEnd)
	if err == nil {
		err = writeBuffered(s.file, write)
	}
	if err != nil {
		return nil, err
	}
	to, err := s.file.Seek(0, io.SeekCurrent)
	return io.NewSectionReader(s.file, from, to-from), err
}

// Close deletes the spool.
func (s *Spool) Close() error {
	err := s.file.Close()
	if s.named {
		err = errors.Join(err, os.Remove(s.file.Name()))
	}
	return err
}
