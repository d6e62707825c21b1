package wfdb

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Annotation is one entry of an .atr file. Its subtype, channel and number
// fields are not read.
type Annotation struct {
	Sample int64 // time in ticks, for most files samples of the record
	Code   uint8
	Aux    string
}

// Pseudo-annotation codes: SKIP advances the time, and the codes above it set
// fields of the preceding annotation.
const (
	codeSkip = 59
	codeAux  = 63
	maxCode  = 58
)

// maxTime bounds annotation times; maxAnn a file's size.
const (
	maxTime = 1 << 40
	maxAnn  = 1 << 28
)

// Annotation codes used outside this package.
const (
	CodeNormal    = 1
	CodePVC       = 5
	CodeAPB       = 8
	CodeNote      = 22
	CodeVFOn      = 32
	CodeVFOff     = 33
	resolutionAux = "## time resolution: "
)

// IsBeat reports whether a annotates a QRS complex. Flutter waves ("!") do not
// count.
func (a Annotation) IsBeat() bool {
	c := a.Code
	return c >= 1 && c <= 13 || c == 25 || c == 30 || c == 34 || c == 35 || c == 38 || c == 41
}

// IsNormal reports whether a is one of the beat types N, L, R, e and j, which
// form normal-to-normal (NN) intervals.
func (a Annotation) IsNormal() bool { return bytes.IndexByte([]byte{1, 2, 3, 11, 34}, a.Code) >= 0 }

// ReadAnnotations reads an annotation file.
func ReadAnnotations(path string) ([]Annotation, error) {
	return load(Disk, "annotations", path, maxAnn, ParseAnnotations)
}

// BeatAnnotators returns the extensions of a record's annotation files that label heartbeats.
func BeatAnnotators(record string) (annotators []string) {
	dir, name := filepath.Split(record)
	files, _ := os.ReadDir(filepath.Clean(dir + ".")) // a folder that cannot be listed offers none
	for _, f := range files {
		annotator, belongs := strings.CutPrefix(f.Name(), name+".")
		if !belongs || slices.Contains([]string{"hea", "dat", "txt", "csv"}, annotator) {
			continue
		}
		if ann, err := ReadAnnotations(dir + f.Name()); err == nil && slices.ContainsFunc(ann, Annotation.IsBeat) {
			annotators = append(annotators, annotator)
		}
	}
	return annotators
}

// ParseAnnotations parses the MIT annotation format. Errors give the byte
// offset.
func ParseAnnotations(b []byte) (out []Annotation, err error) {
	word := func(at int) uint16 { return binary.LittleEndian.Uint16(b[at:]) }
	var t int64
	for at, end := 0, 2; ; at, end = end, end+2 {
		if end > len(b) {
			return nil, fmt.Errorf("byte %d: no end mark", at)
		}
		switch code, n := uint8(word(at)>>10), int(word(at)&1023); {
		case code == 0 && n == 0:
			return out, nil
		case code == codeSkip:
			if end += 4; end > len(b) {
				return nil, fmt.Errorf("byte %d: SKIP past the end", at)
			}
			if t += int64(int32(word(at+2))<<16 | int32(word(at+4))); t < -maxTime || t > 2*maxTime {
				return nil, fmt.Errorf("byte %d: time %d is outside [0, 2^40]", at, t)
			}
		case code == codeAux:
			if end += n + n&1; end > len(b) || len(out) == 0 {
				return nil, fmt.Errorf("byte %d: AUX of %d bytes past the end, or before the first annotation", at, n)
			}
			out[len(out)-1].Aux = string(b[at+2:][:n])
		case code <= maxCode:
			if t += int64(n); t < 0 || t > maxTime {
				return nil, fmt.Errorf("byte %d: time %d is outside [0, 2^40]", at, t)
			}
			out = append(out, Annotation{Sample: t, Code: code})
		}
	}
}

// Ticks returns the tick rate that a first note may declare, in Hz, as text; ""
// if it does not, which means the record's sampling rate.
func Ticks(ann []Annotation) string {
	if len(ann) > 0 && ann[0].Code == CodeNote {
		if rest, ok := strings.CutPrefix(ann[0].Aux, resolutionAux); ok {
			return strings.TrimRight(rest, "\x00 ")
		}
	}
	return ""
}

// AppendAnnotations appends ann to b in the MIT format. Times must not
// decrease.
func AppendAnnotations(b []byte, ann []Annotation) ([]byte, error) {
	put := func(code uint8, n int64) { b = binary.LittleEndian.AppendUint16(b, uint16(code)<<10|uint16(n)) }
	var t int64
	for i, a := range ann {
		step := a.Sample - t
		if step < 0 || a.Sample > maxTime || a.Code < 1 || a.Code > maxCode || len(a.Aux) > 1023 {
			return nil, fmt.Errorf("write annotation %d at %d: annotation does not fit the format", i, a.Sample)
		}
		for step > 1023 {
			skip := min(step, 1<<31-1)
			put(codeSkip, 0)
			b = binary.LittleEndian.AppendUint16(b, uint16(skip>>16))
			b = binary.LittleEndian.AppendUint16(b, uint16(skip))
			step -= skip
		}
		put(a.Code, step)
		t = a.Sample
		if a.Aux != "" {
			put(codeAux, int64(len(a.Aux)))
			b = append(append(b, a.Aux...), make([]byte, len(a.Aux)&1)...)
		}
	}
	return append(b, 0, 0), nil
}
