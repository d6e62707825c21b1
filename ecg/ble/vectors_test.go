package ble

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"statnet/ecg"
	"statnet/test/must"
	"statnet/test/testkit"
)

func unhex(t testing.TB, s string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.Join(strings.Fields(s), ""))
	must.OK(t, err)
	return b
}

// builtins are the built-in profiles, with their defaults.
func builtins(t testing.TB) []Profile {
	t.Helper()
	all, err := load(string(Builtin))
	must.OK(t, err)
	return all
}

func builtin(t testing.TB, id string) Profile {
	t.Helper()
	all := builtins(t)
	return all[slices.IndexFunc(all, func(p Profile) bool { return p.ID == id })]
}

// TestHeartRateVectors: those of the Polar SDK's BleHrClientTest, and the last
// two accepted ones from real devices (H10, H7).
func TestHeartRateVectors(t *testing.T) {
	for _, tt := range []struct {
		hex    string
		rate   uint16
		energy int // -1: none
		rr     []uint16
	}{
		{"00 FF", 255, -1, nil},
		{"01 80 80", 32896, -1, nil},
		{"09 00 00 FF FF", 0, 65535, nil},
		{"08 00 7F 80", 0, 32895, nil},
		{"11 00 00 FF FF 7F 80", 0, -1, []uint16{65535, 32895}},
		{"10 3B 53 04", 59, -1, []uint16{1107}},
		{"16 4D 16 03", 77, -1, []uint16{790}},
	} {
		var m Measurement
		if err := DecodeHeartRate(unhex(t, tt.hex), &m); err != nil {
			t.Errorf("%s: %v", tt.hex, err)
			continue
		}
		energy := -1
		if m.HasEnergy {
			energy = int(m.Energy)
		}
		if m.Rate != tt.rate || energy != tt.energy || !slices.Equal(m.RR, tt.rr) || m.NotWorn {
			t.Errorf("%s = rate %d, energy %d, RR %v, not worn %t", tt.hex, m.Rate, energy, m.RR, m.NotWorn)
		}
	}
	for _, bad := range []string{"", "10", "10 3B 53", "01 50", "00 50 00", "08 50 01", "0104"} {
		if err := DecodeHeartRate(unhex(t, bad), new(Measurement)); err != ErrMalformed {
			t.Errorf("%q: %v, want ErrMalformed", bad, err)
		}
	}
	var m Measurement
	if err := DecodeHeartRate(unhex(t, "04 50"), &m); err != nil || !m.NotWorn {
		t.Errorf("contact supported and absent: %v, not worn %t", err, m.NotWorn)
	}
	if err := DecodeHeartRate(unhex(t, "02 50"), &m); err != nil || m.NotWorn {
		t.Errorf("contact not supported: %v, not worn %t", err, m.NotWorn)
	}
}

// TestPolarVector is EcgDataTest of the Polar SDK.
func TestPolarVector(t *testing.T) {
	p := builtin(t, "polar-pmd")
	var d Decoded
	must.OK(t, p.Decode(unhex(t, "00 0094357700000000 00 0280FF 028000"), &d))
	if d.Time != 2_000_000_000 || !slices.Equal(d.Counts, []int32{-32766, 32770}) {
		t.Errorf("time %d, samples %v", d.Time, d.Counts)
	}
	for bad, want := range map[string]error{
		"02 0094357700000000 00 0280FF":    ErrSkip, // acceleration
		"00 0094357700000000 80 0280FF":    ErrSkip, // compressed
		"00 0094357700000000 00 0280FF 02": ErrMalformed,
		"00 0094357700000000 00":           ErrMalformed,
		"00 00943577":                      ErrMalformed,
	} {
		if err := p.Decode(unhex(t, bad), &d); err != want {
			t.Errorf("%s: %v, want %v", bad, err, want)
		}
	}
}

// h10 reads four consecutive notifications of a real Polar H10, published as
// github.com/phdiethelm/h10_ecg, exploration/gatttool.md (commit 88d1b0c6).
func h10(t testing.TB) [][]byte {
	t.Helper()
	text := testkit.Read(t, "testdata/h10.hex")
	all := unhex(t, string(text))
	if got := fmt.Sprintf("%x", sha256.Sum256(all)); got != "3188717353f4c2d672fdd15ce536ccc72300f698150e9faedeca82b1525f6e43" || len(all) != 916 {
		t.Fatalf("h10.hex has %d bytes with SHA-256 %s", len(all), got)
	}
	return slices.Collect(slices.Chunk(all, 229))
}

func TestRealH10Frames(t *testing.T) {
	p := builtin(t, "polar-pmd")
	for i, want := range []struct {
		ts          uint64
		first, last int32
		sum         int
		maxima      map[int]int32
	}{
		{599622173760485265, 122, -20, 6115, map[int]int32{17: 2233}},
		{599622174321294204, -18, -198, 4309, map[int]int32{67: 1856}},
		{599622174882092973, -218, 36, -2379, map[int]int32{70: 89}},
		{599622175442912084, 36, -55, 5040, map[int]int32{45: 2052}},
	} {
		var d Decoded
		must.OK(t, p.Decode(h10(t)[i], &d))
		sum := 0
		for _, c := range d.Counts {
			sum += int(c)
		}
		if d.Time != want.ts || d.Counts[0] != want.first || d.Counts[72] != want.last || sum != want.sum || len(d.Counts) != 73 {
			t.Errorf("frame %d: time %d, first %d, last %d, sum %d, %d samples", i, d.Time, d.Counts[0], d.Counts[72], sum, len(d.Counts))
		}
		for at, v := range want.maxima {
			if got := slices.Max(d.Counts); got != v || d.Counts[at] != v {
				t.Errorf("frame %d: maximum %d, at %d %d, want %d", i, got, at, d.Counts[at], v)
			}
		}
	}
}

// TestRealH10Peaks sends the frames through timeline and detector.
func TestRealH10Peaks(t *testing.T) {
	p := builtin(t, "polar-pmd")
	det, err := ecg.New(ecg.Config{RateMilliHz: 130_000, NanovoltPerCount: p.Frame.Samples.NV, Tuning: ecg.DefaultTuning()})
	must.OK(t, err)
	var peaks []ecg.Peak
	var at []int64 // whole samples, as the frames have them
	var line *Timeline
	note := func() {
		for _, pk := range peaks[len(at):] {
			at = append(at, line.TimeOf(pk.Index))
		}
	}
	line = NewTimeline(&p, Resume{}, Out{
		Samples: func(counts []int32) {
			for _, c := range counts {
				peaks = det.Put(c, peaks)
				note()
			}
		},
		End: func() { peaks = det.End(peaks); note() },
		Gap: func(from, to int64, cause string) { t.Errorf("gap %d-%d: %s", from, to, cause) },
	})
	for i, frame := range h10(t) {
		var d Decoded
		must.OK(t, p.Decode(frame, &d))
		line.Frame(&d, Stamp{Boot: 1e9 + uint64(i)*561_000_000, Unix: int64(1.79e18) + int64(i)*561_000_000})
	}
	line.Break("end")
	var places []int64
	for _, pk := range peaks {
		places = append(places, pk.Index)
	}
	if want := []int64{17, 73 + 67, 3*73 + 45}; !slices.Equal(places, want) {
		t.Fatalf("R peaks at samples %v, want %v", places, want)
	}
	for i, want := range []float64{944.925, 952.603} {
		if got := float64(at[i+1]-at[i]) / 1e6; math.Abs(got-want) > 0.0006 {
			t.Errorf("RR %d = %.4f ms, want %.3f", i, got, want)
		}
	}
}

func TestDecodersDoNotAllocate(t *testing.T) {
	p, frame, hr := builtin(t, "polar-pmd"), h10(t)[0], unhex(t, "10 3B 53 04")
	g, own := builtin(t, "statnet-patch"), append([]byte{1, 0, 2, 0, 0, 0}, make([]byte, 32)...)
	var d Decoded
	var m Measurement
	if n := testing.AllocsPerRun(100, func() {
		_ = p.Decode(frame, &d)
		_ = g.Decode(own, &d)
		_ = DecodeHeartRate(hr, &m)
	}); n != 0 {
		t.Errorf("%v allocations, want 0", n)
	}
}

// BenchmarkDecodeH10 measures the decoding of one ECG frame of a Polar H10.
func BenchmarkDecodeH10(b *testing.B) {
	p, frame := builtin(b, "polar-pmd"), h10(b)[0]
	var d Decoded
	b.ReportAllocs()
	for b.Loop() {
		_ = p.Decode(frame, &d)
	}
}

func BenchmarkDecodeHeartRate(b *testing.B) {
	frame := unhex(b, "10 3B 53 04")
	var m Measurement
	b.ReportAllocs()
	for b.Loop() {
		_ = DecodeHeartRate(frame, &m)
	}
}

func FuzzHeartRate(f *testing.F) {
	f.Add([]byte{0x10, 0x3b, 0x53, 4})
	f.Fuzz(func(t *testing.T, b []byte) {
		var m Measurement
		if DecodeHeartRate(b, &m) == nil && (len(b) < 2 || 2*len(m.RR) > len(b)-2) {
			t.Errorf("%x gives %d intervals", b, len(m.RR))
		}
	})
}

// FuzzDecode sends arbitrary notifications to every built-in profile.
func FuzzDecode(f *testing.F) {
	all := builtins(f)
	for _, frame := range h10(f) {
		f.Add(frame)
	}
	f.Add(bytes.Repeat([]byte{0}, 38))
	var d Decoded
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, p := range all {
			if p.Kind == HeartRate {
				continue
			}
			if err := p.Decode(b, &d); err != nil {
				continue
			}
			if n := p.Frame.Samples.At + len(d.Counts)*p.Frame.Samples.Type.Bytes; n != len(b) || len(d.Counts) == 0 {
				t.Errorf("%s: %d samples of %d bytes", p.ID, len(d.Counts), len(b))
			}
		}
	})
}
