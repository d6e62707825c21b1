package ble

import (
	"bufio"
	"fmt"
	"io"
)

// Reader reads frames from the radio child. It is not safe for concurrent use.
type Reader struct {
	r    *bufio.Reader
	head [4]byte
	rest []byte // backing store of the frames handed out next
}

// slab is the size of the buffers that frames share, so that only one in a few
// hundred frames allocates.
const slab = 1 << 16

// NewReader returns a reader of r, which need not be buffered.
func NewReader(r io.Reader) *Reader { return &Reader{r: bufio.NewReaderSize(r, slab)} }

// Next returns the next frame; its Value stays valid. It returns io.EOF at the
// end between two frames, io.ErrUnexpectedEOF inside one, and ErrFrame for
// bytes that are not a frame; then the reader is of no further use.
//
// It does not check that frames come in a sensible order.
func (r *Reader) Next() (Frame, error) {
	if _, err := io.ReadFull(r.r, r.head[:]); err != nil {
		return Frame{}, err
	}
	n := le.Uint32(r.head[:])
	if n < MinRest || n > MaxRest {
		return Frame{}, fmt.Errorf("frame of %d bytes, want %d to %d: %w", n, MinRest, MaxRest, ErrFrame)
	}
	if len(r.rest) < int(n) {
		r.rest = make([]byte, slab)
	}
	rest := r.rest[:n:n]
	if _, err := io.ReadFull(r.r, rest); err != nil {
		if err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
		return Frame{}, err
	}
	f, err := ParseFrame(rest)
	if err == nil && f.Kind == KindData {
		r.rest = r.rest[n:]
	}
	return f, err
}
