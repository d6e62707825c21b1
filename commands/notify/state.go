package notify

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"
)

const (
	stateFile    = "notify.json"
	stateVersion = 1
)

// state is the content of stateFile. A notice is stored together with the progress that led to it, and is removed
// only once it is delivered. A crash in between repeats it, because HTTP cannot deliver exactly once.
type state struct {
	Version int       `json:"version"`
	Channel string    `json:"channel,omitempty"` // see [channel]
	Pending []notice  `json:"pending,omitempty"` // oldest first
	Dropped int       `json:"dropped,omitempty"` // notices for which Pending had no room
	Round   time.Time `json:"round,omitzero"`    // the last one
	Worked  bool      `json:"worked"`            // whether that had a result
	Summary string    `json:"summary,omitempty"` // the day of the last one

	AliveOutage *outage `json:"alive_outage,omitempty"` // while the second URL fails

	Problems map[string]*problem `json:"problems,omitempty"` // of an operator
	Patients map[string]*patient `json:"patients,omitempty"` // of a querier
}

type notice struct {
	At     time.Time `json:"at"`
	Text   string    `json:"text"`
	Urgent bool      `json:"urgent,omitempty"`
}

// load reads the state. A damaged one must not end the watch, so it begins anew and says that in a notice.
func (w *watch) load() error {
	data, err := os.ReadFile(w.file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return fmt.Errorf("read the state of the watch: %w", err)
	case json.Unmarshal(data, &w.state) != nil, !w.state.isWhole():
		w.state = state{}
		w.enqueue("The watch has lost its memory. It may repeat notices, and has not looked at the time in which it was off.")
	}
	if w.state.Version > stateVersion {
		return fmt.Errorf("read %s: a newer statnet wrote it; update this one, or delete the file", w.file)
	}
	w.state.Version = stateVersion
	return nil
}

func (s *state) isWhole() bool {
	for _, p := range s.Problems {
		if p == nil {
			return false
		}
	}
	for _, p := range s.Patients {
		if p == nil {
			return false
		}
	}
	return s.Version > 0
}

// save writes the state if it has changed.
func (w *watch) save() error {
	data, err := json.Marshal(w.state)
	if err != nil || bytes.Equal(data, w.saved) {
		return err
	}
	if err := w.write(w.file, data); err != nil {
		return err
	}
	w.saved = data
	return nil
}
