// Package fit extracts RR intervals from the FIT files of Garmin and other
// sports watches. A file contains them only if HRV logging was enabled and a
// chest strap was worn.
//
// The package reads only three message types: records and events, for their timestamps, and
// HRV. The library that reads all of them does not build on 32-bit platforms.
package fit

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"statnet/ecg/table"
)

// Numbers of messages and of their fields.
const (
	messageRecord, fieldTimestamp = 20, 253
	messageEvent                  = 21 // such as the start and the stop of the timer
	messageHRV, fieldTime         = 78, 0
)

const (
	noInterval = 1<<16 - 1 // fills the places of a message that has fewer
	noTime     = 1<<32 - 1
	maxFile    = 1 << 28 // bytes
)

// Is reports whether a file begins as FIT does.
func Is(head []byte) bool { return len(head) >= 12 && string(head[8:12]) == ".FIT" }

// CheckOptions rejects options that contradict the format. It returns the
// options with which to read the output of [List].
func CheckOptions(o table.Options) (table.Options, error) {
	const holds = "a FIT file holds one series, RR intervals in milliseconds"
	switch {
	case o.Content != "" && o.Content != table.RR:
		return o, fmt.Errorf("content %s does not apply: %s", o.Content, holds)
	case o.Unit != "" && o.Unit != "ms":
		return o, fmt.Errorf("unit %s does not apply: %s", o.Unit, holds)
	case o.RateHz != 0:
		return o, fmt.Errorf("a sampling rate of %g Hz does not apply: %s", o.RateHz, holds)
	case !slices.Contains([]string{"", "1", "rr"}, strings.ToLower(o.Column)):
		return o, fmt.Errorf("column %q does not apply: %s", o.Column, holds)
	}
	o.Column = ""
	return o, nil
}

// List returns a file's RR intervals as CSV for package table, with the times of their heartbeats if
// the file has any times. The warning is "" unless the intervals contradict them.
func List(r io.Reader) (csv []byte, warning string, err error) {
	b, err := io.ReadAll(io.LimitReader(r, maxFile+1))
	if err != nil {
		return nil, "", err
	}
	if len(b) > maxFile {
		return nil, "", fmt.Errorf("larger than %d MB", maxFile>>20)
	}
	var l list
	for len(b) > 0 { // files may follow each other
		if b, err = l.parseFile(b); err != nil {
			return nil, "", err
		}
	}
	if len(l.intervals) == 0 {
		return nil, "", errors.New("no RR intervals in it: watches store them only if told to, and with a chest strap")
	}
	csv, warning = l.format()
	return csv, warning, nil
}

// list collects intervals and times in the order of the file.
type list struct {
	timeline
	at uint32 // the last timestamp, which a compressed one continues

	data  []byte          // of the messages that follow
	cut   bool            // they ended within one, or it had no definition
	kinds [16]*definition // of these messages
}

// definition says how messages of a kind are laid out.
type definition struct {
	number             uint16
	order              binary.ByteOrder
	fields, developers []byte // three bytes for each: number, size, type
}

var errCut = errors.New("it is damaged, or was cut off")

// parseFile parses the first FIT file in b and returns the bytes after it.
func (l *list) parseFile(b []byte) (rest []byte, err error) {
	if !Is(b) || b[0] < 12 {
		return nil, errCut
	}
	end := int64(b[0]) + int64(binary.LittleEndian.Uint32(b[4:]))
	if end+2 > int64(len(b)) {
		return nil, errCut
	}
	if sum := binary.LittleEndian.Uint16(b[end:]); sum != 0 && sum != checksum(b[:end]) {
		return nil, errors.New("it is damaged: its checksum is another")
	}
	l.data, l.kinds = b[b[0]:end], [16]*definition{}
	for len(l.data) > 0 && !l.cut {
		l.parseMessage()
	}
	if l.cut {
		return nil, errCut
	}
	return b[end+2:], nil
}

// take returns the next n bytes. If fewer remain, it sets cut and returns
// zeros.
func (l *list) take(n int) (b []byte) {
	if n > len(l.data) {
		l.cut = true
		return make([]byte, n)
	}
	b, l.data = l.data[:n], l.data[n:]
	return b
}

// parseMessage parses the next definition or data message.
func (l *list) parseMessage() {
	head := l.take(1)[0]
	d := l.kinds[head&15]
	switch {
	case head&0x80 != 0: // data with the last five bits of its time
		d = l.kinds[head>>5&3]
		if l.at += (uint32(head) - l.at) & 31; d != nil && d.isTimed() {
			l.addTime(l.at)
		}
	case head&0x40 != 0:
		l.kinds[head&15] = l.parseDefinition(head&0x20 != 0)
		return
	}
	if d == nil {
		l.cut = true
		return
	}
	for f := range slices.Chunk(d.fields, 3) {
		l.parseField(d, f[0], l.take(int(f[1])))
	}
	for f := range slices.Chunk(d.developers, 3) {
		l.take(int(f[1]))
	}
}

func (l *list) parseDefinition(developers bool) *definition {
	head := l.take(5) // reserved, byte order, number of the message, how many fields
	d := &definition{order: binary.LittleEndian, fields: l.take(3 * int(head[4]))}
	if head[1] != 0 {
		d.order = binary.BigEndian
	}
	d.number = d.order.Uint16(head[2:])
	if developers {
		d.developers = l.take(3 * int(l.take(1)[0]))
	}
	return d
}

func (l *list) parseField(d *definition, number byte, data []byte) {
	switch {
	case d.isTimed() && number == fieldTimestamp && len(data) == 4:
		if at := d.order.Uint32(data); at != noTime {
			l.at = at
			l.addTime(at)
		}
	case d.number == messageHRV && number == fieldTime:
		for ; len(data) > 1; data = data[2:] {
			if rr := d.order.Uint16(data); rr != noInterval {
				l.addInterval(rr)
			}
		}
	}
}

// isTimed reports whether a message is written at the time that it states. A summary need not be.
func (d *definition) isTimed() bool { return d.number == messageRecord || d.number == messageEvent }

// checksum is FIT's CRC-16, with the polynomial 0xa001.
func checksum(b []byte) (crc uint16) {
	for _, c := range b {
		crc ^= uint16(c)
		for range 8 {
			crc = crc>>1 ^ crc&1*0xa001
		}
	}
	return crc
}
