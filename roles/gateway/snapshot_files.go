package gateway

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"statnet/config"
	"statnet/internal/disk"
)

// backupListFile holds a [backupList]. It is in the node's folder, so that it outlasts the store and
// each later backup file has it.
const backupListFile = "backup-files.json"

// BackupFile describes a backup file that holds recordings.
type BackupFile struct {
	Path     string    `json:"path,omitempty"` // where it was written, or restored from
	At       time.Time `json:"at"`
	Patients []string  `json:"patients,omitempty"`
}

// backupList is what a gateway knows about its backup files, which it cannot change.
type backupList struct {
	Files  []BackupFile         `json:"files"`
	Erased map[string]time.Time `json:"erased,omitempty"` // when each patient of the files was last erased
}

func readBackupList(n *config.Node) (l backupList, err error) {
	file := filepath.Join(n.Dir, backupListFile)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return l, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &l)
	}
	if err != nil {
		return l, fmt.Errorf("read %s: %w", file, err)
	}
	return l, nil
}

func (l backupList) save(n *config.Node) error {
	file := filepath.Join(n.Dir, backupListFile)
	text, err := json.Marshal(l)
	if err == nil {
		err = disk.WriteFile(file, text)
	}
	if err != nil {
		return err
	}
	return disk.LikeFolder(file)
}

// NoteBackupFile remembers that the file at path has a snapshot, so that an erasure can name it.
func NoteBackupFile(n *config.Node, path string, b BackupFile) error {
	l, err := readBackupList(n)
	if err != nil {
		return err
	}
	if b.Path, err = filepath.Abs(path); err != nil {
		return err
	}
	if slices.ContainsFunc(l.Files, func(known BackupFile) bool { return known.Path == b.Path && known.At.Equal(b.At) }) {
		return nil
	}
	l.Files = append(l.Files, b)
	return l.save(n)
}

// BackupFilesOf returns the known backup files that hold a patient's recordings, without their patients.
func BackupFilesOf(n *config.Node, patient string) (files []BackupFile, err error) {
	l, err := readBackupList(n)
	for _, b := range l.Files {
		if slices.Contains(b.Patients, patient) {
			files = append(files, BackupFile{Path: b.Path, At: b.At})
		}
	}
	return files, err
}

// NoteErasure remembers an erasure, so that the restore of an earlier backup file repeats it.
func NoteErasure(n *config.Node, patient string, now time.Time) error {
	l, err := readBackupList(n)
	if err != nil {
		return err
	}
	if l.Erased == nil {
		l.Erased = map[string]time.Time{}
	}
	l.Erased[patient] = now.UTC()
	return l.save(n)
}
