package bom

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"statnet/test/must"
)

func TestOnlyAMarkChangesTheBytes(t *testing.T) {
	for name, tt := range map[string]struct{ data, want string }{
		"nothing":                 {"", ""},
		"fewer bytes than a mark": {"8", "8"},
		"only a mark":             {"\xff\xfe", ""},
		"UTF-8":                   {"Zoë", "Zoë"},
		"UTF-8 with a mark":       {"\xef\xbb\xbfZoë", "Zoë"},
		"Windows-1252":            {"Zo\xeb", "Zo\xeb"},
		"UTF-16, little-endian":   {"\xff\xfeZ\x00o\x00\xeb\x00", "Zoë"},
		"UTF-16, big-endian":      {"\xfe\xff\x00Z\x00o\x00\xeb", "Zoë"},
		"UTF-16 that is cut off":  {"\xff\xfeZ\x00o", "Z\ufffd"},
		"UTF-16 without a mark":   {"Z\x00o\x00", "Z\x00o\x00"},
	} {
		t.Run(name, func(t *testing.T) {
			must.Equal(t, string(Decode([]byte(tt.data))), tt.want)
			got, err := io.ReadAll(NewReader(iotest.OneByteReader(strings.NewReader(tt.data))))
			must.OK(t, err)
			must.Equal(t, string(got), tt.want)
		})
	}
}
