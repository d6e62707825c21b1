package ecg

import (
	"bufio"
	"fmt"
	"io"
	"strconv"

	"statnet/ecg"
)

// beatWriter prints beats as they are detected, so that a recording of several
// days does not have to be held in memory.
type beatWriter struct {
	out      *bufio.Writer
	format   string // csv, rr, or "" for sample indices
	decimals int
	n        int
	buffer   []byte
}

// newBeatWriter returns a writer for the selected format, or nil if that format
// needs all beats at once.
func (o *detectOptions) newBeatWriter(w io.Writer) *beatWriter {
	l := &beatWriter{out: bufio.NewWriterSize(w, 1<<16), format: o.output, decimals: o.decimals}
	switch o.output {
	case "csv":
		l.buffer = append(l.buffer, "sample,time_s,rr_ms,flags\n"...)
	case "", "rr":
	default:
		return nil
	}
	return l
}

// put prints one beat. The rr format marks a missing interval with "# gap".
func (l *beatWriter) put(f detectedBeat) error {
	b := l.buffer
	switch interval := f.Flags&ecg.First == 0; {
	case l.format == "csv":
		b = append(appendFixed(b, f.position(), 1024, 3), ',')
		b = append(appendFixed(b, max(f.At, 0), 1_000_000, 6), ',')
		if interval {
			b = strconv.AppendInt(b, int64(f.RR), 10)
		}
		b = append(append(append(b, ','), f.Flags.String()...), '\n')
	case l.format == "":
		b = append(appendFixed(b, f.position(), 1024, l.decimals), '\n')
	case interval:
		b = append(strconv.AppendInt(b, int64(f.RR), 10), '\n')
	case l.n > 0:
		b = append(b, "# gap\n"...)
	}
	l.n++
	_, err := l.out.Write(b)
	l.buffer = b[:0]
	return wrapWriteError(err)
}

// flush writes any buffered output.
func (l *beatWriter) flush() error {
	if _, err := l.out.Write(l.buffer); err != nil { // a heading without beats
		return wrapWriteError(err)
	}
	return wrapWriteError(l.out.Flush())
}

func wrapWriteError(err error) error {
	if err != nil {
		return fmt.Errorf("write result: %w", err)
	}
	return nil
}

// appendFixed appends x/den with the given number of decimals, rounding half
// up. It requires 0 <= x < 2^43.
func appendFixed(b []byte, x, den int64, decimals int) []byte {
	return strconv.AppendFloat(b, (float64(x)+0.001)/float64(den), 'f', decimals, 64)
}
