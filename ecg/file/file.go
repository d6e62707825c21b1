// Package file opens recordings as people bring them. What a file holds decides
// how it is read, not its name.
//
//	100, 100.hea, 100.dat ─▶ ecg/wfdb ───┐
//	EDF, BDF ──────────────▶ ecg/edf ────┤
//	ISHNE ─────────────────▶ ecg/ishne ──┼▶ Recording: an ECG, or a list of intervals
//	text with columns, JSON ▶ ecg/table ─┤
//	FIT ───────────────────▶ ecg/fit ────┘
//
// Any of them may be packed with gzip or zip, and an xlsx workbook is read as text with columns.
//
// Archives and workbooks are read with the standard library: compress/gzip, archive/zip and
// encoding/xml. A spreadsheet library is not used, because only the stored values of cells are
// needed, and they must be read within this package's limits and without temporary files, which
// would hold patients' data. The usual choice, excelize, would also add about 90,000 lines and five
// modules to a binary that holds keys.
package file

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"statnet/ecg/fit"
	"statnet/ecg/table"
	"statnet/ecg/wfdb"
)

// Options say what a file does not.
type Options struct {
	table.Options
	Signal   int  // to find heartbeats in; 0 is the first that is an ECG
	Forced   bool // 0 is signal 0, if it is a voltage at all
	Final    bool // the result cannot carry a doubt, as a gateway's commitments cannot; see [bears]
	Streamed bool // the samples of a table on disk are not cached, so each pass over them parses it

	files     fs.FS // the disk or an archive; Open sets it
	converted bool  // the file was converted to text in memory
}

// Recording is what a file holds.
type Recording struct {
	Name   string
	ECG    *wfdb.Record // nil for a list of intervals
	Signal int          // of the ECG

	table.Facts
	path    string
	o       Options
	reading table.Candidate // of a table

	column       table.Summary   // of a table's ECG
	otherColumns []table.Summary // that may hold further leads

	fitWarning string // see [fit.List]
}

// CheckCertain returns a [*table.Ambiguity] if there is a doubt about a recording whose content is not declared. A list must
// have been read. Commitments are final, and no result that is made from them could show the doubt.
func (r *Recording) CheckCertain() error {
	if r.o.Content != "" || len(r.Doubts) == 0 {
		return nil
	}
	reading := table.Reading{Meaning: "an ECG", Options: table.Options{Content: table.ECG}}
	if r.ECG == nil {
		reading.Meaning, reading.Options.Content = r.reading.Meaning, r.reading.Options.Content
	}
	const remedy = "; correct the file or leave it out, because no result could show this doubt: once it is declared, any false beats distort the figures without a mark"
	return &table.Ambiguity{Reason: strings.Join(r.Doubts, ", and ") + remedy, Readings: []table.Reading{reading}}
}

// openPlain opens one of o.files that is in no container. An ambiguity offers only readings that work
// on the beginning of the file.
func openPlain(path string, o Options) (*Recording, error) {
	rec, kind, err := readRecord(o.files, path)
	if err != nil {
		return nil, err
	}
	var r *Recording
	var t trial
	if kind == "" {
		t = &textTrial{path: path, given: o}
		r, err = openText(path, o)
	} else {
		t = recordTrial{cloneRecord(rec), kind}
		r, err = openRecord(rec, kind, o)
	}
	return r, tryOffers(err, t, path, o)
}

// HeaderOf returns the header of the WFDB record that path belongs to, "" if it
// belongs to none.
func HeaderOf(files fs.FS, path string) string {
	if header := wfdb.HeaderPath(path); exists(files, header) {
		return header
	}
	ext := filepath.Ext(path)
	if header := wfdb.HeaderPath(strings.TrimSuffix(path, ext)); slices.Contains([]string{".dat", ".atr", ".qrs", ".mat"}, strings.ToLower(ext)) && exists(files, header) {
		return header
	}
	return ""
}

// Files returns the existing files from which [Open] reads the recording at path. Those of a WFDB
// record are its header and its signal files, and then those of each segment.
func Files(path string) []string {
	header := HeaderOf(wfdb.Disk, path)
	if header == "" {
		return []string{path}
	}
	files, segments := filesOfHeader(header)
	for _, s := range segments {
		ofSegment, _ := filesOfHeader(filepath.Join(filepath.Dir(header), s.Name+".hea")) // segments do not nest
		files = append(files, ofSegment...)
	}
	return slices.DeleteFunc(slices.Compact(files), func(file string) bool { return !exists(wfdb.Disk, file) })
}

// filesOfHeader returns a WFDB header with its signal files, and its segments.
func filesOfHeader(header string) ([]string, []wfdb.Segment) {
	h, _ := wfdb.ReadHeader(header) // Open reports the error
	files := []string{header}
	for _, s := range h.Signals {
		files = append(files, filepath.Join(filepath.Dir(header), s.File))
	}
	return files, h.Segments
}

// headOf is a file's first bytes.
func headOf(files fs.FS, path string) []byte {
	f, err := files.Open(path)
	if err != nil {
		return nil // and the next one who opens it says why
	}
	defer f.Close()
	head := make([]byte, 12)
	n, _ := io.ReadFull(f, head)
	return head[:n]
}

func exists(files fs.FS, path string) bool {
	_, err := fs.Stat(files, path)
	return err == nil
}

// maxText bounds files that are read as text: two months of ECG.
const maxText = 16 << 30

// readText reads the file as text, or as what can be written as text; kind then names its format.
func (r *Recording) readText(use func(io.Reader, table.Options) error) (kind string, err error) {
	f, err := r.o.files.Open(r.path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%w, nor is there %s.hea", err, r.path)
	}
	if err != nil {
		return "", err
	}
	defer f.Close()
	switch info, err := f.Stat(); {
	case err != nil:
		return "", err
	case info.IsDir():
		return "", fmt.Errorf("%s is a folder: name a file in it", r.path)
	case info.Size() > maxText:
		return "", fmt.Errorf("%s is larger than %d GB", r.path, maxText>>30)
	}
	in, o := bufio.NewReaderSize(f, 1<<14), r.o.Options
	if head, _ := in.Peek(12); fit.Is(head) {
		if o, err = fit.CheckOptions(o); err != nil {
			return "", fmt.Errorf("read %s: %w", r.path, err)
		}
		list, warning, err := fit.List(in)
		if err != nil {
			return "", fmt.Errorf("read %s: %w", r.path, err)
		}
		r.fitWarning = warning
		kind, in = "FIT file: ", bufio.NewReader(bytes.NewReader(list))
	}
	if err := use(in, o); err != nil {
		return "", fmt.Errorf("read %s: %w", r.path, err)
	}
	return kind, nil
}
