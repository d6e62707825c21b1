package config

import (
	"bytes"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Text removes a byte order mark from data, and converts UTF-16 to UTF-8 if the mark indicates it.
// Other data is returned unchanged.
//
// It must not be applied when cluster.yaml or a policy document is validated: their bytes are
// signed, and every build must reach the same verdict on them.
func Text(data []byte) []byte {
	text, _, err := transform.Bytes(unicode.BOMOverride(encoding.Nop.NewDecoder()), data)
	if err != nil {
		return data
	}
	return text
}

// byteOrderMark names the byte order mark at the start of data, or returns "".
func byteOrderMark(data []byte) string {
	for mark, name := range map[string]string{"\xef\xbb\xbf": "UTF-8 with a byte order mark", "\xff\xfe": "UTF-16", "\xfe\xff": "UTF-16"} {
		if bytes.HasPrefix(data, []byte(mark)) {
			return name
		}
	}
	return ""
}
