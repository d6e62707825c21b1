package course

import "statnet/chain/record"

// Size is [Format.Size] under protocol version 7.
func Size(epochs int, ecg bool) int { return NotesV3.Size(epochs, ecg) }

// SealedSize is [Format.SealedSize] under protocol version 7.
func SealedSize(q *record.Query) int { return NotesV3.SealedSize(q) }

// Encode is [Format.Encode] under protocol version 7.
func (c Course) Encode(epochs int, ecg bool) ([]byte, error) { return NotesV3.Encode(c, epochs, ecg) }

// Decode is [Format.Decode] under protocol version 7.
func Decode(b []byte) (Course, error) { return NotesV3.Decode(b) }
