package bluetooth

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// reportFile is in the gateway's data_dir.
const reportFile = "radio.json"

// ReportEvery is the longest time between two reports of a gateway that runs.
const ReportEvery = 5 * time.Minute

// Report is how the Bluetooth side of a running gateway is. A gateway listens to
// nobody, so it leaves this for `statnet doctor` on the same machine. Patches go
// by their ids in node.yaml; nothing here is about a patient.
type Report struct {
	At      time.Time     `json:"at"`
	Radio   string        `json:"radio"`
	Patches []PatchReport `json:"patches"`
}

// PatchReport is how one patch is.
type PatchReport struct {
	ID        string `json:"id"`
	Up        bool   `json:"up"`
	Encrypted bool   `json:"encrypted"`
	Unusable  bool   `json:"unusable"` // stays so until somebody acts
	State     string `json:"state"`    // in words, with the cause
}

// Write replaces the report in dir. It is not synced: a report does not outlive
// the process it is about.
func (r Report) Write(dir string) error {
	b, err := json.Marshal(r)
	if err != nil {
		return fmt.Errorf("encode radio report: %w", err)
	}
	file := filepath.Join(dir, reportFile)
	if err := os.WriteFile(file+".new", b, 0o600); err != nil {
		return fmt.Errorf("write radio report: %w", err)
	}
	if err := os.Rename(file+".new", file); err != nil {
		return fmt.Errorf("write radio report: %w", err)
	}
	return nil
}

// ReadReport returns the report in dir; ok is false if no gateway runs there.
func ReadReport(dir string) (r Report, ok bool, err error) {
	b, err := os.ReadFile(filepath.Join(dir, reportFile))
	if errors.Is(err, fs.ErrNotExist) {
		return r, false, nil
	}
	if err == nil {
		err = json.Unmarshal(b, &r)
	}
	if err != nil {
		return Report{}, false, fmt.Errorf("read radio report: %w", err)
	}
	return r, true, nil
}

// RemoveReport is for a gateway that stops.
func RemoveReport(dir string) { _ = os.Remove(filepath.Join(dir, reportFile)) }
