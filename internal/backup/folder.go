package backup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"statnet/internal/disk"
)

// FolderName names the backup within the folder that the operator has chosen, which may hold other things too.
const FolderName = "statnet-backup"

// The files that hold the keys, each in its node's folder.
const (
	KeyFile        = "backup.key"  // of the ward's operator
	DepositKeyFile = "deposit.key" // of a gateway
)

// The entries of a backup folder.
const (
	markFile    = "ward.age"
	keysFile    = "keys.age"
	ledgerDir   = "ledger"
	proofsDir   = "proofs"
	depositsDir = "deposits"
)

// markText begins the mark, and gives the version of the folder's format. The ledger's origin follows.
const markText = "statnet-backup 1\n"

// Errors of a backup folder.
var (
	ErrAbsent  = errors.New("it holds no backup, as when its disk is not mounted")
	ErrForeign = errors.New("it belongs to another ward")
)

// Folder is the backup of one ward.
type Folder struct {
	Dir    string // see [FolderIn]
	Origin string // of the ledger
	Key    Secret // the backup key
}

// FolderIn returns the path of the backup within a chosen folder.
func FolderIn(chosen string) string { return filepath.Join(chosen, FolderName) }

// Create marks the folder as this ward's, unless it is marked already. Its parent must exist.
func (f Folder) Create() error {
	if err := f.Check(); !errors.Is(err, ErrAbsent) {
		return err
	}
	if _, err := os.Stat(filepath.Join(f.Dir, keysFile)); err == nil { // a backup that has lost its mark
		return fmt.Errorf("%s: %w", f.Dir, ErrForeign)
	}
	if err := os.Mkdir(f.Dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	err := f.Key.sealFile(filepath.Join(f.Dir, markFile), func(w io.Writer) error {
		_, err := io.WriteString(w, markText+f.Origin)
		return err
	})
	return errors.Join(err, disk.SyncDir(filepath.Dir(f.Dir)))
}

// Check returns an error unless the folder has this ward's mark. It must precede every write, because the mount point of
// an absent disk is a folder too.
func (f Folder) Check() error {
	var mark []byte
	err := f.Key.openFile(filepath.Join(f.Dir, markFile), func(r io.Reader) (err error) {
		mark, err = io.ReadAll(io.LimitReader(r, 1<<10))
		return err
	})
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s: %w", f.Dir, ErrAbsent)
	case errors.Is(err, ErrSecret), err == nil && string(mark) != markText+f.Origin:
		return fmt.Errorf("%s: %w", f.Dir, ErrForeign)
	}
	return err
}

// WriteKeys replaces the archive of the computer's keys.
func (f Folder) WriteKeys(passphrase Secret, files []File) error {
	if err := f.Check(); err != nil {
		return err
	}
	return passphrase.sealFile(filepath.Join(f.Dir, keysFile), func(w io.Writer) error { return writeTar(w, files) })
}

// HasKeys reports whether the backup in dir has an archive of keys.
func HasKeys(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, keysFile))
	return err == nil
}

// ReadKeys unpacks the archive of keys of the backup in dir, like [ReadArchive].
func ReadKeys(dir string, passphrase Secret, into string) error {
	return passphrase.openFile(filepath.Join(dir, keysFile), func(r io.Reader) error { return readTar(r, into) })
}

// makeDir creates a folder durably. Its parent must exist, so that no write brings back the folder of an unmounted disk.
func makeDir(dir string) error {
	err := os.Mkdir(dir, 0o700)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return disk.SyncDir(filepath.Dir(dir))
}

// listDir returns the entries of a folder, which has none before it exists.
func listDir(dir string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return entries, err
}

// removeEntries durably deletes the entries of a folder whose names isGone selects.
func removeEntries(dir string, isGone func(name string) bool) error {
	entries, err := listDir(dir)
	removed := false
	for _, e := range entries {
		if isGone(e.Name()) {
			err, removed = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name()))), true
		}
	}
	if err != nil || !removed {
		return err
	}
	return disk.SyncDir(dir)
}
