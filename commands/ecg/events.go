package ecg

import (
	"io"
	"time"

	"statnet/ecg"
	"statnet/ecg/file"
	"statnet/internal/cli"
)

// eventsOptions are the flags of `ecg events`.
type eventsOptions struct {
	source
	tuning string
	output cli.Format
}

// printEvents runs `ecg events`.
func printEvents(w io.Writer, path string, o eventsOptions) error {
	tuning, err := readTuning(o.tuning)
	if err != nil {
		return err
	}
	r, err := o.open(path)
	if err != nil {
		return err
	}
	o.caveats = new(caveats)
	a := newAnalysis()
	a.keepBeats = o.output == cli.JSON || o.output == cli.YAML
	start := r.Start
	var dropouts ecg.Dropouts
	if r.ECG != nil {
		_, err = o.detect(path, r, tuning, func(detectedBeat) error { return nil }, a)
	} else {
		start, dropouts, err = o.analyseList(path, r, a)
	}
	if err != nil {
		return err
	}
	report := newEventsReport(r.Name, start, a)
	report.dropouts = dropouts
	if report.caveats = *o.caveats; o.output == cli.CSV {
		return cli.Print(w, o.output, nil, report.csv())
	}
	return cli.Print(w, o.output, report.value(), report.table())
}

// analyseList feeds a list of RR intervals to a, with times relative to the
// first beat. It returns the time of that beat if the list is dated.
func (o source) analyseList(path string, r *file.Recording, a *analysis) (start time.Time, d ecg.Dropouts, err error) {
	var f hrvAccumulator
	d, err = r.BeatsAndDropouts(0, func(b ecg.Beat) error {
		err := f.putListed(b)
		b.At -= f.firstBeatAt
		a.addListed(b)
		return err
	})
	if err != nil {
		return start, d, o.explainList(path, err)
	}
	o.printInterpretation(path, r) // now its rows are counted
	o.warn(path, f.timingWarning())
	if r.Dated {
		start = time.UnixMicro(f.firstBeatAt)
	}
	return start, d, nil
}
