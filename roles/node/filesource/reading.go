package filesource

import (
	"errors"
	"fmt"
	"io/fs"
	"runtime"
	"strings"
	"sync"

	"statnet/config"
	"statnet/ecg/file"
	"statnet/internal/cli"
)

// reading is the outcome of reading a patch's file.
type reading struct {
	recording
	err error
}

func (c NewCluster) read(p *config.Patch, read func(config.Source) (Content, error)) reading {
	located := p.Source
	located.File = c.path(p.Source)
	content, err := read(located)
	return reading{recording{content, p}, err}
}

// maxReaders bounds the memory of readInParallel, because some formats are read whole.
const maxReaders = 4

// readInParallel returns the readings in the order of the patches. It reads several files at a time,
// because the detection of a day's heartbeats takes seconds.
func (c NewCluster) readInParallel(patches []*config.Patch) []reading {
	readings := make([]reading, len(patches))
	busy := make(chan struct{}, min(runtime.GOMAXPROCS(0), maxReaders))
	var wg sync.WaitGroup
	holders := c.holdersBySize()
	for i, p := range patches {
		read := Read
		if c.IsOnlyChecked && len(holders[sizeOf(c.path(p.Source))]) == 1 { // it is no copy, so it needs no checksum
			read = examine
		}
		busy <- struct{}{}
		wg.Go(func() {
			readings[i] = c.read(p, read)
			<-busy
		})
	}
	wg.Wait()
	return readings
}

// accept returns a reading's recording and passes on its warnings, or returns its error with a remedy.
func (c NewCluster) accept(r reading) (*recording, error) {
	if r.err != nil {
		return nil, withRemedy(r.err, r.patch.Source)
	}
	for _, warning := range r.Warnings {
		c.Warn(fmt.Sprintf("%s: %s: %s", r.patch.Patient, r.patch.Source.File, warning))
	}
	return &r.recording, nil
}

// backslashes has the backslash, and what YAML makes of it and a letter within double quotes.
const backslashes = "\\\a\b\x1b\f\n\r\t\v"

// withRemedy extends the error of a file that cannot be read with what the user can do.
func withRemedy(err error, s config.Source) error {
	if labels, ok := errors.AsType[*file.LabelsOnly](err); ok {
		return fmt.Errorf("%w; a gateway reads no labels, so name a record with an ECG, or a list of the intervals, which PhysioNet's ann2rr writes: ann2rr -r %s -a %s -i s3 > rr.txt",
			err, cli.QuotePath(labels.Record), cli.QuotePath(labels.Annotator))
	}
	if errors.Is(err, fs.ErrNotExist) && strings.ContainsAny(s.File, backslashes) {
		return fmt.Errorf("%w; separate the folders of a path with /, and not with a backslash", err)
	}
	return WithDeclarations(err, s, "declare it")
}
