// Package raftstore stores Raft's log and votes in one bbolt file.
//
//	raft.Log ──encode──▶ crc ‖ index ‖ term ‖ type ‖ time ‖ extensions ‖ data   (bucket log)
//	term, vote ────────▶ crc ‖ value                                            (bucket stable)
//
// Every entry has a CRC32C, which is checked on every read and for all entries
// when the file is opened. The checksum detects corruption, not tampering. A
// Byzantine leader can replace uncommitted entries and, in violation of Raft,
// committed ones, but none that [Store.Applied] has been told about.
package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/hashicorp/raft"
)

// MaxEntry bounds the data and extensions of an entry in bytes. Commands are at
// most 64 KiB; configuration entries are smaller.
const MaxEntry = 1 << 20

// entryHead is crc(4) || index(8) || term(8) || type(1) || time(8) || len(4).
const entryHead = 33

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

var errCRC = errors.New("checksum mismatch")

// encodeEntry returns be32 crc32c(rest) || be64 index || be64 term || u8 type
// || be64 AppendedAt ns || be32 len || extensions || data. The zero time is
// encoded as 0.
func encodeEntry(l *raft.Log) ([]byte, error) {
	if len(l.Data)+len(l.Extensions) > MaxEntry {
		return nil, fmt.Errorf("encode raft entry %d: %d bytes, at most %d", l.Index, len(l.Data)+len(l.Extensions), MaxEntry)
	}
	var ns int64
	if !l.AppendedAt.IsZero() {
		ns = l.AppendedAt.UnixNano()
	}
	b := make([]byte, 4, entryHead+len(l.Extensions)+len(l.Data))
	b = binary.BigEndian.AppendUint64(b, l.Index)
	b = binary.BigEndian.AppendUint64(b, l.Term)
	b = append(b, byte(l.Type))
	b = binary.BigEndian.AppendUint64(b, uint64(ns))
	b = binary.BigEndian.AppendUint32(b, uint32(len(l.Extensions)))
	b = append(b, l.Extensions...)
	b = append(b, l.Data...)
	binary.BigEndian.PutUint32(b, crc32.Checksum(b[4:], castagnoli))
	return b, nil
}

// decodeEntry decodes b into l and checks that it has the given index. l does
// not alias b.
func decodeEntry(index uint64, b []byte, l *raft.Log) error {
	if len(b) < entryHead || len(b) > entryHead+MaxEntry {
		return fmt.Errorf("got %d bytes, want %d to %d", len(b), entryHead, entryHead+MaxEntry)
	}
	if binary.BigEndian.Uint32(b) != crc32.Checksum(b[4:], castagnoli) {
		return errCRC
	}
	if got := binary.BigEndian.Uint64(b[4:]); got != index {
		return fmt.Errorf("has index %d, want %d", got, index)
	}
	ext := binary.BigEndian.Uint32(b[29:])
	if uint64(ext) > uint64(len(b)-entryHead) {
		return fmt.Errorf("extensions have %d bytes, at most %d", ext, len(b)-entryHead)
	}
	*l = raft.Log{
		Index: index,
		Term:  binary.BigEndian.Uint64(b[12:]),
		Type:  raft.LogType(b[20]),
	}
	// Accept any time, even before 1970, so that a leader's clock cannot make
	// the file unreadable.
	if ns := int64(binary.BigEndian.Uint64(b[21:])); ns != 0 {
		l.AppendedAt = time.Unix(0, ns).UTC()
	}
	rest := b[entryHead:]
	if ext > 0 {
		l.Extensions = append([]byte(nil), rest[:ext]...)
	}
	l.Data = append([]byte(nil), rest[ext:]...)
	return nil
}
