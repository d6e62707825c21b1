package answers

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"statnet/chain/record"
	"statnet/internal/disk"
)

// file holds the items of one query, each after its length (be32). A power cut may leave the last
// items incomplete. They were never acknowledged, and the next item overwrites them.
type file struct {
	path     string
	used     int    // calls in progress; guarded by the store's mu
	lastCall uint64 // the store's count when a call last ended; guarded by the store's mu

	mu     sync.Mutex
	out    *os.File // nil until something is added
	at     map[record.Hash]extent
	end    int64 // of the last item
	synced int64 // the bytes before this offset survive a power cut
	size   int64 // of the file

	syncing sync.Mutex // serialises fsyncs, so that waiting calls share one
}

// extent is the half-open range of an item's bytes in the file.
type extent struct{ from, to int64 }

// openFile indexes the items in a file and skips damaged ones. An absent file has no items.
func openFile(path string) (*file, error) {
	f := &file{path: path, at: map[record.Hash]extent{}}
	in, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return nil, err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return nil, err
	}
	f.size = info.Size()
	for head := make([]byte, 4); ; {
		if _, err := in.ReadAt(head, f.end); err != nil {
			break
		}
		p := extent{f.end + 4, f.end + 4 + int64(binary.BigEndian.Uint32(head))}
		if p.from == p.to || p.to > f.size {
			break
		}
		item, err := readItem(in, p)
		if err == nil {
			f.at[item.ID()] = p
		} else if !errors.Is(err, errDamaged) {
			return nil, err
		}
		f.end = p.to
	}
	f.synced = f.end
	return f, nil
}

func readItem(in io.ReaderAt, p extent) (Item, error) {
	data := make([]byte, p.to-p.from)
	if _, err := in.ReadAt(data, p.from); err != nil {
		return Item{}, err
	}
	return parseItem(data)
}

// add durably stores an item and returns by how many bytes the file has grown.
func (f *file) add(item Item, room func(int64) error) (grown int64, err error) {
	f.mu.Lock()
	p, known := f.at[item.ID()]
	if !known {
		p, grown, err = f.write(item, room)
	}
	f.mu.Unlock()
	if err != nil {
		return grown, err
	}
	return grown, f.sync(p.to)
}

var writeBuffers = sync.Pool{New: func() any { return new([]byte) }}

// write appends an item without syncing it. The caller holds mu.
func (f *file) write(item Item, room func(int64) error) (p extent, grown int64, err error) {
	buf := writeBuffers.Get().(*[]byte)
	defer writeBuffers.Put(buf)
	*buf = item.marshal(*buf)
	data := *buf
	if err := room(int64(len(data))); err != nil {
		return p, 0, err
	}
	if f.out == nil {
		if f.out, err = os.OpenFile(f.path, os.O_CREATE|os.O_WRONLY, 0o600); err != nil {
			return p, 0, err
		}
	}
	n, err := f.out.WriteAt(data, f.end)
	grown = max(0, f.end+int64(n)-f.size)
	if f.size += grown; err != nil {
		return p, grown, err
	}
	p = extent{f.end + 4, f.end + int64(len(data))}
	f.at[item.ID()], f.end = p, p.to
	return p, grown, nil
}

// sync makes the bytes before offset to durable. Often a concurrent call has already done so.
func (f *file) sync(to int64) error {
	f.syncing.Lock()
	defer f.syncing.Unlock()
	f.mu.Lock()
	synced, end, out := f.synced, f.end, f.out
	f.mu.Unlock()
	if to <= synced {
		return nil
	}
	syncs := []func() error{out.Sync}
	if synced == 0 { // the file may be new
		syncs = append(syncs, func() error { return disk.SyncDir(filepath.Dir(f.path)) })
	}
	err := disk.Together(syncs...)
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		f.synced = end
		return nil
	}
	for id, p := range f.at { // after a failed fsync the unsynced items may be lost
		if p.to > f.synced {
			delete(f.at, id)
		}
	}
	f.end = f.synced
	return err
}

func (f *file) has(id record.Hash) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	p, ok := f.at[id]
	return ok && p.to <= f.synced
}

func (f *file) ids() (out []record.Hash) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for id, p := range f.at {
		if p.to <= f.synced {
			out = append(out, id)
		}
	}
	slices.SortFunc(out, func(a, b record.Hash) int { return int(f.at[a].from - f.at[b].from) })
	return out
}

// get reads an item. It drops a damaged one from the index, so that it can be added again.
func (f *file) get(id record.Hash) (Item, error) {
	f.mu.Lock()
	p, ok := f.at[id]
	f.mu.Unlock()
	if !ok {
		return Item{}, ErrNotFound
	}
	in, err := os.Open(f.path)
	if err != nil {
		return Item{}, err
	}
	defer in.Close()
	item, err := readItem(in, p)
	if err == nil && item.ID() != id {
		err = errDamaged
	}
	if err != nil {
		f.mu.Lock()
		delete(f.at, id)
		f.mu.Unlock()
		return Item{}, errors.Join(ErrNotFound, err)
	}
	return item, nil
}

func (f *file) close() error {
	if f.out == nil {
		return nil
	}
	return f.out.Close()
}
