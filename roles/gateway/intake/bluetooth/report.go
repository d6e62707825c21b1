package bluetooth

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// reportFile is in the gateway's data_dir.
const reportFile = "radio.json"

// ReportEvery is the longest interval between two reports of a running gateway.
const ReportEvery = 5 * time.Minute

// Report is the Bluetooth status of a running gateway. A gateway serves no status over the
// network, so it writes this file for `statnet doctor` on the same machine. Patches are
// identified by their ids in node.yaml, and nothing here names a patient.
type Report struct {
	At      time.Time     `json:"at"`
	Radio   string        `json:"radio"`
	Patches []PatchReport `json:"patches"`
}

// PatchReport is the status of one patch.
type PatchReport struct {
	ID        string `json:"id"`
	Up        bool   `json:"up"`
	Encrypted bool   `json:"encrypted"`
	Unusable  bool   `json:"unusable"` // persists until an operator intervenes
	State     string `json:"state"`    // in words, with the cause
}

// NeedsPairing reports whether the patch is unusable until it is paired. The report has that cause only in words.
func (p PatchReport) NeedsPairing() bool {
	return p.Unusable && strings.Contains(p.State, "patch pair")
}

// Write replaces the report in dir. It does not sync, because a report is meaningful only while
// its process runs.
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

// RemoveReport deletes the report in dir. A gateway calls it when it stops.
func RemoveReport(dir string) { _ = os.Remove(filepath.Join(dir, reportFile)) }
