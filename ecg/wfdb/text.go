package wfdb

import (
	"path/filepath"
	"strconv"
	"strings"
	"unicode"
)

// Printable returns a label or unit as it may be shown: shortened, with control characters and
// invalid bytes escaped. Signal keeps the original, because gateways have stored its digest.
func Printable(text string) string {
	const most = 60 // bytes
	if len(text) > most {
		text = strings.ToValidUTF8(text[:most], "") + "..."
	}
	quoted := strconv.QuoteToGraphic(text)
	return strings.NewReplacer(`\"`, `"`, `\\`, `\`).Replace(quoted[1 : len(quoted)-1])
}

// RecordName names a recording after its file, with an underscore for each control character.
func RecordName(path string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
			return '_'
		}
		return r
	}, strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)))
}
