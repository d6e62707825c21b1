package dashboard

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"statnet/ecg/event"
	"statnet/internal/disk"
	"statnet/stat"
)

// storedKinds are the names of findings in read.json; other kinds have the name of package event.
// These names and the verdicts are stored, so they must not change.
var storedKinds = map[event.Kind]string{event.Pause: "pauses", event.Irregular: "irregular", event.Bradycardia: "slow", event.Tachycardia: "fast"}

// findingKey returns the name of a kind of finding in read.json and in forms.
func findingKey(k event.Kind) string { return cmp.Or(storedKinds[k], k.String()) }

// maxNote bounds the note of a reading, in characters.
const maxNote = 500

// confirmed is the verdict of a reading that agrees with the finding.
const confirmed = "confirmed"

var verdicts = []string{confirmed, "not so", "cannot tell"}

// reading is a doctor's verdict and note on a finding, with the epochs that the finding covered at
// that time.
type reading struct {
	Patient string      `json:"patient"`
	Finding string      `json:"finding"`
	Verdict string      `json:"verdict"`
	Read    time.Time   `json:"read"`
	Times   []time.Time `json:"five_minutes"`
	Note    string      `json:"note,omitempty"`
}

// covers reports whether the reading has a verdict and was made with all of an event in view.
func (r *reading) covers(e stat.Event) bool {
	if r == nil || r.Verdict == "" {
		return false
	}
	return !slices.ContainsFunc(epochsOf(e), func(t time.Time) bool {
		_, found := slices.BinarySearchFunc(r.Times, t, time.Time.Compare)
		return !found
	})
}

// epochsOf returns the starts of the five minutes that events touch, ascending. A pause belongs to
// those in which it ends, as in the readings of released builds.
func epochsOf(events ...stat.Event) (out []time.Time) {
	const epoch = stat.EpochSeconds * time.Second
	for _, e := range events {
		if e.Kind == event.Pause && e.Untimed == 0 {
			e.From = e.To
		}
		for t := e.From.UTC().Truncate(epoch); !t.After(e.From) || t.Before(e.To); t = t.Add(epoch) {
			out = append(out, t)
		}
	}
	slices.SortFunc(out, time.Time.Compare)
	return slices.CompactFunc(out, time.Time.Equal)
}

// cleanNote returns a note as one line of printable text; ok is false if it is too long.
func cleanNote(typed string) (note string, ok bool) {
	words := strings.FieldsFunc(strings.ToValidUTF8(typed, " "), func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)
	})
	note = strings.Join(words, " ")
	return note, utf8.RuneCountInString(note) <= maxNote
}

// readings is the file that stores all readings on this computer.
type readings struct {
	path string
	mu   sync.Mutex
}

// all returns the stored readings. A missing file is not an error.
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

// put replaces the reading of the same patient and finding. A reading without verdict and note only
// removes the earlier one.
func (r *readings) put(this reading) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	all, err := r.all()
	if err != nil {
		return err // a file that cannot be read is not written over
	}
	all = slices.DeleteFunc(all, func(old reading) bool { return old.Patient == this.Patient && old.Finding == this.Finding })
	if this.Verdict != "" || this.Note != "" {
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
		return fmt.Errorf("store a reading: %w", err)
	}
	return nil
}

// findReading returns the reading of a patient's finding, or nil if there is none.
func findReading(all []reading, patient, finding string) *reading {
	i := slices.IndexFunc(all, func(r reading) bool { return r.Patient == patient && r.Finding == finding })
	if i < 0 {
		return nil
	}
	return &all[i]
}
