// Package file opens recordings as people bring them. What a file holds decides
// how it is read, not its name.
//
//	100, 100.hea, 100.dat ─▶ ecg/wfdb ───┐
//	EDF, BDF ──────────────▶ ecg/edf ────┤
//	ISHNE ─────────────────▶ ecg/ishne ──┼▶ Recording: an ECG, or a list of intervals
//	text with columns, JSON ▶ ecg/table ─┤
//	FIT ───────────────────▶ ecg/fit ────┘
package file

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"statnet/ecg"
	"statnet/ecg/edf"
	"statnet/ecg/fit"
	"statnet/ecg/ishne"
	"statnet/ecg/table"
	"statnet/ecg/wfdb"
)

// Options say what a file does not.
type Options struct {
	table.Options
	Signal int  // to find heartbeats in; 0 is the first that is an ECG
	Forced bool // 0 is signal 0, if it is a voltage at all
}

// Recording is what a file holds.
type Recording struct {
	Name   string
	ECG    *wfdb.Record // nil for a list of intervals
	Signal int          // of the ECG

	table.Facts
	path string
	o    Options
}

// Open finds out what the file at path holds and reads it if it is an ECG. A WFDB
// record goes by the name of any of its files, or by none of their extensions.
func Open(path string, o Options) (*Recording, error) {
	kind, open := "WFDB record", wfdb.Open
	header := headerOf(path)
	if head := headOf(path); header == "" && edf.Is(head) {
		kind, open, header = "EDF file", edf.Open, path
	} else if header == "" && ishne.Is(head) {
		kind, open, header = "ISHNE file", ishne.Open, path
	}
	if header == "" {
		return openText(path, o)
	}
	rec, err := open(header)
	if err != nil {
		return nil, err
	}
	rec.Measured(o.Unit)
	r := &Recording{Name: rec.Name, ECG: rec, Facts: table.Facts{Start: rec.Start}}
	if r.Signal, err = rec.Lead(o.Signal, o.Forced); err != nil {
		return nil, err
	}
	r.Says = fmt.Sprintf("%s, signal %d (%s) of %d, %g Hz", kind, r.Signal, rec.Signals[r.Signal].Name, len(rec.Signals), float64(rec.Rate(r.Signal))/1000)
	return r, nil
}

// openText counts the samples of an ECG; they are read again whenever they are needed.
func openText(path string, o Options) (*Recording, error) {
	r := &Recording{Name: strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)), path: path, o: o}
	err := r.read(func(t *table.Table) error {
		if t.Intervals() {
			return nil
		}
		samples := int64(0)
		err := t.Samples(func(int32) error { samples++; return nil })
		r.ECG = wfdb.Microvolts(r.Name, t.RateMilliHz(), samples, func(sink func(int32) error) error {
			return r.read(func(t *table.Table) error { return t.Samples(sink) })
		})
		return err
	})
	return r, err
}

// headerOf is the header of the WFDB record that path belongs to, "" if it
// belongs to none.
func headerOf(path string) string {
	if header := wfdb.HeaderPath(path); exists(header) {
		return header
	}
	ext := filepath.Ext(path)
	if header := wfdb.HeaderPath(strings.TrimSuffix(path, ext)); slices.Contains([]string{".dat", ".atr", ".qrs", ".mat"}, strings.ToLower(ext)) && exists(header) {
		return header
	}
	return ""
}

// headOf is a file's first bytes.
func headOf(path string) []byte {
	f, err := os.Open(path)
	if err != nil {
		return nil // and the next one who opens it says why
	}
	defer f.Close()
	head := make([]byte, 8)
	n, _ := io.ReadFull(f, head)
	return head[:n]
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// maxText bounds files that are read as text: two months of ECG.
const maxText = 16 << 30

// read reads the file as text, or as what can be written as text.
func (r *Recording) read(use func(*table.Table) error) error {
	f, err := os.Open(r.path)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w, nor is there %s.hea", err, r.path)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	switch info, err := f.Stat(); {
	case err != nil:
		return err
	case info.IsDir():
		return fmt.Errorf("%s is a folder: name a file in it", r.path)
	case info.Size() > maxText:
		return fmt.Errorf("%s is larger than %d GB", r.path, maxText>>30)
	}
	kind, in := "", bufio.NewReader(f)
	if head, _ := in.Peek(12); fit.Is(head) {
		list, err := fit.List(in)
		if err != nil {
			return fmt.Errorf("read %s: %w", r.path, err)
		}
		kind, in = "FIT file: ", bufio.NewReader(bytes.NewReader(list))
	}
	t, err := table.Read(in, r.o.Options)
	if err == nil {
		err = use(t)
		r.Facts = t.Facts()
		r.Says = kind + r.Says
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", r.path, err)
	}
	return nil
}

// Beats delivers those of a list of intervals: see table.Table.Beats.
func (r *Recording) Beats(startUs int64, sink func(ecg.Beat) error) error {
	return r.read(func(t *table.Table) error { return t.Beats(startUs, sink) })
}
