// Package bom turns a file's bytes into text, as its byte order mark says.
package bom

import (
	"bytes"
	"errors"
	"io"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrZeroBytes is a parser's refusal of decoded text that contains a zero byte.
var ErrZeroBytes = errors.New("the file has zero bytes, so it is no text, or UTF-16 without a byte order mark; save it as UTF-8")

// NewReader returns r without its byte order mark, and as UTF-8 if the mark says UTF-16. Bytes
// without a mark pass unchanged.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(encoding.Nop.NewDecoder()))
}

// Decode is [NewReader] for bytes in memory.
func Decode(data []byte) []byte {
	text, _ := io.ReadAll(NewReader(bytes.NewReader(data))) // the decoder replaces what is invalid, and so cannot fail
	return text
}
