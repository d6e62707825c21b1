package store

import (
	"encoding/binary"
	"hash/crc32"
	"slices"

	"statnet/ecg"
)

// Old beats are packed into one row per hour, which takes 4 bytes a beat instead of 38. Every
// packed hour precedes every beat that still has its own row.

const hourUs = 3600 * second

// eachBeat calls f for the beats in [from, to), Unix microseconds, in order.
func (p patient) eachBeat(from, to int64, f func(ecg.Beat) error) error {
	err := p.table(kindHours).each(timeKey(from/hourUs*hourUs), timeKey(to), func(key, body []byte) error {
		beats, err := p.decodeHour(key, body)
		for _, b := range beats {
			if err == nil && from <= b.At && b.At < to {
				err = f(b)
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	return p.table(kindBeats).each(timeKey(from), timeKey(to), func(key, body []byte) error { return f(decodeBeat(key, body)) })
}

// lastBeat returns the newest beat before the given time. ok is false if there is none. If the
// beat's row is damaged, b still carries its time.
func (p patient) lastBeat(before int64) (b ecg.Beat, ok bool, err error) {
	if key, body, err := p.table(kindBeats).last(before); err != nil {
		return ecg.Beat{At: keyTime(key)}, false, err
	} else if key != nil {
		return decodeBeat(key, body), true, nil
	}
	for hour := before; ; {
		key, body, err := p.table(kindHours).last(hour)
		if body == nil {
			return b, false, err
		}
		beats, err := p.decodeHour(key, body)
		if err != nil {
			return b, false, err
		}
		for _, b := range slices.Backward(beats) {
			if b.At < before {
				return b, true, nil
			}
		}
		hour = keyTime(key)
	}
}

func encodeBeat(b ecg.Beat) []byte {
	row := binary.BigEndian.AppendUint32(make([]byte, 0, kindBeats.size+crc32.Size), uint32(b.RR))
	return binary.BigEndian.AppendUint16(row, uint16(b.Flags))
}

func decodeBeat(key, body []byte) ecg.Beat {
	return ecg.Beat{At: keyTime(key), RR: int32(binary.BigEndian.Uint32(body)), Flags: ecg.Flags(binary.BigEndian.Uint16(body[4:]))}
}

// packHour encodes the time of the first beat, followed by these deltas for each beat:
//
//	2·(interval − the one before) + 1 if the flags changed   signed
//	the flags, if they changed
//	µs from where the interval ends by itself                signed; not of the first
func packHour(beats []ecg.Beat) []byte {
	out := binary.BigEndian.AppendUint64(nil, uint64(beats[0].At))
	var before ecg.Beat
	for i, b := range beats {
		change := 2 * int64(b.RR-before.RR)
		if b.Flags != before.Flags {
			out = binary.AppendUvarint(binary.AppendVarint(out, change+1), uint64(b.Flags))
		} else {
			out = binary.AppendVarint(out, change)
		}
		if i > 0 {
			out = binary.AppendVarint(out, b.At-before.At-int64(b.RR)*1000)
		}
		before = b
	}
	return out
}

// decodeHour decodes a row of the hours bucket.
func (p patient) decodeHour(key, body []byte) ([]ecg.Beat, error) {
	beats, ok := unpackHour(body)
	if !ok {
		return nil, p.table(kindHours).damaged(key, " cannot be unpacked")
	}
	return beats, nil
}

func unpackHour(row []byte) (beats []ecg.Beat, ok bool) {
	if len(row) < 8 {
		return nil, false
	}
	b := ecg.Beat{At: int64(binary.BigEndian.Uint64(row))}
	row, ok = row[8:], true
	signed := func() int64 {
		v, n := binary.Varint(row)
		ok = ok && n > 0
		row = row[max(n, 0):]
		return v
	}
	for ok && len(row) > 0 {
		change := signed()
		b.RR += int32(change >> 1)
		if change&1 != 0 {
			v, n := binary.Uvarint(row)
			ok = ok && n > 0
			row, b.Flags = row[max(n, 0):], ecg.Flags(v)
		}
		if len(beats) > 0 {
			b.At += signed() + int64(b.RR)*1000
		}
		beats = append(beats, b)
	}
	return beats, ok
}
