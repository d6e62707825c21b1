package patch

import (
	"encoding/binary"
	"maps"
	"slices"
	"strings"

	goble "github.com/go-ble/ble"

	"statnet/ecg/synth"
)

// Kind names a device after the profile that reads it.
type Kind string

// The kinds.
const (
	PolarPMD  Kind = "polar-pmd"
	HeartRate Kind = "heart-rate-service"
	Statnet   Kind = "statnet-patch"
	HealthyPi Kind = "healthypi-v4"
)

// kind holds the properties of a device model.
type kind struct {
	name, service string
	control, data string // characteristics; no control if empty
	start, stop   []byte // commands; streaming from the subscription on if start is nil
	mtu           int
	rateMilliHz   int64
	samples       int
	heartRate     bool // has 2A37 beside the data
	frame         func(k int64, rateMilliHz int64, s Signal) []byte
}

const (
	maxMTU   = 247
	pmdMTU   = 232
	pmdTail  = "-02e7-f387-1cad-8acd2d8df0c8"
	pmdStart = "\x02\x00\x00\x01\x82\x00\x01\x01\x0e\x00"

	// pmdUnsettled is the number of a stream's first frames that a gateway discards. They count as not sent.
	pmdUnsettled = 4
)

var kinds = map[Kind]kind{
	PolarPMD: {name: "Polar H10 51A70001", service: "fb005c80" + pmdTail, control: "fb005c81" + pmdTail, data: "fb005c82" + pmdTail,
		start: []byte(pmdStart), stop: []byte{3, 0}, mtu: pmdMTU, rateMilliHz: 130_170, samples: 73, heartRate: true, frame: pmdFrame},
	HeartRate: {name: "Strap 1", service: "180d", data: "2a37", mtu: maxMTU, rateMilliHz: 130_000, samples: 130, frame: rrFrame},
	Statnet: {name: "statnet patch", service: "5ba10001-7c11-4cb1-9c2e-2a2ec9a30000", control: "5ba10002-7c11-4cb1-9c2e-2a2ec9a30000",
		data: "5ba10003-7c11-4cb1-9c2e-2a2ec9a30000", start: []byte{1}, stop: []byte{0}, mtu: maxMTU, rateMilliHz: 250_000, samples: 16, frame: statnetFrame},
	HealthyPi: {name: "healthypi", service: "1122", data: "1424", mtu: maxMTU, rateMilliHz: 125_000, samples: 9, frame: healthyFrame},
}

// Kinds returns all kinds, sorted.
func Kinds() []Kind { return slices.Sorted(maps.Keys(kinds)) }

// uuid is for the constants above, which are well formed. go-ble keeps UUIDs
// least significant byte first.
func uuid(s string) goble.UUID { return goble.MustParse(strings.ReplaceAll(s, "-", "")) }

// pmdFrame is Polar's: type 0, time of the last sample, frame type 0, int24 uV.
func pmdFrame(k, rateMilliHz int64, s Signal) []byte {
	const n = 73
	const since2000 = 599_616_000_000_000_000 // the H10's clock starts in 2019 if nobody sets it
	b := binary.LittleEndian.AppendUint64([]byte{0}, uint64(since2000+sampleNs(k*n+n-1, rateMilliHz)))
	b = append(b, 0)
	for range n {
		v := s.Next()
		b = append(b, byte(v), byte(v>>8), byte(v>>16))
	}
	return b
}

// withSettling returns a copy of a frame of [pmdFrame] as an H10 sends it when it is the k-th after the start command.
func withSettling(frame []byte, k int64) []byte {
	const header, size = 10, 3
	b := slices.Clone(frame[:header])
	sample := k * int64((len(frame)-header)/size)
	for s := range slices.Chunk(frame[header:], size) {
		v := (int32(s[0]) | int32(s[1])<<8 | int32(s[2])<<16) + synth.H10Settling(sample)
		b = append(b, byte(v), byte(v>>8), byte(v>>16))
		sample++
	}
	return b
}

// statnetFrame is ours: sequence, milliseconds of the first sample, int16 uV.
func statnetFrame(k, rateMilliHz int64, s Signal) []byte {
	const n = 16
	b := binary.LittleEndian.AppendUint16(nil, uint16(k))
	b = binary.LittleEndian.AppendUint32(b, uint32(sampleNs(k*n, rateMilliHz)/1_000_000))
	for range n {
		b = binary.LittleEndian.AppendUint16(b, uint16(clip(s.Next())))
	}
	return b
}

// healthyFrame has samples only, 6.15 uV a count.
func healthyFrame(_, _ int64, s Signal) (b []byte) {
	for range 9 {
		b = binary.LittleEndian.AppendUint16(b, uint16(clip(int32(int64(s.Next())*1000/6150))))
	}
	return b
}

// rrFrame returns a Heart Rate Measurement with the RR intervals of the next
// second, in 1/1024 s.
func rrFrame(_, _ int64, s Signal) []byte {
	for range 130 {
		s.Next()
	}
	rr := s.Intervals()
	if len(rr) == 0 {
		return []byte{0x00, 0}
	}
	var sum int64
	for _, i := range rr {
		sum += i.RR
	}
	b := []byte{0x10, byte(min(60_000_000_000*int64(len(rr))/max(sum, 1), 255))}
	for _, i := range rr {
		b = binary.LittleEndian.AppendUint16(b, uint16(min((i.RR*1024+500_000_000)/1_000_000_000, 65535)))
	}
	return b
}

// sampleNs is when sample i was taken, nanoseconds after sample 0.
func sampleNs(i, rateMilliHz int64) int64 {
	const second = 1_000_000_000_000 // ns times 1000
	return i/rateMilliHz*second + i%rateMilliHz*second/rateMilliHz
}

func clip(v int32) int16 { return int16(min(max(v, -32768), 32767)) }
