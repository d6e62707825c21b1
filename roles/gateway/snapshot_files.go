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

	// IsPresumed is set if the patients are unknown. A deposit omits them, because its annex is bounded.
	IsPresumed bool `json:"presumed,omitempty"`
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
	if slices.ContainsFunc(l.Files, b.isSame) {
		return nil
	}
	l.Files = append(l.Files, b)
	return l.save(n)
}

// isSame compares whole seconds, which is what the store keeps.
func (b BackupFile) isSame(other BackupFile) bool {
	return b.Path == other.Path && b.At.Unix() == other.At.Unix()
}

// joinFiles adds the files that a list lacks, without their patients.
func joinFiles(list, more []BackupFile) []BackupFile {
	for _, b := range more {
		if !slices.ContainsFunc(list, b.isSame) {
			list = append(list, BackupFile{Path: b.Path, At: b.At.UTC(), IsPresumed: true})
		}
	}
	return list
}

// backupFiles returns the files of the gateway's list. An erasure reports a list that cannot be read.
func (g *Gateway) backupFiles() []BackupFile {
	if g.node == nil {
		return nil
	}
	l, _ := readBackupList(g.node.Config)
	return l.Files
}

// BackupFilesOf returns the known backup files that hold a patient's recordings, without their patients.
// restored are those of [HasDeposited].
func BackupFilesOf(n *config.Node, restored []BackupFile, patient string) (files []BackupFile, err error) {
	l, err := readBackupList(n)
	for _, b := range joinFiles(l.Files, restored) {
		if b.IsPresumed || slices.Contains(b.Patients, patient) {
			files = append(files, BackupFile{Path: b.Path, At: b.At, IsPresumed: b.IsPresumed})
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
