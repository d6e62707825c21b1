package disk

import (
	"bytes"
	"sort"
	"sync"
	"unsafe"

	bolt "go.etcd.io/bbolt"
)

// tree is the B+tree of a bucket as it was when a transaction began. bbolt splits pages only at the commit, so a
// writer also follows these pages.
type tree struct {
	log      *Log
	mapped   []byte // bbolt's memory map, up to the last page; valid until the transaction commits or ends
	pageSize uint64
	root     uint64
}

// keyRange is the range [low, high) of keys. A nil bound is open.
type keyRange struct{ low, high []byte }

// treeAt reads the pages in bbolt's memory map, where bbolt is about to read them. Reading the file would cost a
// system call and a copy for each page of each look-up.
func (l *Log) treeAt(tx *bolt.Tx, root uint64) tree {
	info := l.db.Info()
	start := *(**byte)(unsafe.Pointer(&info.Data)) // an address outside Go's heap
	return tree{log: l, mapped: unsafe.Slice(start, tx.Size()), pageSize: uint64(info.PageSize), root: root}
}

// checkAround checks the paths to the leaf of key and to both its neighbours, and returns that leaf's range. A damaged
// key in a branch leads a search to a neighbour of the right leaf, and shows only in the bounds of the right one.
func (t tree) checkAround(key []byte) (keyRange, error) {
	leaf, err := t.checkPath(func(k []byte) bool { return bytes.Compare(k, key) > 0 })
	if err == nil && leaf.low != nil {
		_, err = t.checkPath(func(k []byte) bool { return bytes.Compare(k, leaf.low) >= 0 })
	}
	if err == nil && leaf.high != nil {
		_, err = t.checkPath(func(k []byte) bool { return bytes.Compare(k, leaf.high) > 0 })
	}
	return leaf, err
}

// checkPath checks the pages from the root to a leaf, and returns the leaf's range. In each branch it follows the last
// child whose key is not too large, or else the first.
func (t tree) checkPath(tooLarge func(key []byte) bool) (keyRange, error) {
	id, bounds := t.root, keyRange{}
	for depth := 0; ; depth++ {
		p, err := t.checkPage(id, bounds, depth)
		if err != nil {
			return bounds, err
		}
		flags, count := flagsAndCount(p)
		if flags == flagLeaf {
			return bounds, nil
		}
		i := max(sort.Search(count, func(i int) bool { return tooLarge(keyAt(p, i)) })-1, 0)
		id, bounds = childAt(p, i), childRange(p, i, bounds)
	}
}

// checkAll checks the subtree of page id.
func (t tree) checkAll(id uint64, bounds keyRange, depth int) error {
	p, err := t.checkPage(id, bounds, depth)
	if err != nil {
		return err
	}
	flags, count := flagsAndCount(p)
	if flags == flagLeaf {
		return nil
	}
	for i := range count {
		if err := t.checkAll(childAt(p, i), childRange(p, i, bounds), depth+1); err != nil {
			return err
		}
	}
	return nil
}

// childRange returns the range of child i of a branch that has the given range.
func childRange(p []byte, i int, bounds keyRange) keyRange {
	bounds.low = keyAt(p, i)
	if _, count := flagsAndCount(p); i+1 < count {
		bounds.high = keyAt(p, i+1)
	}
	return bounds
}

// checkPage returns a page with its overflow pages. It checks all entries the first time. Later it checks only that the
// page belongs here, since a damaged branch may point to an intact page.
func (t tree) checkPage(id uint64, bounds keyRange, depth int) ([]byte, error) {
	path, pages := t.log.path, uint64(len(t.mapped))/t.pageSize
	if id < 2 || id >= pages || depth > maxDepth {
		return nil, Damaged(path, "page %d of %d at depth %d", id, pages, depth)
	}
	p := t.mapped[id*t.pageSize:]
	overflow := uint64(native.Uint32(p[12:]))
	if native.Uint64(p) != id || id+overflow >= pages {
		return nil, Damaged(path, "page %d: header", id)
	}
	p = p[:(overflow+1)*t.pageSize]
	if t.log.checked.has(id) && endsWithin(p, bounds) {
		return p, nil
	}
	if err := checkEntries(path, id, p, bounds.low, bounds.high); err != nil {
		return nil, err
	}
	t.log.checked.add(id)
	return p, nil
}

// endsWithin reports whether p is a page of a tree whose first and last keys lie within bounds.
func endsWithin(p []byte, bounds keyRange) bool {
	flags, count := flagsAndCount(p)
	inTree := flags == flagLeaf || flags == flagBranch
	if !inTree || count == 0 {
		return false
	}
	return within(keyAt(p, 0), bounds.low, bounds.high) && within(keyAt(p, count-1), bounds.low, bounds.high)
}

// pageSet is a set of pages, with one bit for each. It is safe for concurrent use.
type pageSet struct {
	mu   sync.Mutex
	bits []byte // guarded by mu
}

func (s *pageSet) has(id uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return id/8 < uint64(len(s.bits)) && s.bits[id/8]&(1<<(id%8)) != 0
}

func (s *pageSet) add(id uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id/8 >= uint64(len(s.bits)) {
		s.bits = append(s.bits, 0)
	}
	s.bits[id/8] |= 1 << (id % 8)
}
