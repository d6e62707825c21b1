package disk

import (
	"bytes"
	"os"
	"sort"
)

// maxSalvagedPage bounds the bytes of a page with its overflow pages, whose number may be damaged.
const maxSalvagedPage = 64 << 20

// Salvage reads what is left of a damaged database. It uses neither bbolt nor a memory map, so no
// content makes it panic or loop. It is safe for concurrent use.
type Salvage struct {
	file     *os.File
	pageSize uint64
	maxRead  uint64 // bytes
	root     uint64 // 0 if both meta pages are broken
}

// OpenSalvage opens a file of any content for reading.
func OpenSalvage(path string) (*Salvage, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	w := &walker{path: path, file: f}
	root, _ := w.readMetas()
	return &Salvage{file: f, pageSize: w.size, maxRead: uint64(min(info.Size(), maxSalvagedPage)), root: root}, nil
}

// Close releases the file.
func (s *Salvage) Close() error { return s.file.Close() }

// Get returns the value of a key in a top-level bucket, or nil if it finds none. The value may be
// wrong, so the caller must compare it with a digest.
func (s *Salvage) Get(bucket string, key []byte) []byte {
	b := s.search(s.readPage(s.root), []byte(bucket))
	if len(b) < bucketSize {
		return nil
	}
	if root := native.Uint64(b); root != 0 {
		return s.search(s.readPage(root), key)
	}
	return s.search(b[bucketSize:], key)
}

// search returns the value of a key in the subtree of page p, or nil.
func (s *Salvage) search(p, key []byte) []byte {
	for range maxDepth {
		if len(p) < pageHeader {
			return nil
		}
		flags, count := flagsAndCount(p)
		if count == 0 || pageHeader+count*elementSize > len(p) {
			return nil
		}
		i := max(sort.Search(count, func(i int) bool { return bytes.Compare(keyAt(p, i), key) > 0 })-1, 0)
		if flags == flagBranch {
			p = s.readPage(childAt(p, i))
			continue
		}
		if k, value, _ := entry(p, flags, i); bytes.Equal(k, key) {
			return bytes.Clone(value) // releases the page
		}
		break
	}
	return nil
}

// readPage returns as much of a page and its overflow pages as can be read.
func (s *Salvage) readPage(id uint64) []byte {
	p := s.readPages(id, 1)
	if len(p) < pageHeader || native.Uint64(p) != id {
		return nil
	}
	if overflow := uint64(native.Uint32(p[12:])); overflow > 0 {
		return s.readPages(id, 1+overflow)
	}
	return p
}

func (s *Salvage) readPages(first, count uint64) []byte {
	p := make([]byte, min(count*s.pageSize, s.maxRead))
	n, _ := s.file.ReadAt(p, int64(first*s.pageSize))
	return p[:n]
}
