package wfdb

import (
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
	missing        int32 // stands for an absent sample
}

// formats are those of signal(5) in the WFDB Applications Guide. [unpack] reads them.
var formats = map[int]packing{
	16: {2, 1, -1 << 15}, 24: {3, 1, -1 << 23}, 32: {4, 1, -1 << 31}, 61: {2, 1, -1 << 15}, 80: {1, 1, -1 << 7},
	160: {2, 1, -1 << 15}, 212: {3, 2, -1 << 11}, 310: {4, 3, -1 << 9}, 311: {4, 3, -1 << 9},
}

// unpack fills out with every step-th sample of the words in b, from sample i on.
func unpack(out []int32, format int, b []byte, i, step int) {
	each := func(sample func() int32) { // inlined, so that each format has its own loop
		for k := range out {
			out[k] = sample()
			i += step
		}
	}
	switch format {
	case 16:
		each(func() int32 { return signed(word(b, 2*i), 16) })
	case 24:
		each(func() int32 { return signed(word(b, 3*i), 24) })
	case 32:
		each(func() int32 { return word(b, 4*i) })
	case 61:
		each(func() int32 { return int32(int16(binary.BigEndian.Uint16(b[2*i:]))) })
	case 80:
		each(func() int32 { return int32(b[i]) - 1<<7 })
	case 160:
		each(func() int32 { return word(b, 2*i)&0xffff - 1<<15 })
	case 212: // two of 12 bits: the byte in the middle has the high four of both
		each(func() int32 {
			w := word(b, i>>1*3)
			if i&1 == 0 {
				return signed(w, 12)
			}
			return signed(w>>16&0xff|w>>4&0xf00, 12)
		})
	case 310: // three of 10 bits: ten above the lowest bit of each half, and the five highest of both
		each(func() int32 {
			w := word(b, i/3*4)
			return [3]int32{signed(w>>1, 10), signed(w>>17, 10), w>>27<<5 | w>>11&31}[i%3]
		})
	case 311: // three of 10 bits, one above the other
		each(func() int32 { return signed(word(b, i/3*4)>>(i%3*10), 10) })
	}
}

// word returns the four bytes from b[at] on, the first as the lowest.
func word(b []byte, at int) int32 { return int32(binary.LittleEndian.Uint32(b[at : at+4 : at+4])) }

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

// wordsPerRead is the number of words that are read from a file at once.
const wordsPerRead = 1 << 14

// unpacker takes the samples of one signal out of the frames of its file.
type unpacker struct {
	packing
	format       int
	in           io.ReaderAt
	mine, others int // values in a frame
	taken        int // of mine, in this frame

	buffer     []byte // wordsPerRead words, and room for [word] to read beyond the last
	first      int64  // the value of the file with which it begins
	next, held int    // the value that is the next sample, counted from there; the values in it
	err        error  // that ended the last read
}

// unpacker returns a reader of one signal in file.
func (r *Record) unpacker(signal int, file io.ReaderAt) *unpacker {
	s := r.Signals[signal]
	from, to := r.signalsInFile(signal)
	return &unpacker{
		packing: formats[s.Format],
		format:  s.Format,
		in:      io.NewSectionReader(file, s.Offset, maxFile),
		mine:    s.perFrame(),
		others:  samplesPerFrame(r.Signals[from:to]) - s.perFrame(),
		buffer:  make([]byte, wordsPerRead*formats[s.Format].bytes+3),
		next:    samplesPerFrame(r.Signals[from:signal]),
	}
}

// fill reads the file from the word with the next sample on.
func (u *unpacker) fill() error {
	if u.err != nil {
		return u.err
	}
	u.first, u.next = u.first+int64(u.next-u.next%u.samples), u.next%u.samples
	n, err := u.in.ReadAt(u.buffer[:wordsPerRead*u.bytes], u.first/int64(u.samples)*int64(u.bytes))
	if errors.Is(err, io.EOF) { // the last word may be cut off
		clear(u.buffer[n:])
		n += u.bytes - 1
	}
	u.held, u.err = n/u.bytes*u.samples, err
	if u.held == 0 {
		return err
	}
	return nil
}

// read stores one or more samples in out, as the file has them, and returns that part of out.
func (u *unpacker) read(out []int32) ([]int32, error) {
	if u.next >= u.held {
		if err := u.fill(); err != nil {
			return nil, err
		}
	}
	n := 0
	for n < len(out) && u.next < u.held {
		step, left := 1, u.mine-u.taken // the rest of the frame
		if u.mine == 1 {
			step, left = 1+u.others, len(out) // or one sample of many frames
		}
		part := out[n:][:min(len(out)-n, left, (u.held-u.next-1)/step+1)]
		unpack(part, u.format, u.buffer, u.next, step)
		n, u.next, u.taken = n+len(part), u.next+len(part)*step, (u.taken+len(part))%u.mine
		if u.mine > 1 && u.taken == 0 {
			u.next += u.others
		}
	}
	return out[:n], nil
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
	low, buffer := r.lowRuns(signal, to.samples), make([]int32, blockSamples)
	for done := int64(0); done < samples; {
		block, err := u.read(buffer[:min(samples-done, blockSamples)])
		if err != nil {
			return fmt.Errorf("read signal %s: %w", path, err)
		}
		sum += checksum(block[:min(max(summed-done, 0), int64(len(block)))])
		done += int64(len(block))
		if err := low.put(block); err != nil {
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

func checksum(counts []int32) (sum int16) {
	for _, v := range counts {
		sum += int16(v)
	}
	return sum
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
	return receiver{gap: to.gap, samples: func(counts []int32) error {
		for len(counts) > 0 {
			if len(gaps) > 0 && n == gaps[0].Frame*perFrame {
				if err := to.absent(int64(math.Round(gaps[0].Seconds * float64(r.Rate(signal)) / 1000))); err != nil {
					return err
				}
				gaps = gaps[1:]
			}
			unbroken := int64(len(counts))
			if len(gaps) > 0 && n < gaps[0].Frame*perFrame {
				unbroken = min(unbroken, gaps[0].Frame*perFrame-n)
			}
			if err := to.samples(counts[:unbroken]); err != nil {
				return err
			}
			n, counts = n+unbroken, counts[unbroken:]
		}
		return nil
	}}
}

func (r *Record) warn(text string) {
	if !slices.Contains(r.warnings, text) {
		r.warnings = append(r.warnings, text)
	}
}
