package wfdb

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
)

// maxFile bounds a signal file: three weeks of 12 leads at 1000 Hz.
const maxFile = 1 << 36

// noFormat is the format of a signal without samples, as in layout segments.
const noFormat = 0

// packing describes how a format packs samples into a word of several bytes.
type packing struct {
	bytes, samples int
	missing        int32                  // stands for an absent sample
	unpack         func(w int32) [3]int32 // the word's first byte is its lowest
}

// formats are those of signal(5) in the WFDB Applications Guide.
var formats = map[int]packing{
	16:  {2, 1, -1 << 15, func(w int32) [3]int32 { return [3]int32{signed(w, 16)} }},
	24:  {3, 1, -1 << 23, func(w int32) [3]int32 { return [3]int32{signed(w, 24)} }},
	32:  {4, 1, -1 << 31, func(w int32) [3]int32 { return [3]int32{w} }},
	61:  {2, 1, -1 << 15, func(w int32) [3]int32 { return [3]int32{signed(w<<8|w>>8, 16)} }},
	80:  {1, 1, -1 << 7, func(w int32) [3]int32 { return [3]int32{w - 1<<7} }},
	160: {2, 1, -1 << 15, func(w int32) [3]int32 { return [3]int32{w - 1<<15} }},
	// Two of 12 bits: the byte in the middle has the high four of both.
	212: {3, 2, -1 << 11, func(w int32) [3]int32 { return [3]int32{signed(w, 12), signed(w>>16|w>>4&0xf00, 12)} }},
	// Three of 10 bits: ten above the lowest bit of each half, and the five highest of both.
	310: {4, 3, -1 << 9, func(w int32) [3]int32 { return [3]int32{signed(w>>1, 10), signed(w>>17, 10), w>>27<<5 | w>>11&31} }},
	// Three of 10 bits, one above the other.
	311: {4, 3, -1 << 9, func(w int32) [3]int32 { return [3]int32{signed(w, 10), signed(w>>10, 10), signed(w>>20, 10)} }},
}

// signed sign-extends the lowest bits of v.
func signed(v int32, bits int) int32 { return v << (32 - bits) >> (32 - bits) }

// samplesPerFrame returns the total number of samples in a frame of these
// signals.
func samplesPerFrame(signals []Signal) (n int) {
	for _, s := range signals {
		if !s.Empty {
			n += s.perFrame()
		}
	}
	return n
}

// countFrames returns the number of frames in a file of the given size.
// announced is the header's number, or 0. The last word may be complete, or
// truncated to two bytes per sample.
func countFrames(signals []Signal, size, announced int64) (int64, error) {
	if size > maxFile {
		return 0, fmt.Errorf("%d bytes: larger than %d", size, int64(maxFile))
	}
	p, frame := formats[signals[0].Format], int64(samplesPerFrame(signals))
	word, inWord := int64(p.bytes), int64(p.samples)
	size = max(size-signals[0].Offset, 0)
	held := size/word*inWord + min(size%word/2, inWord-1)
	switch {
	case announced == 0:
		return held / frame, nil
	case announced > maxFile/frame:
		return 0, fmt.Errorf("%d samples of %d signals are more than a file may hold", announced, len(signals))
	case held < announced*frame || size > (announced*frame+inWord-1)/inWord*word:
		return 0, fmt.Errorf("%d bytes %w %d samples of %d signals in format %d", size, errLength, announced, len(signals), signals[0].Format)
	}
	return announced, nil
}

// unpacker takes the samples of one signal out of the frames of its file.
type unpacker struct {
	packing
	in           *bufio.Reader
	mine, others int // values in a frame
	taken        int // of mine, in this frame
	ahead        int // values of in before the next sample
}

// unpacker returns a reader of one signal in file.
func (r *Record) unpacker(signal int, file io.ReaderAt) *unpacker {
	s := r.Signals[signal]
	from, to := r.signalsInFile(signal)
	return &unpacker{
		packing: formats[s.Format],
		in:      bufio.NewReaderSize(io.NewSectionReader(file, s.Offset, maxFile), 1<<16),
		mine:    s.perFrame(),
		others:  samplesPerFrame(r.Signals[from:to]) - s.perFrame(),
		ahead:   samplesPerFrame(r.Signals[from:signal]),
	}
}

// next returns a sample as it is stored.
func (u *unpacker) next() (int32, error) {
	if _, err := u.in.Discard(u.ahead / u.samples * u.bytes); err != nil {
		return 0, err
	}
	b, err := u.in.Peek(u.bytes)
	if err != nil && (len(b) == 0 || !errors.Is(err, io.EOF)) { // the last word may be cut off
		return 0, err
	}
	var word [4]byte
	copy(word[:], b)
	place := u.ahead % u.samples
	u.ahead, u.taken = place+1, u.taken+1
	if u.taken == u.mine {
		u.ahead, u.taken = u.ahead+u.others, 0
	}
	return u.unpack(int32(binary.LittleEndian.Uint32(word[:])))[place], nil
}

// readFile delivers a signal from its file, and compares its checksum.
func (r *Record) readFile(signal int, to receiver) error {
	s := r.Signals[signal]
	samples := r.Samples * int64(s.perFrame())
	if s.Format == noFormat {
		return to.absent(samples)
	}
	path := filepath.Join(r.dir, s.File)
	f, err := r.files.Open(path)
	if err != nil {
		return fmt.Errorf("read signal: %w", err)
	}
	defer f.Close()
	u, sum := r.unpacker(signal, f.(io.ReaderAt)), int16(0)
	summed := r.announced * int64(s.perFrame()) // the checksum covers no more
	low := r.lowRuns(signal, to.sample)
	for i := range samples {
		v, err := u.next()
		if err != nil {
			return fmt.Errorf("read signal %s: %w", path, err)
		}
		if i < summed {
			sum += int16(v)
		}
		if err := low.put(v); err != nil {
			return err
		}
	}
	if err := low.end(); err != nil {
		return err
	}
	if warning := low.warning(signal); warning != "" {
		r.warn(warning)
	}
	if r.sums && samples >= summed && s.Checksum != 0 && sum != s.Checksum { // 0: never computed
		r.warn(checksumWarning(signal))
	}
	return nil
}

func checksumWarning(signal int) string {
	return fmt.Sprintf("the checksum of signal %d does not match the header; the file may be damaged", signal)
}

// withGaps puts the samples that were not recorded between those of a signal.
func (r *Record) withGaps(signal int, to receiver) receiver {
	if len(r.Gaps) == 0 {
		return to
	}
	gaps, n, perFrame := r.Gaps, int64(0), int64(r.Signals[signal].perFrame())
	return receiver{gap: to.gap, sample: func(c int32) error {
		if len(gaps) > 0 && n == gaps[0].Frame*perFrame {
			if err := to.absent(int64(math.Round(gaps[0].Seconds * float64(r.Rate(signal)) / 1000))); err != nil {
				return err
			}
			gaps = gaps[1:]
		}
		n++
		return to.sample(c)
	}}
}

func (r *Record) warn(text string) {
	if !slices.Contains(r.warnings, text) {
		r.warnings = append(r.warnings, text)
	}
}

// maxAbsent bounds the samples that were not recorded: a year at 2,048 Hz. A
// header can announce any number of them.
const maxAbsent = 1 << 36

// absent reports n samples that were not recorded.
func (to receiver) absent(n int64) error {
	if n > maxAbsent {
		return fmt.Errorf("%d samples in a row were not recorded, more than %d", n, int64(maxAbsent))
	}
	if n == 0 {
		return nil
	}
	return to.gap(n)
}
