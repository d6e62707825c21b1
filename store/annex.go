package store

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
)

// An annex is a text of the caller's that precedes a dump. It is the padding of a part without rows, so a [Loader]
// skips it. No dump begins with such a part:
//
//	1 (4) · length of the padding (4) · an empty CBOR map · padding: text, zeros

const (
	emptyBody = 0xa0
	annexHead = 9
	maxAnnex  = 1 << 20
)

// WriteAnnex writes an annex, which a dump may follow. The text must have no zero byte.
func WriteAnnex(w io.Writer, text []byte) error {
	size := (len(text)/smallUnit + 1) * smallUnit
	if size > maxAnnex {
		return fmt.Errorf("write an annex of %d bytes: at most %d", size, maxAnnex)
	}
	head := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, 1), uint32(size))
	_, err := w.Write(slices.Concat(head, []byte{emptyBody}, text, zeros[:size-len(text)]))
	return err
}

// ReadAnnex returns the text of the annex with which r begins. If it has none, ReadAnnex consumes nothing and returns nil.
func ReadAnnex(r *bufio.Reader) ([]byte, error) {
	head, _ := r.Peek(annexHead) // the reader of the dump meets the same error
	if len(head) < annexHead || binary.BigEndian.Uint32(head) != 1 || head[annexHead-1] != emptyBody {
		return nil, nil
	}
	size := binary.BigEndian.Uint32(head[4:])
	if size > maxAnnex {
		return nil, fmt.Errorf("annex of %d bytes: %w", size, ErrDump)
	}
	whole := make([]byte, annexHead+size)
	if _, err := io.ReadFull(r, whole); err != nil {
		return nil, fmt.Errorf("read an annex: %w", err)
	}
	return bytes.TrimRight(whole[annexHead:], "\x00"), nil
}
