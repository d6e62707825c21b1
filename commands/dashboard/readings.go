package dashboard

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"statnet/internal/disk"
)

// Findings that a doctor reads on an ECG. These values and the verdicts are stored in read.json,
// so they must not change.
const (
	pauses    = "pauses"
	irregular = "irregular"
	slow      = "slow"
	fast      = "fast"
)

// What she says of them.
const confirmed = "confirmed"

var verdicts = []string{confirmed, "not so", "cannot tell"}

// reading is what a doctor said of a finding, and the five minutes in which it was then.
type reading struct {
	Patient string      `json:"patient"`
	Finding string      `json:"finding"`
	Verdict string      `json:"verdict"`
	Read    time.Time   `json:"read"`
	Times   []time.Time `json:"five_minutes"`
}

// covers reports whether a finding in these five minutes is nothing new. Pauses and a slow or
// fast heart are new whenever they come; an irregular rhythm that was confirmed stays known.
func (r *reading) covers(times []time.Time) bool {
	if r == nil {
		return false
	}
	if r.Finding == irregular && r.Verdict == confirmed {
		return true
	}
	return !slices.ContainsFunc(times, func(t time.Time) bool { return !slices.ContainsFunc(r.Times, t.Equal) })
}

// readings are all of them, in a file on this computer.
type readings struct {
	path string
	mu   sync.Mutex
}

// all reads the file; none is no error.
func (r *readings) all() (out []reading, err error) {
	data, err := os.ReadFile(r.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &out)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", r.path, err)
	}
	return out, nil
}

// put keeps a reading in the place of the earlier one; without a verdict it takes that back.
func (r *readings) put(this reading) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	all, err := r.all()
	if err != nil {
		return err // a file that cannot be read is not written over
	}
	all = slices.DeleteFunc(all, func(old reading) bool { return old.Patient == this.Patient && old.Finding == this.Finding })
	if this.Verdict != "" {
		all = append(all, this)
	}
	data, err := json.Marshal(all)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(r.path), 0o700)
	}
	if err == nil {
		err = disk.WriteFile(r.path, data)
	}
	if err != nil {
		return fmt.Errorf("keep a reading: %w", err)
	}
	return nil
}

// find is the last reading of a patient's finding; nil if there is none.
func find(all []reading, patient, finding string) *reading {
	i := slices.IndexFunc(all, func(r reading) bool { return r.Patient == patient && r.Finding == finding })
	if i < 0 {
		return nil
	}
	return &all[i]
}
