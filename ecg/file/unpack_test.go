package file

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"statnet/ecg"
	"statnet/test/testkit"
)

// restingRR are the intervals, in milliseconds, that the tests of containers pack.
var restingRR = func() (rr []int) {
	for i := range 90 {
		rr = append(rr, 845+int(35*math.Sin(float64(i)/1.6))+i*i%13)
	}
	return rr
}()

// formatRR applies a format to each of restingRR.
func formatRR(format string) (text string) {
	for _, rr := range restingRR {
		text += fmt.Sprintf(format, rr)
	}
	return text
}

func packGzip(content string) string {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	io.WriteString(z, content)
	z.Close()
	return b.String()
}

// packZip takes pairs of name and content.
func packZip(pairs ...string) string { return packZipWith(zip.Deflate, pairs...) }

func packZipWith(method uint16, pairs ...string) string {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for pair := range slices.Chunk(pairs, 2) {
		w, _ := z.CreateHeader(&zip.FileHeader{Name: pair[0], Method: method})
		io.WriteString(w, pair[1])
	}
	z.Close()
	return b.String()
}

// declareZip returns an archive whose entries have only a header, as a refusal must not need more.
func declareZip(headers ...zip.FileHeader) string {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for _, h := range headers {
		z.CreateRaw(&h)
	}
	z.Close()
	return b.String()
}

// openContent opens a file whose name says nothing about its kind.
func openContent(t testing.TB, content string, o Options) (*Recording, error) {
	t.Helper()
	return Open(testkit.Write(t, filepath.Join(t.TempDir(), "recording.bin"), content), o)
}

// readRR returns the intervals of a list in milliseconds.
func readRR(r *Recording) (rr []int, err error) {
	last := int64(0)
	err = r.Beats(1, func(b ecg.Beat) error {
		if last != 0 {
			rr = append(rr, int((b.At-last+500)/1000))
		}
		last = b.At
		return nil
	})
	return rr, err
}

// wantRestingRR checks that a file holds restingRR; with times, the first interval may end at the first beat.
func wantRestingRR(t *testing.T, name, content string, o Options) *Recording {
	t.Helper()
	r, err := openContent(t, content, o)
	if err != nil {
		t.Errorf("%s: %v", name, err)
		return &Recording{}
	}
	if got, err := readRR(r); err != nil || !slices.Equal(got, restingRR) && !(r.Dated && slices.Equal(got, restingRR[1:])) {
		t.Errorf("%s (%s): %v, %v, want %v", name, r.Says, got, err, restingRR)
	}
	return r
}

func TestPackedListsAreRead(t *testing.T) {
	csv := "rr\n" + formatRR("%d\n")
	for name, tt := range map[string]struct{ content, says string }{
		"gzip":              {packGzip(csv), "gzip: "},
		"gzip in two parts": {packGzip(csv[:100]) + packGzip(csv[100:]), "gzip: "},
		"JSON in gzip":      {packGzip(`{"rr": [` + formatRR(",%d")[1:] + "]}"), "gzip: "},
		"zip":               {packZip("rr.csv", csv), "zip: "},
		"zip, stored":       {packZipWith(zip.Store, "rr.csv", csv), "zip: "},
		"zip from macOS":    {packZip("day/", "", "day/rr.csv", csv, "__MACOSX/day/._rr.csv", "\x00\x05\x16\x07", "day/.DS_Store", "Bud1"), "zip: "},
		"zip from Windows":  {packZip(`day\RR.CSV`, csv, `day\desktop.ini`, "[x]", `day\Thumbs.db`, "1"), "zip: "},
		"zip with papers":   {packZip("README.txt", "1\n2\n", "rr.csv", csv, "notes.txt", "Recorded at rest, on day 2.\n", "plot.png", "\x89PNG", "report.pdf", "%PDF-1.4"), "zip: "},
		"a name with ..":    {packZip("../../rr.csv", csv), "zip: "},
		"gzip in zip":       {packZip("rr.csv.gz", packGzip(csv)), "zip: gzip: "},
		"zip in gzip":       {packGzip(packZip("rr.csv", csv)), "gzip: zip: "},
	} {
		if r := wantRestingRR(t, name, tt.content, Options{}); !strings.HasPrefix(r.Says, tt.says+"RR") {
			t.Errorf("%s: %q, want it to begin with %q", name, r.Says, tt.says)
		}
	}
}

func TestPackedRecordsAreRead(t *testing.T) {
	counts := synthesiseECG(t, 250, 8)
	header, data, edf := "a 1 250 2000\na.dat 16 1000/mV 16 0 0 0 0 II\n", encodeSamples(counts), encodeEDF("", 8, edfSignal{"ECG", "uV", 250, counts})
	for name, content := range map[string]string{
		"WFDB":             packZip("db/a.hea", header, "db/a.dat", data, "db/a.atr", "\x00\x00", "db/RECORDS", "a\n", "__MACOSX/db/._a.hea", "x"),
		"WFDB in capitals": packZip("A.DAT", data, "A.HEA", header),
		"WFDB in segments": packZip("all.hea", "all/1 1 250 2000\na 2000\n", "a.hea", header, "a.dat", data),
		"EDF in zip":       packZip("night.edf", edf),
		"EDF in gzip":      packGzip(edf),
	} {
		r, err := openContent(t, content, Options{})
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got, err := r.ECG.Counts(r.Signal); err != nil || !slices.Equal(got, counts) {
			t.Errorf("%s: %d samples, %v, want the %d that were packed", name, len(got), err, len(counts))
		}
	}
}

// TestOtherFilesAreRefusedByKind: none of them is damaged, and none is called so.
func TestOtherFilesAreRefusedByKind(t *testing.T) {
	csv, zeros := "rr\n"+formatRR("%d\n"), strings.Repeat("\x00", 128)
	for content, want := range map[string]string{
		"MATLAB 5.0 MAT-file, Platform: GLNXA64":          "a MATLAB file",
		"\x89HDF\r\n\x1a\n":                               "an HDF5 file",
		"\x93NUMPY\x01\x00":                               "a NumPy file",
		"\xd0\xcf\x11\xe0\xa1\xb1":                        "Office file",
		"%PDF-1.7\n" + csv:                                "a PDF document",
		"\xff\xd8\xff\xe0":                                "an image",
		zeros + "DICM":                                    "a DICOM file",
		"RIFF\x24\x08\x00\x00WAVEfmt ":                    "a WAV sound file",
		"BZh91AY&SY":                                      "a bzip2 file",
		"\x01\x00\x00\x02\x00\x00\x00\x00":                "binary data of an unknown kind",
		"8\x001\x000\x00\r\x00\n\x00":                     "UTF-16 without a byte order mark; save text as UTF-8",
		"<!DOCTYPE html>\n<html>Not found</html>":         "an HTML page",
		"<?xml version='1.0'?>\n<AnnotatedECG/>":          "HL7 aECG",
		"<log>\n" + formatRR("<rr>%d</rr>\n") + "</log>":  "an XML file",
		packGzip(zeros + zeros + "\x00ustar\x0000"):       "a tar archive",
		packZip("a.mat", "MATLAB 5.0 MAT-file"):           "a MATLAB file",
		packZip("word/document.xml", "<w/>"):              "a Word document",
		packZip("mimetype", "ods", "content.xml", "<x/>"): "an OpenDocument file",
		packZip(): "without a recording",
		packZip("a.csv", csv, "b\x1b[2J.csv", csv):                               `2 recordings ("a.csv", "b?[2J.csv")`,
		packZip("a.csv", csv, "A.CSV", csv):                                      "two entries of the same name",
		packZip("a.hea", "a 0", "b.hea", "b 0"):                                  `2 recordings ("a.hea", "b.hea")`,
		packGzip(packGzip(packGzip(csv))):                                        "more than 2 archives",
		strings.Repeat("[", 99):                                                  "50 levels",
		declareZip(zip.FileHeader{Name: "a", UncompressedSize64: 9, Flags: 1}):   "a password",
		declareZip(zip.FileHeader{Name: "a", UncompressedSize64: 9, Method: 14}): "compression method",
	} {
		_, err := openContent(t, content, Options{})
		if _, ok := errors.AsType[*Unsupported](err); !ok || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "damaged") {
			t.Errorf("%.20q: %v, want %q", content, err, want)
		}
	}
}

// TestMarkupIsNeverReadSilently: the first and the last number share their lines with a tag.
func TestMarkupIsNeverReadSilently(t *testing.T) {
	r, err := openContent(t, "<?xml version='1.0'?>\n<rr>812\n"+formatRR("%d\n")+"</rr>\n", Options{})
	if err == nil {
		err = errors.New(strings.Join(r.Warnings, "; "))
	}
	if !strings.Contains(err.Error(), "an XML file") {
		t.Errorf("got %q, want a refusal or a warning that names XML", err)
	}
}

// TestLargeArchivesAreRefusedEarly: each file is invalid behind the point at which it must be refused.
func TestLargeArchivesAreRefusedEarly(t *testing.T) {
	half := zip.FileHeader{Name: "a", UncompressedSize64: anyRatio/2 + 1<<20}
	other, many := half, make([]zip.FileHeader, maxEntries+1)
	other.Name = "b"
	for name, tt := range map[string]struct{ content, want string }{
		"gzip":         {strings.Repeat(packGzip(strings.Repeat("0", 1<<20)), 200) + "not gzip", errTooLarge.Kind},
		"one entry":    {declareZip(zip.FileHeader{Name: "a", UncompressedSize64: 1 << 63}), errTooLarge.Kind},
		"two entries":  {declareZip(half, other), errTooLarge.Kind},
		"inner zip":    {packGzip(declareZip(half, other)), errTooLarge.Kind},
		"many entries": {declareZip(many...), "more than 10000 entries"},
	} {
		if _, err := openContent(t, tt.content, Options{}); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %q", name, err, tt.want)
		}
	}
}

func TestNoPartOfADamagedArchiveIsRead(t *testing.T) {
	csv := "rr\n" + formatRR("%d\n")
	gz, stored := packGzip(csv), packZipWith(zip.Store, "rr.csv", csv)
	for name, content := range map[string]string{
		"gzip without its end": gz[:len(gz)-4],
		"zip without its end":  stored[:len(stored)-30],
		"a changed digit":      strings.Replace(stored, "\n8", "\n9", 1),
	} {
		if _, err := openContent(t, content, Options{}); err == nil || !strings.Contains(err.Error(), "damaged or cut off") {
			t.Errorf("%s: %v, want it to be called damaged", name, err)
		}
	}
}

// FuzzArchive: no archive or workbook causes a panic or puts an escape code into a message. A
// checksum stops most changes to an archive, so the parts of a workbook are also varied alone.
func FuzzArchive(f *testing.F) {
	const csv = "rr\n812\n830\n841\n"
	for part, seed := range []string{
		packGzip(csv), packZipWith(zip.Store, "a.hea", "a 1 250\na.dat 16\n", "a.dat", "0000", "._a", "x"), packZip("a.gz", packGzip(csv)),
		`<sheetData><row r="1"><c r="A1" t="s"><v>0</v></c></row><row><c s="1"><v>46093.5</v></c><c r="C2"><f>A1</f><v>812</v></c><c t="inlineStr"><is><t>x</t></is></c></row></sheetData>`,
		"<sst><si><r><t>RR</t></r><rPh><t>x</t></rPh></si></sst>", workbookStyles,
	} {
		f.Add(uint8(max(part-2, 0)), seed)
	}
	path := filepath.Join(f.TempDir(), "x")
	f.Fuzz(func(t *testing.T, part uint8, content string) {
		if part%4 > 0 {
			parts := workbookParts("", "<si><t>RR</t></si>", `<row><c t="s"><v>0</v></c></row><row><c s="1"><v>812</v></c></row>`)
			parts[len(parts)+1-2*int(part%4)] = content
			content = packZipWith(zip.Store, parts...)
		}
		r, err := Open(testkit.Write(t, path, content), Options{})
		if err == nil {
			err = errors.New(r.Says + strings.Join(r.Warnings, ""))
		}
		if strings.Contains(err.Error(), "\x1b") {
			t.Errorf("%q", err)
		}
	})
}
