package cli

import (
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"unicode"
	"unicode/utf8"
)

// bareWord matches the words that no shell changes.
var bareWord = regexp.MustCompile(`^[A-Za-z0-9_./:+-][A-Za-z0-9_./:+=,@-]*$`)

// Quote returns s as one word of a POSIX shell. The word holds no control character and no two
// blanks in a row, so it can be printed, also by [Report], and pasted.
func Quote(s string) string {
	switch {
	case bareWord.MatchString(s):
		return s
	case runtime.GOOS == "windows": // cmd.exe and PowerShell have only double quotes in common
		return `"` + Printable(strings.ReplaceAll(s, `"`, `""`)) + `"`
	case !utf8.ValidString(s) || strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }):
		return quoteWithPrintf(s)
	}
	s = strings.ReplaceAll(s, "'", `'\''`)
	for strings.Contains(s, "  ") {
		s = strings.ReplaceAll(s, "  ", " '' ")
	}
	return "'" + s + "'"
}

// quoteWithPrintf spells bytes in octal. Unlike $'…', printf works in dash too; only final
// newlines need $'…', because a command substitution drops them.
func quoteWithPrintf(s string) string {
	body := strings.TrimRight(s, "\n")
	var format strings.Builder
	for _, b := range []byte(body) {
		if b < utf8.RuneSelf && (unicode.IsLetter(rune(b)) || unicode.IsDigit(rune(b)) || b == '.' || b == '/' || b == '_') {
			format.WriteByte(b)
		} else {
			fmt.Fprintf(&format, `\%03o`, b)
		}
	}
	return `"$(printf '` + format.String() + `')"` + strings.Repeat(`$'\n'`, len(s)-len(body))
}

// QuotePath is [Quote] for the name of a file, which must not be taken for a flag.
func QuotePath(path string) string {
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	return Quote(path)
}
