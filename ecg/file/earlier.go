package file

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"iter"
	"math"
	"os"
	"slices"

	"statnet/ecg/table"
	"statnet/ecg/wfdb"
)

// EarlierECGs yields every ECG that an earlier build may have read from the file at path, the
// likeliest first, so that a gateway can recognise a finished import by its digest. No reading is
// checked, and the sampling rate of a text is arbitrary. The function fits reports whether the
// import can have had that many samples.
func EarlierECGs(path string, o Options, fits func(samples int64) bool) iter.Seq[*Recording] {
	return func(yield func(*Recording) bool) {
		if _, kind, _ := readRecord(wfdb.Disk, path); kind != "" {
			if r := OpenAsReleased(path, o); r != nil {
				yield(r)
			}
			return
		}
		info, err := os.Stat(path)
		if err != nil {
			return
		}
		u := newUnpacker(path, info.Size())
		onDisk := u.member
		if !info.Mode().IsRegular() || u.unpack() != nil {
			u.member = onDisk
		}
		literal := o.WithLiteralHeadings()
		whole, released := textPart{file: u.member, size: math.MaxInt64, fits: fits}, literal.WithAllRows().WithReleasedTiming()
		for _, given := range []table.Options{released, literal.WithAllRows(), literal, o.Options} {
			if !whole.yieldECGs(given, yield) {
				return
			}
		}
		if size := firstSectionSize(path); size > 0 {
			textPart{file: onDisk, size: size, fits: fits}.yieldECGs(released, yield)
		}
	}
}

// textPart is the first size bytes of a text file.
type textPart struct {
	file *member
	size int64
	fits func(samples int64) bool
}

// anyRateHz stands in for a rate that the file does not give.
const anyRateHz = 250

// yieldECGs yields the readings that are likely today, and then every column in every unit. It
// returns false if yield does.
func (p textPart) yieldECGs(given table.Options, yield func(*Recording) bool) bool {
	given.Content, given.Signal = table.ECG, 0
	columns, likely := p.explore(given)
	for _, c := range likely {
		if n, ok := p.count(c); ok && !p.yieldReading(c, n, yield) {
			return false
		}
	}
	for _, column := range columns {
		for _, unit := range []string{"uV", "mV", "V"} {
			given.Column, given.Unit = columnName(column), unit
			_, all := p.explore(given)
			if len(all) == 0 {
				continue
			}
			n, ok := p.count(all[0])
			if !ok {
				break // a larger unit has no other number of samples
			}
			if !p.yieldReading(all[0], n, yield) {
				return false
			}
		}
	}
	return true
}

// yieldReading yields a reading as it is decoded today, and as it was before.
func (p textPart) yieldReading(c table.Candidate, samples int64, yield func(*Recording) bool) bool {
	before, differs := c.WithoutThousands()
	return yield(p.recording(c, samples)) && (!differs || yield(p.recording(before, samples)))
}

func (p textPart) read(use func(io.Reader) error) error {
	return p.file.use(func(in io.Reader) error { return use(bufio.NewReader(io.LimitReader(in, p.size))) })
}

// explore returns the columns and the readings for o, if need be at any rate.
func (p textPart) explore(o table.Options) (columns []table.Summary, readings []table.Candidate) {
	for _, rate := range []float64{o.RateHz, cmp.Or(o.RateHz, anyRateHz)} {
		o.RateHz = rate
		err := p.read(func(r io.Reader) error {
			survey, err := table.Explore(r, o)
			if err == nil {
				columns, readings = survey.Columns, survey.Candidates
			}
			return err
		})
		if err == nil {
			break
		}
		if ambiguity, ok := errors.AsType[*table.Ambiguity](err); ok {
			columns = ambiguity.Columns
		}
	}
	return columns, readings
}

func (p textPart) runs(c table.Candidate, sample func(int32) error, gap func(int64) error) error {
	return p.read(func(r io.Reader) error {
		t, err := c.Open(r)
		if err != nil {
			return err
		}
		return t.Runs(sample, gap)
	})
}

// count returns the number of samples of a reading, and whether the import can have had as many.
func (p textPart) count(c table.Candidate) (samples int64, ok bool) {
	err := p.runs(c, func(int32) error { samples++; return nil }, func(n int64) error { samples += n; return nil })
	return samples, err == nil && p.fits(samples)
}

func (p textPart) recording(c table.Candidate, samples int64) *Recording {
	return &Recording{ECG: wfdb.MicrovoltsWithGaps("", anyRateHz*1000, samples, func(sample func(int32) error, gap func(int64) error) error {
		return p.runs(c, sample, gap)
	})}
}

// firstSectionSize returns the offset of the first heading that follows rows of numbers and a blank
// line, or 0. Released builds stopped there, even if the heading only repeats the first one.
func firstSectionSize(path string) int64 {
	f, err := wfdb.Disk.Open(path)
	if err != nil {
		return 0
	}
	defer f.Close()
	const minRows = 100 // more than a file has above its data
	startsNumber := func(cell []byte) bool { return bytes.IndexByte([]byte("+-.0123456789"), cell[0]) >= 0 }
	isSeparator := func(r rune) bool { return bytes.ContainsRune([]byte(",;:=|\t \"\r\n"), r) }
	offset, rows, afterBlank := int64(0), 0, false
	for in := bufio.NewReader(f); ; {
		line, err := in.ReadSlice('\n')
		if err != nil {
			return 0
		}
		cells := bytes.FieldsFunc(line, isSeparator)
		if slices.ContainsFunc(cells, startsNumber) {
			rows++
		} else if afterBlank && len(cells) > 0 && line[0] != '#' && rows >= minRows {
			return offset
		}
		offset, afterBlank = offset+int64(len(line)), len(cells) == 0
	}
}
