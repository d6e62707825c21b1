package ble

import (
	"cmp"
	"slices"
	"strings"
)

// Kinds of profiles.
const (
	Samples   = "samples"
	HeartRate = "heart-rate"
)

// Profile describes one kind of patch as data, so that a new patch needs no
// release: how it is started, and where in a notification its samples lie.
// Zero values of optional fields mean their defaults; see WithDefaults.
type Profile struct {
	ID      string  `yaml:"id" required:"true" example:"polar-pmd" doc:"name that patches refer to"`
	Kind    string  `yaml:"kind" enum:"samples|heart-rate" example:"samples" doc:"samples: an ECG; heart-rate: RR intervals of the standard characteristic. Default: samples"`
	Match   Match   `yaml:"match" example:"{name_prefix: \"Polar H10\"}" doc:"how patch scan recognises the device"`
	MTU     int     `yaml:"mtu" example:"232" doc:"least effective MTU, 23 to 515. Default: 23"`
	Control Control `yaml:"control" example:"{char: \"fb005c81-02e7-f387-1cad-8acd2d8df0c8\", reply: indicate}" doc:"where start and stop are written"`
	Start   []Step  `yaml:"start" example:"[{write: \"01\"}]" doc:"writes that start the stream"`
	Stop    []Step  `yaml:"stop" example:"[{write: \"00\"}]" doc:"writes that stop it"`
	Data    Data    `yaml:"data" required:"true" example:"{char: \"2a37\"}" doc:"characteristic whose notifications carry the signal"`
	Frame   Layout  `yaml:"frame" example:"{samples: {type: i16le, nv: 1000}}" doc:"samples: what lies where in a notification"`
	RateHz  int     `yaml:"rate_hz" example:"130" doc:"samples: nominal samples a second, 100 to 1000"`
	Gap     Seconds `yaml:"gap_s" example:"0.5" doc:"silence that is a gap of a device that sends neither seq nor time, 0.2 to 10. Default: 0.5"`
	Resend  Seconds `yaml:"resend_s" example:"0" doc:"how far back the device sends again after a reconnect, 0 to 600. Default: 0"`
	RRPerS  int     `yaml:"rr_per_s" example:"1024" doc:"heart-rate: units of an RR interval in a second, 100 to 100000. Default: 1024"`

	Sleep    Seconds  `yaml:"sleep_s" example:"120" doc:"samples: how long the device is left disconnected after an hour without heartbeats, so that it can fall asleep, 0 to 600. Default: 0, it stays connected"`
	Settle   Seconds  `yaml:"settle_s" example:"3" doc:"samples: how much of the signal is discarded after each connection, while the device's filters settle, 0 to 10. Default: 0"`
	Fallback Fallback `yaml:"fallback" example:"{rate_hz: 125, frame: {samples: {type: i16le, nv: 1000}}}" doc:"samples: the format of other firmware, whose frames do not have frame.len"`
}

// Fallback is a second format of the same device. See [Profile.ForFrame].
type Fallback struct {
	RateHz int    `yaml:"rate_hz" required:"true" example:"125" doc:"nominal samples a second, 100 to 1000"`
	Frame  Layout `yaml:"frame" required:"true" example:"{samples: {type: i16le, nv: 1000}}" doc:"what lies where in a notification"`
}

// Match recognises a device while scanning. An empty Match matches nothing.
type Match struct {
	NamePrefix string `yaml:"name_prefix" example:"Polar H10" doc:"how the advertised name begins"`
	Services   []UUID `yaml:"services" quoted:"true" example:"[\"180d\"]" doc:"services that must all be advertised"`

	// bluetoothd replaces the advertised name of a device that it has connected to by its GAP name, which may differ.
	OrService   UUID   `yaml:"or_service" quoted:"true" example:"\"fb005c80-02e7-f387-1cad-8acd2d8df0c8\"" doc:"a service, found after connecting, that identifies the device under another name"`
	OtherModels string `yaml:"other_models" example:"Polar" doc:"how the names of other devices with or_service begin"`
}

// Control is the characteristic that takes the start and stop writes.
type Control struct {
	Char  UUID   `yaml:"char" required:"true" quoted:"true" example:"\"2bf1\"" doc:"UUID of the characteristic"`
	Reply string `yaml:"reply" required:"true" enum:"indicate|notify|none" example:"indicate" doc:"how it answers"`
}

// Step is one write of a sequence.
type Step struct {
	Write  Spaced `yaml:"write" required:"true" quoted:"true" example:"\"0200\"" doc:"bytes to write"`
	Expect Spaced `yaml:"expect" quoted:"true" example:"\"f0 02\"" doc:"how the reply must begin. Default: none is awaited"`
}

// Data names the characteristic of the signal.
type Data struct {
	Char UUID `yaml:"char" required:"true" quoted:"true" example:"\"2a37\"" doc:"UUID of the characteristic"`
}

// Layout gives the positions of the fields in a notification.
type Layout struct {
	Len     int         `yaml:"len" example:"18" doc:"bytes of a frame; others are skipped. Default: any"`
	Match   []ByteMatch `yaml:"match" example:"[{at: 0, mask: 0x3f, eq: 0}]" doc:"bytes that mark a frame of samples; others are skipped"`
	Seq     Place       `yaml:"seq" example:"{at: 0, type: u16le}" doc:"a counter of frames"`
	Time    TimePlace   `yaml:"time" example:"{at: 1, type: u64le, unit_ns: 1, of: last}" doc:"the device's clock"`
	Samples SamplePlace `yaml:"samples" example:"{at: 10, type: i24le, nv: 1000}" doc:"the samples, to the end of the frame"`
}

// ByteMatch is a condition on one byte: byte & Mask == Eq.
type ByteMatch struct {
	At   int   `yaml:"at" example:"0" doc:"position in the frame"`
	Mask Octet `yaml:"mask" required:"true" example:"0x3f" doc:"bits that count"`
	Eq   Octet `yaml:"eq" example:"0" doc:"what they must be"`
}

// Place is a number in the frame's header.
type Place struct {
	At   int    `yaml:"at" example:"0" doc:"position in the frame"`
	Type Number `yaml:"type" required:"true" example:"u16le" doc:"i or u, bits, byte order"`
}

// TimePlace is the device's clock in the frame's header.
type TimePlace struct {
	At     int    `yaml:"at" example:"2" doc:"position in the frame"`
	Type   Number `yaml:"type" required:"true" example:"u32le" doc:"i or u, bits, byte order"`
	UnitNS int64  `yaml:"unit_ns" required:"true" example:"1000000" doc:"nanoseconds of one unit, 1 to 1000000000"`
	Of     string `yaml:"of" required:"true" enum:"first|last" example:"last" doc:"the sample of the frame whose time it is"`
}

// SamplePlace is the array of samples that fills the rest of a frame.
type SamplePlace struct {
	At      int    `yaml:"at" example:"10" doc:"position of the first. Default: 0"`
	Type    Number `yaml:"type" required:"true" example:"i24le" doc:"i or u, bits (at most 32), byte order"`
	NV      int64  `yaml:"nv" required:"true" example:"1000" doc:"nanovolts of one count, 1 to 10000000"`
	Offset  int64  `yaml:"offset" example:"0" doc:"added to each raw value. Default: 0"`
	Invalid Whole  `yaml:"invalid" example:"-32768" doc:"raw value that stands for no sample: a gap. Default: none"`
}

// DefaultGap is the silence that is a gap if the device sends neither counter nor
// clock.
const DefaultGap = Seconds(500e6)

// MaxSleep bounds [Profile.Sleep].
const MaxSleep = Seconds(600e9)

// WithDefaults fills absent fields.
func (p Profile) WithDefaults() Profile {
	p.Kind = cmp.Or(p.Kind, Samples)
	p.MTU = cmp.Or(p.MTU, 23)
	p.Gap = cmp.Or(p.Gap, DefaultGap)
	p.RRPerS = cmp.Or(p.RRPerS, 1024)
	return p
}

// ForFrame returns the profile that reads a device whose first notification is
// value: p itself, or p with the rate and layout of its fallback.
func (p Profile) ForFrame(value []byte) (chosen Profile, fallback bool) {
	if !p.hasFallback() || len(value) == p.Frame.Len {
		return p, false
	}
	p.RateHz, p.Frame, p.Fallback = p.Fallback.RateHz, p.Fallback.Frame, Fallback{}
	return p, true
}

func (p Profile) hasFallback() bool {
	return p.Fallback.RateHz != 0 || p.Fallback.Frame.Samples.Type.Bytes != 0
}

// Recognises reports whether a scanned device is of this profile: the name
// begins as it must and every service is advertised, or it has Match.OrService.
func (p Profile) Recognises(name string, services []UUID) bool {
	otherModel := p.Match.OtherModels != "" && strings.HasPrefix(name, p.Match.OtherModels)
	if p.Match.OrService != (UUID{}) && slices.Contains(services, p.Match.OrService) && !otherModel {
		return true
	}
	if p.Match.NamePrefix == "" && len(p.Match.Services) == 0 {
		return false
	}
	lacks := func(u UUID) bool { return !slices.Contains(services, u) }
	return strings.HasPrefix(name, p.Match.NamePrefix) && !slices.ContainsFunc(p.Match.Services, lacks)
}

// framesPerMin is the nominal rate of notifications: how many samples a frame
// holds follows from its length or the effective MTU.
func (p Profile) framesPerMin() int {
	if p.Kind == HeartRate {
		return 120 // one a second; some send one a beat
	}
	size := max(p.MTU, 23) - 3
	if p.Frame.Len > 0 {
		size = p.Frame.Len
	}
	n := max((size-p.Frame.Samples.At)/max(p.Frame.Samples.Type.Bytes, 1), 1)
	return min((p.RateHz*60+n-1)/n, 60_000)
}

// Order returns the child's configuration for a patch with this profile.
func (p Profile) Order(index uint16, a Address, random bool) OrderPatch {
	o := OrderPatch{Index: index, Address: a, Random: random, MTU: p.MTU, StallMS: int(MaxSilence.Milliseconds()),
		SleepMS: int(p.Sleep / 1e6), FramesPerMin: p.framesPerMin()}
	if other, ok := p.ForFrame(nil); ok {
		o.FramesPerMin = max(o.FramesPerMin, other.framesPerMin())
	}
	o.Subscriptions = []Subscription{{Char: p.Data.Char, Stream: StreamECG}}
	if p.Kind == HeartRate {
		o.Subscriptions[0].Stream = StreamHeartRate
	}
	if p.Kind == Samples && p.Data.Char != HeartRateMeasurement {
		o.Subscriptions = append(o.Subscriptions, Subscription{Char: HeartRateMeasurement, Stream: StreamHeartRate, Optional: true})
	}
	o.Subscriptions = append(o.Subscriptions, Subscription{Char: BatteryLevel, Stream: StreamBattery, Optional: true})
	if p.Control.Char != (UUID{}) {
		o.Control, o.Reply = &p.Control.Char, p.Control.Reply
	}
	o.Start, o.Stop = writes(p.Start), writes(p.Stop)
	return o
}

func writes(steps []Step) (out []Write) {
	for _, s := range steps {
		out = append(out, Write{Value: Bytes(s.Write), Expect: Bytes(s.Expect)})
	}
	return out
}
