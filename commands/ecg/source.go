package ecg

import (
	"errors"
	"fmt"
	"io"
	"time"

	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/file"
	"statnet/ecg/table"
	"statnet/ecg/wfdb"
	"statnet/internal/cli"
	"statnet/internal/recording"
)

// source is how a recording is opened.
type source struct {
	declared table.Options
	signal   int
	forced   bool              // signal 0 was asked for
	notes    io.Writer         // what files were taken for
	command  recording.Command // as it was typed
	warned   *[]string         // collects the warnings about one file for the result; nil if it has no field for them
}

// badInput is the error for a file that is not what it should be.
func badInput(err error, next string) error {
	return &cli.Error{Code: cli.Usage, What: err.Error(), Cause: recording.Cause(err), Next: next, Err: err}
}

// open opens a recording, or explains why it cannot be read.
func (o source) open(path string) (*file.Recording, error) {
	if err := recording.CheckFlags(o.declared, o.command.Path+" --help"); err != nil {
		return nil, err
	}
	r, err := file.Open(path, file.Options{Options: o.declared, Signal: o.signal, Forced: o.forced})
	if err != nil {
		return nil, o.command.Explain(path, o.declared, err)
	}
	return r, nil
}

// explainList is the error for a list of intervals that was opened, but not read to its end.
func (o source) explainList(path string, err error) error {
	if _, doubtful := errors.AsType[*table.Doubt](err); doubtful {
		return o.command.Explain(path, o.declared, err)
	}
	return badInput(err, "correct the line, or take it out")
}

// tell says what a file was taken for and how to correct a wrong guess, and prints its warnings.
func (o source) tell(path string, r *file.Recording) {
	hint := ""
	if why := r.Why; why != "" {
		hint = ": " + why
	}
	if r.Guessed && o.declared.Unit == "" && o.declared.Content == "" {
		hint += "   (if that is wrong: --unit, --content or --column)"
	}
	fmt.Fprintln(o.notes, cli.Printable(path+": "+r.Says+hint))
	o.warn(path, r.Warnings...)
}

// found is one detected beat with its place in the record.
type found struct {
	ecg.Beat
	offset int64 // 1/1024 samples from the record's start
	at     int64 // sample, for plots
	normal bool  // annotated N L R e j
}

// detection is what the detector found in one record.
type detection struct {
	record   *wfdb.Record
	signal   int
	beats    []found // none if they were passed on at once
	counts   tally
	observed int // seconds with signal
	warnings []string

	ventricular int // beats; 0 without an analysis

	lastBeat, silentFrom, silent int64 // the longest time without a beat; microseconds
}

// longSilence is the time without a beat from which the detector may end a stretch, so that no interval shows it.
const longSilence = 7500 * time.Millisecond

func (d *detection) noteBeat(at int64) {
	if at-d.lastBeat > d.silent {
		d.silentFrom, d.silent = d.lastBeat, at-d.lastBeat
	}
	d.lastBeat = at
}

// silence points to `ecg events` if there was no beat for long; "" otherwise.
func (d *detection) silence(path string) string {
	d.noteBeat(d.record.Length(d.signal).Microseconds())
	longest := time.Duration(d.silent) * time.Microsecond
	if longest < longSilence || d.counts.Detected == 0 {
		return ""
	}
	return fmt.Sprintf("no heartbeat for %s from second %d; `statnet ecg events %s` tells pauses from lost signal",
		event.FormatDuration(longest.Round(time.Second)), d.silentFrom/secondUs, cli.QuotePath(path))
}

// detect runs the detector over a recording; times count from the first sample. It
// passes the beats to put, or keeps them without. It feeds a, unless that is nil.
func detect(r *file.Recording, t ecg.Tuning, put func(found) error, a *analysis) (*detection, error) {
	d := &detection{record: r.ECG, signal: r.Signal}
	var broken error // what put says
	sink := ecg.Sink{
		Beat: func(p ecg.Peak, b ecg.Beat) error {
			f := found{Beat: b, offset: p.Offset(), at: p.Index}
			d.counts.add(b.Flags)
			d.noteBeat(b.At)
			if put != nil {
				broken = put(f)
				return broken
			}
			d.beats = append(d.beats, f)
			return nil
		},
		Second: func(int64) error { d.observed++; return nil },
	}
	if a != nil {
		sink = a.attach(r.ECG.Rate(r.Signal), r.ECG.Length(r.Signal), sink)
	}
	err := r.ECG.Beats(r.Signal, 0, t, sink)
	if broken != nil {
		return nil, broken
	}
	if err != nil {
		return nil, badInput(err, "statnet ecg detect --help")
	}
	if a != nil {
		d.ventricular = a.endSamples()
	}
	return d, nil
}

// doubt says why the beats that were found are no heart's, "" if they may be. In
// irregular rhythms up to two thirds of the intervals are rejected.
func (d *detection) doubt() string {
	c := d.counts
	length := d.record.Length(d.signal)
	perMinute := float64(c.Detected) / max(float64(d.observed), 1) * 60
	switch share := float64(c.Rejected) / float64(max(c.Accepted+c.Rejected, 1)); {
	case c.Detected == 0 && length < 5*time.Second:
		return fmt.Sprintf("no heartbeats found: it lasts %.0f s, and the detector learns for 4", length.Seconds())
	case c.Detected == 0 && d.observed == 0:
		return "no heartbeats found: the signal is flat; a lead that was off, or numbers in another unit"
	case c.Detected == 0:
		return "no heartbeats found: perhaps it is no ECG"
	case c.Detected > 20 && (perMinute < 20 || perMinute > 250):
		return fmt.Sprintf("%d heartbeats in %d s are %.0f a minute: perhaps its sampling rate is another, or it is no ECG", c.Detected, d.observed, perMinute)
	case c.Detected > 20 && share > 0.75 && 5*d.ventricular < c.Detected: // frequent ectopy explains even more
		return fmt.Sprintf("%.0f %% of the intervals were rejected, more than in any rhythm: perhaps it is no ECG, or mostly noise", 100*share)
	}
	return ""
}

// detect says on standard error what an ECG was taken for, runs the detector, and says what is doubtful.
func (o source) detect(path string, r *file.Recording, t ecg.Tuning, put func(found) error, a *analysis) (*detection, error) {
	o.tell(path, r)
	d, err := detect(r, t, put, a)
	if err == nil {
		o.warn(path, append(d.record.Doubts(), d.doubt())...)
	}
	return d, err
}

// warn prints warnings and collects them. It skips empty ones.
func (o source) warn(path string, doubts ...string) {
	for _, doubt := range doubts {
		if doubt == "" {
			continue
		}
		fmt.Fprintln(o.notes, cli.Printable("warning: "+path+": "+doubt))
		if o.warned != nil {
			*o.warned = append(*o.warned, doubt)
		}
	}
}

// tally counts beats by what became of them.
type tally struct {
	Detected int `json:"detected"`
	Accepted int `json:"accepted"`
	Rejected int `json:"rejected"`
	First    int `json:"first"`
}

func (t *tally) add(f ecg.Flags) {
	t.Detected++
	switch {
	case f.Accepted():
		t.Accepted++
	case f.Rejected():
		t.Rejected++
	default:
		t.First++
	}
}
