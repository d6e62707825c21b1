package backup

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"time"
)

// Held describes a series of deposits.
type Held struct {
	Series uint64    // 0 if there is none
	Count  uint64    // its highest number, plus one
	Files  uint64    // less than Count if one is missing
	Newest time.Time // of its files, by the clock of their disk

	Intact      uint64    // how many deposits from number 0 on are present and good
	IntactUntil time.Time // when the last of those was stored
	Undigested  uint64    // files without a digest, as statnet 0.6 writes them; each counts as good unless it is impossible
	LacksEnd    bool      // a digest shows that the series once had more than Count deposits
}

// HasGap reports whether a deposit of the series is missing or bad. The first such has the number Intact.
func (h Held) HasGap() bool { return h.Intact < h.Count || h.LacksEnd }

// Held returns the series from which a gateway would be restored. It judges the files by their sizes alone.
func (d Deposits) Held() (Held, error) {
	return d.inspect(func(s series) (Held, error) { return s.held(), nil })
}

// ReadBack is like [Deposits.Held], but also reads each file from the disk, up to the first bad one, and compares it
// with its digest. It writes nothing, and may run while another process stores deposits.
func (d Deposits) ReadBack(ctx context.Context) (Held, error) {
	return d.inspect(func(s series) (Held, error) {
		h := s.held()
		for number := range h.Intact {
			err := readBackFile(ctx, d.file(s.id, number), s.digests[number])
			if errors.Is(err, ErrDamaged) {
				return s.heldUpTo(number), nil
			}
			if err != nil {
				return Held{}, err
			}
		}
		return h, nil
	})
}

// inspect judges the current series. It believes a gap only if a second listing shows the same file there, because
// the deposit or its series may have been replaced meanwhile, or the disk unmounted.
func (d Deposits) inspect(judge func(series) (Held, error)) (Held, error) {
	before, err := d.list()
	for err == nil {
		var h Held
		s := before.current()
		if h, err = judge(s); err != nil || !h.HasGap() {
			return h, err
		}
		if before, err = d.list(); err == nil && s.hasSameDeposit(before.current(), h.Intact) {
			return h, nil
		}
	}
	return Held{}, err
}

// series is what a listing shows of one series. The keys of its maps are the deposits' numbers.
type series struct {
	id      uint64
	files   map[uint64]storedFile
	digests map[uint64]digest
}

type storedFile struct {
	size   int64
	stored time.Time
}

func (s series) hasSameDeposit(other series, number uint64) bool {
	isSameFile := s.files[number].size == other.files[number].size && s.digests[number] == other.digests[number]
	return s.id == other.id && isSameFile
}

// hasRightSize reports whether a deposit is present with the size of its digest or, without one, with a possible size.
func (s series) hasRightSize(number uint64) bool {
	size := s.files[number].size
	if want := s.digests[number]; want.isKnown() {
		return size == want.size
	}
	return size >= minSealedSize
}

func (s series) held() Held {
	intact := uint64(0)
	for s.hasRightSize(intact) {
		intact++
	}
	return s.heldUpTo(intact)
}

// heldUpTo describes the series, given how many of its deposits are intact.
func (s series) heldUpTo(intact uint64) Held {
	h := Held{Series: s.id, Files: uint64(len(s.files)), Intact: intact}
	for number, file := range s.files {
		if number >= h.Count {
			h.Count, h.Newest = number+1, file.stored
		}
		if !s.digests[number].isKnown() {
			h.Undigested++
		}
	}
	for number := range s.digests {
		h.LacksEnd = h.LacksEnd || number >= h.Count
	}
	if intact > 0 {
		h.IntactUntil = s.files[intact-1].stored
	}
	return h
}

// listing is the content of a gateway's folder, without foreign files.
type listing struct {
	series map[uint64]series // by id; each has at least one deposit
	used   int64             // bytes of all deposits
}

// current returns the newest series that has got as far as any other: to its whole dump, or to its first changes.
func (l listing) current() (best series) {
	const finished = 2
	reached := uint64(0)
	for _, id := range slices.Sorted(maps.Keys(l.series)) {
		if stage := min(l.series[id].held().Intact, finished); stage >= reached {
			best, reached = l.series[id], stage
		}
	}
	return best
}

func (d Deposits) list() (listing, error) {
	if err := d.folder.Check(); err != nil {
		return listing{}, err
	}
	entries, err := listDir(d.dir())
	if err != nil {
		return listing{}, err
	}
	l := listing{series: map[uint64]series{}}
	for _, e := range entries {
		if err := l.addDeposit(e); err != nil {
			return listing{}, err
		}
	}
	if areValid, err := d.hasGuard(); !areValid {
		return l, err
	}
	for _, e := range entries {
		id, number, recorded := parseDigestName(e.Name())
		if s, ok := l.series[id]; ok {
			s.digests[number] = recorded
		}
	}
	return l, nil
}

// addDeposit adds an entry of the folder, if that is a deposit.
func (l *listing) addDeposit(e fs.DirEntry) error {
	id, number := parseDepositName(e.Name())
	if id == 0 {
		return nil
	}
	info, err := e.Info()
	if errors.Is(err, fs.ErrNotExist) { // its series is being deleted
		return nil
	}
	if err != nil {
		return err
	}
	if _, ok := l.series[id]; !ok {
		l.series[id] = series{id, map[uint64]storedFile{}, map[uint64]digest{}}
	}
	l.series[id].files[number] = storedFile{info.Size(), info.ModTime()}
	l.used += info.Size()
	return nil
}
