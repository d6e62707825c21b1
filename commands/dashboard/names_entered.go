package dashboard

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"unicode/utf8"

	"statnet/config"
	"statnet/internal/disk"
)

// enteredFile holds what the user has entered on the pages. It lies beside namesFile, which the dashboard never writes.
const (
	enteredFile   = "names.json"
	enteredLock   = "names.lock"
	enteredFormat = "statnet-names-1"
)

// enteredNames is the content of enteredFile.
type enteredNames struct {
	Format   string `json:"format"`
	Patients names  `json:"patients"`
}

// lockEntered excludes all other changes of enteredFile, in this process and in others: the desk's service and an
// operator's own dashboard share a data directory. A change holds the lock from reading the file until it is written.
func lockEntered(dir string) (unlock func(), err error) {
	enteredMu.Lock()
	file := filepath.Join(dir, enteredLock)
	unlockFile, err := disk.Lock(file)
	if err != nil {
		enteredMu.Unlock()
		return nil, err
	}
	_ = disk.LikeFolder(file) // only root's file needs it, and a share may refuse it
	return func() { unlockFile(); enteredMu.Unlock() }, nil
}

// enteredMu lets the second request of a double click wait for a slow disk, as the file's lock would not.
var enteredMu sync.Mutex

// readEntered reads enteredFile in a data directory. A missing file has no entries. An error quotes nothing from the file.
func readEntered(dir string) (names, error) {
	f, err := os.Open(filepath.Join(dir, enteredFile))
	if errors.Is(err, fs.ErrNotExist) {
		return names{}, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxNames+1))
	if err != nil {
		return nil, err
	}
	return parseEntered(data)
}

var errEnteredDamaged = errors.New("it is damaged, or does not have the format " + enteredFormat)

// parseEntered refuses what it does not understand, because the next change would drop that.
func parseEntered(data []byte) (names, error) {
	var content enteredNames
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	switch {
	case len(data) > maxNames, !utf8.Valid(data), !json.Valid(data):
		return nil, errEnteredDamaged
	case decoder.Decode(&content) != nil, content.Format != enteredFormat, content.Patients == nil:
		return nil, errEnteredDamaged
	}
	for id := range content.Patients {
		if !config.ValidID(id) {
			return nil, errEnteredDamaged
		}
	}
	return content.Patients, nil
}

// writeEntered replaces enteredFile durably, with mode 0600. The caller holds the lock, and has read the file without an error.
func writeEntered(dir string, entered names) error {
	data, err := json.MarshalIndent(enteredNames{enteredFormat, entered}, "", "  ")
	if err != nil {
		return err
	}
	if len(data) >= maxNames {
		return fmt.Errorf("%s would be longer than %d MB; delete the entries of former patients", enteredFile, maxNames>>20)
	}
	return disk.WriteLikeFolder(filepath.Join(dir, enteredFile), append(data, '\n'))
}
