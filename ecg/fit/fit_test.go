package fit

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"
)

// start is a timestamp in September 2021.
const start = 1_000_000_000

// message is one of a FIT file: its number, the sizes and types of its fields by
// number, and its data.
type message struct {
	number uint16
	fields [][3]byte
	data   []byte
	raw    []byte // instead of all that
}

// file writes messages as the protocol says, each with its definition.
func file(messages ...message) []byte {
	var b bytes.Buffer
	for _, m := range messages {
		if m.raw != nil {
			b.Write(m.raw)
			continue
		}
		b.Write([]byte{0x40, 0, 0, byte(m.number), byte(m.number >> 8), byte(len(m.fields))})
		for _, f := range m.fields {
			b.Write(f[:])
		}
		b.WriteByte(0)
		b.Write(m.data)
	}
	out := binary.LittleEndian.AppendUint32([]byte{14, 0x20, 0, 0}, uint32(b.Len()))
	out = append(append(out, ".FIT\x00\x00"...), b.Bytes()...)
	return binary.LittleEndian.AppendUint16(out, checksum(out))
}

func record(at uint32) message {
	return message{number: 20, fields: [][3]byte{{253, 4, 0x86}}, data: binary.LittleEndian.AppendUint32(nil, at)}
}

func hrv(rr ...uint16) message {
	var data []byte
	for _, v := range rr {
		data = binary.LittleEndian.AppendUint16(data, v)
	}
	return message{number: 78, fields: [][3]byte{{0, byte(len(data)), 0x84}}, data: data}
}

func TestList(t *testing.T) {
	id := message{fields: [][3]byte{{0, 1, 0}}, data: []byte{4}}
	const head = "time_ms,rr_ms\n"
	for name, tt := range map[string]struct {
		file []byte
		want string
	}{
		"an activity": {file(id, record(start), hrv(812, 830, noInterval), record(start+2), hrv(841)), head + "1631065600812,812\n1631065601642,830\n1631065602483,841\n"},
		"another byte order, a developer's field, compressed times": {file(record(start+30), message{raw: []byte{0x61, 0, 1, 0, 78, 1, 0, 4, 0x84, 1, 0, 1, 0, 0x01, 3, 44, 3, 62, 9}},
			message{raw: []byte{0x42, 0, 0, 20, 0, 1, 3, 1, 2, 0x80 | 2<<5 | 7, 70}}, hrv(841)), head + "1631065630812,812\n1631065631642,830\n1631065639841,841\n"},
		"all behind the records": {file(record(start), record(start+2), hrv(812, 830)), head + "1631065600812,812\n1631065601642,830\n"},
		"a clock without a date": {file(record(5), hrv(812), record(6), hrv(0, 830)), head + "812,812\n# gap\n1642,830\n"},
		"without records":        {file(id, hrv(812, 830)), "rr_ms\n812\n830\n"},
		"two in one file":        {append(file(id, hrv(812)), file(id, hrv(830))...), "rr_ms\n812\n830\n"},
	} {
		if got, warning, err := List(bytes.NewReader(tt.file)); err != nil || string(got) != tt.want || warning != "" || !Is(tt.file) {
			t.Errorf("%s: %q, %q, %v, want %q", name, got, warning, err, tt.want)
		}
	}
	// The example of the protocol's description of its checksum.
	if got := checksum([]byte{14, 32, 84, 8, 214, 204, 9, 0, '.', 'F', 'I', 'T'}); got != 12856 {
		t.Errorf("checksum = %d, want 12856", got)
	}
	whole := file(id, hrv(812, 830))
	flipped := bytes.Clone(whole)
	flipped[len(flipped)-5] ^= 1
	for name, b := range map[string][]byte{"no RR intervals": file(id, record(5)), "cut off": whole[:len(whole)-4], "checksum": flipped} {
		if _, _, err := List(bytes.NewReader(b)); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%v, want %q", err, name)
		}
	}
}

func FuzzList(f *testing.F) {
	f.Add(file(record(start), hrv(812, 830)))
	f.Fuzz(func(_ *testing.T, b []byte) { _, _, _ = List(bytes.NewReader(b)) })
}
