package file

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"statnet/ecg/wfdb"
	"statnet/internal/bom"
)

// documents are formats that are zip archives, by an entry that each has.
var documents = map[string]*Unsupported{
	"xl/workbook.bin":      {"a binary Excel workbook (xlsb)", "save it as CSV or xlsx"},
	"word/document.xml":    {"a Word document", "save it as plain text"},
	"ppt/presentation.xml": {"a PowerPoint presentation", exportData},
	"content.xml":          {"an OpenDocument file (ods, odt)", "save it as CSV or xlsx"},
	"index/document.iwa":   {"an Apple Numbers or Pages file", "save it as CSV or xlsx"},
}

var (
	// litter matches the entries that operating systems add to an archive.
	litter = regexp.MustCompile(`(?i)/(__MACOSX/|\.|~\$|Thumbs\.db$|desktop\.ini$)`)
	// paperwork matches the names of files that accompany recordings.
	paperwork = regexp.MustCompile(`(?i)^(read_?me|licen[cs]e|copying|(sha|md)\d+sums)\b|^(records|annotators)$|\.md$`)
)

// unpackZip continues with the only recording in a zip archive, or with a workbook's cells.
func (u *unpacker) unpackZip() error {
	entries, err := u.listZip()
	if err != nil {
		return err
	}
	files := folder{}
	for _, m := range entries {
		if files[folderKey(m.path)] != nil {
			return &Unsupported{"a zip archive with two entries of the same name", unpackIt}
		}
		files[folderKey(m.path)] = m
	}
	if files[folderKey(u.path+"/xl/workbook.xml")] != nil {
		return u.convertWorkbook(files)
	}
	for name, kind := range documents {
		if files[folderKey(u.path+"/"+name)] != nil {
			return kind
		}
	}
	found, err := findRecordings(entries)
	switch {
	case err != nil:
		return damaged(err)
	case len(found) == 0:
		return &Unsupported{"a zip archive without a recording", exportData}
	case len(found) > 1:
		return &Unsupported{fmt.Sprintf("a zip archive with %d recordings (%s)", len(found), listNames(u.path, found)), "unpack it and name one of them"}
	}
	for _, m := range entries { // so that no part of a damaged archive is used
		if err := m.use(func(in io.Reader) error { _, err := io.Copy(io.Discard, in); return err }); err != nil {
			return damaged(err)
		}
	}
	u.says += "zip: "
	return u.enter(found[0], files)
}

// listZip returns the files in a zip archive. The sizes that it declares can be trusted,
// because package zip refuses an entry of another size.
func (u *unpacker) listZip() (entries []*member, err error) {
	var content io.ReaderAt = reopened(u.path)
	if u.files != nil {
		if u.size > maxInMemory {
			return nil, &Unsupported{fmt.Sprintf("a zip archive of more than %d MB inside another archive", maxInMemory>>20), unpackIt}
		}
		b, err := u.readFirst(u.size)
		if err != nil {
			return nil, damaged(err)
		}
		content = bytes.NewReader(b)
	}
	z, err := zip.NewReader(content, u.size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // entryName makes such names harmless
		return nil, damaged(err)
	}
	if len(z.File) > maxEntries {
		return nil, &Unsupported{fmt.Sprintf("a zip archive with more than %d entries", maxEntries), unpackIt}
	}
	left := uint64(u.limit)
	for _, f := range z.File {
		name := entryName(f.Name)
		switch {
		case !f.Mode().IsRegular() || f.UncompressedSize64 == 0 || name == "/" || litter.MatchString(name):
			continue
		case f.UncompressedSize64 > left:
			return nil, errTooLarge
		case f.Flags&1 != 0:
			return nil, &Unsupported{"a zip archive with a password", unpackIt}
		case f.Method != zip.Store && f.Method != zip.Deflate:
			return nil, &Unsupported{"a zip archive with a compression method other than DEFLATE", unpackIt}
		}
		left -= f.UncompressedSize64
		entries = append(entries, &member{filepath.Join(u.path, name), int64(f.UncompressedSize64), f.Open})
	}
	return entries, nil
}

// entryName returns a printable path that starts with a slash and never leads upwards.
func entryName(name string) string {
	return path.Clean("/" + strings.Map(func(c rune) rune {
		if c == '\\' {
			return '/'
		} else if !unicode.IsPrint(c) {
			return '?'
		}
		return c
	}, name))
}

// reopened reads the file of this name without keeping it open, so that a Recording needs no Close.
type reopened string

func (r reopened) ReadAt(b []byte, offset int64) (int, error) {
	f, err := os.Open(string(r))
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return f.ReadAt(b, offset)
}

// findRecordings returns the entries that may be recordings, with a WFDB record as its header.
// If all are of kinds that are not read, it returns the largest, whose refusal names its kind.
func findRecordings(entries []*member) (found []*member, err error) {
	parts, err := findParts(entries)
	if err != nil {
		return nil, err
	}
	var others []*member
	for _, m := range entries {
		key := folderKey(m.path)
		if parts[key] || !isHeader(m) && parts[strings.TrimSuffix(key, filepath.Ext(key))+".*"] || paperwork.MatchString(m.Name()) {
			continue
		}
		head, err := m.readFirst(headSize)
		if err != nil {
			return nil, err
		}
		if isRecord(head) || isGzip(head) || isZip(head) || cmp.Or(identifyBinary(head), identifyOther(head)) == nil && (isHeader(m) || !isProse(head)) {
			found = append(found, m)
		} else {
			others = append(others, m)
		}
	}
	if len(found) == 0 && len(others) > 0 {
		found = append(found, slices.MaxFunc(others, func(a, b *member) int { return cmp.Compare(a.size, b.size) }))
	}
	return found, nil
}

// isProse reports a short text in which fewer than a tenth of the characters are digits.
func isProse(head []byte) bool {
	text, digits := bom.Decode(head), 0
	for _, c := range text {
		if c >= '0' && c <= '9' {
			digits++
		}
	}
	return len(head) < headSize && 10*digits < len(text)
}

func isHeader(m *member) bool { return strings.EqualFold(filepath.Ext(m.path), ".hea") }

// findParts returns the folder keys of the files that WFDB headers refer to, and "NAME.*" for each header.
func findParts(entries []*member) (map[string]bool, error) {
	parts := map[string]bool{}
	for _, m := range entries {
		if !isHeader(m) {
			continue
		}
		text, err := m.readFirst(1 << 20)
		if err != nil {
			return nil, err
		}
		dir := filepath.Dir(m.path)
		parts[strings.TrimSuffix(folderKey(m.path), "hea")+"*"] = true
		h, _ := wfdb.ParseHeader(text) // a fault is reported when the record is opened
		for _, s := range h.Signals {
			parts[folderKey(filepath.Join(dir, s.File))] = true
		}
		for _, s := range h.Segments {
			parts[folderKey(filepath.Join(dir, s.Name+".hea"))] = true
		}
	}
	return parts, nil
}

// listNames names the first few entries of an archive.
func listNames(archive string, entries []*member) string {
	const shown = 10
	var names []string
	for _, m := range entries[:min(len(entries), shown)] {
		names = append(names, fmt.Sprintf("%.80q", m.path[len(filepath.Clean(archive))+1:]))
	}
	if len(entries) > shown {
		names = append(names, "and others")
	}
	return strings.Join(names, ", ")
}
