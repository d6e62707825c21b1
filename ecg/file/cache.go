package file

import (
	"encoding/binary"
	"os"
	"slices"

	"statnet/ecg/wfdb"
)

// MaxCache bounds the bytes that a [Recording] keeps of a table on disk. That holds a day of a quiet signal
// at 500 Hz. A step of 64 µV or more takes two bytes.
const MaxCache = 56 << 20

// CacheSize estimates from above the bytes that [Open] keeps of the file at path. A sample takes
// less than its text, and about as much as in an archive.
func CacheSize(path string) int64 {
	info, err := os.Stat(path)
	if err != nil || HeaderOf(wfdb.Disk, path) != "" || isRecord(headOf(wfdb.Disk, path)) {
		return 0
	}
	return min(info.Size(), MaxCache)
}

// sampleCache holds the decoded samples and gaps of a table, so that its text is parsed only once. A
// sample is the varint of its difference from the one before, which mostly takes one byte. A gap is
// gapMark and its length. The cache discards everything once it has no room, as the zero value does.
type sampleCache struct {
	full [][]byte // in chunks, because growing a single slice would take twice the memory
	open []byte
	last int32
	room int64 // bytes for further chunks
}

const (
	chunkSize = 1 << 16
	gapMark   = 1 << 32 // no two samples differ by that much
)

func (c *sampleCache) addSample(uv int32) {
	c.add(int64(uv) - int64(c.last))
	c.last = uv
}

func (c *sampleCache) addGap(n int64) { c.add(gapMark + n) }

func (c *sampleCache) add(v int64) {
	if cap(c.open)-len(c.open) < binary.MaxVarintLen64 {
		if c.room < chunkSize {
			c.full, c.open = nil, nil
			return
		}
		c.full, c.open, c.room = append(c.full, c.open), make([]byte, 0, chunkSize), c.room-chunkSize
	}
	c.open = binary.AppendVarint(c.open, v)
}

// isWhole reports whether the cache has all that was added, and that is something.
func (c *sampleCache) isWhole() bool { return c.open != nil }

// runs delivers what was added, as the table did.
func (c *sampleCache) runs(sample func(int32) error, gap func(int64) error) (err error) {
	uv := int32(0)
	for _, rest := range slices.Concat(c.full, [][]byte{c.open}) {
		for len(rest) > 0 && err == nil {
			v, n := binary.Varint(rest)
			if rest = rest[n:]; v >= gapMark {
				err = gap(v - gapMark)
			} else {
				uv += int32(v)
				err = sample(uv)
			}
		}
	}
	return err
}
