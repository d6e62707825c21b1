package ble

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"statnet/config"
	"statnet/test/must"
)

// load decodes and checks profiles as a gateway does.
func load(text string) ([]Profile, error) {
	var all []Profile
	err := config.DecodeList("patches.yaml", []byte(text), &all, func(report func(key, message, example string)) {
		for i, p := range all {
			all[i] = p.WithDefaults()
			for _, f := range all[i].Faults() {
				report(fmt.Sprintf("[%d].%s", i, f.Key), f.Message, f.Example)
			}
		}
	})
	return all, err
}

func TestBuiltinProfilesAreValid(t *testing.T) {
	var ids []string
	for i, p := range builtins(t) {
		ids = append(ids, p.ID)
		o := Order{Version: Version, Mode: ModeStream, Patches: []OrderPatch{p.Order(uint16(i), Address{0xc0}, true)}}
		if err := o.Validate(); err != nil {
			t.Errorf("%s: %v", p.ID, err)
		}
	}
	if got, want := strings.Join(ids, " "), "heart-rate-service heartypatch polar-pmd movesense-gsp movesense-ble-ecg healthypi-v4 statnet-patch"; got != want {
		t.Errorf("built-in profiles are %s, want %s", got, want)
	}
	h10 := builtin(t, "polar-pmd").Order(0, Address{0xc0}, true)
	if h10.MTU != 232 || h10.SleepMS != 120_000 || h10.FramesPerMin != 107 || h10.Reply != "indicate" || len(h10.Subscriptions) != 3 ||
		fmt.Sprintf("%x", []byte(h10.Start[0].Value)) != "02000001820001010e00" || fmt.Sprintf("%x", []byte(h10.Start[0].Expect)) != "f0020000" {
		t.Errorf("order for an H10 = %+v", h10)
	}
}

// olderMovesense is the profile of firmware before 0.9.0.
func olderMovesense(t testing.TB) Profile {
	p, _ := builtin(t, "movesense-ble-ecg").ForFrame(make([]byte, 36))
	return p
}

const good = `- {id: x, mtu: 41, rate_hz: 250, data: {char: "2a37"}, frame: {samples: {at: 6, type: i16le, nv: 1000}}}`

func TestProfilesAreRefused(t *testing.T) {
	_, err := load(good)
	must.OK(t, err)
	for name, tt := range map[string]struct{ old, new, want string }{
		"unknown key":              {"mtu: 41", "mtu: 41, mut: 3", "patches.yaml:1:20: [0].mut: unknown key"},
		"fallback without len":     {"mtu: 41", "mtu: 41, fallback: {rate_hz: 125, frame: {samples: {type: i16le, nv: 1}}}", "[0].frame.len: required with a fallback"},
		"fallback too slow":        {"mtu: 41", "mtu: 41, fallback: {rate_hz: 99, frame: {samples: {type: i16le, nv: 1}}}", "[0].fallback.rate_hz: 99 is not between"},
		"fallback without samples": {"mtu: 41", "mtu: 41, fallback: {rate_hz: 125, frame: {len: 4}}", "[0].fallback.frame.samples: required"},
		"sleep too long":           {"mtu: 41", "mtu: 41, sleep_s: 601", "[0].sleep_s: 601 is not between"},
		"duplicate key":            {"mtu: 41", "mtu: 41, mtu: 42", "[0].mtu: duplicate key"},
		"unquoted UUID":            {`"2a37"`, "2a37", "[0].data.char: not in quotes"},
		"UUID read as a number":    {`"2a37"`, "2010", "[0].data.char: not in quotes"},
		"bad UUID":                 {`"2a37"`, `"2a3"`, "[0].data.char: UUID"},
		"UUID in capitals":         {`"2a37"`, `"2A37"`, "[0].data.char: UUID"},
		"long form of a short one": {`"2a37"`, `"00002a37-0000-1000-8000-00805f9b34fb"`, "is written 2a37"},
		"unquoted bytes":           {"mtu: 41", `mtu: 41, control: {char: "2bf1", reply: none}, start: [{write: 0200}]`, "[0].start[0].write: not in quotes"},
		"bad bytes":                {"mtu: 41", `mtu: 41, control: {char: "2bf1", reply: none}, start: [{write: "020"}]`, "[0].start[0].write"},
		"bytes with a split pair":  {"mtu: 41", `mtu: 41, control: {char: "2bf1", reply: none}, start: [{write: "0 2"}]`, "[0].start[0].write"},
		"bad type":                 {"i16le", "i16", "[0].frame.samples.type: type"},
		"samples of 64 bits":       {"i16le", "i64le", "at most 32 bits"},
		"samples overlap seq":      {"samples: {", "seq: {at: 5, type: u16le}, samples: {", "[0].frame.seq.at: samples overlap it"},
		"samples overlap time":     {"samples: {", "time: {at: 0, type: u64le, unit_ns: 1, of: last}, samples: {", "[0].frame.time.at: samples overlap it"},
		"samples overlap match":    {"samples: {", "match: [{at: 6, mask: 1, eq: 1}], samples: {", "[0].frame.match[0].at: samples overlap it"},
		"header beyond len":        {"samples: {at: 6", "len: 4, seq: {at: 4, type: u16le}, samples: {at: 6", "lies beyond len"},
		"len of half a sample":     {"samples: {", "len: 9, samples: {", "[0].frame.len"},
		"eq outside mask":          {"samples: {", "match: [{at: 0, mask: 0x0f, eq: 0x10}], samples: {", "outside mask"},
		"mask 0":                   {"samples: {", "match: [{at: 0, mask: 0, eq: 0}], samples: {", "lets every byte pass"},
		"mtu 22":                   {"mtu: 41", "mtu: 22", "[0].mtu: 22 is not between 23 and 515"},
		"mtu 516":                  {"mtu: 41", "mtu: 516", "[0].mtu: 516"},
		"rate 99":                  {"rate_hz: 250", "rate_hz: 99", "[0].rate_hz: 99 is not between 100 and 1000"},
		"rate 1001":                {"rate_hz: 250", "rate_hz: 1001", "[0].rate_hz: 1001"},
		"gap too short":            {"mtu: 41", "mtu: 41, gap_s: 0.199", "[0].gap_s: 0.199"},
		"gap too long":             {"mtu: 41", "mtu: 41, gap_s: 10.001", "[0].gap_s: 10.001"},
		"start without control":    {"mtu: 41", `mtu: 41, start: [{write: "01"}]`, "[0].start: there is no control"},
		"unknown kind":             {"mtu: 41", "mtu: 41, kind: ecg", "[0].kind"},
		"no id":                    {"id: x, ", "", "[0].id: required, but missing"},
		"bad id":                   {"id: x", "id: X y", "[0].id"},
		"no data":                  {`, data: {char: "2a37"}`, "", "[0].data: required"},
		"no samples":               {"frame: {samples: {at: 6, type: i16le, nv: 1000}}", "frame: {}", "[0].frame.samples: required"},
		"zero gain":                {"nv: 1000", "nv: 0", "[0].frame.samples.nv"},
		"frame larger than mtu":    {"samples: {at: 6", "len: 40, samples: {at: 6", "[0].mtu"},
	} {
		text := strings.Replace(good, tt.old, tt.new, 1)
		if text == good {
			t.Errorf("%s: %q is not in the profile", name, tt.old)
		}
		if _, err := load(text); err == nil || !strings.Contains(err.Error(), tt.want) || !strings.HasPrefix(err.Error(), "patches.yaml:1:") {
			t.Errorf("%s: error = %v, want %q", name, err, tt.want)
		}
	}
}

// TestProfileEdges: the value next to each refused one is taken.
func TestProfileEdges(t *testing.T) {
	for _, tt := range []struct{ old, new string }{
		{"mtu: 41", "mtu: 515"}, {"rate_hz: 250", "rate_hz: 100"}, {"rate_hz: 250", "rate_hz: 1000"},
		{"mtu: 41", "mtu: 41, gap_s: 0.2"}, {"mtu: 41", "mtu: 41, gap_s: 10"},
		{"samples: {", "seq: {at: 4, type: u16le}, samples: {"}, {"samples: {", "match: [{at: 5, mask: 0x0f, eq: 0x0f}], samples: {"},
		{"samples: {", "len: 38, samples: {"},
	} {
		if _, err := load(strings.Replace(good, tt.old, tt.new, 1)); err != nil {
			t.Errorf("%s: %v", tt.new, err)
		}
	}
}

// TestLimitsOfProfiles: the last value that is taken has no fault, the next one has
// the one under its key.
func TestLimitsOfProfiles(t *testing.T) {
	control := Control{Char: Short(0x2bf1), Reply: "notify"}
	i16 := Number{Bytes: 2, Signed: true}
	start := func(steps ...Step) func(*Profile) {
		return func(p *Profile) { p.Control, p.Start = control, steps }
	}
	one := Step{Write: Spaced{1}}
	pulse := func(change func(*Profile)) func(*Profile) {
		return func(p *Profile) { *p = Profile{ID: "x", Kind: HeartRate, Data: p.Data}.WithDefaults(); change(p) }
	}
	for _, tt := range []struct {
		key       string
		good, bad func(*Profile)
	}{
		{"id", func(p *Profile) { p.ID = strings.Repeat("x", 64) }, func(p *Profile) { p.ID = strings.Repeat("x", 65) }},
		{"resend_s", func(p *Profile) { p.Resend = 600e9 }, func(p *Profile) { p.Resend = 600e9 + 1 }},
		{"resend_s", func(p *Profile) { p.Resend = 0 }, func(p *Profile) { p.Resend = -1 }},
		{"rr_per_s", func(p *Profile) { p.RRPerS = 100 }, func(p *Profile) { p.RRPerS = 99 }},
		{"rr_per_s", func(p *Profile) { p.RRPerS = 100_000 }, func(p *Profile) { p.RRPerS = 100_001 }},
		{"data.char", func(*Profile) {}, func(p *Profile) { p.Data.Char = UUID{} }},
		{"stop", func(p *Profile) { p.Control, p.Stop = control, []Step{one} }, func(p *Profile) { p.Stop = []Step{one} }},
		{"start", start(slices.Repeat([]Step{one}, MaxSteps)...), start(slices.Repeat([]Step{one}, MaxSteps+1)...)},
		{"start[1].write", start(one, Step{Write: make(Spaced, MaxValue)}), start(one, Step{Write: make(Spaced, MaxValue+1)})},
		{"start[0].write", start(one), start(Step{})},
		{"start[0].expect", start(Step{Write: Spaced{1}, Expect: make(Spaced, MaxValue)}), start(Step{Write: Spaced{1}, Expect: make(Spaced, MaxValue+1)})},
		{"start[0].expect", start(Step{Write: Spaced{1}, Expect: Spaced{1}}), func(p *Profile) { start(Step{Write: Spaced{1}, Expect: Spaced{1}})(p); p.Control.Reply = "none" }},
		{"frame.samples.nv", func(p *Profile) { p.Frame.Samples.NV = 10_000_000 }, func(p *Profile) { p.Frame.Samples.NV = 10_000_001 }},
		{"frame.samples.offset", func(p *Profile) { p.Frame.Samples.Offset = 1 << 31 }, func(p *Profile) { p.Frame.Samples.Offset = 1<<31 + 1 }},
		{"frame.samples.offset", func(p *Profile) { p.Frame.Samples.Offset = -1 << 31 }, func(p *Profile) { p.Frame.Samples.Offset = -1<<31 - 1 }},
		{"frame.samples.at", func(p *Profile) { p.MTU, p.Frame.Samples.At = 515, 510 }, func(p *Profile) { p.Frame.Samples.At = -1 }},
		{"frame.len", func(p *Profile) { p.MTU, p.Frame.Len = 515, 512 }, func(p *Profile) { p.Frame.Len = 5 }},
		{"frame.time.unit_ns", clockOf(4, 1), clockOf(4, 0)},
		{"frame.time.unit_ns", clockOf(4, 1e9), clockOf(4, 1e9+1)},
		{"frame.time.type", clockOf(2, 1), clockOf(1, 1)},
		{"frame.match[0].at", func(p *Profile) { p.Frame.Match = []ByteMatch{{At: 0, Mask: 1}} }, func(p *Profile) { p.Frame.Match = []ByteMatch{{At: -1, Mask: 1}} }},
		{"rate_hz", pulse(func(*Profile) {}), pulse(func(p *Profile) { p.RateHz = 130 })},
		{"frame", pulse(func(*Profile) {}), pulse(func(p *Profile) { p.Frame.Len = 1 })},
		{"frame", pulse(func(*Profile) {}), pulse(func(p *Profile) { p.Frame.Samples.Type = i16 })},
	} {
		faults := func(change func(*Profile)) (keys []string) {
			p := Profile{ID: "x", MTU: 41, RateHz: 250, Data: Data{Char: Short(0x2a37)}, Frame: Layout{Samples: SamplePlace{At: 6, Type: i16, NV: 1000}}}.WithDefaults()
			change(&p)
			for _, f := range p.Faults() {
				keys = append(keys, f.Key)
			}
			return keys
		}
		if got := faults(tt.good); len(got) != 0 {
			t.Errorf("%s: faults %q, want none", tt.key, got)
		}
		if got := faults(tt.bad); !slices.Equal(got, []string{tt.key}) {
			t.Errorf("%s: faults %q, want that one", tt.key, got)
		}
	}
}

func clockOf(bytes int, unit int64) func(*Profile) {
	return func(p *Profile) { p.Frame.Time = TimePlace{Type: Number{Bytes: bytes}, UnitNS: unit, Of: "last"} }
}

func TestRecognises(t *testing.T) {
	h10 := builtin(t, "polar-pmd")
	pmd := []UUID{Short(0x180d), h10.Match.OrService}
	for _, tt := range []struct {
		p        Profile
		name     string
		services []UUID
		want     bool
	}{
		{h10, "Polar H10 1234", nil, true},
		{h10, "Polar H9", nil, false},
		{h10, "", []UUID{Short(0x180d)}, false},
		{h10, "", pmd, true},
		{h10, "BlueZ 5.82", pmd, true},
		{h10, "Polar H10 1234", pmd, true},
		{h10, "Polar Sense 1234", pmd, false},
		{builtin(t, "heart-rate-service"), "", []UUID{Short(0x180a), Short(0x180d)}, true},
		{builtin(t, "heart-rate-service"), "", []UUID{Short(0x180a)}, false},
		{Profile{}, "anything", nil, false},
	} {
		if got := tt.p.Recognises(tt.name, tt.services); got != tt.want {
			t.Errorf("%s recognises %q: %t, want %t", tt.p.ID, tt.name, got, tt.want)
		}
	}
}

func TestAddresses(t *testing.T) {
	for s, random := range map[string]bool{"c0:11:22:33:44:55": true, "ff:ff:ff:ff:ff:ff": true, "bf:11:22:33:44:55": false, "00:00:00:00:00:00": false} {
		a, err := ParseAddress(s)
		if err != nil || a.String() != s || (a.CheckRandom() == nil) != random {
			t.Errorf("%s: %s, %v, static random %t", s, a, err, a.CheckRandom() == nil)
		}
	}
	if a, err := ParseAddress("C0-11-22-33-44-5F"); err != nil || a.String() != "c0:11:22:33:44:5f" {
		t.Errorf("capitals and hyphens: %s, %v", a, err)
	}
	for _, bad := range []string{"", "c0:11:22:33:44", "C0.11.22.33.44.55", "c0:11:22:33:44:55 ", "c0:11:22:33:44:5g", "c0:11:22:33:44:55:66"} {
		if _, err := ParseAddress(bad); err == nil {
			t.Errorf("ParseAddress(%q) = nil error", bad)
		}
	}
}

// FuzzProfile checks that no text makes loading panic, and that an accepted profile decodes any
// notification and yields an order that the child accepts.
func FuzzProfile(f *testing.F) {
	f.Add(string(Builtin))
	f.Add(good)
	notification := make([]byte, 229)
	f.Fuzz(func(t *testing.T, text string) {
		all, err := load(text)
		if err != nil {
			return
		}
		for _, p := range all {
			o := Order{Version: Version, Mode: ModeStream, Patches: []OrderPatch{p.Order(0, Address{0xc0}, true)}}
			if err := o.Validate(); err != nil {
				t.Errorf("%s: %v", p.ID, err)
			}
			var d Decoded
			if p.Kind == Samples {
				for n := range notification {
					_ = p.Decode(notification[:n], &d)
				}
			}
		}
	})
}
