package ble

import (
	"fmt"
	"regexp"
)

// Fault is one error in a profile: its YAML key relative to the profile, a
// message and a valid example.
type Fault struct{ Key, Message, Example string }

var profileID = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,62}[a-z0-9])?$`)

// Faults returns all errors in the values of a profile whose defaults are
// applied. The YAML decoder checks what the tags express: enumerations and
// required keys.
func (p Profile) Faults() []Fault {
	c := &checker{}
	c.when(!profileID.MatchString(p.ID), "id", "id: my-patch", "%q is not lower-case letters, digits and dashes, at most 64", p.ID)
	c.when(p.MTU < 23 || p.MTU > 515, "mtu", "mtu: 232", "%d is not between 23 and 515", p.MTU)
	c.when(p.Gap < 200e6 || p.Gap > 10e9, "gap_s", "gap_s: 0.5", "%g is not between 0.2 and 10", float64(p.Gap)/1e9)
	c.when(p.Resend < 0 || p.Resend > 600e9, "resend_s", "resend_s: 10", "%g is not between 0 and 600", float64(p.Resend)/1e9)
	c.when(p.RRPerS < 100 || p.RRPerS > 100_000, "rr_per_s", "rr_per_s: 1024", "%d is not between 100 and 100000", p.RRPerS)
	c.when(p.Data.Char == UUID{}, "data.char", `char: "2a37"`, "required, but missing")
	control := p.Control.Char != UUID{}
	c.when(!control && len(p.Start) > 0, "start", "", "there is no control to write to")
	c.when(!control && len(p.Stop) > 0, "stop", "", "there is no control to write to")
	c.steps("start", p.Start, p.Control.Reply)
	c.steps("stop", p.Stop, p.Control.Reply)
	if p.Kind == HeartRate {
		c.heartRate(p)
		return c.faults
	}
	c.when(p.Sleep < 0 || p.Sleep > MaxSleep, "sleep_s", "sleep_s: 120", "%g is not between 0 and 600", float64(p.Sleep)/1e9)
	c.when(p.Settle < 0 || p.Settle > 10e9, "settle_s", "settle_s: 3", "%g is not between 0 and 10", float64(p.Settle)/1e9)
	c.format(p.RateHz, p.Frame, p.MTU)
	if p.hasFallback() {
		c.fallback(p)
	}
	return c.faults
}

func (c *checker) format(rateHz int, f Layout, mtu int) {
	c.when(rateHz < 100 || rateHz > 1000, "rate_hz", "rate_hz: 130", "%d is not between 100 and 1000", rateHz)
	c.layout(f, mtu)
}

func (c *checker) fallback(p Profile) {
	c.when(p.Frame.Len == 0, "frame.len", "len: 40", "required with a fallback, which reads the frames of other lengths")
	var own checker
	own.format(p.Fallback.RateHz, p.Fallback.Frame, p.MTU)
	for _, f := range own.faults {
		if f.Key != "mtu" {
			f.Key = "fallback." + f.Key
		}
		c.faults = append(c.faults, f)
	}
}

type checker struct{ faults []Fault }

func (c *checker) when(wrong bool, key, example, format string, args ...any) {
	if wrong {
		c.faults = append(c.faults, Fault{key, fmt.Sprintf(format, args...), example})
	}
}

func (c *checker) steps(key string, steps []Step, reply string) {
	c.when(len(steps) > MaxSteps, key, "", "%d writes, at most %d", len(steps), MaxSteps)
	for i, s := range steps {
		at := fmt.Sprintf("%s[%d]", key, i)
		c.when(len(s.Write) == 0 || len(s.Write) > MaxValue, at+".write", `write: "01"`, "%d bytes, want 1 to %d", len(s.Write), MaxValue)
		c.when(len(s.Expect) > MaxValue, at+".expect", "", "%d bytes, at most %d", len(s.Expect), MaxValue)
		c.when(len(s.Expect) > 0 && reply == "none", at+".expect", "", "control does not reply: reply is none")
	}
}

func (c *checker) heartRate(p Profile) {
	c.when(p.RateHz != 0, "rate_hz", "", "has no meaning for kind heart-rate")
	c.when(p.Sleep != 0, "sleep_s", "", "has no meaning for kind heart-rate")
	c.when(p.Settle != 0, "settle_s", "", "has no meaning for kind heart-rate")
	c.when(p.hasFallback(), "fallback", "", "has no meaning for kind heart-rate")
	f := p.Frame
	used := f.Len != 0 || len(f.Match) > 0 || f.Seq.Type.Bytes != 0 || f.Time.Type.Bytes != 0 || f.Samples.Type.Bytes != 0
	c.when(used, "frame", "", "has no meaning for kind heart-rate")
}

// span is a header field or condition, [from, to) in bytes.
type span struct {
	key      string
	from, to int
}

func (c *checker) layout(f Layout, mtu int) {
	s := f.Samples
	if s.Type.Bytes == 0 {
		c.when(true, "frame.samples", "samples: {type: i16le, nv: 1000}", "required for kind samples")
		return
	}
	c.when(s.Type.Bytes > 4, "frame.samples.type", "type: i32le", "samples have at most 32 bits")
	c.when(s.NV < 1 || s.NV > 10_000_000, "frame.samples.nv", "nv: 1000", "%d is not between 1 and 10000000", s.NV)
	c.when(s.Offset < -1<<31 || s.Offset > 1<<31, "frame.samples.offset", "offset: -8388608", "%d is not between -2^31 and 2^31", s.Offset)
	c.when(s.At < 0 || s.At > MaxValue-s.Type.Bytes, "frame.samples.at", "at: 10", "%d is not between 0 and %d", s.At, MaxValue-s.Type.Bytes)
	c.when(f.Len < 0 || f.Len > MaxValue, "frame.len", "len: 18", "%d is not between 1 and %d", f.Len, MaxValue)
	least := s.At + s.Type.Bytes
	c.when(f.Len > 0 && (f.Len < least || (f.Len-s.At)%s.Type.Bytes != 0), "frame.len", "", "%d bytes do not hold a whole number of samples from byte %d on", f.Len, s.At)
	c.when(max(f.Len, least) > mtu-3, "mtu", "", "%d carries %d bytes, the frame needs %d", mtu, mtu-3, max(f.Len, least))
	c.time(f.Time)
	for _, h := range c.spans(f) {
		c.when(h.from < 0 || h.to > MaxValue, h.key, "at: 0", "byte %d is not between 0 and %d", h.from, MaxValue-1)
		c.when(h.to > s.At, h.key, "", "samples overlap it: they begin at byte %d", s.At)
		c.when(f.Len > 0 && h.to > f.Len, h.key, "", "lies beyond len %d", f.Len)
	}
}

func (c *checker) time(t TimePlace) {
	if t.Type.Bytes == 0 {
		return
	}
	c.when(t.UnitNS < 1 || t.UnitNS > 1e9, "frame.time.unit_ns", "unit_ns: 1000000", "%d is not between 1 and 1000000000", t.UnitNS)
	c.when(t.Type.Bytes < 2, "frame.time.type", "type: u32le", "a clock of 8 bits is too short")
}

// spans lists the header fields, and checks the conditions on the way.
func (c *checker) spans(f Layout) (out []span) {
	for i, m := range f.Match {
		key := fmt.Sprintf("frame.match[%d]", i)
		c.when(m.Eq&^m.Mask != 0, key+".eq", "", "0x%02x has bits outside mask 0x%02x: no byte fits", m.Eq, m.Mask)
		c.when(m.Mask == 0, key+".mask", "mask: 0xff", "0 lets every byte pass")
		out = append(out, span{key + ".at", m.At, m.At + 1})
	}
	if n := f.Seq.Type.Bytes; n > 0 {
		out = append(out, span{"frame.seq.at", f.Seq.At, f.Seq.At + n})
	}
	if n := f.Time.Type.Bytes; n > 0 {
		out = append(out, span{"frame.time.at", f.Time.At, f.Time.At + n})
	}
	return out
}
