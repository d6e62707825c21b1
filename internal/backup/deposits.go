package backup

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"statnet/chain/record"
	"statnet/internal/disk"
)

// A gateway's deposits form a series. Number 0 holds its whole store, and each later one the changes since the one before.
// A new series replaces the old one only with its number 1: the first deposit takes minutes, in which the old series goes on.
//
//	deposits/gw-1.KEY/  00000007-000000.age  00000007-000001.age …  00000008-000000.age

// Limits of one gateway's deposits.
const (
	DepositQuota = 64 << 30 // bytes; enough for two series of a gateway with 100 patients
	maxDeposits  = 100_000  // in a series, which gets about 2,000 a week
	ledgerRoom   = 64 << 20 // bytes of the disk that no deposit may take, so that the ledger's backup goes on
)

// Errors of a deposit that is not stored.
var (
	ErrOutOfOrder = errors.New("it does not continue the deposits that the folder holds")
	ErrFull       = errors.New("the gateway's quota is used up, or the backup's disk is full")
)

// Deposits is the part of a backup folder that belongs to one gateway. Its files are opaque here.
type Deposits struct {
	folder Folder
	name   string
	quota  int64
}

// DepositsOf returns the deposits of the gateway with an id and a record key. One that enrols again under the same id is another gateway.
func (f Folder) DepositsOf(id string, recordKey []byte) Deposits {
	return Deposits{f, fmt.Sprintf("%s.%x", id, record.KeyID(recordKey)), DepositQuota}
}

func (d Deposits) dir() string { return filepath.Join(d.folder.Dir, depositsDir, d.name) }

// DepositName returns the name of a deposit's file.
func DepositName(series, number uint64) string {
	return fmt.Sprintf("%08d-%06d%s", series, number, fileSuffix)
}

// parseDepositName returns series 0 for any other file.
func parseDepositName(name string) (series, number uint64) {
	if _, err := fmt.Sscanf(name, "%d-%d", &series, &number); err != nil || name != DepositName(series, number) {
		return 0, 0
	}
	return series, number
}

// Held describes a series of deposits.
type Held struct {
	Series uint64    // 0 if there is none
	Count  uint64    // its highest number, plus one
	Files  uint64    // less than Count if one is missing
	Newest time.Time // of its files, by the clock of their disk
}

// Held returns the series from which a gateway would be restored.
func (d Deposits) Held() (Held, error) {
	current, _, err := d.scan()
	return current, err
}

// scan returns the current series, and the bytes of all files.
func (d Deposits) scan() (current Held, used int64, err error) {
	if err := d.folder.Check(); err != nil {
		return Held{}, 0, err
	}
	entries, err := listDir(d.dir())
	var h Held
	for _, e := range entries { // ascending by series and number
		info, err := e.Info()
		if err != nil { // it was replaced meanwhile
			continue
		}
		used += info.Size()
		series, number := parseDepositName(e.Name())
		if series == 0 {
			continue
		}
		if series != h.Series {
			h = Held{Series: series}
		}
		h.Count, h.Files, h.Newest = number+1, h.Files+1, info.ModTime()
		if number > 0 || current.Count <= 1 {
			current = h
		}
	}
	return current, used, err
}

// Open opens the file of a deposit.
func (d Deposits) Open(series, number uint64) (*os.File, error) {
	if err := d.folder.Check(); err != nil {
		return nil, err
	}
	return os.Open(filepath.Join(d.dir(), DepositName(series, number)))
}

// Put stores a deposit durably. The last one may be replaced, because the gateway may have missed its acknowledgement.
// At most one call with number 0 and one with another number may run at a time.
func (d Deposits) Put(series, number uint64, r io.Reader) error {
	held, _, err := d.scan()
	if err != nil {
		return err
	}
	if !d.mayFollow(held, series, number) {
		return fmt.Errorf("deposit %s: %w", DepositName(series, number), ErrOutOfOrder)
	}
	if err := errors.Join(makeDir(filepath.Dir(d.dir())), makeDir(d.dir())); err != nil {
		return err
	}
	incoming := "incoming"
	if number == 0 {
		incoming = "incoming-whole"
		if err := d.removeSeries(func(s uint64) bool { return s > held.Series }); err != nil { // an unfinished one
			return err
		}
	}
	if err := d.receive(incoming, DepositName(series, number), r); err != nil || number != 1 {
		return err
	}
	return d.removeSeries(func(s uint64) bool { return s != series })
}

// maxSeries keeps the names of deposits in order.
const maxSeries = 99_999_999

func (d Deposits) mayFollow(held Held, series, number uint64) bool {
	switch {
	case series == 0 || series > maxSeries || number >= maxDeposits:
		return false
	case number == 0:
		return series > held.Series
	case series == held.Series:
		return number == held.Count || number == held.Count-1
	}
	_, err := os.Stat(filepath.Join(d.dir(), DepositName(series, 0)))
	return series > held.Series && number == 1 && err == nil
}

// removeSeries deletes the files of some series. What an interrupted upload has left counts as series 0.
func (d Deposits) removeSeries(isGone func(series uint64) bool) error {
	return removeEntries(d.dir(), func(name string) bool {
		series, _ := parseDepositName(name)
		return isGone(series)
	})
}

// receive writes a file under a fixed name, which the next upload reuses after a crash, and then renames it.
func (d Deposits) receive(incoming, name string, r io.Reader) (err error) {
	f, err := os.OpenFile(filepath.Join(d.dir(), incoming), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(d.fill(f, r), f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	if err := os.Rename(f.Name(), filepath.Join(d.dir(), name)); err != nil {
		return err
	}
	return disk.SyncDir(d.dir())
}

// fill copies r to f and syncs it, within the quota and the room on the disk.
func (d Deposits) fill(f *os.File, r io.Reader) error {
	_, used, err := d.scan()
	if err != nil {
		return err
	}
	free, err := disk.Free(d.dir())
	if err != nil {
		return err
	}
	room := max(min(d.quota-used, free-ledgerRoom), 0)
	n, err := io.Copy(f, io.LimitReader(r, room+1))
	if err != nil {
		return err
	}
	if n > room {
		return ErrFull
	}
	return f.Sync()
}
