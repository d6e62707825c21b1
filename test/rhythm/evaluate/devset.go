package evaluate

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"statnet/ecg/wfdb"
)

// developmentDirs hold the records on which event detection is fitted and tested.
var developmentDirs = []string{"events/mitdb", "events/vfdb", "events/cudb", "events/nstdb", "ecg/mitdb", "ecg/cinc2014"}

// DevelopmentSet lists the labelled records under dataDir by path without extension, always in the same order.
func DevelopmentSet(dataDir string) (paths []string, err error) {
	for _, dir := range developmentDirs {
		dir = filepath.Join(dataDir, filepath.FromSlash(dir))
		files, err := os.ReadDir(dir)
		if err != nil {
			return nil, fmt.Errorf("list the development set: %w", err)
		}
		for _, f := range files {
			name, isHeader := strings.CutSuffix(f.Name(), ".hea")
			if _, database := identify(name); isHeader && database != "" {
				paths = append(paths, filepath.Join(dir, name))
			}
		}
	}
	return paths, nil
}

// OpenLabelled opens the record at path with its labels. With a hz other than 0 it returns a
// copy of signal 0 at that sampling rate, in memory.
func OpenLabelled(path string, hz int) (*wfdb.Record, *Labels, error) {
	labels, err := ReadLabels(path, hz)
	if err != nil {
		return nil, nil, err
	}
	r, err := wfdb.Open(path)
	if err == nil && hz != 0 {
		r, err = Resample(r, 0, hz)
	}
	return r, labels, err
}
