package config

import "bytes"

// byteOrderMark names the byte order mark at the start of data, or returns "". The bytes of
// cluster.yaml and of a policy document are signed, so they are refused with one rather than decoded.
func byteOrderMark(data []byte) string {
	for mark, name := range map[string]string{"\xef\xbb\xbf": "UTF-8 with a byte order mark", "\xff\xfe": "UTF-16", "\xfe\xff": "UTF-16"} {
		if bytes.HasPrefix(data, []byte(mark)) {
			return name
		}
	}
	return ""
}
