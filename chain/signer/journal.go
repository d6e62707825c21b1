package signer

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"hash/crc32"
	"os"

	"statnet/chain/note"
	"statnet/internal/disk"
)

const (
	magic      = "statnet-signer-1" // 16 bytes
	headerSize = 100                // magic || SHA-256(origin) || cosign key || instance || crc
	entrySize  = 116                // crc || size || root || time || sig
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// encodeHeader returns magic || SHA-256(origin) || cosign key || instance id ||
// be32 crc32c.
func encodeHeader(id Identity) []byte {
	origin := sha256.Sum256([]byte(id.Origin))
	b := append([]byte(magic), origin[:]...)
	b = append(b, id.Cosigner.Key...)
	b = append(b, id.Instance[:]...)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// marshal returns be32 crc32c(rest) || be64 size || root || be64 time || sig.
func (e Entry) marshal() []byte {
	b := make([]byte, 4, entrySize)
	b = binary.BigEndian.AppendUint64(b, e.Size)
	b = append(b, e.Root[:]...)
	b = binary.BigEndian.AppendUint64(b, e.Time)
	b = append(b, e.Sig[:]...)
	binary.BigEndian.PutUint32(b, crc32.Checksum(b[4:], castagnoli))
	return b
}

// unmarshalEntry decodes entrySize bytes. ok is false if the checksum does not
// match.
func unmarshalEntry(b []byte) (e Entry, ok bool) {
	if len(b) != entrySize || binary.BigEndian.Uint32(b) != crc32.Checksum(b[4:], castagnoli) {
		return Entry{}, false
	}
	e.Size = binary.BigEndian.Uint64(b[4:])
	copy(e.Root[:], b[12:])
	e.Time = binary.BigEndian.Uint64(b[44:])
	copy(e.Sig[:], b[52:])
	return e, true
}

// newestEntries is how many entries are read at a start. Only the last one
// determines what may be signed next, and a year adds 35 MB.
const newestEntries = 1000

// readEnds returns a journal's header followed by its newest entries, and the
// number of bytes that it has skipped between them.
func readEnds(path string) (data []byte, skipped int, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, 0, err
	}
	size := int(info.Size())
	skipped = max((size-headerSize)/entrySize-newestEntries, 0) * entrySize
	data = make([]byte, size-skipped)
	header := min(headerSize, size)
	if _, err := f.ReadAt(data[:header], 0); err != nil {
		return nil, 0, err
	}
	_, err = f.ReadAt(data[header:], int64(header+skipped))
	return data, skipped, err
}

// parsedJournal describes a journal that can be continued once it is truncated
// to validLen.
type parsedJournal struct {
	last     Entry
	validLen int // bytes, without the skipped ones
}

// parseJournal decodes a journal. The only damage it tolerates is a torn last
// write: a tail that is shorter than an entry, or all zeros. data lacks skipped
// bytes after its header.
func parseJournal(path string, id Identity, data []byte, skipped int) (parsedJournal, error) {
	if err := checkHeader(path, data); err != nil {
		return parsedJournal{}, err
	}
	if string(data[:headerSize]) != string(encodeHeader(id)) {
		return parsedJournal{}, disk.Damaged(path, "journal of another ledger, key or data directory")
	}
	p, err := parseEntries(path, data, skipped)
	if err != nil {
		return parsedJournal{}, err
	}
	if p.last.Size > 0 && !verifyEntry(id, p.last) {
		return parsedJournal{}, disk.Damaged(path, "last entry: signature is invalid")
	}
	return p, nil
}

// CheckFile checks the checksums and the order of all entries of a journal,
// whereas [Open] and [Read] check only the newest. It changes nothing, and
// reports damage as a [*disk.DamageError].
func CheckFile(path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := checkHeader(path, data); err != nil {
		return err
	}
	_, err = parseEntries(path, data, 0)
	return err
}

func checkHeader(path string, data []byte) error {
	if len(data) < headerSize || crc32.Checksum(data[:headerSize-4], castagnoli) != binary.BigEndian.Uint32(data[headerSize-4:]) {
		return disk.Damaged(path, "header: truncated, or checksum mismatch")
	}
	return nil
}

// parseEntries is the part of parseJournal that needs no identity.
func parseEntries(path string, data []byte, skipped int) (parsedJournal, error) {
	p := parsedJournal{validLen: headerSize}
	for len(data)-p.validLen >= entrySize {
		e, ok := unmarshalEntry(data[p.validLen : p.validLen+entrySize])
		if !ok {
			break
		}
		if e.Size <= p.last.Size {
			return parsedJournal{}, disk.Damaged(path, "entry at byte %d: size %d after %d", skipped+p.validLen, e.Size, p.last.Size)
		}
		p.last, p.validLen = e, p.validLen+entrySize
	}
	if tail := data[p.validLen:]; len(tail) >= entrySize && !allZero(tail) {
		return parsedJournal{}, disk.Damaged(path, "entry at byte %d: checksum mismatch", skipped+p.validLen)
	}
	if len(data)-p.validLen >= newestEntries*entrySize { // a torn write is never that long
		return parsedJournal{}, disk.Damaged(path, "its last %d entries are blank", newestEntries)
	}
	return p, nil
}

// verifyEntry reports whether an entry's signature is valid. Only the last
// entry is verified, because it alone determines what may be signed next, and a
// year adds 300,000 entries.
func verifyEntry(id Identity, e Entry) bool {
	text := note.Checkpoint{Origin: id.Origin, Size: e.Size, Root: e.Root}.Text()
	return ed25519.Verify(id.Cosigner.Key, note.Message(text, e.Time), e.Sig[:])
}

func allZero(b []byte) bool {
	for _, x := range b {
		if x != 0 {
			return false
		}
	}
	return true
}
