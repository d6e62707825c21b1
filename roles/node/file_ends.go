package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"statnet/internal/disk"
)

// fileEndsName is the file of [FileEnds] in a querier's data directory.
const fileEndsName = "file-ends.json"

// FileEnds holds, by patient, the recordings that the gateways of a research cluster have imported completely.
// Statnet up writes it for the queriers, because a trend does not tell the end of a file from a lost signal.
type FileEnds map[string]FileEnd

// FileEnd says when a file ends. Its JSON keys must not change.
type FileEnd struct {
	Gateway string    `json:"gateway"` // that has imported it
	End     time.Time `json:"end"`     // the first whole second after the recording
}

// ReadFileEnds returns the ends in a querier's data directory. Without an error the map is not nil.
func ReadFileEnds(dataDir string) (FileEnds, error) {
	path := filepath.Join(dataDir, fileEndsName)
	var ends FileEnds
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &ends)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	if ends == nil {
		return FileEnds{}, nil
	}
	return ends, nil
}

// Write replaces the ends in a querier's data directory, which it creates if necessary.
func (ends FileEnds) Write(dataDir string) error {
	text, err := json.Marshal(ends)
	if err != nil {
		return fmt.Errorf("encode the ends of the recordings: %w", err)
	}
	if err := os.MkdirAll(dataDir, 0o700); err != nil {
		return err
	}
	return disk.WriteFile(filepath.Join(dataDir, fileEndsName), text)
}
