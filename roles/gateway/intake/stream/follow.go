package stream

import (
	"bufio"
	"cmp"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"
)

// Position is the end of a line in a file. The line's checksum shows whether the file is still the same.
type Position struct {
	Offset int64  `json:"offset"`
	Length int    `json:"length"`
	Sum    uint32 `json:"sum"`
}

// isIn reports whether the file has the line at this position.
func (p Position) isIn(f *os.File) bool {
	line := make([]byte, min(max(p.Length, 0), maxBytes))
	_, err := f.ReadAt(line, p.Offset-int64(len(line)))
	return err == nil && crc32.ChecksumIEEE(line) == p.Sum
}

// follower reads the complete lines of a named pipe, or of a file that grows, is truncated or is replaced.
type follower struct {
	path  string
	check func() error // of the file that the path names now
	at    Position     // after the last line; zero in a pipe

	file   *os.File
	info   fs.FileInfo
	in     *bufio.Reader
	line   []byte // as far as it has come
	isLong bool   // the rest of a line that is too long follows
}

// poll passes the lines that have come to yield, but only the start of one that is too long. It reads a pipe for at most wait.
func (f *follower) poll(wait time.Duration, yield func(line []byte) error) error {
	if err := f.check(); err != nil {
		return err
	}
	// A writer keeps a renamed file until it is told to reopen the path, so an empty successor does not count.
	next, err := os.Stat(f.path)
	isReplaced := err == nil && !os.SameFile(next, f.info) && (next.Size() > 0 || !next.Mode().IsRegular())
	if f.file != nil {
		if err := f.read(wait, yield); err != nil || !isReplaced {
			return err
		}
		f.close()
	}
	if f.file, err = os.OpenFile(f.path, os.O_RDONLY|syscall.O_NONBLOCK, 0); err != nil { // a pipe opens without a writer
		return withoutPath(err)
	}
	if f.info, err = f.file.Stat(); err != nil {
		return withoutPath(err)
	}
	f.in, f.line = bufio.NewReaderSize(f.file, maxBytes), nil
	return f.read(wait, yield)
}

func (f *follower) read(wait time.Duration, yield func(line []byte) error) error {
	isPipe := !f.info.Mode().IsRegular()
	if isPipe {
		f.at = Position{}
		_ = f.file.SetReadDeadline(time.Now().Add(wait)) // on macOS a pipe has none, and its EAGAIN counts as a timeout
	} else {
		if !f.at.isIn(f.file) {
			f.at, f.isLong = Position{}, false
		}
		f.in.Reset(io.NewSectionReader(f.file, f.at.Offset, 1<<62))
		f.line = f.line[:0]
	}
	for {
		more, err := f.in.ReadSlice('\n')
		f.line = append(f.line, more...)
		switch {
		case err == nil, len(f.line) >= maxBytes:
		case errors.Is(err, io.EOF), os.IsTimeout(err):
			return nil
		default:
			return withoutPath(err)
		}
		line, isRest := f.line, f.isLong
		if f.line, f.isLong = line[:0], err != nil; !isPipe {
			f.at = Position{f.at.Offset + int64(len(line)), len(line), crc32.ChecksumIEEE(line)}
		}
		if isRest {
			continue
		}
		if err := yield(line); err != nil {
			return err
		}
	}
}

func (f *follower) close() { _ = f.file.Close() } // it was only read

// withoutPath removes the path from an error, because it may have the patient's pseudonym.
func withoutPath(err error) error {
	return errors.New("its file cannot be read: " + cmp.Or(errors.Unwrap(err), err).Error())
}
