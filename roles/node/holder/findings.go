package holder

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"statnet/internal/disk"
	"statnet/roles/node/backup"
)

// findingsFile in data_dir has the [findings], so that a restart neither hides a fault nor puts off a read-back.
const findingsFile = "backup-findings.json"

const (
	readBackEvery = 7 * 24 * time.Hour // only reading finds damage that sizes do not show
	readBackRetry = 10 * time.Minute   // after a read-back that could not be finished
	refusalLife   = 4 * time.Hour      // a gateway repeats a refused deposit within an hour, and an upload may take two
)

// finding is what the holder knows of a gateway's deposits that no listing shows.
type finding struct {
	ReadAt    time.Time `json:"read_at,omitzero"`     // when the last read-back began
	ReadFault string    `json:"read_fault,omitempty"` // why it could not be finished
	BadSeries uint64    `json:"bad_series,omitempty"` // in which it has found a bad deposit; 0 for none
	BadNumber uint64    `json:"bad_number,omitempty"`

	// WereListed is set once a listing has seen deposits. A gateway that has lost all looks like one that has made none.
	WereListed bool `json:"were_listed,omitempty"`

	Whole   refusal `json:"refused_whole,omitzero"`
	Changes refusal `json:"refused_changes,omitzero"`
}

// refusal describes a deposit that the disk has not taken.
type refusal struct {
	Cause string    `json:"cause"`
	At    time.Time `json:"at"`
}

// firstBad returns the first deposit of a listed series that its size or the last read-back has shown to be bad.
func (f finding) firstBad(held backup.Held) (number uint64, isBad bool) {
	if f.BadSeries != 0 && f.BadSeries == held.Series {
		return min(f.BadNumber, held.Intact), true
	}
	return held.Intact, held.HasGap()
}

// refusal returns why the gateway's last whole dump or its last changes were refused, or "".
func (f finding) refusal(now time.Time) string {
	for _, r := range []refusal{f.Whole, f.Changes} {
		if r.Cause != "" && now.Sub(r.At).Abs() < refusalLife {
			return r.Cause
		}
	}
	return ""
}

// findings has the [finding] of each gateway. It never touches the backup folder, and is safe for concurrent use.
type findings struct {
	file string
	log  *slog.Logger

	mu     sync.Mutex
	byPath map[string]finding // by [backup.Deposits.Path]; guarded by mu
	asked  time.Time          // an earlier read-back no longer counts; guarded by mu
}

// readFindings returns the findings in a file. Without a readable one, all deposits are read back at once.
func readFindings(file string, log *slog.Logger) *findings {
	var stored map[string]finding
	data, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(data, &stored)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("the findings about the backup are lost, so its deposits are read back", "file", file, "err", err)
	}
	if err != nil || stored == nil {
		stored = map[string]finding{}
	}
	return &findings{file: file, log: log, byPath: stored}
}

func (f *findings) of(own backup.Deposits) finding {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.byPath[own.Path()]
}

// askForReadBack makes a read-back of all deposits due.
func (f *findings) askForReadBack(now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asked = now
}

func (f *findings) isReadBackDue(own backup.Deposits, now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	last, pause := f.byPath[own.Path()], readBackEvery
	if last.ReadFault != "" {
		pause = readBackRetry
	}
	isClockSetBack := now.Before(last.ReadAt)
	return isClockSetBack || last.ReadAt.Before(f.asked) || now.Sub(last.ReadAt) >= pause
}

// noteListed keeps that a gateway has deposits.
func (f *findings) noteListed(own backup.Deposits) {
	f.change(own, func(found *finding) { found.WereListed = true })
}

// noteReadBack keeps the result of a read-back. One that has failed acquits no deposit.
func (f *findings) noteReadBack(own backup.Deposits, held backup.Held, err error, began time.Time) {
	f.change(own, func(found *finding) {
		found.ReadAt, found.ReadFault = began, ""
		switch {
		case err != nil:
			found.ReadFault = err.Error()
		case held.HasGap():
			found.BadSeries, found.BadNumber = held.Series, held.Intact
		default:
			found.BadSeries, found.BadNumber = 0, 0
		}
	})
}

// noteUpload keeps why the disk has refused a deposit, or that it has taken it. Changes that fit do not show that a whole
// dump would.
func (f *findings) noteUpload(own backup.Deposits, isWhole bool, err error, now time.Time) {
	var outcome refusal
	if err != nil {
		outcome = refusal{err.Error(), now}
	}
	f.change(own, func(found *finding) {
		if isWhole {
			found.Whole = outcome
		} else {
			found.Changes = outcome
		}
	})
}

func (f *findings) change(own backup.Deposits, change func(*finding)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	found := f.byPath[own.Path()]
	if change(&found); found != f.byPath[own.Path()] {
		f.byPath[own.Path()] = found
		f.save()
	}
}

// keepOnly forgets the findings of all other deposits.
func (f *findings) keepOnly(kept []backup.Deposits) {
	f.mu.Lock()
	defer f.mu.Unlock()
	before := len(f.byPath)
	maps.DeleteFunc(f.byPath, func(path string, _ finding) bool {
		return !slices.ContainsFunc(kept, func(own backup.Deposits) bool { return own.Path() == path })
	})
	if len(f.byPath) < before {
		f.save()
	}
}

// save logs its error, because the findings stay valid in memory. The caller must hold mu.
func (f *findings) save() {
	data, err := json.Marshal(f.byPath)
	if err == nil {
		err = disk.WriteFile(f.file, data)
	}
	if err != nil {
		f.log.Warn("a restart would lose the findings about the backup", "err", err)
	}
}
