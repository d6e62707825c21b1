package file

import (
	"bytes"
	"fmt"
	"regexp"

	"statnet/ecg/table"
	"statnet/internal/bom"
)

// Unsupported is the error for a file that may be intact but is of a kind, or of a size,
// that statnet does not read.
type Unsupported struct {
	Kind   string // with its article: "a MATLAB file"
	Advice string // what the user can do: "save it as CSV"
}

func (u *Unsupported) Error() string { return "this is " + u.Kind + "; " + u.Advice }

const (
	saveAsCSV  = "save it as CSV"
	exportData = "export the recording as EDF or CSV"
	unpackIt   = "unpack it and name the recording"
)

// RateAdvice is the remedy for [table.ErrRateRange].
var RateAdvice = fmt.Sprintf("record or export the ECG at %d to %d Hz, or resample a faster one to such a rate", table.MinRateHz, table.MaxRateHz)

var errBinary = &Unsupported{"binary data of an unknown kind, or UTF-16 without a byte order mark",
	"save text as UTF-8; otherwise " + exportData + ", or put its WFDB header (.hea) beside it"}

// headSize is the number of bytes from which the kind of a file is determined.
const headSize = 4096

// signatures identify binary formats: a file has one of the magic strings at the offset.
var signatures = []struct {
	offset int
	magic  []string
	Unsupported
}{
	{0, []string{"MATLAB 5.0 MAT-file", "MATLAB 7.3 MAT-file"}, Unsupported{"a MATLAB file", saveAsCSV}},
	{0, []string{"\x89HDF\r\n"}, Unsupported{"an HDF5 file", saveAsCSV}},
	{0, []string{"\x93NUMPY"}, Unsupported{"a NumPy file", saveAsCSV}},
	{0, []string{"PAR1\x15"}, Unsupported{"a Parquet file", saveAsCSV}},
	{0, []string{"ARROW1\x00"}, Unsupported{"an Arrow file", saveAsCSV}},
	{0, []string{"\x80\x04\x95", "\x80\x05\x95"}, Unsupported{"a Python pickle", saveAsCSV}},
	{0, []string{"RDX2\n", "RDX3\n", "X\n\x00\x00\x00"}, Unsupported{"an R data file", saveAsCSV}},
	{0, []string{"SQLite format 3\x00"}, Unsupported{"an SQLite database", "export the table as CSV"}},
	{0, []string{"\xd0\xcf\x11\xe0"}, Unsupported{"an old or password-protected Office file (xls, doc)", "save it as CSV, or as xlsx without a password"}},
	{0, []string{"%PDF-"}, Unsupported{"a PDF document", exportData}},
	{0, []string{`{\rtf`}, Unsupported{"an RTF document", "save it as plain text"}},
	{0, []string{"\x89PNG", "\xff\xd8\xff", "GIF87a", "GIF89a", "II*\x00", "MM\x00*"}, Unsupported{"an image", exportData}},
	{8, []string{"WEBPVP8"}, Unsupported{"an image", exportData}},
	{6, []string{"\x00\x00\x00\x006\x00\x00\x00", "\x00\x00\x00\x006\x04\x00\x00"}, Unsupported{"an image", exportData}}, // BMP
	{4, []string{"ftyphei", "ftypmif1", "ftypavif"}, Unsupported{"an image", exportData}},
	{128, []string{"DICM"}, Unsupported{"a DICOM file", exportData}},
	{16, []string{"SCPECG"}, Unsupported{"an SCP-ECG file", exportData}},
	{8, []string{"WAVEfmt", "WAVEJUNK", "WAVELIST", "WAVEbext"}, Unsupported{"a WAV sound file", "save its samples as CSV"}},
	{257, []string{"ustar\x00", "ustar  \x00"}, Unsupported{"a tar archive", unpackIt}},
	{4, []string{"1AY&SY"}, Unsupported{"a bzip2 file", unpackIt}},
	{0, []string{"\xfd7zXZ\x00"}, Unsupported{"an xz file", unpackIt}},
	{0, []string{"\x28\xb5\x2f\xfd"}, Unsupported{"a zstd file", unpackIt}},
	{0, []string{"7z\xbc\xaf\x27\x1c"}, Unsupported{"a 7z archive", unpackIt}},
	{0, []string{"Rar!\x1a\x07"}, Unsupported{"a rar archive", unpackIt}},
}

// markups identify kinds of XML and HTML; the first match counts.
var markups = []struct {
	pattern *regexp.Regexp
	Unsupported
}{
	{regexp.MustCompile(`(?i)<!doctype html|<html|<table[ >]`), Unsupported{"an HTML page", "download the file itself, or save the page's table as CSV"}},
	{regexp.MustCompile(`<svg`), Unsupported{"an image", exportData}},
	{regexp.MustCompile(`AnnotatedECG`), Unsupported{"an HL7 aECG file (XML)", exportData}},
	{regexp.MustCompile(`HealthData`), Unsupported{"an Apple Health export (XML)", "name one of the CSV files in the export's folder electrocardiograms"}},
	{regexp.MustCompile(`<\?xml|</[A-Za-z]|/>|xmlns`), Unsupported{"an XML file", "XML is not read, so save the numbers as CSV"}},
}

// identifyBinary names the kind of a file that is not text; it returns nil for text.
func identifyBinary(head []byte) *Unsupported {
	for _, s := range signatures {
		for _, magic := range s.magic {
			if bytes.HasPrefix(head[min(s.offset, len(head)):], []byte(magic)) {
				return &s.Unsupported
			}
		}
	}
	if bytes.IndexByte(bom.Decode(head), 0) >= 0 {
		return errBinary
	}
	return nil
}

// identifyOther names the kind of a file that the reader of tables has refused, if the file
// is markup or binary data after all. It returns nil for other text.
func identifyOther(head []byte) *Unsupported {
	text := bytes.TrimSpace(bom.Decode(head))
	for _, m := range markups {
		if bytes.HasPrefix(text, []byte("<")) && m.pattern.Match(text) {
			return &m.Unsupported
		}
	}
	odd, utf16 := 0, bytes.IndexByte(head, 0) >= 0
	for _, c := range string(text) {
		if c < '\t' || c > '\r' && c < ' ' || utf16 && c >= 0xd800 {
			odd++
		}
	}
	if odd > 2 && 20*odd > len(text) {
		return errBinary
	}
	return nil
}
