package ble

import (
	"encoding/binary"
	"fmt"
	"unicode/utf8"
)

var le = binary.LittleEndian

// Append appends the length-prefixed frame to b. It returns [ErrFrame] for a
// frame that [ParseFrame] would reject, so that a device with an overlong name
// cannot make the parent kill the child.
func (f Frame) Append(b []byte) ([]byte, error) {
	start := len(b)
	b = append(b, 0, 0, 0, 0, byte(f.Kind))
	b = f.appendBody(b)
	rest := b[start+4:]
	if len(rest) > MaxRest {
		return b[:start], fmt.Errorf("encode %v frame of %d bytes: %w", f.Kind, len(rest), ErrFrame)
	}
	if _, err := ParseFrame(rest); err != nil {
		return b[:start], fmt.Errorf("encode frame: %w", err)
	}
	le.PutUint32(b[start:], uint32(len(rest)))
	return b, nil
}

func (f Frame) appendBody(b []byte) []byte {
	switch f.Kind {
	case KindHello:
		b = append(b, f.Version, f.Adapter)
		b = append(b, f.Address[:]...)
		return le.AppendUint16(b, f.Patches)
	case KindHeartbeat:
		b = le.AppendUint64(b, f.At.Boot)
		b = le.AppendUint32(b, f.Queued)
		return le.AppendUint64(b, f.Dropped)
	case KindData:
		b = le.AppendUint16(b, f.Patch)
		b = f.At.append(append(b, byte(f.Stream)))
		return append(b, f.Value...)
	case KindUp:
		b = f.At.append(le.AppendUint16(b, f.Patch))
		b = append(le.AppendUint16(b, f.MTU), f.Battery)
		return append(b, f.Text...)
	case KindDown:
		b = f.At.append(le.AppendUint16(b, f.Patch))
		return append(append(b, byte(f.Cause)), f.Text...)
	case KindOverflow:
		b = f.At.append(le.AppendUint16(b, f.Patch))
		return le.AppendUint32(b, f.Lost)
	case KindSeen:
		return f.seen(b)
	case KindExit:
		return append(append(b, byte(f.Cause)), f.Text...)
	}
	return b
}

func (f Frame) seen(b []byte) []byte {
	b = append(le.AppendUint64(b, f.At.Boot), f.Address[:]...)
	random := byte(0)
	if f.Random {
		random = 1
	}
	b = append(b, random, byte(f.RSSI), byte(min(len(f.Text), 255)))
	b = append(append(b, f.Text...), byte(min(len(f.Services), 255)))
	for _, u := range f.Services {
		b = append(b, u[:]...)
	}
	return b
}

func (s Stamp) append(b []byte) []byte {
	return le.AppendUint64(le.AppendUint64(b, s.Boot), uint64(s.Unix))
}

// ParseFrame parses a frame without its length prefix. The frame's Value
// aliases rest. It returns [ErrFrame] for an unknown kind, stream or cause, a
// field of the wrong length, trailing bytes or invalid UTF-8.
func ParseFrame(rest []byte) (Frame, error) {
	if len(rest) < MinRest || len(rest) > MaxRest {
		return Frame{}, fmt.Errorf("frame of %d bytes, want %d to %d: %w", len(rest), MinRest, MaxRest, ErrFrame)
	}
	c := cursor{b: rest[1:]}
	f := Frame{Kind: FrameKind(rest[0])}
	switch f.Kind {
	case KindHello:
		f.Version, f.Adapter, f.Address, f.Patches = c.u8(), c.u8(), c.address(), c.u16()
		c.fail(f.Version != Version)
	case KindHeartbeat:
		f.At.Boot, f.Queued, f.Dropped = c.u64(), c.u32(), c.u64()
	case KindData:
		f.Patch, f.Stream, f.At = c.u16(), Stream(c.u8()), c.stamp()
		f.Value = c.rest(MaxValue)
		c.fail(len(f.Value) == 0 || f.Stream > StreamBattery)
	case KindUp:
		f.Patch, f.At, f.MTU, f.Battery = c.u16(), c.stamp(), c.u16(), c.u8()
		f.Text = c.text(MaxText)
		c.fail(f.Battery > 100 && f.Battery != BatteryUnknown)
	case KindDown:
		f.Patch, f.At, f.Cause = c.u16(), c.stamp(), c.cause(false)
		f.Text = c.text(MaxText)
	case KindOverflow:
		f.Patch, f.At, f.Lost = c.u16(), c.stamp(), c.u32()
	case KindSeen:
		c.seen(&f)
	case KindExit:
		f.Cause, f.Text = c.cause(true), c.text(MaxText)
	default:
		c.bad = true
	}
	if c.bad || len(c.b) > 0 {
		return Frame{}, fmt.Errorf("%v frame of %d bytes: %w", f.Kind, len(rest), ErrFrame)
	}
	return f, nil
}

// cursor consumes fields from the front of b. After a missing or invalid field,
// bad stays set.
type cursor struct {
	b   []byte
	bad bool
}

// zeros stand in for a field that is missing; a name is the longest.
var zeros [MaxName]byte

func (c *cursor) take(n int) []byte {
	if len(c.b) < n {
		c.bad, c.b = true, nil
		return zeros[:n]
	}
	b := c.b[:n]
	c.b = c.b[n:]
	return b
}

func (c *cursor) fail(wrong bool) { c.bad = c.bad || wrong }
func (c *cursor) u8() byte        { return c.take(1)[0] }
func (c *cursor) u16() uint16     { return le.Uint16(c.take(2)) }
func (c *cursor) u32() uint32     { return le.Uint32(c.take(4)) }
func (c *cursor) u64() uint64     { return le.Uint64(c.take(8)) }
func (c *cursor) address() Address {
	return Address(c.take(6))
}

func (c *cursor) stamp() Stamp {
	s := Stamp{Boot: c.u64(), Unix: int64(c.u64())}
	c.fail(s.Boot >= 1<<62 || s.Unix < 0 || s.Unix >= 1<<62) // differences must not wrap
	return s
}

func (c *cursor) rest(most int) []byte {
	c.fail(len(c.b) > most)
	b := c.b
	c.b = nil
	return b
}

func (c *cursor) text(most int) string { return c.utf8(c.rest(most)) }

func (c *cursor) utf8(b []byte) string {
	c.fail(!utf8.Valid(b))
	return string(b)
}

func (c *cursor) cause(ends bool) Cause {
	cause := Cause(c.u8())
	_, known := causes[cause]
	c.fail(!known || cause.Ends() != ends)
	return cause
}

func (c *cursor) seen(f *Frame) {
	f.At.Boot, f.Address = c.u64(), c.address()
	random := c.u8()
	f.Random, f.RSSI = random == 1, int8(c.u8())
	name := int(c.u8())
	c.fail(random > 1 || name > MaxName || f.At.Boot >= 1<<62)
	if c.bad {
		return
	}
	f.Text = c.utf8(c.take(name))
	n := int(c.u8())
	if c.fail(n > MaxUUIDs || len(c.b) != 16*n); c.bad {
		return
	}
	for range n {
		f.Services = append(f.Services, UUID(c.take(16)))
	}
}
